// What the web wallet says while a payment is slow, and after it has ended unseen. Called by page.py.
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

await run([
  aPendingPaymentIsNotMadeTwice,
  aPaymentWithoutAConnectionIsNotSent,
  twoValidatorsStop,
  aSlowReviewSaysThatNothingIsSent,
  theOrdersOfAnEarlierReleaseGetNotices,
]);
