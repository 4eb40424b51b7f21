// What the web wallet says while a payment is slow, after it has ended unseen, and before it is made twice.
// Called by page.py.
import assert from "node:assert/strict";

import { appears, fill, inspect, press, until } from "./browser.mjs";
import { check, client, intercept, newUser, operationsOf, restore, run, savedOrders } from "./page_steps.mjs";
import { signAndSend, unlock, visit } from "./page_steps.mjs";

const notices = (page) => page.locator(".notice p").allInnerTexts();

async function aPendingPaymentIsNotMadeTwice(newPage) {
  const { phrase, account } = await newUser(20_000_000);
  const page = await newPage();
  await restore(page, phrase);
  await visit(page, "pay=1&amount=4500000&memo=rent");
  await check(page);

  // The connection is lost at the moment from which the payment can execute.
  const end = await intercept(page, (query, route) =>
    query.SubmitRelease
      ? page
          .context()
          .setOffline(true)
          .then(() => route.abort())
      : route.continue(),
  );
  await press(page, "Sign and send");
  const pending = "Pending: 4.50 DEMO to account 1, “rent”";
  await appears(page, "main .notice", pending);
  await press(page, "Review");
  await fill(page, "Memo", "rent");
  assert.deepEqual([(await notices(page)).length, await page.locator(".ask button:visible").count()], [1, 0]);
  await inspect(page, "pending");
  await page.getByRole("link", { name: "Back to the wallet" }).click();
  await appears(page, "#payments", pending);

  const tab = await page.context().newPage();
  await end();
  await page.context().setOffline(false);
  await appears(page, "#payments", "Paid: 4.50 DEMO to account 1");
  await visit(tab, "pay=1&amount=4500000&memo=rent");
  await check(tab);
  await appears(tab, ".ask .note.bad", "You have already sent this payment. The earlier one is final.");
  assert.deepEqual(await tab.locator(".ask button").allInnerTexts(), ["Pay a second time"]);
  await inspect(tab, "repeated");
  assert.equal(await operationsOf(account), 1n);

  await press(tab, "Dismiss");
  await until(async () => (await notices(page)).length === 0);
}

async function aPaymentWithoutAConnectionIsNotSent(newPage) {
  const { phrase, account } = await newUser(20_000_000);
  const page = await newPage();
  await restore(page, phrase);
  await visit(page, "pay=1&amount=1000000");
  await check(page);
  await page.context().setOffline(true);
  await press(page, "Sign and send");
  await appears(page, ".note.bad", "Nothing was sent");
  await page.context().setOffline(false);
  await check(page);
  await signAndSend(page);
  assert.equal(await operationsOf(account), 1n);
}

async function twoValidatorsStop(newPage) {
  const { phrase, account } = await newUser(20_000_000);
  const [page, password] = [await newPage(), "correct horse"];
  await restore(page, phrase, { password });
  await visit(page, "pay=1&amount=2000000");
  await check(page);

  const pids = JSON.parse(process.env.ZEF_NETWORK)
    .validators.slice(2)
    .map((it) => it.balancer_pid);
  const signal = (name) => pids.forEach((pid) => process.kill(pid, name));
  signal("SIGSTOP");
  try {
    await press(page, "Sign and send");
    await appears(page, "main .notice", "Pending: 2.00 DEMO to account 1");
    for (const route of ["wallet", "contacts", ""]) {
      await page.evaluate((it) => (globalThis.location.hash = it), route);
      await until(async () => (await page.locator("main .notice").count()) === 0);
      await appears(page, "#payments", "Pending: 2.00 DEMO to account 1");
    }
    await page.evaluate("location.hash = 'pay'");
    await page.reload();
    await appears(page, "#payments", "Not sent: 2.00 DEMO to account 1");
    await unlock(page, password);
    await appears(page, "main", "Waiting for the validators");
    await inspect(page, "not-sent");
  } finally {
    signal("SIGCONT");
  }
  await appears(page, "h2", "Send");
  await page.locator("main").evaluate((it) => it.replaceChildren());
  await page.getByRole("link", { name: "Send again" }).click();
  await check(page);
  await signAndSend(page);
  assert.deepEqual([await operationsOf(account), await page.locator(".notice.bad").count()], [1n, 0]);
}

async function aSlowReviewSaysThatNothingIsSent(newPage) {
  const page = await newPage();
  await restore(page, (await newUser(20_000_000)).phrase);
  await visit(page, "pay=1&amount=5");
  await intercept(page, () => {});
  await press(page, "Review");
  await appears(page, ".busy", "Not sent yet");
}

async function theOrdersOfAnEarlierReleaseGetNotices(newPage) {
  const { phrase, keys, account } = await newUser(20_000_000);
  const page = await newPage();
  await restore(page, phrase);
  const payment = { from: account, key: keys[0], to: "1", soleSigner: true };
  const unsent = (amount) => client.pay({ ...payment, amount, save: (it) => Promise.reject(it) }).catch((it) => it);
  const undone = [{ order: await unsent(3_000_000), why: "it lost a race" }];
  const stored = { orders: { [account]: await unsent(7_000_000) }, undone };
  await page.goto(new URL("page/gateways.json", page.url()).href);
  await page.evaluate(
    async ([name, stored]) => {
      const result = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
      const transaction = (await result(globalThis.indexedDB.open(name))).transaction("values", "readwrite");
      const values = transaction.objectStore("values");
      values.put({ ...(await result(values.get("state"))), ...stored }, "state");
      await new Promise((resolve) => (transaction.oncomplete = resolve));
    },
    [`zefchain ${client.network.id}`, stored],
  );
  await visit(page, "wallet");
  await appears(page, ".notice.good", "Paid: 7.00 DEMO to account 1");
  await until(async () => (await savedOrders(page)) === 0);
  await page.reload();
  await appears(page, "#payments", /^Paid: 7\.00 DEMO[^:]*Not sent: 3\.00 DEMO to account 1\. It lost a race[^:]*$/);
  await appears(page, ".entries", "−7.00");
  await inspect(page, "ended");
}

const rent = "pay=1&amount=4500000&memo=rent";
const dropReleases = (query, route) => (query.SubmitRelease ? route.abort() : route.continue());
const equalWords = "An equal payment was made from another device";

async function offersOnlyASecondPayment(page, words) {
  await appears(page, ".ask .note.bad", words);
  assert.deepEqual(await page.locator(".ask button").allInnerTexts(), ["Pay a second time"]);
}

async function anotherDevicePaysTheSame(newPage) {
  const { phrase, keys, account } = await newUser(50_000_000);
  const elsewhere = () =>
    client.pay({ from: account, key: keys[0], to: "1", amount: 4_500_000, memoText: "rent", save() {} });
  const page = await newPage();
  await restore(page, phrase);

  // The tab is closed with a saved order, or before it has one.
  for (const handle of [dropReleases, () => {}]) {
    await visit(page, rent);
    await check(page);
    const end = await intercept(page, handle);
    await press(page, "Sign and send");
    await appears(page, "main .notice", "Pending");
    if (handle === dropReleases) await until(() => savedOrders(page));
    await page.goto("about:blank");
    await end();
    await elsewhere();
    await visit(page, rent);
    await appears(page, "#payments", equalWords);
    assert.deepEqual(await page.locator(".notice a").allInnerTexts(), ["View that payment"]);
    await check(page);
    await offersOnlyASecondPayment(page, equalWords);
    await inspect(page, "equal");
    await press(page, "Dismiss");
    await until(async () => (await notices(page)).length === 0);
  }

  // The tab stays open, and would sign again at the next number.
  await visit(page, rent);
  await check(page);
  let race;
  await intercept(page, async (query, route) => {
    if (query.SubmitRelease) await (race ??= elsewhere());
    await route.continue();
  });
  await press(page, "Sign and send");
  await offersOnlyASecondPayment(page, equalWords);
  assert.equal(await operationsOf(account), 3n);
  await signAndSend(page, "Pay a second time");
  assert.equal(await operationsOf(account), 4n);
}

async function anOpenReviewLearnsOfAnotherTab(newPage) {
  const { phrase, account } = await newUser(20_000_000);
  const first = await newPage();
  await restore(first, phrase);
  const [second, third] = [await first.context().newPage(), await first.context().newPage()];
  for (const tab of [first, second, third]) await visit(tab, rent).then(() => check(tab));
  const end = await intercept(first, dropReleases);
  await press(first, "Sign and send");
  await until(() => savedOrders(first));
  await press(second, "Sign and send");
  await offersOnlyASecondPayment(second, "The earlier one may still be made");
  await end();

  // The record is gone before the last tab signs.
  await appears(third, "#payments", "Paid: 4.50 DEMO");
  await third.evaluate("document.querySelector('#payments button')?.click()");
  await until(async () => (await notices(third)).length === 0 && (await savedOrders(third)) === 0);
  await press(third, "Sign and send");
  await offersOnlyASecondPayment(third, "The earlier one is final");
  assert.equal(await operationsOf(account), 1n);
}

const flows = {
  Pending: [
    aPendingPaymentIsNotMadeTwice,
    aPaymentWithoutAConnectionIsNotSent,
    twoValidatorsStop,
    aSlowReviewSaysThatNothingIsSent,
    theOrdersOfAnEarlierReleaseGetNotices,
  ],
  Repeats: [anotherDevicePaysTheSame, anOpenReviewLearnsOfAnotherTab],
};
await run(flows[process.env.ZEF_FLOWS]);
