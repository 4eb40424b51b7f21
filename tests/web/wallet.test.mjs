// Unit tests of the web wallet's pure modules.
import assert from "node:assert/strict";
import { test } from "node:test";

import { signFastOrder, textOf } from "../../sdk/js/src/protocol/attempts.js";
import { alice, Committee, keys, payment as paymentOf, transfer } from "../../sdk/js/test/committee.js";
import { isChequeLink, keepLink, keptLink } from "../../web/cheque_handover.js";
import { withoutHidden } from "../../web/plain_text.js";
import { inBatches } from "../../web/wallet/batches.js";
import { contactNamed, nameOf, withContact } from "../../web/wallet/contacts.js";
import { IdleTimer } from "../../web/wallet/idle.js";
import { isLoopback } from "../../web/wallet/protection.js";
import { checkNewPassword, decrypt, encrypt } from "../../web/wallet/vault.js";
import { fromWeb } from "./modules.mjs";

const { addressIn, checkMemo, isExpired, isKey, keyIn, linkIn, readLink, writeLink } = await fromWeb("wallet/links.js");
const { idOf, merged, paymentsTo, withOpeningTimes, withSeen } = await fromWeb("wallet/entries.js");
const { Proposals } = await fromWeb("wallet/proposals.js");
const { Wallet } = await fromWeb("wallet/wallet.js");

const read = (fragment) => readLink(new URLSearchParams(fragment));

test("a link of the released form is no invoice", () => {
  const { to, amount, memo, isInvoice, expiresMs } = read("pay=3/0/17&amount=1000&memo=invoice%207");
  assert.deepEqual([to, amount, memo, isInvoice, expiresMs], ["3/0/17", 1000n, "invoice 7", false, null]);
});

test("a checkout returns only to a web page whose host it can show", () => {
  const returnUrl = (url) => read(`pay=1&return=${encodeURIComponent(url)}`).returnUrl;
  assert.equal(returnUrl("https://shop.example/7?a=b").href, "https://shop.example/7?a=b");
  for (const bad of ["javascript:alert(1)", "data:,x", "//shop.example", "https://shop.example@evil.example"])
    assert.equal(returnUrl(bad), null);
});

test("any memo survives a link", () => {
  for (const memo of ["a+b", "a&amount=9", "100%", " # ", "€\u00a0"]) {
    const link = read(writeLink({ to: "1", amount: 2n ** 64n - 1n, memo }));
    assert.deepEqual([link.memo, link.amount], [memo, 2n ** 64n - 1n]);
  }
});

test("an invoice expires at its second", () => {
  const link = read("pay=1&expires=100");
  assert.deepEqual([link.isInvoice, isExpired(link, 99_999), isExpired(link, 100_000)], [true, false, true]);
  assert.equal(isExpired(read("pay=1&invoice=1"), Infinity), false);
});

test("a link to a key expires, and is no invoice", () => {
  const link = read(writeLink({ to: `key:${"f".repeat(64)}`, expiresMs: 100_999 }));
  assert.deepEqual([link.isInvoice, isExpired(link, 99_999), isExpired(link, 100_000)], [false, false, true]);
});

test("a damaged or ambiguous link is refused", () => {
  for (const expires of ["", "soon", "-1", "1e9", "1798300000000"])
    assert.throws(() => read(`pay=1&expires=${expires}`), /invalid expiry/);
  assert.throws(() => read("pay=1&amount=5&pay=2"), /more than one “pay”/);
  assert.throws(() => read("pay=1&amp;amount=5"), /passed through HTML/);
});

test("a link's text is one bounded line without direction overrides", () => {
  assert.equal(read("pay=1&label=%E2%80%AEshop%0A%0Averified").label, "shop verified");
  assert.equal(read(`pay=1&label=${"😀".repeat(81)}`).label, `${"😀".repeat(80)}…`);
});

test("a recipient is a key only if it says so, or has check characters", async () => {
  const key = "f".repeat(64);
  assert.deepEqual([`Key:${key}`, `${key}-0q1z`, "3/0-k7qm", "Keyser"].map(isKey), [true, true, false, false]);
  for (const text of [`Key: ${key.toUpperCase()}-0q1z`, `${key}–OQ1Z`]) assert.equal(await keyIn(text), key);
  for (const text of [key, `key:${key}`]) await assert.rejects(keyIn(text), /has no check characters/);
  for (const cut of ["key:", `key:${key.slice(1)}`, `key:${key}0`]) await assert.rejects(keyIn(cut), /64 hexadecimal/);
  await assert.rejects(keyIn(`key:e${key.slice(1)}-0q1z`), /has a typing error/);
});

test("a pasted payment link is recognised as a URL or a fragment", () => {
  const fragment = "pay=1-k7qm&memo=order 7&return=https://shop.example/#pay=2";
  for (const text of [fragment, `#${fragment}`, `<https://a.example/zef/#${fragment}>`])
    assert.equal(linkIn(text), fragment);
  for (const text of ["1-k7qm", "repay=1", "https://a.example/#cheque=3/0", "#pay="]) assert.equal(linkIn(text), "");
});

test("a pasted link loses the punctuation of its sentence, and has the memo that it has when it is opened", () => {
  for (const memo of ["thanks.", "(rent)", "now!", "why?", "a.b", "Order (17)", "Order (17)."])
    for (const fragment of [writeLink({ to: "1", memo }), `pay=1&memo=${encodeURIComponent(memo)}`]) {
      const url = `https://a.example/#${fragment}`;
      assert.equal(read(fragment).memo, memo);
      for (const text of [url, `<${url}>`, `(${url}).`, `“${url}”,`, `${url}&amount=5!`])
        assert.equal(read(linkIn(text)).memo, memo, text);
    }
  for (const end of [".", ").", "”,"]) assert.equal(linkIn(`#pay=1&amount=5${end}`), "pay=1&amount=5");
  assert.deepEqual([read("pay=1&amount=5.").amount, read("pay=1-k7qm.").to], [5n, "1-k7qm"]);
});

test("the UI's own links stand for their address", () => {
  for (const text of ["3/7", "#3/7", "https://a.example/#swap=3/7.", "<https://a.example/#pay=3%2F7&amount=5>"])
    assert.equal(addressIn(text), "3/7");
  assert.throws(() => addressIn("https://a.example/#pay=key:ab"), /has no address yet/);
});

test("text keeps the invisible characters that its script needs, and no others", () => {
  const scotland = "🏴\u{e0067}\u{e0062}\u{e0073}\u{e0063}\u{e0074}\u{e007f}";
  for (const text of ["می\u200cخواهم", "PDF\u200cها", "👩\u200d💻", "🏳️\u200d🌈", "क्\u200dष", scotland])
    assert.equal(withoutHidden(text), text);
  for (const hidden of ["\u200d", "\u200c", "\u202e", "\0", "\u{e0067}"])
    assert.equal(withoutHidden(`a${hidden}b`), "ab");
  assert.equal(withoutHidden("é\u202eé"), "éé");
});

test("a cheque's key is recognised even in a damaged link", () => {
  for (const text of [
    "https://a.example/#cheque=3/0",
    "network=1&key=ab",
    "#heque=3&amp;key=ab",
    "cheque%3D3%26key%3Dab",
  ])
    assert.ok(isChequeLink(text), text);
  for (const text of ["#cheques=3/0", "#claim=3/0", "#pay=key:ab", "#pay=1&key=7", "key ab"])
    assert.ok(!isChequeLink(text), text);
});

test("a memo is measured in bytes", () => {
  assert.equal(checkMemo("é".repeat(32)), "é".repeat(32));
  assert.throws(() => checkMemo("é".repeat(33)), /66 bytes/);
});

test("a vault opens only with its password and its own bytes", async () => {
  const vault = await encrypt("twelve words", "caf\u00e9 au lait");
  assert.equal(await decrypt(vault, "cafe\u0301 au lait"), "twelve words");
  await assert.rejects(decrypt(vault, "cafe au lait"), /wrong password/);
  await assert.rejects(decrypt({ ...vault, version: 2 }, ""), /format 2/);
  vault.ciphertext[0] ^= 1;
  await assert.rejects(decrypt(vault, "caf\u00e9 au lait"), /wrong password/);
});

test("a stored vault of version 1 opens", async () => {
  const bytes = (hex) => new Uint8Array(Buffer.from(hex, "hex"));
  const vault = {
    version: 1,
    iterations: 1000,
    salt: new Uint8Array(16),
    iv: new Uint8Array(12),
    ciphertext: bytes("03c72c643feaacb36dbe368be0b518b479f0aabe86e2a74f9cb193e5"),
  };
  assert.equal(await decrypt(vault, "password"), "twelve words");
});

test("a new password is long enough and typed twice", () => {
  assert.throws(() => checkNewPassword("😀😀😀😀", "😀😀😀😀"), /too short/);
  assert.throws(() => checkNewPassword("12345678", "12345679"), /differ/);
  checkNewPassword("12345678", "12345678");
});

test("input postpones the lock, unless the lock is due", () => {
  const timer = new IdleTimer(1, 0);
  timer.touch(59_999);
  assert.equal(timer.isDue(119_998), false);
  timer.touch(119_999);
  assert.equal(timer.isDue(119_999), true);
  assert.equal(new IdleTimer(1, 3_600_000).isDue(0), true);
});

test("a contact's name is unique and cannot pass for an ID", () => {
  const contacts = withContact(withContact([], { name: "Shop", account: "1" }), { name: "Bakery", account: "2" });
  assert.equal(contactNamed(contacts, "sHOP").account, "1");
  assert.throws(() => withContact(contacts, { name: "shop", account: "3" }), /already the name of account 1/);
  assert.throws(() => withContact(contacts, { name: "3/0", account: "3" }), /needs a letter/);
  for (const name of ["3/0-k7qm", "key:ab"]) {
    assert.throws(() => withContact(contacts, { name, account: "3" }), /cannot look like an address/);
    assert.equal(contactNamed([{ name, account: "3" }], name), undefined);
  }
  const renamed = withContact(contacts, { name: "Store", account: "1" });
  assert.deepEqual([renamed.length, nameOf(renamed, "1"), nameOf(renamed, "9")], [2, "Store", ""]);
});

const payment = (other, amount, memo = "") => ({ other, amount, memo });
const sent = (number, ...payments) => ({ account: "5", sender: "5", number, kind: "Transfer", payments });
const credit = (number, memo) => ({
  account: "5",
  sender: "0",
  number,
  kind: "Credit",
  payments: [payment("0", 3n, memo)],
});
const lists = (operations, credits) => [
  { name: "operations 5", entries: operations.map((it) => sent(it)) },
  { name: "credits 5", entries: credits.map((it) => credit(it)) },
];

test("only entries that appear at the top of a known list get a date", () => {
  let seen = withSeen({}, lists([1n], []), 100);
  seen = withSeen(seen, lists([2n, 1n], []), 200);
  const all = lists([2n, 1n, 0n], [7n]);
  const dates = merged(all, withSeen(seen, all, 300), 300).map((it) => `${idOf(it)} ${it.seenMs}`);
  assert.deepEqual(dates, ["0:7 300", "5:2 200", "5:1 0", "5:0 0"]);
});

test("a clock that goes back does not reorder an account's operations", () => {
  assert.deepEqual(merged(lists([2n, 1n], []), { "5:1": 500, "5:2": 100 }, 100).map(idOf), ["5:2", "5:1"]);
});

test("a restored history is ordered by the payers' times, unless they lie in the future", () => {
  const at = (seconds, entry) => ({ ...entry, statedMs: 1000 * seconds });
  const opening = { ...sent(1n, payment("5/1", 0n)), kind: "OpenAccount" };
  const operations = withOpeningTimes([at(40, sent(2n, payment("5/1", 9n))), opening, at(10, sent(0n))]);
  const credits = [at(50, credit(9n)), at(30, credit(8n)), at(10 ** 6, credit(7n)), at(20, credit(6n))];
  const all = merged([{ entries: operations }, { entries: credits }], {}, 60_000);
  assert.deepEqual(all.map(idOf), ["0:9", "5:2", "5:1", "0:8", "0:7", "0:6", "5:0"]);
});

test("a restored account's first undated operations follow the credit that funded it", () => {
  const cheque = { ...sent(0n), account: "0/2", sender: "0/2", kind: "OpenAccount" };
  const funding = { ...credit(9n), account: "0/2", statedMs: 50_000 };
  assert.deepEqual(merged([{ entries: [funding] }, { entries: [cheque] }], {}, 60_000).map(idOf), ["0/2:0", "0:9"]);
});

test("payments are found by their payee and memo, also in a batch, and a key's through its account", () => {
  const opening = (number, owner, funding) => ({ ...sent(number, payment(`5/${number}`, funding)), owner });
  const operations = [
    sent(0n, payment("2", 1n, "61"), payment("1", 2n, "61")),
    sent(1n, payment("1", 3n, "62"), { ...payment("1", 4n, "61"), customer: 7n }, payment(null, 9n, "61")),
    opening(2n, "aa", 0n),
    sent(3n, payment("5/2", 5n)),
    opening(4n, "bb", 6n),
  ];
  const found = (to, memo) => paymentsTo(operations, { to, memo }).map((it) => `${it.id} ${it.amount}`);
  assert.deepEqual([found("1", "a"), found("1.7", "a"), found("1", "")], [["5:0 2"], ["5:1 4"], []]);
  assert.deepEqual([found("key:aa", ""), found("key:bb", "")], [["5:2 0", "5:3 5"], ["5:4 6"]]);
});

test("the wallet does not choose to receive into an account that may leave it", async () => {
  const client = await Committee.make();
  const choice = async ({ operation, swaps = {}, pending = null, later = pending }) => {
    const request = { epoch: 0n, account: "0", sequence_number: 0n, previous: client.network.id, operation };
    const orders = operation ? { 0: textOf(await signFastOrder(client.network, alice, request)) } : {};
    const keyring = { has: (key) => key === alice.publicKey };
    const first = { account: "0", owner: alice.publicKey, pending };
    client.latest = async () => ({ ...first, pending: later });
    const proposals = new Proposals({ client, keyring, state: () => ({ swaps, orders }) });
    return proposals.firstReceiver([first, { ...first, account: "1", pending: null }]);
  };
  const locked = (decided) => ({ swaps: { "2/0": { decided, locks: [{ account: "0" }] } } });
  const giving = ({ publicKey }) => ({ operation: { ChangeOwner: { new_owner: publicKey } } });
  const paying = { operation: transfer(paymentOf("2", 5n)) };
  for (const safe of [{}, paying, giving(alice), locked("Aborted"), { pending: "ab", later: null }])
    assert.equal(await choice(safe), "0");
  for (const unsafe of [locked(null), giving(keys[0]), { operation: { CloseAccount: {} } }, { pending: "ab" }])
    assert.equal(await choice(unsafe), "1");
});

test("batches keep the order and bound the concurrency", async () => {
  let [running, most] = [0, 0];
  const items = [...Array(10).keys()];
  const results = await inBatches(items, async (it) => {
    most = Math.max(most, ++running);
    await null;
    --running;
    return it;
  });
  assert.deepEqual([results, most], [items, 4]);
});

test("a cheque link is kept in memory if the browser blocks site data", (t) => {
  const get = () => assert.fail("access is denied");
  Object.defineProperty(globalThis, "sessionStorage", { get, configurable: true });
  t.after(() => delete globalThis.sessionStorage);
  assert.equal(keptLink("3/1"), null);
  assert.equal(keepLink("#cheque=3/1&key=00"), "claim=3/1");
  assert.equal(keptLink("3/1"), "cheque=3/1&key=00");
});

test("only this machine's own addresses may keep an unprotected wallet", () => {
  for (const host of ["127.0.0.1", "127.8.9.10", "[::1]", "localhost", "shop.localhost"]) assert.ok(isLoopback(host));
  for (const host of ["", "10.0.0.1", "127.example.com", "127.0.0.1.example.com", "localhost.example", "mylocalhost"])
    assert.ok(!isLoopback(host), host);
});

test("accounts that cannot pay a fee are listed only up to a limit", async (t) => {
  const { network } = await Committee.make();
  const balances = Object.fromEntries(Array.from({ length: 30 }, (_, i) => [`0/${i}`, i < 29 ? 1n : 100_000n]));
  const client = {
    network,
    accountsOf: async () => Object.keys(balances),
    account: async (account) => ({ account, balance: balances[account] }),
  };
  t.mock.getter(globalThis, "BroadcastChannel", () => class {}); // a real one keeps the process alive
  const state = { accounts: [], used: 1 };
  const wallet = Object.assign(new Wallet(client, { get: async () => state }), { change: async (it) => it(state) });
  wallet.keyring.publicKeys = [alice.publicKey];
  await wallet.discover();
  assert.deepEqual([state.accounts.length, state.accounts.at(-1)], [21, "0/29"]);
});
