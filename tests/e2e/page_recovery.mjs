// The web wallet's activity list, and what is left of an old phrase after a move. Called by page.py.
import assert from "node:assert/strict";

import { Chequebook, Cheques, Key, keysOf, newPhrase, Swaps } from "../../sdk/js/src/index.js";
import { appears, fill, inspect, press, until } from "./browser.mjs";
import { client, copyPhrase, newUser, openFor, restore, run, unlock, visit } from "./page_steps.mjs";

const save = () => {};
const numberIn = (text) => BigInt(text.replace("−", "-").replace(/[^-0-9]/g, "") || 0);

/** Waits until the rows of the activity list, with their fees, add up to the wallet's total. Returns their titles. */
async function rowsOf(page) {
  await visit(page, "wallet");
  const total = numberIn(await page.innerText("#total"));
  await visit(page, "activity");
  const sumOf = async (it) => (await page.locator(it).allInnerTexts()).reduce((sum, text) => sum + numberIn(text), 0n);
  await until(async () => (await sumOf(".amounts strong")) - (await sumOf(".amounts small")) === total);
  return page.locator(".entries a").allInnerTexts();
}

/** The link of another user's cheque. */
async function newCheque(amount) {
  const { account: from, keys, phrase } = await newUser(200_000);
  const chequebook = await Chequebook.fromPhrase(phrase);
  return (await new Cheques(client).write({ from, key: keys[0], chequebook, amount, save })).link;
}

async function move(page) {
  await visit(page, "move");
  await press(page, "Create a new phrase");
  const phrase = await copyPhrase(page);
  await press(page, "Continue");
  await press(page, "Sign and move");
  await appears(page, "main", "The move is complete");
  return phrase;
}

async function aRestoredWalletNamesChequesAndBothSidesOfAMove(newPage) {
  const { phrase, keys, account } = await newUser(900_000);
  const second = await openFor(keys[1].publicKey, 20_000);
  const signing = { from: account, key: keys[0], save };
  const write = async (amount) =>
    new Cheques(client).write({ ...signing, chequebook: await Chequebook.fromPhrase(phrase), amount });
  const first = await write(30_000);
  await client.pay({ ...signing, to: second, amount: 5000 });
  const page = await newPage();
  await restore(page, phrase);
  const later = await write(40_000); // on another device, while this one is open
  const rows = await rowsOf(page);
  for (const row of [
    ...[first, later].map((it) => `Wrote cheque ${it.cheque}`),
    `Moved to your account ${second}`,
    `Moved from your account ${account}`,
  ])
    assert.ok(rows.includes(row), `${row} in ${rows}`);
  assert.equal(rows.at(-1), "Received from account 0");
  await inspect(page, "activity-restored");
}

async function aSwapHasItsRow(newPage) {
  const [user, other, swaps] = [await newUser(500_000), await newUser(300_000), new Swaps(client)];
  const signing = { key: other.keys[0], save };
  const { instance } = await swaps.propose({
    ...signing,
    from: other.account,
    accounts: [other.account, user.account],
  });
  await swaps.accept({ ...signing, instance, account: other.account, delegate: other.keys[1] });
  const [page, restored] = [await newPage(), await newPage()];
  await restore(page, user.phrase);
  await visit(page, `swap=${instance}`);
  await press(page, `Accept and lock account ${user.account}`);
  await appears(page, "#state", "Confirmed");
  const { parties } = await swaps.inspect(instance);
  assert.equal(parties[1].delegate, user.keys[0].publicKey, "the account's own key");
  await restore(restored, user.phrase);
  for (const it of [page, restored]) {
    assert.equal((await rowsOf(it))[0], `Swapped account ${user.account} for account ${other.account}`);
    await appears(it, ".entries li", /Proposed a swap.*before the account was swapped/);
  }
  await inspect(page, "activity-swap");
}

async function aMoveLeavesNothingFalse(newPage) {
  const [page, oldDevice, restored, oldPhrase] = [await newPage(), await newPage(), await newPage(), await newPhrase()];
  const [oldKey] = await keysOf(oldPhrase, 1);
  await restore(oldDevice, oldPhrase);
  await visit(oldDevice, "receive");
  await appears(oldDevice, ".url", oldKey.publicKey);
  const account = await openFor(oldKey.publicKey, 500_000);
  await appears(oldDevice, ".note.good", `Account ${account} is open`);

  // The device that moves has never seen that link.
  await restore(page, oldPhrase);
  await visit(page, "move");
  assert.doesNotMatch(await page.innerText("main"), /controls nothing/);
  const phrase = await move(page);
  await restore(restored, phrase);
  assert.deepEqual(await rowsOf(restored), ["Key changed", "Received from account 0"]);

  for (const route of ["wallet", "pay", "receive"]) {
    await visit(oldDevice, route);
    await appears(oldDevice, ".note.warn", /Another key now owns account.*restore it from the new phrase/);
    assert.equal(await oldDevice.locator("svg.qr, .url, #key").count(), 0);
  }
  await inspect(oldDevice, "old-phrase");
  await visit(oldDevice, (await newCheque(60_000)).split("#")[1]);
  await appears(oldDevice, ".note.warn", "Another key now owns account");
  assert.equal(await oldDevice.getByRole("button", { name: /^Claim/ }).count(), 0);

  const [, nextKey] = await keysOf(oldPhrase, 2);
  const stray = await openFor(nextKey.publicKey, 80_000);
  await visit(page, "wallet");
  await appears(page, ".note.bad", `80,000 went to your old phrase, in account ${stray}`);
  await page.getByRole("link", { name: "Move it here" }).click();
  await fill(page, "Your old recovery phrase", phrase);
  await press(page, "Move it here");
  await appears(page, ".note.bad", "does not own that account");
  await inspect(page, "stray");
  await fill(page, "Your old recovery phrase", oldPhrase);
  await press(page, "Move it here");
  await press(page, "Sign and move");
  await appears(page, "main", "The move is complete");
  assert.deepEqual(await client.accountsOf([oldKey.publicKey, nextKey.publicKey]), []);
  await visit(restored, "wallet");
  await appears(restored, "table", stray);
}

async function aMoveSearchesAsFarAsTheCommandLine(newPage) {
  const [page, { phrase }, password] = [await newPage(), await newUser(50_000), "a long password for the move"];
  const keyAt = async (number) => (await Key.fromPhrase(phrase, number)).publicKey;
  const far = [await keyAt(300), await keyAt(1200), await keyAt(2100)];
  for (const key of far.slice(0, 2)) await openFor(key, 50_000);
  await restore(page, phrase, { password });
  await visit(page, "move");
  await press(page, "Create a new phrase");
  await copyPhrase(page);
  await fill(page, "Current password", password);
  await press(page, "Continue");
  await appears(page, "button", "Sign and move");
  await page.reload();
  await unlock(page, password);
  await press(page, "Sign and move");
  await appears(page, "main", "The move is complete");
  assert.deepEqual(await client.accountsOf(far), []);

  const stray = await openFor(far[2], 70_000);
  await visit(page, "wallet");
  await appears(page, ".note.bad", `70,000 went to your old phrase, in account ${stray}`);
}

async function onlyTheClaimantsBrowserCallsItAClaim(newPage) {
  const [link, { phrase }] = [await newCheque(60_000), await newUser(1000)];
  const page = await newPage();
  await restore(page, phrase);
  await visit(page, "cheques");
  await fill(page, "Cheque link or ID", `${link}.`);
  await press(page, "Open");
  await press(page, "Claim 60,000");
  await appears(page, ".note.good", "The money is yours");
  assert.deepEqual((await rowsOf(page)).toSorted(), ["Cheque claimed", "Received from account 0"]);
}

await run([
  aRestoredWalletNamesChequesAndBothSidesOfAMove,
  aSwapHasItsRow,
  aMoveLeavesNothingFalse,
  aMoveSearchesAsFarAsTheCommandLine,
  onlyTheClaimantsBrowserCallsItAClaim,
]);
