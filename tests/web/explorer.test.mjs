import assert from "node:assert/strict";
import { test } from "node:test";
import { deviation, summarise } from "../../web/explorer/metrics.js";
import { fragmentFor, parseQuery } from "../../web/explorer/query.js";

const ofFour = { quorum: 3n, faulty: 1n };
/** A validator whose count went from `from` to `to` in two seconds. */
const member = (from, to, latency = 10, weight = 1n) => ({
  weight,
  state: "online",
  samples: [from, to].map((executed, i) => ({ at: 2000 * i, latency, executed, accounts: executed })),
});
const silent = { weight: 1n, state: "silent", samples: [] };
const honest = [member(1000n, 1020n, 10), member(1000n, 1022n, 20), member(1000n, 1024n, 30)];

test("one liar cannot move a metric outside the honest validators' range", () => {
  for (const liar of [member(0n, 2n ** 64n - 1n, 0), member(2n ** 63n, 0n, 9000), member(0n, 0n), silent]) {
    const { throughput, executed, accounts, latency } = summarise([liar, ...honest], ofFour);
    assert.ok(throughput >= 10 && throughput <= 12);
    assert.ok(executed >= 1020n && executed <= 1024n);
    assert.equal(accounts, executed);
    assert.ok(latency >= 20 && latency <= 30);
  }
});

test("there are no metrics while a liar could be half of those who respond", () => {
  const summary = summarise([member(0n, 0n), honest[0], silent, silent], ofFour);
  assert.deepEqual(summary, { online: 2, latency: null, throughput: null, executed: null, accounts: null });
});

test("weight counts, not the number of validators", () => {
  const liars = [member(0n, 9000n), member(0n, 9000n), member(0n, 9000n)];
  assert.equal(summarise([...liars, member(0n, 20n, 10, 7n)], { quorum: 7n, faulty: 3n }).throughput, 10);
});

test("only counts far from the network's are flagged", () => {
  const summary = summarise(honest, ofFour);
  const flags = [0n, 1000n, 1100n, 10n ** 9n].map((executed) => deviation({ executed }, summary));
  assert.deepEqual(flags, ["behind", null, null, "ahead"]);
});

test("searches are understood as people paste them", () => {
  const search = (text) => parseQuery(fragmentFor(text));
  assert.deepEqual(search("Account 3/0"), { kind: "uid", uid: "3/0" });
  for (const text of ["3:4", "3#4", "3 : 4", "https://node.example.org/zef/#3:4"])
    assert.deepEqual(search(text), { kind: "operation", account: "3", number: 4n });
  for (const prefix of ["0x", "key:"])
    assert.deepEqual(search(prefix + "AB".repeat(32)), { kind: "key", key: "ab".repeat(32) });
  assert.deepEqual(search(`key:${"F".repeat(64)}-0Q1Z`), { kind: "key", key: `${"f".repeat(64)}-0q1z` });
  for (const text of ["3/", "3:", "-1", "ab".repeat(31)]) assert.deepEqual(search(text), { kind: "invalid" });
  assert.deepEqual(search("3/0-K7QM:4"), { kind: "operation", account: "3/0-K7QM", number: 4n });
  assert.equal(fragmentFor("swap 3/7"), "swap=3/7");
  assert.equal(fragmentFor(`${"abandon ".repeat(11)}about`), null);
});
