// Interrupts every kind of payment (page_kinds.mjs) after a network request, by a reload or a lost connection. The page must
// then say what the ledger shows, and following its advice must pay once. Called by page.py.
//
// An undisturbed run counts the requests of a kind, from the click to the outcome. Point N lets the first N reach their
// validators, and loses the last one's response and all later requests.
//
//   KINDS    "all", their names with commas, or how many SEED chooses
//   POINTS   of each kind: "all", in both ways, or how many SEED chooses
import assert from "node:assert/strict";
import { createHash } from "node:crypto";

import { operations } from "../../sdk/js/src/index.js";
import { until } from "./browser.mjs";
import { kinds } from "./page_kinds.mjs";
import { balanceOf, client, operationsOf, run, savedOrders, visit } from "./page_steps.mjs";

const { KINDS, POINTS, SEED = "1" } = process.env;
const ways = ["reload", "lost connection"];
const refusal = /Nothing was sent|Not claimed\.|The merge has stopped|Not executed|Account \S+: |too few|no quorum/i;

/** Passes the page's queries to the validators, until `count` reaches `last`. */
async function newConnection(page, way) {
  const connection = { count: 0, last: Infinity, isCut: false };
  await page.route(/\/v1\/(queries|batch)$/, async (route) => {
    const number = ++connection.count;
    if (number < connection.last) return route.continue();
    if (number === connection.last) {
      await route.fetch().catch(() => {}); // the page may have cancelled it
      connection.isCut = true;
    }
    if (way !== "reload") await route.abort("aborted");
  });
  return connection;
}

/** What the page says about the payment: "pending", "made", "not made", or "" for nothing yet. */
const verdictOf = (page, { done }) =>
  page.evaluate(
    ([done, refusal]) => {
      const { document } = globalThis;
      const [has, main] = [(it) => !!document.querySelector(it), document.querySelector("main")];
      const errors = [...main.querySelectorAll(".note.bad")].map((it) => it.textContent);
      if (has(".notice.warn")) return "pending";
      if (has(".notice.bad")) return "not made";
      if (has(".notice.good") || (done.test?.(main.textContent) ?? main.textContent.includes(done))) return "made";
      return errors.some((it) => refusal.test(it) && !/keeps trying/.test(it)) ? "not made" : "";
    },
    [done, refusal],
  );

async function outcomeOf(page, kind) {
  let verdict;
  await until(async () => ["made", "not made"].includes((verdict = await verdictOf(page, kind))));
  await until(async () => (await savedOrders(page)) === 0);
  return verdict;
}

async function timesMade({ account, isIt }) {
  const all = await operations(client, account, 0n, await operationsOf(account));
  return all.filter((it) => isIt(it.operation)).length;
}

const buttonOf = (page, { button }) => page.getByRole("button", { name: button, exact: true }).first();

/** Follows the link of a failure's notice, or else presses the button that the view still offers. */
async function followAdvice(page, kind) {
  const again = page.locator(".notice.bad a");
  if (await again.count()) {
    await page.locator("main[aria-busy=false]").evaluate((it) => it.replaceChildren());
    await again.click();
    await kind.review?.(true);
  } else if (!(await buttonOf(page, kind).isVisible())) {
    await visit(page, kind.route);
    await kind.review?.(false);
  }
  await buttonOf(page, kind).click();
  await until(async () => (await verdictOf(page, kind)) === "made");
  await until(async () => (await savedOrders(page)) === 0);
}

async function showsTheLedgersTotal(page, { keys }) {
  await visit(page, "wallet");
  await until(async () => {
    const balances = await Promise.all((await client.accountsOf(keys.map((it) => it.publicKey))).map(balanceOf));
    const total = balances.reduce((sum, it) => sum + it, 0n);
    return (await page.locator("#total").allInnerTexts())[0] === total.toLocaleString("en");
  });
  assert.equal(await page.locator(".notice:not(.good)").count(), 0);
}

/** One payment of a new user, interrupted at a point. Returns its number of requests, and what the page said of it. */
async function pay(page, name, way, point) {
  const kind = await kinds[name](page);
  await visit(page, kind.route);
  await kind.review?.(false);
  await buttonOf(page, kind).waitFor();
  const connection = await newConnection(page, way);
  await buttonOf(page, kind).evaluate((it) => it.click());
  connection.last = Math.max(point, connection.count + 1);

  let before;
  const isOver = async () => (before = await verdictOf(page, kind)) === "made" && (await savedOrders(page)) === 0;
  await until(async () => (await isOver()) || connection.isCut);
  const requests = connection.count;
  if (way === "reload") {
    page.once("framenavigated", () => (connection.last = Infinity));
    await page.reload();
  } else {
    await until(() => verdictOf(page, kind));
    connection.last = Infinity;
  }

  // An outcome that the user has seen needs no notice.
  if (before === "made") await until(async () => (await savedOrders(page)) === 0);
  const verdict = before === "made" ? before : await outcomeOf(page, kind);
  assert.equal(await timesMade(kind), verdict === "made" ? 1 : 0, `the page says: ${verdict}`);
  if (verdict === "not made") await followAdvice(page, kind);
  await showsTheLedgersTotal(page, kind);
  assert.equal(await timesMade(kind), 1);
  return { requests, verdict };
}

/** The items that the seed chooses. */
function sample(items, count) {
  const rank = (item) =>
    createHash("sha256")
      .update(JSON.stringify([SEED, item]))
      .digest("hex");
  return count === "all" ? items : items.toSorted((a, b) => (rank(a) < rank(b) ? -1 : 1)).slice(0, Number(count));
}

const pointsOf = (name, requests) =>
  ways.flatMap((way) => Array.from({ length: requests }, (_, i) => ({ name, way, point: i + 1 })));

/** A part for `run`, whose name says how to find it again. */
const part = (name, work) => Object.defineProperty(work, "name", { value: name });

function* parts() {
  for (const name of /^(all|\d+)$/.test(KINDS) ? sample(Object.keys(kinds), KINDS) : KINDS.split(",")) {
    let requests;
    yield part(name, async (newPage) => {
      const result = await pay(await newPage(), name, "", Infinity);
      assert.equal(result.verdict, "made");
      console.log(`${name} makes ${(requests = result.requests)} requests`);
    });
    for (const { way, point } of sample(pointsOf(name, requests), POINTS))
      yield part(`${name}, ${way} after request ${point}, seed ${SEED}`, async (newPage) => {
        console.log(`${name}, ${way} after request ${point}…`);
        console.log((await pay(await newPage(), name, way, point)).verdict);
      });
  }
}

await run(parts());
