// The web wallet's occasional flows in a real Chromium: setup, the password lock and swaps. Called by page.py.
import assert from "node:assert/strict";

import { checkedKey, keysOf } from "../../sdk/js/src/index.js";
import { appears, fill, inspect, press } from "./browser.mjs";
import { check, choosePassword, client, copyPhrase, expand, newUser, openFor } from "./page_steps.mjs";
import { restore, run, signAndSend, unlock, visit } from "./page_steps.mjs";

const faucet = process.env.ZEF_FAUCET;

async function setsUp(newPage) {
  const page = await newPage();
  const tab = await page.context().newPage();
  await visit(tab, "wallet");
  await visit(page, "wallet");
  await page.bringToFront();
  await inspect(page, "begin");
  await fill(page, "Your recovery phrase", `${process.env.ZEF_PHRASE} zoo`);
  await press(page, "Use it here");
  await appears(page, "main", "this one has 13");
  await press(page, "Create a wallet");
  await fill(page, /^Word \d+/, "nonsense");
  await press(page, "Continue");
  await appears(page, "main", "does not match");
  const phrase = await copyPhrase(page);
  await inspect(page, "words");
  await press(page, "Continue");
  await appears(page, "main", "has no account yet");
  const [key] = await keysOf(phrase, 1);
  assert.equal(await page.innerText("#key"), await checkedKey(key.publicKey));
  await inspect(page, "empty");

  await fill(tab, "Your recovery phrase", phrase);
  await press(tab, "Use it here");
  await appears(tab, "main", "Another tab has created a wallet");
  await tab.close();

  // The faucet's first response is lost after it has paid: the repeated request gets the same account.
  let requests = 0;
  await page.route(`${faucet}/v1/grants`, async (route) => {
    const response = await route.fetch();
    await route.fulfill({ response, status: ++requests === 1 ? 503 : response.status() });
  });
  await press(page, "Get test money");
  await appears(page, "#total", "70,000");
  await page.locator(".busy", { hasText: "Working" }).waitFor({ state: "detached" });
  await visit(page, "wallet");
  await press(page, "Get test money");
  await appears(page, "main", "already received 70,000 in the last 24 hours");
  await visit(page, "wallet");
  await page.route(`${faucet}/v1/challenge`, async (route) =>
    route.fulfill({ response: await route.fetch(), json: { challenge: "a1", bits: 60 } }),
  );
  await press(page, "Get test money");
  await appears(page, "main", "proof of work is too hard");

  // An account that a friend opens appears by itself.
  const account = await openFor(key.publicKey, 500_000);
  await appears(page, "#total", "570,000");
  await expand(page, "Find an existing account");
  await fill(page, "Address or ID", "1");
  await press(page, "Add");
  await appears(page, "main", "is not owned by this wallet");
  await expand(page, "Create a new account");
  await page.getByLabel("Paid by").selectOption(account);
  await fill(page, "Initial balance", "5000");
  await press(page, "Review");
  await press(page, "Sign and open");
  await appears(page, "table", `${account}/0`);

  // The phrase alone finds all three.
  await visit(page, "wallet");
  await expand(page, "Forget this wallet");
  await press(page, "I have my phrase, delete the keys");
  await appears(page, "h3", "New wallet");
  await restore(page, phrase);
  assert.equal(await page.locator("table a:text-is('Send')").count(), 3);
}

/** Whether the browser stores a usable key, or the given text in the clear. */
const storesSecret = (page, text) =>
  page.evaluate(
    async ([name, text]) => {
      const { Store } = await import("./page/wallet/store.js");
      const store = await Store.open(name);
      const request = store.database.transaction("values").objectStore("values").getAll();
      await new Promise((resolve) => (request.onsuccess = resolve));
      store.close();
      const readable = (_, it) => {
        if (it instanceof CryptoKey) return text;
        if (it instanceof Uint8Array) return new TextDecoder().decode(it);
        return typeof it === "bigint" ? String(it) : it;
      };
      return JSON.stringify(request.result, readable).includes(text);
    },
    [`zefchain ${client.network.id}`, text],
  );

async function locks(newPage) {
  const { phrase, account } = await newUser(300_000);
  const page = await newPage();

  // The database as the releases wrote it, with an order that one of them signed and never sent.
  let order;
  const [key] = await keysOf(phrase, 1);
  const interrupt = (signed) => Promise.reject((order = signed));
  await client.pay({ from: account, key, to: "1", amount: 9, save: interrupt }).catch(() => {});
  const state = { accounts: [account], used: 1, orders: { [account]: order }, swaps: {} };
  await visit(page, "wallet");
  await page.evaluate(
    async ([name, phrase, state]) => {
      const { keysOf } = await import("./sdk/index.js");
      const keys = (await keysOf(phrase, 256)).map(({ secret, publicKey }) => ({ secret, publicKey }));
      const opening = globalThis.indexedDB.open(name, 1);
      await new Promise((resolve) => (opening.onsuccess = resolve));
      const transaction = opening.result.transaction("values", "readwrite");
      transaction.objectStore("values").add(state, "state");
      transaction.objectStore("values").add(keys, "keys");
      await new Promise((resolve) => (transaction.oncomplete = resolve));
    },
    [`zefchain ${client.network.id}`, phrase, state],
  );
  await page.reload();
  await appears(page, ".entries", "Sent to account 1");
  assert.equal(await storesSecret(page, phrase), true);

  // Such a wallet lacks the keys of cheques.
  await visit(page, "cheques");
  await fill(page, "Your recovery phrase", phrase);
  await press(page, "Enable cheques");
  await appears(page, "main", "A cheque is a link");

  await visit(page, "settings");
  await fill(page, "Your recovery phrase", process.env.ZEF_PHRASE);
  await choosePassword(page, "New password", "first password");
  await press(page, "Set password");
  await appears(page, ".note.bad", "belongs to another wallet");
  await fill(page, "Your recovery phrase", phrase);
  await press(page, "Set password");
  await expand(page, "Change the password");
  assert.equal(await storesSecret(page, phrase), false);
  await fill(page, "Current password", "first password");
  await choosePassword(page, "New password", "second password");
  await press(page, "Change password");
  await appears(page, ".note.good", "The password is changed");
  await inspect(page, "settings");

  const tab = await page.context().newPage();
  await visit(tab, "pay=1&amount=5");
  await unlock(tab, "first password");
  await appears(tab, ".note.bad", "Wrong password");
  await inspect(tab, "locked");
  await unlock(tab, "second password");
  await check(tab);
  await signAndSend(tab);
  await press(page, "Lock");
  await appears(tab, "h2", "Wallet locked");
  await tab.close();

  await expand(page, "Forgot your password?");
  await fill(page, "Your recovery phrase", phrase);
  await choosePassword(page, "New password", "third password");
  await press(page, "Reset password");
  await appears(page, "h2", "Settings");
  await page.clock.setFixedTime(Date.now() + 16 * 60_000);
  await unlock(page, "third password");
  await expand(page, "Remove the password");
  await fill(page, "Current password", "third password");
  await press(page, "Remove password");
  await appears(page, ".badge", "Off");
  await page.reload();
  await appears(page, ".badge", "Off");
}

async function swaps(newPage) {
  const [first, second] = [await newUser(500_000), await newUser(600_000)];
  const [alice, bob] = [await newPage(), await newPage()];
  await restore(alice, first.phrase);
  await restore(bob, second.phrase);
  await visit(alice, "swaps");
  await expand(alice, "Propose a swap");
  await fill(alice, "You receive account", second.account);
  await press(alice, "Review");
  await appears(alice, ".ask", `you give account ${first.account} and receive account ${second.account}`);
  await inspect(alice, "propose");
  await press(alice, "Sign and propose");
  await appears(alice, "#state", `Waiting for accounts ${first.account} and ${second.account} to lock`);
  await bob.goto(alice.url());
  await appears(bob, "li", new RegExp(`You give account ${second.account} and receive .* a fee of up to [\\d,]+`));
  await inspect(bob, "swap");
  await press(bob, `Accept and lock account ${second.account}`);
  await appears(alice, "#state", `Waiting for account ${first.account} to lock`);
  await press(alice, `Accept and lock account ${first.account}`);
  for (const page of [alice, bob]) await appears(page, "#state", "Confirmed. The result is final");
  await visit(alice, "wallet");
  await alice.locator(`table a[href^='#${second.account}-']`).waitFor();
  await alice.locator(`table a[href^='#${first.account}-']`).waitFor({ state: "detached" });
}

async function reconnects(newPage) {
  const [page, user] = [await newPage(), await newUser(1000)];
  await restore(page, user.phrase);
  const kept = await page.evaluate(async (name) => {
    const { Store } = await import("./page/wallet/store.js");
    const store = await Store.open(name);
    store.database.close(); // as a browser does in a background tab
    await Promise.all([store.set({ kept: 1 }), store.get("state")]);
    const value = await store.get("kept");
    store.close();
    return value;
  }, `zefchain ${client.network.id}`);
  assert.equal(kept, 1);

  const session = await page.context().newCDPSession(page);
  await session.send("Storage.clearDataForOrigin", { origin: new URL(page.url()).origin, storageTypes: "indexeddb" });
  await appears(page, "main", "Create a wallet");
}

await run([setsUp, locks, swaps, reconnects], [faucet]);
