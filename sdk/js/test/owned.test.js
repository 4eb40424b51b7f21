// The search for a key's accounts, against validators that omit, invent or stall.
import assert from "node:assert/strict";
import { test } from "node:test";

import { findAccounts, Unavailable } from "../src/index.js";
import { alice, Committee, seeded } from "./committee.js";

const bob = await seeded(10);
const range = (count, name) => Array.from({ length: count }, (_, i) => name(i));

/** An honest response for a list of Bob's accounts, in index order. */
function pagesOf(accounts, { owners }) {
  const size = Math.floor(1024 / owners.length);
  const pages = owners.map(({ owner, after }) => {
    const rest = owner === bob.publicKey ? accounts.slice(after ? accounts.indexOf(after.account) + 1 : 0) : [];
    return { accounts: rest.slice(0, size).map((account) => ({ account, magnitude: 1 })), more: rest.length > size };
  });
  return { OwnedPages: { pages, shards: 1024 } };
}

/** A committee in which Bob owns these accounts. `listers`: by validator, replacements for the honest response. */
async function committeeWith(accounts, listers = []) {
  const client = await Committee.make();
  client.read = new Set();
  client.faults = range(4, (validator) => (query) => {
    if (query.QueryOwned) return (listers[validator] ?? ((it) => pagesOf(accounts, it)))(query.QueryOwned);
    const { account, nonce } = query.QueryAccount ?? {};
    if (account) client.read.add(account);
    return accounts.includes(account) ? client.state(validator, account, nonce, { owner: bob.publicKey }) : undefined;
  });
  return client;
}

test("an account that one validator hides or only one lists is found", async () => {
  const nothing = (query) => pagesOf([], query);
  const client = await committeeWith(["0/1"], [nothing, nothing, undefined, () => new Promise(() => {})]);
  client.timeout = 1000;
  assert.deepEqual(await client.accountsOf([bob.publicKey.toUpperCase()]), ["0/1"]);
  assert.deepEqual(await findAccounts(client, [bob.publicKey]), ["0/1"]);
});

test("invented accounts are left out, and only a few are checked", async () => {
  const invented = range(5000, (i) => `2/${i}`);
  const client = await committeeWith(["0/1"], [(query) => pagesOf(invented, query)]);
  assert.deepEqual(await client.accountsOf([bob.publicKey]), ["0/1"]);
  assert.ok(client.read.size <= 34, `${client.read.size} accounts were read`);
});

test("pages are followed up to the limit, for any number of keys", async () => {
  const accounts = range(40, (i) => `0/${i}`);
  const keys = [...range(63, (i) => i.toString(16).padStart(64, "0")), bob.publicKey];
  const client = await committeeWith(accounts);
  assert.deepEqual(await client.accountsOf(keys), accounts);
  assert.deepEqual(await client.accountsOf(keys, { limit: 35 }), accounts.slice(0, 35));
});

test("too few valid lists are an error, not an empty result", async () => {
  const short = () => ({ OwnedPages: { pages: [{ accounts: [], more: true }], shards: 1024 } });
  const partial = () => ({ OwnedPages: { pages: [{ accounts: [], more: false }], shards: 512 } });
  const client = await committeeWith([], [short, partial]);
  client.tries = 1;
  await assert.rejects(client.accountsOf([bob.publicKey]), Unavailable);
});

test("for a key with more accounts than the limit, restore also reads histories", async () => {
  const client = await committeeWith([...range(256, (i) => `1/${i}`), "0/0"]);
  await client.record("0", { OpenAccount: { new_id: "0/0", new_owner: bob.publicKey, funding: 5n } });
  assert.ok(!(await client.accountsOf([bob.publicKey])).includes("0/0"));
  const found = await findAccounts(client, [alice.publicKey, bob.publicKey]);
  assert.deepEqual(found.slice(0, 4), ["0", "1", "2", "0/0"]);
});

test("bad keys are refused", async () => {
  const client = await committeeWith([]);
  await assert.rejects(client.accountsOf(bob.publicKey), /not one string/);
  await assert.rejects(client.accountsOf(["abc"]), /key 1 is not a public key/);
});
