// Customers of examples/storefront in Chromium, with and without a wallet. Called by page.py.
import assert from "node:assert/strict";
import { exec } from "node:child_process";
import { promisify } from "node:util";

import { appears, fill, inspect, press, scan } from "./browser.mjs";
import { directory, home, newUser, payFromOutside, restore, run, visit, wallet } from "./page_steps.mjs";

const shop = process.env.ZEF_SHOP;
const follow = (page, name) => page.getByRole("link", { name }).first().click();
const isThanked = (page) => appears(page, "h2", "Your order is paid");

async function buy(page) {
  await page.goto(shop);
  await press(page, "Buy: Sourdough loaf");
  await appears(page, ".claims", /Corner Bakery12,000Sourdough loaf\d+:\d\d left/);
  assert.equal(await page.locator("textarea").count(), 0, "no checkout asks for a phrase");
}

async function paysInTwoClicks(newPage) {
  const page = await newPage();
  await restore(page, (await newUser(100_000)).phrase);
  await page.goto(shop);
  await inspect(page, "storefront");
  await buy(page);
  await appears(page, "button", "Pay 12,000");
  await inspect(page, "storefront-checkout");
  await press(page, "Pay 12,000");
  await isThanked(page);
  await inspect(page, "storefront-paid");
}

async function unlocksAtTheCheckout(newPage) {
  const page = await newPage();
  await restore(page, (await newUser(100_000)).phrase, { password: "correct horse" });
  await buy(page);
  await fill(page, "Password", "correct horse");
  await press(page, "Unlock");
  await press(page, "Pay 12,000");
  await isThanked(page);
}

async function startsWithoutAWallet(newPage) {
  const page = await newPage();
  await buy(page);
  await appears(page, "dl", "Account exists");
  await inspect(page, "storefront-newcomer");
  await press(page, "Create a wallet");
  await appears(page, "main", "Your wallet is empty");
  await inspect(page, "storefront-empty");
  await press(page, "Get test money");
  await press(page, "Pay 12,000");
  await appears(page, ".note.good", "Paid");
  await inspect(page, "storefront-return");
  await follow(page, "Return to 127.0.0.1");
  await isThanked(page);
}

async function paysFromATerminal(newPage) {
  const page = await newPage();
  await buy(page);
  assert.equal(await scan(page), page.url());
  await appears(page, "dl", "Account exists");
  const link = new URLSearchParams(page.url().split("#")[1]);
  await payFromOutside(link.get("pay"), 12_000, "another order");
  await payFromOutside(link.get("pay"), 1, link.get("memo"));
  await appears(page, ".note.warn", "has already received 1 ");
  const command = (await page.innerText("#command")).replace("zef", '"$ZEF"').replace("YOUR_ACCOUNT", "1");
  await promisify(exec)(command, { env: { ...process.env, ZEF_DIR: directory } });
  await follow(page, "Return to 127.0.0.1");
  await isThanked(page);
}

async function warnsOfPartsAndExpiry(newPage) {
  const page = await newPage();
  await restore(page, (await newUser(100_000)).phrase);
  await visit(page, "pay=1&amount=600&memo=parts&invoice=1");
  await appears(page, "button", "Pay 600");
  for (const part of [200, 400]) await payFromOutside("1", part, "parts");
  await appears(page, ".note.warn", "has already received 600 ");
  await appears(page, "button", "Pay again");
  await visit(page, "pay=1&amount=600&memo=late&expires=1");
  await appears(page, "button", "Send anyway");
  assert.equal(await page.locator("#command").count(), 0);
  await payFromOutside("1", 600, "late");
  await appears(page, ".note.warn", "has already received 600 ");
}

async function mergesTwoCheques(newPage) {
  const page = await newPage();
  for (const decoration of [".", "&utm_source=chat"]) {
    await page.goto((await wallet("cheque", "write", "2", "10000", "--url", `${home}/`)).link + decoration);
    await press(page, "Claim 10,000");
    await appears(page, ".note.good", "Claimed");
  }
  await visit(page, "pay=1&amount=12000");
  await press(page, "Review");
  await appears(page, "button", "Merge accounts");
  await buy(page);
  await appears(page, "button", "Merge accounts");
  await inspect(page, "storefront-merge");
  await press(page, "Merge accounts");
  await press(page, "Pay 12,000");
  await follow(page, "Return to 127.0.0.1");
  await isThanked(page);
  await visit(page, "activity");
  await appears(page, ".entries", /(Cheque claimed.*\+10,000.*){2}/);
  assert.equal(await page.locator(".entries li").count(), 4);
  await inspect(page, "storefront-activity");
}

await run(
  [
    paysInTwoClicks,
    unlocksAtTheCheckout,
    startsWithoutAWallet,
    paysFromATerminal,
    warnsOfPartsAndExpiry,
    mergesTwoCheques,
  ],
  [shop, JSON.parse(process.env.ZEF_NETWORK).faucet],
);
