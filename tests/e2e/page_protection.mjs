// The web wallet on a site other than loopback: keys need a password, and receiving needs a saved phrase.
import assert from "node:assert/strict";

import { appears, fill, inspect, press } from "./browser.mjs";
import { check, choosePassword, copyPhrase, home, newUser, restore, run, signAndSend } from "./page_steps.mjs";
import { unlock, visit, wallet } from "./page_steps.mjs";

const site = `${home.replace("127.0.0.1", "wallet.test")}/`;
const password = "correct horse";
const follow = (page, name) => page.getByRole("link", { name }).first().click();
const buttons = (page, name) => page.getByRole("button", { name }).count();

/** Runs steps as a release without these rules would, and then loads the current one. */
async function withoutRules(page, steps) {
  const body = "export const requiresProtection = () => false, lacksPassword = () => false, mayReceive = () => true;";
  await page.route("**/wallet/protection.js", (route) => route.fulfill({ body, contentType: "text/javascript" }));
  await steps();
  await page.unroute("**/wallet/protection.js");
  await page.reload();
}

/** Which of the entries that hold keys the browser has stored. */
const storedKeys = (page) =>
  page.evaluate(async () => {
    const result = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
    const [{ name }] = await globalThis.indexedDB.databases();
    const database = await result(globalThis.indexedDB.open(name));
    const names = await result(database.transaction("values").objectStore("values").getAllKeys());
    database.close();
    return names.filter((it) => /keys|vault/i.test(it));
  });

async function savePhrase(page) {
  const phrase = await copyPhrase(page);
  await choosePassword(page, /^Password/, password);
  await press(page, "Continue");
  return phrase;
}

const chequeLink = async (amount) => (await wallet("cheque", "write", "2", amount, "--url", site)).link;

async function aNewcomerSavesThePhraseBeforeClaiming(newPage) {
  const page = await newPage();
  await page.goto(await chequeLink("250000"));
  await press(page, "Claim 250,000");
  await copyPhrase(page);
  await inspect(page, "claim-setup");
  // The wallet itself refuses, not only the form.
  await page.evaluate("document.querySelector('main form').noValidate = true");
  await press(page, "Continue");
  await appears(page, ".note.bad", "only under a password");
  assert.deepEqual(await storedKeys(page), []);

  await savePhrase(page);
  await press(page, "Claim 250,000");
  await appears(page, ".note.good", "The money is yours");
  assert.deepEqual(await storedKeys(page), ["vault"]);
  await visit(page, "settings", site);
  await appears(page, "summary", "Change the password");
  assert.ok(!(await page.textContent("main")).includes("Remove the password"));
}

async function aCheckoutCreatesOnlyAProtectedWallet(newPage) {
  const page = await newPage();
  await visit(page, "pay=1&amount=900&memo=order-1&invoice=1", site);
  await press(page, "Create a wallet");
  await savePhrase(page);
  await appears(page, "main", "Your wallet is empty");
  assert.deepEqual(await storedKeys(page), ["vault"]);
}

async function anUnsavedPhraseStopsReceiving(newPage) {
  const page = await newPage();
  await withoutRules(page, async () => {
    await page.goto(await chequeLink("90000"));
    await press(page, "Claim 90,000");
    await appears(page, ".note.good", "The money is yours");
  });
  await visit(page, "wallet", site);
  await inspect(page, "protect");
  await press(page, "Not now");
  await appears(page, "#total", "90,000");
  for (const route of ["receive", new URL(await chequeLink("80000")).hash.slice(1)]) {
    await visit(page, route, site);
    await appears(page, "h2", "Protect your wallet");
    assert.equal(await buttons(page, "Not now"), 0);
  }
  await follow(page, "Save your recovery phrase");
  await savePhrase(page);
  await appears(page, "#total", "90,000");
  assert.deepEqual(await storedKeys(page), ["vault"]);
  await visit(page, "receive", site);
  await page.locator("svg.qr").waitFor();
}

async function aUserWithoutThePhrasePaysAndMoves(newPage) {
  const page = await newPage();
  const { phrase } = await newUser(2_000_000);
  await withoutRules(page, () => restore(page, phrase, { site }));
  await visit(page, "pay=1&amount=700", site);
  await press(page, "Not now");
  await check(page);
  await signAndSend(page);

  await page.reload();
  await follow(page, "Set a password");
  await follow(page, "Move to a new phrase");
  await press(page, "Create a new phrase");
  await savePhrase(page);
  await appears(page, "button", "Sign and move");
  await page.reload();
  await unlock(page, password);
  await press(page, "Sign and move");
  await appears(page, "main", "The move is complete");
  assert.deepEqual(await storedKeys(page), ["vault"]);
}

async function aUserWithThePhraseSetsAPassword(newPage) {
  const page = await newPage();
  const { phrase } = await newUser(5000);
  await withoutRules(page, () => restore(page, phrase, { site }));
  await follow(page, "Set a password");
  await fill(page, "Your recovery phrase", phrase);
  await choosePassword(page, "New password", password);
  await press(page, "Set password");
  await appears(page, "summary", "Change the password");
  assert.deepEqual(await storedKeys(page), ["vault"]);
}

await run(
  [
    aNewcomerSavesThePhraseBeforeClaiming,
    aCheckoutCreatesOnlyAProtectedWallet,
    anUnsavedPhraseStopsReceiving,
    aUserWithoutThePhrasePaysAndMoves,
    aUserWithThePhraseSetsAPassword,
  ],
  [site],
);
