// The web wallet's everyday flows in a real Chromium: paying, receiving and checkout. Called by page.py,
// on a network whose currency is DEMO:6.
import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";

import {
  addressOf,
  checkedKey,
  formatAmount,
  keysOf,
  newPhrase,
  textOfMemo,
  withoutTag,
} from "../../sdk/js/src/index.js";
import { appears, fill, inspect, press, scan, until } from "./browser.mjs";
import { balanceOf, check, client, home, newUser, operationsOf, payFromOutside, shownTotal } from "./page_steps.mjs";
import { directory, intercept, reaches, restore, run, savedOrders, signAndSend, visit, wallet } from "./page_steps.mjs";
import { copyPhrase, offersNoPayment, unlock } from "./page_steps.mjs";

async function paysAndReceives(newPage) {
  const [payer, payee] = [await newUser(100_000_000), await newUser(40_000)];
  const [page, till] = [await newPage(), await newPage()];
  await restore(page, payer.phrase);
  await restore(till, payee.phrase);

  const memo = "two & <i>half</i> €";
  await visit(till, "receive");
  await fill(till, "Amount", "12,34\u00a0");
  await fill(till, "Memo", `${memo}\u00a0`);
  const [scanned, address] = [await scan(till), await addressOf(client.network, payee.account)];
  assert.equal(scanned, `${home}/#pay=${address}&amount=12340000&memo=${encodeURIComponent(memo)}`);
  assert.equal(await till.locator("main .note").count(), 0); // the opening balance is no new payment

  await visit(page, "contacts");
  await fill(page, "Name", "<b>Bakery</b>");
  await fill(page, "Address", `${address.toUpperCase()}\u00a0`);
  await press(page, "Save contact");
  await appears(page, ".list", `<b>Bakery</b>${address}`);
  await inspect(page, "contacts");

  await visit(page, scanned.split("#")[1]);
  assert.equal(await page.inputValue("[name=amount]"), "12.34");
  const total = await check(page);
  await appears(page, ".ask", `pays 12.34 DEMO to account ${payee.account}, “${memo}”`);
  await appears(page, ".ask", "Your contact <b>Bakery</b>");
  await inspect(page, "send");
  assert.equal(await operationsOf(payer.account), 0n); // a link pays nothing
  await signAndSend(page);
  assert.equal(await balanceOf(payer.account), 100_000_000n - total);
  await appears(till, ".note.good", `Received 12.34 DEMO from account ${payer.account}, “${memo}”`);
  await payFromOutside(payee.account, 7, memo);
  await appears(till, ".note.warn", "You asked for 12.34 DEMO");
  await inspect(till, "receive");

  for (const [label, value, response] of [
    ["Amount", "1,500", "is ambiguous; write 1500 DEMO or 1.5 DEMO"],
    ["Amount", "5 EUR", "is not in DEMO"],
    ["Amount", "900", /Insufficient funds: account .* has 87\.\d+ DEMO and needs 900\.\d+ DEMO/],
    ["Memo", "€".repeat(22), "The memo has 66 bytes"],
  ]) {
    await fill(page, label, value);
    await press(page, "Review");
    await appears(page, ".note.bad", response);
  }
  await fill(page, "Amount", "\u202f2\u202fdemo\u00a0");
  await fill(page, "Memo", " order\u00a07\u00a0");
  await fill(page, "To account", "1/99");
  await press(page, "Review");
  await appears(page, ".note.bad", "Account 1/99 is not open");
  assert.equal(await page.locator(".ask").count(), 0);

  // With the keyboard alone, and by a contact's name.
  await fill(page, "To account", "<b>bakery</b> ");
  await page.keyboard.press("Enter");
  await appears(page, ".ask", `pays 2.00 DEMO to account ${payee.account}`);
  for (let i = 0; i < 20 && (await page.evaluate("document.activeElement.textContent")) !== "Sign and send"; ++i)
    await page.keyboard.press("Tab");
  await page.keyboard.press("Enter");
  await appears(page, ".note.good", "Paid");
  const { payments } = (await client.executed(payer.account, 1)).request.operation.Transfer;
  assert.deepEqual([payments.length, withoutTag(payments).map((it) => textOfMemo(it.memo))], [3, ["order 7"]]);

  await visit(page, "wallet");
  await appears(page, ".entries", "Sent to <b>Bakery</b>");
  await payFromOutside(payer.account, 25_000, "Refund");
  await appears(page, ".entries li:first-child", "+0.025 DEMO");
  assert.deepEqual(await page.locator(".banner-actions a").allInnerTexts(), ["Send", "Receive", "Cheques"]);
  await inspect(page, "wallet");
  await visit(page, "activity");
  const fee = formatAmount(total - 12_340_000n, client.network.currency);
  await appears(page, ".entries li:nth-child(3)", `−12.34 DEMOFee ${fee}`);
  await inspect(page, "activity");
  assert.equal(await page.locator("main :is(b, i)").count(), 0);

  // A restored wallet has the same order, and the payers' times.
  await sleep(1000); // a time has whole seconds
  await client.pay({ from: payer.account, key: payer.keys[0], to: "1", amount: 1_000_000, save() {} });
  await sleep(1000);
  for (const amount of [3_000_000, 4_000_000]) await payFromOutside(payer.account, amount);
  const restored = await newPage();
  await restore(restored, payer.phrase);
  await visit(restored, "activity");
  await appears(restored, ".entries", /\+4\.00.*\+3\.00.*−1\.00.*\+0\.025.*−12\.34.*\+100\.00/);
  assert.equal(await restored.locator(".when[title$='as stated by the payer']").count(), 6);
  await restored.locator(".entries a").first().click();
  await appears(restored, "dl", /Time.*\d{4}.*as stated by the payer/);
  await restored.close();

  // Max stays exact when a later memo raises the fee.
  await visit(page, "pay");
  await press(page, "Max");
  await until(() => page.inputValue("[name=amount]"));
  await press(page, "<b>Bakery</b>");
  await fill(page, "Memo", "all that is left");
  await check(page);
  await signAndSend(page);
  assert.equal(await balanceOf(payer.account), 0n);
}

async function paysAKey(newPage) {
  const { phrase, account } = await newUser(5_000_000);
  const [page, friend, friendsPhrase] = [await newPage(), await newPage(), await newPhrase()];
  const [{ publicKey }] = await keysOf(friendsPhrase, 1);
  await restore(page, phrase);
  await restore(friend, friendsPhrase);
  const key = await friend.innerText("#key");
  assert.equal(key, await checkedKey(publicKey));
  await inspect(friend, "own-key");

  await visit(page, `pay=key:${key[0] === "0" ? "1" : "0"}${key.slice(1)}&amount=1000`);
  await appears(page, ".note.bad", "has a typing error");
  await fill(page, "To account", `key:${publicKey}`);
  await press(page, "Review");
  await appears(page, "main", "no check characters");
  await inspect(page, "bare-key");
  await fill(page, "To account", key);
  await check(page);
  assert.equal(await page.locator(".ask .note").count(), 0);
  await signAndSend(page);
  await reaches(`${account}/0`, 1000n); // the link's units, not 1,000 coins

  await appears(page, ".note.good a", "Save as contact");

  await fill(page, "Account or payment", key);
  await press(page, "Look up");
  await appears(page, ".list", new RegExp(`Account ${account}/0.*0\\.001 DEMO`));
}

async function paysAFirstLink(newPage) {
  const { phrase, account } = await newUser(9_000_000);
  const [page, friend, password] = [await newPage(), await newPage(), "correct horse"];
  await restore(page, phrase, { password });
  await restore(friend, await newPhrase());
  await visit(friend, "receive");
  const fragment = (await friend.innerText(".url")).split("#")[1];
  const days = (new URLSearchParams(fragment).get("expires") - Date.now() / 1000) / 86_400;
  assert.ok(days > 6.99 && days <= 7, `${days} days`);
  await visit(page, fragment.replace(/expires=\d+/, "expires=1"));
  await appears(page, ".note.bad", "This payment link expired");

  // A reload during "Working…" locks the wallet, after the opening and before any validator has seen the transfer.
  await visit(page, fragment);
  await fill(page, "Amount", "3");
  await check(page);
  let isOpened = false;
  const end = await intercept(page, (query, route) => {
    const isTransfer = query.SubmitAttempt?.order.order.request.operation.Transfer;
    return isTransfer ? ((isOpened = true), route.abort()) : route.continue();
  });
  await press(page, "Sign and send");
  await until(() => isOpened);
  await page.reload();
  await appears(page, "h2", "Wallet locked");
  assert.equal(await operationsOf(account), 1n);
  await end();
  await appears(friend, ".note.good", `Account ${account}/0 is open, and holds 3.00 DEMO`);
  assert.equal(await friend.locator("svg.qr").count(), 0);
  await until(async () => (await savedOrders(page)) === 0);
  await unlock(page, password);
  await appears(page, "h2", "Send");
  await visit(page, "wallet");
  await appears(page, ".entries li:first-child", `Sent to account ${account}/0`);
  assert.deepEqual([await operationsOf(account), await page.locator(".note:is(.bad, .warn)").count()], [2n, 0]);

  // The link still pays the key, so a move to a new phrase keeps the old one until the link expires.
  await visit(friend, "move");
  await press(friend, "Create a new phrase");
  await copyPhrase(friend);
  await press(friend, "Continue");
  await press(friend, "Sign and move");
  await appears(friend, "button", "Try again");
  await appears(friend, ".note.warn", "A payment link for the old key is valid until");
  await friend.clock.setFixedTime(Date.now() + 8 * 86_400_000);
  await press(friend, "Try again");
  await appears(friend, "main", new RegExp(`The move is complete.*${await addressOf(client.network, `${account}/0`)}`));
}

async function checksOut(newPage) {
  const { phrase, keys, account } = await newUser(20_000_000);
  const page = await newPage();
  const invoice = (memo, expires) =>
    `pay=1&amount=4200000&memo=${memo}&invoice=1&expires=${expires}&label=%3Cb%3EBakery&description=%3Cb%3E12%20rolls`;
  const now = Math.floor(Date.now() / 1000);

  // The link survives the setup of a wallet.
  await visit(page, invoice("order-7", now + 3600));
  await appears(page, ".claims", /<b>Bakery4\.20 DEMO<b>12 rolls.*Link expires.*not verified/);
  assert.ok(!(await page.innerText("body")).includes(client.network.id));
  assert.equal(await page.isVisible("#command"), false);
  await restore(page, phrase);
  await page.getByRole("link", { name: "Back to the checkout" }).click();
  const before = await balanceOf("1");
  await shownTotal(page);
  await inspect(page, "checkout");
  await signAndSend(page, "Pay 4.20 DEMO");
  await reaches("1", before + 4_200_000n);
  await inspect(page, "checkout-paid");

  // The payment has the reference that `zef wallet` derives from the link.
  const again = { to: "1", amount: 4_200_000n, memoText: "order-7", reference: "invoice:1:4200000:order-7" };
  assert.equal((await client.pay({ ...again, from: account, key: keys[0], dryRun: true })).repeated, true);

  await page.reload();
  await appears(page, ".note.good", "Paid. 4.20 DEMO");
  await offersNoPayment(page);
  await visit(page, "activity");
  await appears(page, ".entries", "Paid “<b>Bakery” (account 1)");
  await inspect(page, "activity-shop");

  // Send takes a link from another site, and does not get round the checkout.
  for (const [link, outcome] of [
    [`https://other.example/#${invoice("order-7", now + 3600)}`, "Paid. 4.20 DEMO"],
    [`#${invoice("order-8", now - 60)}`, "This invoice expired"],
  ]) {
    await visit(page, "pay");
    await fill(page, "To account", link);
    await appears(page, ".checkout .note", outcome);
    await offersNoPayment(page);
  }
  await inspect(page, "checkout-expired");

  // It expires between the review and the signature, before the page has noticed.
  await visit(page, invoice("order-9", now + 3600));
  await shownTotal(page);
  await page
    .locator(".ask button")
    .evaluate((button, ms) => ((Date.now = () => ms), button.click()), (now + 3600) * 1000);
  await appears(page, ".ask", "The invoice has just expired. Nothing was sent.");
  await appears(page, ".note.bad", "If you have not paid it");
  await offersNoPayment(page);
  assert.equal(await operationsOf(account), 1n);
}

async function handsTheShopItsReceipt(newPage) {
  const { phrase, account } = await newUser(1_000_000);
  const shop = await newPage();
  await restore(shop, phrase);
  await shop.goto(`${client.gateways[1]}/page/gateways.json`); // any page of another origin
  await shop.evaluate("messages = []; addEventListener('message', (event) => messages.push(event.data))");
  const opened = shop.waitForEvent("popup");
  await shop.evaluate((url) => void globalThis.open(url), `${home}/#pay=1&amount=900&memo=order-10&invoice=1`);
  const page = await opened;

  // The payment is final although no validator gets its certificate.
  let dropped = "SubmitProof";
  await intercept(page, (query, route) => (dropped in query ? route.abort() : route.continue()));
  await shownTotal(page);
  await press(page, "Pay 0.0009 DEMO");
  await appears(page, ".note.good", "The payment is final");
  assert.equal(await operationsOf(account), 0n);
  await until(() => shop.evaluate("messages.length"));
  const [{ type, receipt }] = await shop.evaluate("messages");
  assert.equal(type, "zef-receipt");
  await writeFile(`${directory}/receipt.json`, receipt);
  await wallet("verify", `${directory}/receipt.json`);

  // After a reload, the saved certificate is executed without new votes.
  await page.reload();
  await appears(page, ".note.good", "Paid. 0.0009 DEMO");
  await offersNoPayment(page);
  dropped = "SubmitRelease";
  await until(async () => (await savedOrders(page)) === 0);
  assert.equal(await operationsOf(account), 1n);

  dropped = "";
  await visit(page, "pay=2&amount=800&memo=another-shop&invoice=1");
  await shownTotal(page);
  await signAndSend(page, "Pay 0.0008 DEMO");
  assert.equal(await shop.evaluate("messages.length"), 1);
}

await run([paysAndReceives, paysAKey, paysAFirstLink, checksOut, handsTheShopItsReceipt]);
