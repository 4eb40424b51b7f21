// What the web wallet's browser tests share: the network of page.py, a client of it, and the user's common steps.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { promisify } from "node:util";

import { Client, decode, keysOf, Network, newPhrase, parseAmount, types } from "../../sdk/js/src/index.js";
import { openingOf } from "../../sdk/js/src/protocol/rules.js";
import { appears, fill, openBrowser, press, splitBatch, until } from "./browser.mjs";

const { genesis, validators } = JSON.parse(process.env.ZEF_NETWORK);
const gateways = validators.map((it) => it.gateway);
export const [home] = gateways;
export const directory = process.env.ZEF_NETWORK_DIRECTORY;
const network = await Network.fromGenesis(await readFile(genesis, "utf8"));
export const newClient = () => new Client(network, gateways);
export const client = newClient();
const [funder] = await keysOf(process.env.ZEF_PHRASE, 1);

/** Runs each part with a function that opens a page in a fresh profile. */
export async function run(parts, otherUrls = []) {
  const browser = await openBrowser([...gateways, ...otherUrls]);
  try {
    for (const part of parts) {
      const pages = [];
      const started = Date.now();
      await part(async () => pages[pages.push(await browser.newPage()) - 1]).catch(async (error) => {
        for (const page of pages.flatMap((it) => it.context().pages()))
          console.error(`${page.url()}\n${await page.innerText("body")}`);
        browser.check(part.name);
        throw error;
      });
      for (const page of pages) await page.context().close();
      browser.check(part.name);
      console.log(`${part.name}: ${Date.now() - started} ms`);
    }
  } finally {
    await browser.close();
    client.close();
  }
}

/** Runs `zef wallet` on the network's own wallet, and returns its output. */
export async function wallet(...words) {
  const { stdout } = await promisify(execFile)(process.env.ZEF, ["wallet", ...words, "--dir", directory, "--json"]);
  return JSON.parse(stdout);
}

const save = () => {};

/** Opens a funded account for a public key, in one request. */
export async function openFor(owner, funding) {
  const operation = openingOf("0", owner, BigInt(funding));
  const { request } = await client.run({ account: "0", key: funder, operation, save });
  const account = request.operation.OpenAccount.new_id;
  await until(async () => (await client.account(account))?.balance === BigInt(funding));
  return account;
}

/** Pays from a wallet other than the browser's. */
export const payFromOutside = (to, amount, memoText) =>
  client.pay({ from: "0", key: funder, to, amount, memoText, save });

/** A new phrase whose first key owns one account. */
export async function newUser(funding) {
  const phrase = await newPhrase();
  const keys = await keysOf(phrase, 3);
  return { phrase, keys, account: await openFor(keys[0].publicKey, funding) };
}

export const balanceOf = async (account) => (await client.account(account)).balance;
export const operationsOf = async (account) => (await client.account(account)).next;
export const reaches = (account, balance) => until(async () => (await balanceOf(account)) === balance);

export const expand = (page, summary) => page.locator("summary", { hasText: summary }).click();

/** Opens a route, and waits until its view has replaced the previous one. */
export async function visit(page, route, site = `${home}/`) {
  await page.evaluate("document.querySelector('main')?.replaceChildren()");
  if (page.url() === `${site}#${route}`) await page.evaluate("dispatchEvent(new Event('hashchange'))");
  else await page.goto(`${site}#${route}`);
  await page.locator("main[aria-busy=false] > *").first().waitFor();
}

export async function restore(page, phrase, { password, site } = {}) {
  await visit(page, "wallet", site);
  await fill(page, "Your recovery phrase", phrase);
  if (password) await choosePassword(page, "Password (optional)", password);
  await press(page, "Use it here");
  await page.locator("#total").waitFor();
}

export async function choosePassword(page, label, password) {
  await fill(page, label, password);
  await fill(page, "Type it again", password);
}

export async function unlock(page, password) {
  await appears(page, "h2", "Wallet locked");
  await fill(page, "Password", password);
  await press(page, "Unlock");
}

/** Reads a new phrase from the page, and answers the question about it. */
export async function copyPhrase(page) {
  await page.locator("#words").waitFor();
  const words = await page.locator("#words li").allInnerTexts();
  assert.equal(words.length, 12);
  const asked = Number(/Word (\d+)/.exec(await page.innerText("main"))[1]);
  await fill(page, `Word ${asked}`, words[asked - 1]);
  return words.join(" ");
}

/** Presses Review, and returns the total that the review shows. */
export async function check(page) {
  await press(page, "Review");
  return shownTotal(page);
}
export async function shownTotal(page) {
  await appears(page, ".ask", "Total");
  return parseAmount(/Total\s+(.+)/.exec(await page.innerText(".ask"))[1], network.currency);
}

/** Fails if the checkout has a button, a code, a countdown or a command that asks for a payment. */
export async function offersNoPayment(page) {
  const offers = "main :is(button, form, svg.qr, [role=timer], #command, .waiting)";
  assert.deepEqual(await page.locator(offers).allTextContents(), []);
}

/** The size of a part of the wallet's stored state. */
export const storedCount = (page, part) =>
  page.evaluate(
    async ([name, part]) => {
      const result = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
      const database = await result(globalThis.indexedDB.open(name));
      const state = await result(database.transaction("values").objectStore("values").get("state"));
      database.close();
      return state ? Object.keys(state[part]).length : 0; // a first claim has stored nothing yet
    },
    [`zefchain ${network.id}`, part],
  );

/** How many orders the wallet has saved and not yet seen executed. */
export const savedOrders = (page) => storedCount(page, "orders");

/** Pays, and waits for the execution, which continues after the page shows "Paid". */
export async function signAndSend(page, button = "Sign and send") {
  await press(page, button);
  await appears(page, ".note.good", "Paid");
  await until(async () => (await savedOrders(page)) === 0);
}

/** Passes the page's queries through `handle(query, route)`. Returns the function that ends this. */
export async function intercept(page, handle) {
  const handler = (route) => handle(decode(types.Query, new Uint8Array(route.request().postDataBuffer())), route);
  const split = (route) => splitBatch(route);
  await page.context().route("**/v1/queries", handler);
  await page.context().route("**/v1/batch", split);
  return async () => {
    await page.context().unroute("**/v1/batch", split);
    await page.context().unroute("**/v1/queries", handler);
  };
}
