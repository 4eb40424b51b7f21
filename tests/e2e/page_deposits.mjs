// Deposit addresses and payment IDs in Chromium. Called by page.py.
import assert from "node:assert/strict";

import { credits, depositAddress, textOfMemo } from "../../sdk/js/src/index.js";
import { appears, fill, inspect, press, until } from "./browser.mjs";
import { balanceOf, check, client, newUser, operationsOf, payFromOutside, restore } from "./page_steps.mjs";
import { run, signAndSend, visit, wallet } from "./page_steps.mjs";

const [first, second] = await Promise.all([42, 43].map((it) => depositAddress(client.network, "1", it)));

async function newestDeposit(id) {
  const newest = async () => (await credits(client, "1", 1))[0]?.payments[0];
  await until(async () => (await newest())?.id === id);
  const { customer, memo } = await newest();
  return [customer, textOfMemo(memo)];
}

async function paysAContactsDepositAddress(newPage) {
  const page = await newPage();
  const { phrase, account } = await newUser(1_000_000);
  await restore(page, phrase);
  await visit(page, `contacts=${first}`);
  await fill(page, "Name", "Exchange");
  await press(page, "Save contact");
  await appears(page, ".list", first);

  await visit(page, "pay");
  await fill(page, "To account", first.replace(".42", ".43"));
  await fill(page, "Amount", "5000");
  await press(page, "Review");
  await appears(page, ".note.bad", "typing error");
  await fill(page, "To account", "Exchange");
  await fill(page, "Memo", "x".repeat(53));
  await press(page, "Review");
  await appears(page, ".note.bad", "shorten it to 52");
  assert.equal(await operationsOf(account), 0n);

  await fill(page, "Memo", "rent");
  await check(page);
  await appears(page, ".ask", "for customer 42, “rent”");
  await appears(page, ".ask", first);
  await inspect(page, "deposit-review");
  await signAndSend(page);
  assert.deepEqual(await newestDeposit(`pay_${account}_0_0`), [42n, "rent"]);
  await visit(page, "activity");
  await appears(page, ".entries", /Sent to Exchange \(1\)for customer 42 · “rent”/);

  await visit(page, `pay=${second}`);
  await press(page, "Max");
  await until(() => page.getByLabel("Amount").first().inputValue());
  await check(page);
  await appears(page, ".ask", "Not in your contacts");
  await signAndSend(page);
  assert.deepEqual(await newestDeposit(`pay_${account}_1_0`), [43n, ""]);
  assert.equal(await balanceOf(account), 0n);
}

async function aCheckoutWaitsForItsOwnCustomer(newPage) {
  const page = await newPage();
  await visit(page, `pay=${first}&amount=900&memo=order&invoice=1`);
  await appears(page, "dl", /Account exists.*Customer42/);
  await appears(page, "main", "No payment has this reference so far");
  await payFromOutside(second, 5000n, "order");
  await payFromOutside(first, 900n, "order");
  await appears(page, ".note.good", "900 went to account 1, for customer 42.");
}

async function findsAPaymentByItsId(newPage) {
  const page = await newPage();
  const { payments } = await wallet("transfer", "2", `${first}:500`, `${second}:600`);
  const search = async (text) => {
    await fill(page, "Account or payment", text);
    await press(page, "Look up");
  };
  await visit(page, "2:0");
  await appears(page, "dl", "Payment IDspay_2_0_0pay_2_0_1");
  await search(payments[1].id);
  await appears(page, "dl", "Payment IDpay_2_0_1Customer43");
  await appears(page, ".flow", "600");
  await inspect(page, "deposit-payment");
  await search("pay_2_0_2"); // the stamp
  await appears(page, "main", "There is no payment pay_2_0_2");
  await search(first);
  await appears(page, "dl", `${first}AccountAccount 1Customer42`);
  await inspect(page, "deposit-address");
  await visit(page, "1");
  await appears(page, ".list", "from 2, for customer 42, for customer 43");
}

await run([paysAContactsDepositAddress, aCheckoutWaitsForItsOwnCustomer, findsAPaymentByItsId]);
