// Checked addresses, cheques and shared accounts in the web wallet, together with `zef wallet`. Called by page.py.
import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";

import { addressOf, checkedKey, Cheques, keysOf, newPhrase, readKey, SharedAccounts } from "../../sdk/js/src/index.js";
import { abandon } from "../../sdk/js/test/shared.js";
import { appears, fill, inspect, press, scan } from "./browser.mjs";
import { balanceOf, check, client, copyPhrase, directory, expand, home, intercept } from "./page_steps.mjs";
import { newUser, operationsOf, reaches, restore, run, signAndSend, visit, wallet } from "./page_steps.mjs";

const { network } = client;
const cheques = new Cheques(client);
const save = () => {};
const fragmentOf = (link) => link.split("#")[1];
const follow = (page, name) => page.getByRole("link", { name }).first().click();

async function aNewcomerClaims(newPage) {
  const { link, cheque } = await wallet("cheque", "write", "2", "250000", "--url", `${home}/`);
  const [, secret] = /key=(\w+)/.exec(link);
  const page = await newPage();
  for (const [bad, cause] of [
    [link.replace(/network=\w+/, `network=${"0".repeat(16)}`), "is for network 0000"],
    [link.slice(0, -30), "is damaged"],
  ]) {
    await page.goto(bad);
    await appears(page, ".note.bad", cause);
    assert.ok(!page.url().includes(secret.slice(0, 16)));
  }
  await page.goto(link);
  await appears(page, ".emblem", /250,000.*Verified/);
  await inspect(page, "claim");
  const { entries } = await (await page.context().newCDPSession(page)).send("Page.getNavigationHistory");
  assert.deepEqual([page.url(), entries.filter((it) => it.url.includes("key="))], [`${home}/#claim=${cheque}`, []]);

  // The tab is reloaded after saving, before any validator has the release.
  let signal;
  const wasSent = new Promise((resolve) => (signal = resolve));
  const end = await intercept(page, (query, route) =>
    query.SubmitRelease ? (signal(), route.abort()) : route.continue(),
  );
  await press(page, "Claim 250,000");
  await wasSent;
  await page.reload();
  await appears(page, ".notice.warn", "The money is not yours yet");
  await end();
  await appears(page, ".note", "This wallet has claimed this cheque");

  await follow(page, "Save your recovery phrase");
  const phrase = await copyPhrase(page);
  await press(page, "Continue");
  await appears(page, "#total", "250,000");
  assert.deepEqual(await client.accountsOf([(await keysOf(phrase, 1))[0].publicKey]), [cheque]);
  await visit(page, "backup");
  await appears(page, "main", "cannot show its phrase again");

  // A link in the search box, and a claim that loses against a cancellation.
  const second = await wallet("cheque", "write", "2", "90000");
  await fill(page, "Account or payment", second.link);
  await press(page, "Look up");
  let race;
  await intercept(page, async (query, route) => {
    if (query.SubmitRelease) await (race ??= wallet("cheque", "cancel", second.cheque));
    await route.continue();
  });
  await press(page, "Claim 90,000");
  await appears(page, "main", "This cheque was claimed or cancelled");
  assert.ok(race);
}

async function paysPeopleWithoutAccounts(newPage) {
  const { phrase, account } = await newUser(2_000_000);
  const [page, newcomer] = [await newPage(), await newPage()];
  await restore(page, phrase);
  const write = async (amount) => {
    await visit(page, "cheques");
    await fill(page, "Amount", amount);
    const total = await check(page);
    await press(page, "Sign and write");
    await appears(page, ".waiting", "Not claimed yet");
    return total;
  };
  assert.equal((await write("300,000")) + (await balanceOf(account)), 2_000_000n);
  await inspect(page, "cheque");
  await newcomer.goto(await scan(page));
  await press(newcomer, "Claim 300,000");
  await appears(newcomer, ".note.good", "The money is yours");
  await inspect(newcomer, "claimed");
  await appears(page, ".note.good", "Claimed");

  // The CLI claims a link from the browser.
  await write("20,000");
  const claimed = await wallet("cheque", "claim", await page.innerText(".url"));
  assert.equal(await balanceOf(claimed.account), 20_000n);
  await appears(page, ".note.good", "Claimed");

  // Another browser finds the third cheque with the phrase alone, and cancels it.
  await write("80,000");
  const link = await page.innerText(".url");
  await page.close();
  await newcomer.close();
  const restored = await newPage();
  await restore(restored, phrase);
  await follow(restored, "Cheques");
  await appears(restored, ".list", /Open80,000.*Claimed20,000.*Claimed300,000/);
  await inspect(restored, "cheques");
  await follow(restored, `Cheque ${account}/3`);
  await expand(restored, "Cancel this cheque");
  await press(restored, "Review");
  const refund = BigInt(/gets back ([\d,]+)/.exec(await restored.innerText(".ask"))[1].replaceAll(",", ""));
  const before = await balanceOf(account);
  await press(restored, "Sign and cancel");
  await appears(restored, ".note", "It can no longer be claimed");
  await reaches(account, before + refund);
  await visit(restored, "activity");
  await appears(restored, ".entries", `Wrote cheque ${account}/3`);
  await appears(restored, ".entries", `Refund of cheque ${account}/3`);
  await appears(restored, ".entries", "Made this account’s cheques recoverable");
  await visit(restored, "wallet");
  await appears(restored, "table", account);
  assert.equal(await restored.locator("table a:text-is('Send')").count(), 1); // neither the stub nor the emptied cheque
  await assert.rejects(cheques.claim({ link, owner: "00".repeat(32), save }), /already claimed or cancelled/);

  // Addresses are verified, and a key gets an account.
  const [{ publicKey }] = await keysOf(await newPhrase(), 1);
  const foreign = await addressOf({ id: "ab".repeat(32) }, "1");
  await restored.evaluate((name) => void globalThis.indexedDB.open(name), `zefchain ${"ab".repeat(32)}`);
  await visit(restored, `pay=${foreign}&amount=40000`);
  await appears(restored, ".note.bad", "is for another network (abab");
  for (const [to, cause] of [
    [(await addressOf(network, "1")).replace("1", "2"), "has a typing error"],
    [fragmentOf(link), "is a cheque link"],
    [`key:${publicKey.slice(1)}`, "expected 64 hexadecimal digits"],
  ]) {
    await fill(restored, "To account", to);
    await press(restored, "Review");
    await appears(restored, ".note.bad", cause);
  }
  await fill(restored, "To account", `key:${await checkedKey(publicKey)}`);
  await check(restored);
  await inspect(restored, "send-to-key");
  await signAndSend(restored);
  await appears(restored, ".note.good", await addressOf(network, `${account}/4`));
  await reaches(`${account}/4`, 40_000n);
  assert.equal((await client.account(`${account}/4`)).owner, publicKey);
}

/** Downloads the order that the page shows, and returns the file's path. */
async function download(page) {
  const [file] = await Promise.all([page.waitForEvent("download"), press(page, "Download the file")]);
  const path = `${directory}/${file.suggestedFilename()}`;
  await file.saveAs(path);
  return path;
}

async function approves(newPage) {
  const page = await newPage();
  await restore(page, await newPhrase());
  await follow(page, "Shared accounts");
  await appears(page, "h2", "Shared accounts");
  const [absent] = await keysOf(await newPhrase(), 1);
  const members = [await readKey(await page.innerText("#key")), (await wallet("key")).public_key, absent.publicKey];
  await inspect(page, "shared");
  await wallet(
    "share",
    "3",
    "--member",
    ...(await Promise.all(members.map((it) => checkedKey(it)))),
    "--threshold",
    "2",
  );
  const file = `${directory}/order.json`;
  await wallet("transfer", "3", "1", "12345", "--memo", "<b>rent</b>", "--out", file);
  const [order, before, number] = [await readFile(file, "utf8"), await balanceOf("1"), await operationsOf("3")];
  const open = async (contents) => {
    await writeFile(file, contents);
    await page.getByLabel("Order file").setInputFiles(file);
    await press(page, "Review");
  };

  const amount = (it) => Buffer.from(BigUint64Array.of(it).buffer).toString("hex");
  for (const bad of [order.slice(0, -40), order.replace(amount(12345n), amount(12346n))]) {
    await open(bad);
    await appears(page, ".note.bad", "The order file cannot be used");
  }

  // This wallet first approves a rival payment, in another tab.
  const tab = await page.context().newPage();
  const { group } = await new SharedAccounts(client).review(order);
  const rival = await client.pay({ from: "3", to: "2", amount: 777, proposeTo: group });
  await visit(tab, "approve");
  await expand(tab, "Paste an order instead");
  await fill(tab, "Order text", rival.order);
  await press(tab, "Review the text");
  await press(tab, "Approve");
  await appears(tab, ".note.good", "needs 1 more approval");
  const { approvedBy } = await new SharedAccounts(client).review(await readFile(await download(tab)));
  assert.deepEqual(approvedBy, [members[0]]);

  await page.bringToFront();
  await open(Buffer.from(`\ufeff${order}`, "utf16le"));
  await appears(page, ".list", `To ${await addressOf(network, "1")}“<b>rent</b>”12,345`);
  await appears(page, "dl", /Fee[\d,]+Total/);
  await appears(page, ".members li", `${members[1]}Approved`);
  await inspect(page, "approve");
  assert.equal(await operationsOf("3"), number);
  await press(page, "Approve and submit");
  await appears(page, ".note.good", "Executed");
  await reaches("1", before + 12_345n);
  await tab.bringToFront();
  await appears(tab, ".note.bad", "can never execute");
  await tab.close();

  await press(page, "Open another order");
  await open(rival.order);
  await appears(page, ".note.bad", "can never execute");
  await press(page, "Open another order");
  await open((await client.changeOwner({ account: "3", owner: members[2], proposeTo: group })).order);
  await appears(page, ".note.warn", `The single key ${members[2]} gets full control`);
  await inspect(page, "approve-owner");

  // The overview leads to the account, with its members' names and the orders seen so far.
  await visit(page, "wallet");
  await follow(page, await addressOf(network, "3"));
  await expand(page, "Name the members");
  await fill(page, `Key ${members[1].slice(0, 12)}`, "<b>Ann</b>");
  await press(page, "Save names");
  await appears(page, ".members", `<b>Ann</b>${members[1]}`);
  await appears(page, ".entries", /0 of 2.*Pays 12,345.*Executed.*Pays 777.*Void/);
  await inspect(page, "shared-account");
  await visit(page, "wallet");
  await appears(page, ".entries", /2 of 3: .*<b>Ann/);
  await inspect(page, "shared-overview");

  // The browser proposes and approves first, and the CLI last.
  await visit(page, "shared=3");
  await fill(page, "To account", "1");
  await fill(page, "Amount", "55");
  await press(page, "Review");
  await press(page, "Approve");
  await appears(page, ".note.good", "needs 1 more approval");
  await inspect(page, "approved");
  assert.equal((await wallet("approve", await download(page), "--yes")).state, "done");
  await reaches("1", before + 12_400n);
  await appears(page, ".note.good", "Executed");

  // Another member's submission stops after the votes. This wallet finishes it without the file.
  const shared = new SharedAccounts(client);
  const voted = async (amount) => {
    const { order } = await client.pay({ from: "3", to: "1", amount, proposeTo: group });
    await writeFile(file, (await shared.approve({ order, key: absent })).order);
    await wallet("approve", file, "--offline", "--yes");
    await abandon(client, await readFile(file), [0, 1, 2, 3]);
  };
  await voted(100);
  await visit(page, "wallet");
  await appears(page, ".entries", "An order is unfinished");
  await visit(page, "shared=3");
  await page.evaluate(async () => {
    const { NotPossible, SharedAccounts } = await import("./sdk/index.js");
    const { finish } = SharedAccounts.prototype;
    SharedAccounts.prototype.finish = async () => {
      SharedAccounts.prototype.finish = finish;
      throw new NotPossible("another order won");
    };
  });
  await press(page, "Finish the order");
  await appears(page, ".note.warn", "This wallet did not finish the order: another order won.");
  await visit(page, "wallet");
  await visit(page, "shared=3");
  await press(page, "Finish the order");
  await appears(page, ".note.good", /Finished an earlier order.*pays 100 to 1/);
  await voted(200);
  await fill(page, "To account", "1");
  await fill(page, "Amount", "200");
  await press(page, "Review");
  await appears(page, "main", /pays 200 to 1.*Nothing new was proposed/);
  await reaches("1", before + 12_700n);

  // A rival takes the round of an order, which the page then offers for new approvals.
  const spoilt = await client.pay({ from: "3", to: "1", amount: 300, proposeTo: group });
  await writeFile(file, (await client.pay({ from: "3", to: "2", amount: 9, proposeTo: group })).order);
  await writeFile(file, (await shared.approve({ order: await readFile(file), key: absent })).order);
  await wallet("approve", file, "--offline", "--yes");
  await abandon(client, await readFile(file), []);
  await visit(page, "approve");
  await open((await shared.approve({ order: spoilt.order, key: absent })).order);
  await press(page, "Approve and submit");
  await appears(page, ".note.warn", "this order needs new approvals");
  await press(page, "Approve");
  await appears(page, ".note.good", "needs 1 more approval");
  assert.equal((await wallet("approve", await download(page), "--yes")).state, "done");
  await reaches("1", before + 13_000n);

  // A move to a new phrase keeps the old key until two orders have replaced it.
  await visit(page, "move");
  await press(page, "Create a new phrase");
  const [successor] = await keysOf(await copyPhrase(page), 1);
  await press(page, "Continue");
  await appears(page, ".note.warn", "The old phrase can still approve for shared account 3");
  const change = `${directory}/change`;
  await wallet(
    "share",
    "3",
    "--remove",
    members[0],
    "--add",
    await checkedKey(successor.publicKey),
    "--out",
    `${change}.json`,
  );
  for (const [name, effect] of [
    [`${change}.json`, "Records a group"],
    [`${change}.2.json`, "Gives the account and its whole balance"],
  ]) {
    await visit(page, "approve");
    await open(await readFile(name));
    await appears(page, "section", new RegExp(`${effect}.*2 of these 3 keys.*${successor.publicKey}`));
    await press(page, "Approve and submit");
    await appears(page, ".note.good", "Executed");
  }
  await inspect(page, "approve-group");
  assert.ok((await new SharedAccounts(client).groupOf("3")).keys.includes(successor.publicKey));
  await visit(page, "move");
  await appears(page, "main", "The move is complete");

  // A settlement shows its payments before the account is locked.
  await visit(page, "approve");
  const pair = await Promise.all([successor.publicKey, members[1]].map((it) => checkedKey(it)));
  const joint = (await wallet("open", "2", "--member", ...pair, "--threshold", "2", "--funding", "50000")).new_account;
  while (!(await client.account(joint))?.owner);
  await wallet("adopt", joint);
  const legs = ["--leg", `${joint}:2:600`, "--leg", `2:${joint}:400`];
  const { instance } = await wallet("settle", "propose", ...legs, "--account", "2");
  await wallet("settle", "accept", instance, "--account", joint, "--yes", "--out", `${directory}/lock.json`);
  await open(await readFile(`${directory}/lock.json`));
  await appears(page, ".list", new RegExp(`${joint}-\\w{4} pays 2-\\w{4}600`));
  await inspect(page, "approve-settlement");
  await press(page, "Approve and submit");
  await appears(page, ".note.good", "Locked");
  assert.equal(await page.locator(".note.bad").count(), 0);
}

await run([aNewcomerClaims, paysPeopleWithoutAccounts, approves]);
