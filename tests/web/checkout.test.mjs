// Unit tests of the checkout page's pure modules.
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { createHash } from "node:crypto";
import { setImmediate as settle } from "node:timers/promises";

import { CreditChecks } from "../../web/checkout/credit_checks.js";
import { fromWeb } from "./modules.mjs";

const { payCommand } = await fromWeb("checkout/command.js");
const { standingOf } = await fromWeb("checkout/state.js");
const { memoAbout } = await fromWeb("checkout/returns.js");
const { useCurrencyOf } = await fromWeb("money.js");
const { readLink } = await fromWeb("wallet/links.js");

const from = (...senders) => senders.map((sender) => ({ id: `${sender}:0` }));

test("a credit that cannot be verified hides no later one, and counts once it can, unless it was skipped", async () => {
  let stuck = () => Promise.reject(new Error("no validator returned it"));
  const checks = new CreditChecks(({ id }) => (id === "1:0" ? stuck() : Promise.resolve(id)));
  checks.skip(from("0"));
  await checks.update(from("1", "0"));
  let verify;
  stuck = () => new Promise((resolve) => (verify = resolve));
  await checks.update(from("2", "1"));
  await checks.update(from("3", "2", "1"));
  assert.deepEqual([checks.found, checks.unverified], [["2:0", "3:0"], 1]);
  verify("1:0");
  await settle();
  assert.deepEqual([checks.found, checks.unverified], [["2:0", "3:0", "1:0"], 0]);
});

/** For a link of 600, at the time 9 s. */
function standing(parameters, evidence, paidBefore = 0n) {
  const link = readLink(new URLSearchParams(`pay=1&amount=600&memo=a&${parameters}`));
  return standingOf(
    { link, paidBefore },
    { payments: [], returns: [], own: [], sent: [], isPending: false, searched: "last", ...evidence },
    9000,
  );
}
const paying = (...amounts) => amounts.map((amount, i) => ({ id: `0:${i}`, amount: BigInt(amount), statedMs: i }));
const timed = (times) => [{ id: "0:0", amount: 600n, statedMs: null, ...times }];
const back = (amount, fee = 0n) => [{ id: "1:0", amount, fee }];

test("a link's state and what is due follow from the evidence", () => {
  const rows = [
    ["invoice=1", {}, "open", 600n],
    ["invoice=1", { payments: paying(599) }, "open", 1n],
    ["invoice=1", { payments: paying(200, 401) }, "paid", 0n],
    ["invoice=1", { payments: paying(300), own: paying(300) }, "open", 300n], // one payment from two sources
    ["invoice=1", { payments: paying(200), isPending: true }, "pending", 400n],
    ["invoice=1", { payments: paying(600), isPending: true }, "paid", 0n],
    ["invoice=1", { payments: paying(600), returns: back(1n) }, "refunded", 0n],
    ["invoice=1", { payments: paying(200), returns: back(200n) }, "refunded", 400n],
    ["invoice=1", { payments: paying(600, 600), returns: back(590n, 10n) }, "paid", 0n],
    ["invoice=1", { payments: paying(600, 600), returns: back(591n, 10n) }, "refunded", 0n],
    ["expires=5", { payments: paying(599) }, "expired", 1n],
    ["expires=5", { isPending: true }, "pending", 600n],
    ["expires=5", { payments: timed({ statedMs: 4000 }) }, "paid", 0n],
    ["expires=5", { payments: timed({ statedMs: 5000 }) }, "late", 0n],
    ["expires=5", { payments: timed({}) }, "late", 0n],
    ["expires=5", { own: timed({}) }, "paid", 0n],
    ["expires=5", { payments: timed({ statedMs: 8000, byMs: 4000 }) }, "paid", 0n], // what the tab saw comes first
    ["expires=5", { payments: timed({ statedMs: 4000, afterMs: 6000, byMs: 7000 }) }, "late", 0n],
    ["", { payments: paying(600, 601) }, "open", 600n], // other people have paid their share
  ];
  for (const [i, [parameters, evidence, state, due]] of rows.entries()) {
    const found = standing(parameters, evidence);
    assert.deepEqual([found.state, found.due], [state, due], `row ${i}`);
  }
});

test("a link for the rest does not count the payments that preceded it", () => {
  const seen = (follows, amount) => [{ id: "9:0", amount, follows }];
  const dust = Array.from({ length: 60 }, (_, i) => 1000 + 2 * i * i);
  const rows = [
    [{ payments: paying(700) }, "open", 600n],
    [{ payments: paying(300, 400, 100) }, "open", 500n],
    [{ payments: paying(100, 700) }, "open", 500n], // the first payer's clock is fast
    [{ payments: paying(100, 700), own: seen(undefined, 100n) }, "open", 400n],
    [{ payments: paying(700, 600) }, "paid", 0n],
    [{ own: paying(600) }, "paid", 0n],
    // The shop has counted 700 that the search does not find.
    [{ payments: paying(600) }, "unclear", null],
    [{ payments: paying(800) }, "paid", 0n],
    [{ payments: seen("700", 600n) }, "paid", 0n],
    [{ payments: seen("700", 200n) }, "open", 400n],
    [{ payments: seen("0", 700n) }, "open", 600n], // the tab saw it arrive for the first link
    [{ payments: paying(...dust) }, "unclear", null, BigInt(dust.reduce((a, b) => a + b)) - 1n], // too many sums to try
    // This wallet's payments from before the search.
    [{ sent: paying(700) }, "open", 600n],
    [{ sent: paying(250) }, "unclear", null, 0n],
    [{ sent: paying(250, 350) }, "paid", 0n, 0n],
    [{ sent: paying(250), payments: timed({ amount: 250n, afterMs: 0 }) }, "unclear", null, 0n],
    [{ sent: paying(250), payments: timed({ amount: 250n, afterMs: 0 }), searched: "all" }, "open", 350n, 0n],
    // The page learns only now of the payment that the shop has counted.
    [{ own: paying(700) }, "unclear", null],
    [{ payments: seen("700", 700n) }, "unclear", null],
    // The rest equals the earlier part, which the search does not find.
    [{ own: paying(600) }, "unclear", null, 600n],
    [{ own: timed({ amount: 600n, isOfLink: true }) }, "paid", 0n, 600n],
  ];
  for (const [i, [evidence, state, due, paidBefore = 700n]] of rows.entries()) {
    const found = standing("invoice=1", evidence, paidBefore);
    assert.deepEqual([found.state, found.due], [state, due], `row ${i}`);
  }
});

test("a refund's memo hashes a reference of over 56 bytes, as the shop does", async () => {
  const memoOf = async (reference) => Buffer.from(await memoAbout("Refund: ", reference), "hex").toString();
  const [fits, long] = ["é".repeat(28), `${"é".repeat(28)}1`];
  assert.equal(await memoOf(fits), `Refund: ${fits}`);
  assert.equal(await memoOf(long), `Refund: ${createHash("sha256").update(long).digest("hex").slice(0, 32)}`);
});

/** The arguments that a shell passes for the checkout's command, from the recipient on. */
function argumentsOf(memo, parameters = "", amount = 1_234_500n) {
  const link = readLink(new URLSearchParams(parameters));
  const command = payCommand({ link, to: "1", address: "1-k7qm", amount, memo });
  const script = `zef() { shift 3; printf '%s\\n' "$@"; }; ${command}`;
  return (
    command &&
    String(execFileSync("sh", ["-c", script]))
      .trimEnd()
      .split("\n")
  );
}

test("a memo stays text in the checkout's command", () => {
  useCurrencyOf({ currency: null });
  for (const memo of ["it's", "$(echo x) `echo y`", "'; echo z; '", '--json "*"', "a+b&amount=1"]) {
    assert.deepEqual(argumentsOf(memo).slice(0, 3), ["1-k7qm", "1234500", `--memo=${memo}`]);
    assert.equal(readLink(new URLSearchParams(argumentsOf(memo, "invoice=1")[0].slice(1))).memo, memo);
  }
  assert.equal(argumentsOf("a\x03b"), "");
});

test("an invoice's command keeps the deadline", () => {
  assert.deepEqual(argumentsOf("a", "invoice=1&paid=5"), ["#pay=1-k7qm&amount=1234500&memo=a&invoice=1"]);
  assert.deepEqual(argumentsOf("a", "invoice=1&expires=17"), ["#pay=1-k7qm&amount=1234500&memo=a&expires=17"]);
  assert.deepEqual(argumentsOf("a", "invoice=1", null), ["#pay=1-k7qm&memo=a&invoice=1", "AMOUNT"]);
});

test("another link's command names coins, and has a reference of its own", () => {
  useCurrencyOf({ currency: { code: "EUR", decimals: 2 } });
  assert.equal(argumentsOf("a")[1], "12345.00EUR");
  assert.notEqual(argumentsOf("a")[3], argumentsOf("a")[3]);
});
