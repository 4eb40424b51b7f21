// Customers of examples/shop in Chromium, with and without a wallet. Called by page.py, on a network whose currency
// is DEMO:6.
import assert from "node:assert/strict";
import { exec } from "node:child_process";
import { readFile } from "node:fs/promises";
import { promisify } from "node:util";

import { appears, fill, inspect, press, scan, until } from "./browser.mjs";
import { directory, home, newUser, openFor, payFromOutside, restore, run, visit, wallet } from "./page_steps.mjs";
import {
  balanceOf,
  client,
  expand,
  intercept,
  offersNoPayment,
  operationsOf,
  reaches,
  storedCount,
} from "./page_steps.mjs";

const shop = process.env.ZEF_SHOP;
const follow = (page, name) => page.getByRole("link", { name }).first().click();
const isThanked = (page) => appears(page, "h2", "Your order is paid");

async function buy(page, title = "Sourdough loaf", price = "4.50") {
  await page.goto(shop);
  await press(page, `Buy: ${title}`);
  await appears(page, ".claims", `Corner Bakery${price} DEMO${title}Link expires`);
  assert.equal(await page.locator("textarea").count(), 0, "no checkout asks for a phrase");
}

async function paysInTwoClicksAndIsRefunded(newPage) {
  const page = await newPage();
  const { phrase, account } = await newUser(10_000_000);
  await restore(page, phrase);
  await page.goto(shop);
  await inspect(page, "storefront");
  await buy(page);
  await appears(page, "button", "Pay 4.50 DEMO");
  await inspect(page, "storefront-checkout");
  await press(page, "Pay 4.50 DEMO");
  await isThanked(page);
  await inspect(page, "storefront-paid");
  const order = page.url();
  await until(async () => (await readFile(`${directory}/shipped.txt`, "utf8")).includes(order.split("/").at(-1)));

  await page.goBack();
  await appears(page, ".note.good", "Paid. 4.50 DEMO");
  await offersNoPayment(page);

  const before = await balanceOf(account);
  const refund = await (await fetch(order, { method: "DELETE", headers: { Authorization: "Bearer staff" } })).json();
  assert.equal(refund.amount, "4500000", refund.error);
  await reaches(account, before + 4_500_000n);
  await page.goto(order);
  await appears(page, "h2", "We have refunded your payment");
}

async function unlocksAtTheCheckout(newPage) {
  const page = await newPage();
  await restore(page, (await newUser(10_000_000)).phrase, { password: "correct horse" });
  await buy(page);
  await fill(page, "Password", "correct horse");
  await press(page, "Unlock");
  await press(page, "Pay 4.50 DEMO");
  await isThanked(page);
}

async function startsWithoutAWallet(newPage) {
  const page = await newPage();
  await buy(page, "Apple tart", "9.50"); // the faucet's grant covers the dearest product
  await appears(page, "dl", "Account exists");
  await inspect(page, "storefront-newcomer");
  await press(page, "Create a wallet");
  await appears(page, "main", "Your wallet is empty");
  await appears(page, ".note.warn", "exists only in this browser");
  await inspect(page, "storefront-empty");
  await follow(page, "Receive");
  await appears(page, "main", "has no account yet");
  await appears(page, ".note.warn", "exists only in this browser");
  await follow(page, "Back to the checkout");
  await press(page, "Get test money");
  await press(page, "Pay 9.50 DEMO");
  await appears(page, ".note.good", "Paid");
  await inspect(page, "storefront-return");
  await follow(page, "Return to 127.0.0.1");
  await isThanked(page);
}

async function noticesItsFirstAccount(newPage) {
  const page = await newPage();
  await buy(page);
  await press(page, "Create a wallet");
  await appears(page, "main", "Your wallet is empty");
  await visit(page, "wallet");
  const [key] = (await page.innerText("#key")).split("-");
  await visit(page, "receive");
  await appears(page, "main", "has no account yet");
  const account = await openFor(key, 7_000_000);
  await appears(page, ".note.good", `Account ${account} is open, and holds 7.00 DEMO`);
}

async function paysFromATerminal(newPage) {
  const page = await newPage();
  await buy(page);
  assert.equal(await scan(page), page.url());
  await appears(page, "dl", "Account exists");
  const link = new URLSearchParams(page.url().split("#")[1]);
  await payFromOutside(link.get("pay"), 4_500_000, "another order");
  await payFromOutside(link.get("pay"), 1, link.get("memo"));
  await appears(page, ".note.warn", "0.000001 DEMO paid, 4.499999 DEMO due");
  await expand(page, "Pay in a terminal");
  await inspect(page, "storefront-terminal");
  const command = (await page.innerText("#command")).replace("zef", '"$ZEF"').replace("YOUR_ACCOUNT", "1");
  assert.match(command, /&amount=4499999&.*&expires=\d+/);
  const before = await operationsOf("1");
  for (let i = 0; i < 2; ++i) await promisify(exec)(command, { env: { ...process.env, ZEF_DIR: directory } });
  assert.equal(await operationsOf("1"), before + 1n);
  await appears(page, ".note.good", "Paid. 4.50 DEMO");
  await follow(page, "Return to 127.0.0.1");
  await isThanked(page);
}

async function warnsOfEqualInvoicesWithoutAMemo(newPage) {
  const page = await newPage();
  await restore(page, (await newUser(10_000_000)).phrase);
  await visit(page, "pay=1&amount=700000&invoice=1");
  await press(page, "Pay 0.70 DEMO");
  await appears(page, ".note.good", "Paid");
  await until(async () => (await storedCount(page, "journal")) === 0); // the record itself would warn too
  await page.goto("about:blank");
  await page.goBack();
  // The shop's next order may have an equal link, so the page can only warn.
  await appears(page, ".note.warn", "You may have paid this already");
  await appears(page, "button", "Pay 0.70 DEMO");

  // Another link does not take a pending payment for its own.
  const end = await intercept(page, (query, route) => (query.SubmitRelease ? route.abort() : route.continue()));
  await visit(page, "pay=1&amount=800000&invoice=1");
  await press(page, "Pay 0.80 DEMO");
  await appears(page, "main", "Pending");
  await visit(page, "pay=1&amount=800000&invoice=2");
  await end();
  await appears(page, "button", "Pay a second time");
  assert.equal(await page.getByText("The payment is final").count(), 0);
}

async function countsPartsAndLatePayments(newPage) {
  const page = await newPage();
  const { phrase, keys, account } = await newUser(10_000_000);
  await restore(page, phrase);
  await visit(page, "pay=1&amount=600000&memo=parts&invoice=1");
  await appears(page, "button", "Pay 0.60 DEMO");
  await payFromOutside("1", 400_000, "parts");
  await appears(page, ".note.warn", "0.40 DEMO paid, 0.20 DEMO due");
  await visit(page, "pay=1&amount=200000&memo=parts&invoice=1&paid=400000&return=https://shop.example/7");
  await appears(page, "button", "Pay 0.20 DEMO");
  await appears(page, "a[href='https://shop.example/7']", "Ask the shop what is due");
  await payFromOutside("1", 200_000, "parts");
  await appears(page, ".note.good", "Paid. 0.60 DEMO");
  await offersNoPayment(page);

  await page.reload();
  await appears(page, ".note.good", "Paid. 0.60 DEMO");

  // Another browser finds the wallet's payment by its reference, whichever account made it.
  const other = await openFor(keys[1].publicKey, 500_000);
  const rest = { to: "1", amount: 300_000, memoText: "halves", reference: "invoice:1:300000:halves", save() {} };
  await client.pay({ ...rest, from: other, key: keys[1] });
  const restored = await newPage();
  await restore(restored, phrase);
  await visit(restored, `pay=1&amount=300000&memo=halves&invoice=1&paid=300000&from=${account}`);
  await appears(restored, ".note.good", "Paid. 0.30 DEMO");
  await offersNoPayment(restored);
  await restored.close();

  await visit(page, "pay=1&amount=600000&memo=late&expires=1");
  await appears(page, ".note.bad", "This invoice expired");
  await payFromOutside("1", 600_000, "late");
  await appears(page, ".note.warn", "Late payment. 0.60 DEMO");
  await offersNoPayment(page);
}

async function staysOpenWhenAFriendPays(newPage) {
  const page = await newPage();
  const firstRead = page.waitForRequest("**/v1/accounts/1/events");
  await visit(page, "pay=1&amount=5000&memo=pizza");
  await firstRead;
  await payFromOutside("1", 5000, "pizza");
  await appears(page, ".note", "Other people may use the same link");
  await appears(page, "button", "Create a wallet");
  await inspect(page, "shared-link");
}

async function mergesTwoCheques(newPage) {
  const page = await newPage();
  for (const decoration of [".", "&utm_source=chat"]) {
    await page.goto((await wallet("cheque", "write", "2", "3000000", "--url", `${home}/`)).link + decoration);
    await press(page, "Claim 3.00 DEMO");
    await appears(page, ".note.good", "Claimed");
  }
  await visit(page, "pay=1&amount=4500000");
  await press(page, "Review");
  await appears(page, "button", "Merge accounts");
  await buy(page);
  await appears(page, "button", "Merge accounts");
  await inspect(page, "storefront-merge");
  await press(page, "Merge accounts");
  await press(page, "Pay 4.50 DEMO");
  await follow(page, "Return to 127.0.0.1");
  await isThanked(page);
  await visit(page, "activity");
  await appears(page, ".entries", /(Cheque claimed.*\+3\.00 DEMO.*){2}/);
  assert.equal(await page.locator(".entries li").count(), 5); // two claims, both sides of the merge, and the payment
  await inspect(page, "storefront-activity");
}

await run(
  [
    paysInTwoClicksAndIsRefunded,
    unlocksAtTheCheckout,
    startsWithoutAWallet,
    noticesItsFirstAccount,
    paysFromATerminal,
    warnsOfEqualInvoicesWithoutAMemo,
    countsPartsAndLatePayments,
    staysOpenWhenAFriendPays,
    mergesTwoCheques,
  ],
  [shop, JSON.parse(process.env.ZEF_NETWORK).faucet],
);
