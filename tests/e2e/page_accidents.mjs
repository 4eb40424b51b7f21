// The web wallet when things go wrong: outages, lost responses, races, a stolen phrase and new fees. Called by page.py.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { createServer, request } from "node:http";

import { addressOf, checkedKey, Chequebook, Cheques, keysOf, newPhrase, Swaps } from "../../sdk/js/src/index.js";
import { appears, fill, inspect, press, until } from "./browser.mjs";
import { balanceOf, check, client, copyPhrase, expand, home, intercept, newUser, openFor } from "./page_steps.mjs";
import { directory, operationsOf, restore, run, shownTotal, signAndSend, unlock, visit } from "./page_steps.mjs";
import { newClient, savedOrders } from "./page_steps.mjs";

const save = () => {};
const dropReleases = (query, route) => (query.SubmitRelease ? route.abort() : route.continue());

/** Safari keeps the locks of a page that it has frozen for the Back button. Chromium freezes no page that has one. */
async function leavesNoLockWhenFrozen(newPage) {
  const page = await newPage();
  await restore(page, (await newUser(1_000_000)).phrase);
  await visit(page, "pay=1&amount=5");
  await check(page);
  await intercept(page, (query, route) => (query.SubmitAttempt ? undefined : route.continue()));
  await press(page, "Sign and send");
  const locks = () => page.evaluate("navigator.locks.query().then((it) => it.held.length + it.pending.length)");
  await until(async () => (await locks()) >= 2);
  await page.evaluate("dispatchEvent(new PageTransitionEvent('pagehide', { persisted: true }))");
  await page.evaluate("new Promise((resolve) => setTimeout(resolve))");
  assert.equal(await locks(), 0);
}

/** Another device may have cancelled the payment meanwhile. */
async function dropsAPaymentThatWaitedThroughASleep(newPage) {
  const { phrase, account } = await newUser(1_000_000);
  const page = await newPage();
  await restore(page, phrase);
  await visit(page, "pay=1&amount=5");
  await check(page);
  await page.evaluate(`indexedDB.databases().then(([{ name }]) => new Promise((held) =>
    navigator.locks.request(name, () => new Promise((release) => held(void (window.release = release))))))`);
  await press(page, "Sign and send");
  await until(() => page.evaluate("navigator.locks.query().then((it) => it.pending.length > 0)"));
  await page.clock.setFixedTime(Date.now() + 61_000);
  await page.evaluate("release()");
  await appears(page, ".note.bad", "could not start within a minute");
  assert.equal(await operationsOf(account), 0n);
}

async function survivesOutages(newPage) {
  const { phrase, account } = await newUser(1_000_000);
  const page = await newPage();
  await restore(page, phrase);

  let end = await intercept(page, (_, route) => route.abort());
  await appears(page, ".note.bad", /Could not update.*Showing data from/);
  await page.reload();
  await appears(page, ".note.bad", "Could not update");
  assert.doesNotMatch(await page.innerText("main"), /no account yet|No activity/);
  await inspect(page, "unreachable");
  await end();
  await appears(page, "#total", "1,000,000");

  // The validators vote for the payment, and their responses are lost.
  await visit(page, "pay=1&amount=5");
  await check(page);
  end = await intercept(page, async (query, route) => {
    if (!query.SubmitRelease) return route.continue();
    await route.fetch();
    await route.abort();
  });
  await press(page, "Sign and send");
  await appears(page, ".ask .notice", "Pending: 5 to account 1");
  assert.equal(await page.locator(".ask button:visible").count(), 0);
  await end();
  await appears(page, ".note.good", "Paid");
  assert.equal(await operationsOf(account), 1n);

  // The tab is closed after saving, before any validator has the release.
  await visit(page, "pay=1&amount=6&memo=order-1&invoice=1");
  await shownTotal(page);
  let wasSent = false;
  end = await intercept(page, (query, route) => ((wasSent ||= !!query.SubmitRelease), dropReleases(query, route)));
  await press(page, "Pay 6");
  await until(() => wasSent);
  await page.reload();
  await appears(page, "main", "payment of this invoice is still pending");
  assert.equal(await page.getByRole("button", { name: /^Pay/ }).count(), 0);
  await end();
  await until(async () => (await operationsOf(account)) === 2n);

  // The tab is closed before the release: validators have prepared the payment, and it is never made.
  await visit(page, "pay=1&amount=7");
  await check(page);
  let prepared = 0;
  end = await intercept(page, async (query, route) => {
    if (!query.SubmitAttempt) return route.continue();
    await route.fetch();
    ++prepared;
    await route.abort();
  });
  await press(page, "Sign and send");
  await until(() => prepared >= 4);
  await page.goto("about:blank");
  await end();
  await visit(page, "pay=1&amount=8");
  await check(page);
  await signAndSend(page);
  await until(async () => (await operationsOf(account)) === 3n);
  assert.equal((await client.executed(account, 2n)).request.operation.Transfer.payments[0].amount, 8n);
}

/** Holds back the page's first release until another device has used its sequence number. */
async function loseRace(page, rival) {
  let race;
  return intercept(page, async (query, route) => {
    if (query.SubmitRelease) await (race ??= rival());
    await route.continue();
  });
}

async function losesRaces(newPage) {
  const { phrase, keys, account } = await newUser(1_000_000);
  const elsewhere = (amount, memoText, reference) =>
    client.pay({ from: account, key: keys[0], to: "1", amount, memoText, reference, save });
  const page = await newPage();
  await restore(page, phrase);

  // A different payment wins: the wallet signs again, and reports no failure.
  await visit(page, "pay=1&amount=11");
  await check(page);
  let end = await loseRace(page, () => elsewhere(12, ""));
  await signAndSend(page);
  await end();
  await visit(page, "wallet");
  await appears(page, ".entries li:first-child", "−11");
  assert.equal(await page.locator(".note.bad, .notice.bad").count(), 0);

  // A payment of the same invoice wins: the wallet does not sign again.
  await visit(page, "pay=1&amount=13&memo=order-2&invoice=1");
  await shownTotal(page);
  end = await loseRace(page, () => elsewhere(13, "order-2", "invoice:1:13:order-2"));
  await press(page, "Pay 13");
  await appears(page, ".note.good", "Paid");
  await end();
  assert.equal(await operationsOf(account), 3n);

  // Two tabs sign equal payments at once. The second needs the user's word.
  const tabs = [page, await page.context().newPage()];
  for (const tab of tabs) await visit(tab, "pay=1&amount=14&memo=order-3").then(() => check(tab));
  await Promise.all(tabs.map((tab) => press(tab, "Sign and send")));
  for (const tab of tabs) {
    await appears(tab, ".ask", /Paid\.|Pay a second time/);
    if (await tab.getByRole("button", { name: "Pay a second time" }).count()) await press(tab, "Pay a second time");
    await appears(tab, ".ask", "Paid.");
  }
  await until(async () => (await operationsOf(account)) === 5n);
  await tabs[1].close();

  // An order loses to another payment while the tab is closed. Its notice stays until the payment has been made.
  await visit(page, "pay=1&amount=15");
  await check(page);
  let wasSent = false;
  end = await intercept(page, (query, route) => ((wasSent ||= !!query.SubmitRelease), dropReleases(query, route)));
  await press(page, "Sign and send");
  await until(() => wasSent);
  await page.goto("about:blank");
  await end();
  await elsewhere(16, "");
  await visit(page, "wallet");
  await appears(page, ".notice.bad", "Not sent: 15 to account 1");
  await inspect(page, "failed");
  await page.getByRole("link", { name: "Send again" }).click();
  await appears(page, "h2", "Send");
  await check(page);
  await signAndSend(page);
  await visit(page, "wallet");
  await appears(page, ".entries li:first-child", "−15");
  assert.equal(await page.locator(".note.bad, .notice.bad").count(), 0);

  // A payment to a key loses its second number while the tab is closed. The opening alone is no payment.
  const [{ publicKey }] = await keysOf(await newPhrase(), 1);
  await visit(page, `pay=key:${await checkedKey(publicKey)}&amount=17&expires=9000000000`);
  await check(page);
  let isOpened = false;
  end = await intercept(page, (query, route) =>
    query.SubmitAttempt?.order.order.request.operation.Transfer ? ((isOpened = true), route.abort()) : route.continue(),
  );
  await press(page, "Sign and send");
  await until(() => isOpened);
  await page.goto("about:blank");
  await end();
  await elsewhere(18, "");
  await visit(page, "wallet");
  await appears(page, ".notice.bad", /17 to the key .* was opened, but nothing was paid into it/);
  assert.match(await page.getByRole("link", { name: "Send again" }).getAttribute("href"), /&expires=9000000000$/);
  await page.getByRole("link", { name: "Send again" }).click();
  await appears(page, "h2", "Send");
  await check(page);
  await signAndSend(page);
  await until(async () => (await balanceOf((await client.accountsOf([publicKey]))[0])) === 17n);
  await visit(page, "wallet");
  await appears(page, ".entries li:first-child", "−17");
  assert.equal(await page.locator(".note.bad, .notice.bad").count(), 0);
}

/**
 * Leaves the page with a saved order that needs its key: the release is lost, and a rival takes a later round and dies.
 * @param {import("playwright-core").Page} page @param {string | RegExp} button signs the order
 * @param {(save: () => never) => Promise<unknown>} rival
 */
async function contend(page, button, rival) {
  const end = await intercept(page, dropReleases);
  await page.getByRole("button", { name: button }).click();
  await until(() => savedOrders(page));
  await page.goto("about:blank");
  await end();
  await assert.rejects(
    rival(() => assert.fail("killed")),
    /killed/,
  );
}

async function finishesContendedOrders(newPage) {
  const { phrase, keys, account } = await newUser(1_000_000);
  const chequebook = await Chequebook.fromPhrase(phrase);
  const signing = { from: account, key: keys[0], save };
  const write = () => new Cheques(client).write({ ...signing, chequebook, amount: 50_000, base: `${home}/` });
  const cancel = (link) => (save) => new Cheques(newClient()).cancel({ link, owner: keys[0].publicKey, save });

  // A claim needs the link, which a new tab does not have.
  const claimed = await write();
  const first = await newPage();
  await first.goto(claimed.link);
  await contend(first, /^Claim/, cancel(claimed.link));
  const tab = await first.context().newPage();
  await visit(tab, "wallet");
  await appears(tab, ".notice.warn", "open the cheque’s link again");
  await tab.goto(claimed.link);
  await appears(tab, ".note", "This wallet has claimed this cheque");

  // The writer's wallet derives the link for a cancellation, once it is unlocked.
  const cancelled = await write();
  const [page, password] = [await newPage(), "correct horse"];
  await restore(page, phrase, { password });
  await visit(page, `cheques=${cancelled.cheque}`);
  await expand(page, "Cancel this cheque");
  await press(page, "Review");
  await contend(page, "Sign and cancel", cancel(cancelled.link));
  await visit(page, "wallet");
  await appears(page, ".note.warn", "only while unlocked");
  await unlock(page, password);
  await until(async () => (await operationsOf(cancelled.cheque)) === 1n);
}

async function abortsWithThePhraseAlone(newPage) {
  const { phrase, account } = await newUser(500_000);
  const [page, restored] = [await newPage(), await newPage()];
  await restore(page, phrase);
  await visit(page, "swaps");
  await expand(page, "Propose a settlement");
  const legs = { from0: account, to0: "2", amount0: "100", from1: "2", to1: "3", amount1: "200" };
  for (const [name, value] of Object.entries(legs)) await page.fill(`input[name=${name}]`, value);
  await press(page, "Review");
  await press(page, "Sign and propose");
  await press(page, `Accept and lock account ${account}`);
  await appears(page, "#state", "Waiting for account 2 to lock");
  await restore(restored, phrase);
  await restored.goto(page.url());
  await press(restored, "Abort");
  for (const it of [restored, page]) await appears(it, "#state", "Aborted. Nothing was exchanged");
}

const proposeSwap = async ({ account, keys }) =>
  (await new Swaps(client).propose({ from: account, key: keys[0], accounts: [account, "2"], save })).instance;

async function warnsOfPaymentsIntoASwap(newPage) {
  const user = await newUser(500_000);
  const instance = await proposeSwap(user);
  const [page, other] = [await newPage(), await newPage()];
  await restore(page, user.phrase);
  await visit(page, `swap=${instance}`);
  await appears(page, ".ask", "with everything that it receives");
  await press(page, `Accept and lock account ${user.account}`);
  await appears(page, "#state", "Waiting for account 2 to lock");
  await restore(other, user.phrase); // which never sees the proposal
  for (const it of [page, other])
    for (const route of ["wallet", "receive"]) {
      await visit(it, route);
      await appears(it, "h2", new RegExp(route, "i"));
      await appears(it, ".note.bad", `locked into swap ${instance}. Do not receive payments`);
      assert.equal(await it.locator("svg.qr").count(), 0);
    }
  await visit(page, `swap=${instance}`);
  await press(page, "Abort");
  await appears(page, "#state", "Aborted");
  await visit(page, "receive");
  await page.locator("svg.qr").waitFor();
}

async function movesAwayFromAThief(newPage) {
  const { phrase, keys, account } = await newUser(900_000);
  const page = await newPage();
  const password = "correct horse";
  await restore(page, phrase, { password });
  await visit(page, "move");
  const [unlisted, empty] = [await openFor(keys[2].publicKey, 80_000), await openFor(keys[1].publicKey, 0)];
  await press(page, "Create a new phrase");
  const nextPhrase = await copyPhrase(page);
  await fill(page, "Current password", password);
  await press(page, "Continue");
  await appears(page, "table", unlisted);

  // The move survives a reload, and an account that cannot pay the fee does not stop the others.
  await page.reload();
  await unlock(page, password);
  await appears(page, ".note.bad", `Account ${empty} cannot move now`);
  await inspect(page, "move");
  const fees = BigInt(/Total fees\s+([\d,]+)/.exec(await page.innerText(".ask"))[1].replaceAll(",", ""));
  await press(page, "Sign and move");
  await appears(page, "button", "Try again");
  assert.equal((await balanceOf(account)) + (await balanceOf(unlisted)), 980_000n - fees);
  await assert.rejects(client.pay({ from: account, key: keys[0], to: "1", amount: 5, save }), /not owned by this key/);

  const [newKey] = await keysOf(nextPhrase, 1);
  await client.pay({ from: account, key: newKey, to: empty, amount: 50_000, save });
  await until(async () => (await balanceOf(empty)) > 0n);

  // A cheque of the old phrase keeps the move open until it is cancelled, though this browser never saw its writer.
  const [chequebook, writer] = [await Chequebook.fromPhrase(phrase), await newUser(100_000)];
  const writing = { from: writer.account, key: writer.keys[0], chequebook, amount: 9000, save };
  const { cheque } = await new Cheques(client).write(writing);
  await press(page, "Try again");
  await press(page, "Sign and move");
  await appears(page, "button", "Try again");
  await page.getByRole("link", { name: `cheque ${cheque}` }).click();
  await expand(page, "Cancel this cheque");
  await press(page, "Review");
  await press(page, "Sign and cancel");
  await appears(page, ".note", "It can no longer be claimed");
  await visit(page, "move");
  await appears(page, "main", "The move is complete");
  assert.deepEqual(await client.accountsOf(keys.map((it) => it.publicKey)), []);
  const fresh = await newPage();
  await restore(fresh, nextPhrase);
  assert.equal(await fresh.locator("table a:text-is('Send')").count(), 4); // with the emptied cheque of the old phrase
}

const proxy = createServer((incoming, outgoing) => {
  if (!incoming.url.startsWith("/pay/zef/")) return outgoing.writeHead(404).end();
  const options = { method: incoming.method, headers: incoming.headers };
  const forwarded = request(home + incoming.url.slice("/pay/zef".length), options, (response) =>
    response.pipe(outgoing.writeHead(response.statusCode, response.headers)),
  );
  outgoing.on("close", () => forwarded.destroy());
  incoming.pipe(forwarded.on("error", () => outgoing.destroy()));
});
await once(proxy.listen(0, "127.0.0.1").unref(), "listening");
const site = `http://127.0.0.1:${proxy.address().port}/pay/zef/`;

async function worksBelowASubPath(newPage) {
  const { phrase, account } = await newUser(100_000);
  const page = await newPage();
  await restore(page, phrase, { site });
  await visit(page, "receive", site);
  assert.equal(await page.innerText(".url"), `${site}#pay=${await addressOf(client.network, account)}`);
}

async function asksAgainAtANewFee(newPage) {
  const { phrase, account } = await newUser(50_000_000);
  const page = await newPage();
  await restore(page, phrase);
  await visit(page, "pay=1&amount=77");
  const before = await check(page);
  const proposer = await newUser(500_000);
  const instance = await proposeSwap(proposer);

  const epoch = (...words) => spawnSync(process.env.ZEF, ["epoch", ...words, "--dir", directory]).status === 0;
  const draft = `${directory}/next.json`;
  assert.ok(epoch("draft", "--out", draft, "--fees-by", "10"));
  await until(() => epoch("approve", draft, "--yes"));
  assert.ok(epoch("adopt", draft));

  // A quote holds its price until the open review renews it, and so learns of the epoch.
  let hasLearnt = false;
  await intercept(page, (query, route) => ((hasLearnt ||= query.AskEpochs?.from === 2n), route.continue()));
  await until(() => hasLearnt);
  await press(page, "Sign and send");
  await appears(page, ".ask", /The fee has changed\. Nothing was sent/);
  assert.equal(await operationsOf(account), 0n);
  const after = await shownTotal(page);
  assert.ok(after > before);
  await signAndSend(page);
  assert.equal(await balanceOf(account), 50_000_000n - after);

  // The epoch has also ended an open swap.
  const stale = await newPage();
  await restore(stale, proposer.phrase);
  await visit(stale, `swap=${instance}`);
  await appears(stale, ".badge", "Expired");
  await appears(stale, "tr", "YouCannot lock");
  assert.equal(await stale.getByRole("button", { name: "Accept and lock" }).count(), 0);
}

await run(
  [
    survivesOutages,
    leavesNoLockWhenFrozen,
    dropsAPaymentThatWaitedThroughASleep,
    losesRaces,
    finishesContendedOrders,
    abortsWithThePhraseAlone,
    warnsOfPaymentsIntoASwap,
    movesAwayFromAThief,
    worksBelowASubPath,
    asksAgainAtANewFee,
  ],
  [site],
);
