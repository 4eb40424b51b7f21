// Payments of one account that overlap: each certificate travels with the next payment's attempt.
import assert from "node:assert/strict";
import { test } from "node:test";

import { addressOf } from "../src/index.js";
import { orderOf } from "../src/protocol/attempts.js";
import { alice, refuse } from "./committee.js";
import { LockStep } from "./lock_step.js";

const basic = { from: "0", key: alice, to: "1", amount: 50n, save() {} };
const attempt = ["QueryAccount", "SubmitAttempt"]; // with the read of the recipient
const numbersOf = (results) => results.map((it) => Number(it.request.sequence_number));

/** With a client that has paid once, and so knows its position. */
async function start(t, options) {
  const world = await LockStep.start(t);
  const client = await world.client(options);
  await world.run(client.pay({ ...basic, reference: "first" }));
  const payAll = (payments, payer = client) => Promise.all(payments.map((it) => payer.pay({ ...basic, ...it })));
  const executed = () => world.validators.proofs["0"].length;
  return { world, validators: world.validators, client, payAll, executed };
}

test("payments with references that wait for each other take two round trips each", async (t) => {
  const { world, payAll } = await start(t);
  const { result, kinds, waited } = await world.run(payAll(["a", "b", "c"].map((reference) => ({ reference }))));
  const later = [[...attempt, "SubmitProof"], ["SubmitRelease"]];
  assert.deepEqual(kinds, [attempt, ["SubmitRelease"], ...later, ...later, ["SubmitProof"]]);
  assert.deepEqual([numbersOf(result), waited], [[1, 2, 3], 0]);
  assert.ok(result.every((it) => !("executed" in it)));
});

test("unless both have a reference, a round trip lies between a result and the next saved order", async (t) => {
  const { world, payAll } = await start(t);
  const { kinds, waited } = await world.run(payAll([{}, {}, { reference: "a" }, {}]));
  const alone = [attempt, ["SubmitRelease"], ["SubmitProof"]];
  assert.deepEqual([kinds, waited], [[...alone, ...alone, ...alone, ...alone], 0]);
});

test("payments run in the order of their calls, however long their options take to check", async (t) => {
  const { world, client, payAll } = await start(t);
  const [from, to] = await Promise.all(["0", "1"].map((it) => addressOf(client.network, it)));
  const payments = payAll([{ from, to, reference: "a" }, { reference: "b" }, { from }, { to }, {}]);
  const skip = client.run({ account: "0", key: alice, operation: () => ({ Skip: {} }), save() {} });
  const { result } = await world.run(Promise.all([payments, skip]));
  assert.deepEqual(numbersOf(result.flat()), [1, 2, 3, 4, 5, 6]);
});

test("a payment after an early result takes its certificate along", async (t) => {
  const { world, client } = await start(t);
  const payTwice = async () => {
    const { executed } = await client.pay({ ...basic, reference: "a", wait: "certificate" });
    await client.pay({ ...basic, reference: "b" });
    await executed;
  };
  const { kinds } = await world.run(payTwice());
  assert.deepEqual([kinds[2], kinds.length], [[...attempt, "SubmitProof"], 5]);
});

test("each call returns after its execution, and before the next order is saved", async (t) => {
  const { world, client, executed } = await start(t);
  const events = [];
  const save = (order) => events.push(`saves ${orderOf(order).request.sequence_number}`);
  const pay = (reference) =>
    client.pay({ ...basic, reference, save }).then(() => events.push(`returns at ${executed()}`));
  await world.run(Promise.all([pay("a"), pay("b")]));
  assert.deepEqual(events, ["saves 1", "returns at 2", "saves 2", "returns at 3"]);
});

test("nothing is saved or released before a quorum has acknowledged its predecessor", async (t) => {
  const { world, validators, client, executed } = await start(t, { tries: 1 });
  const withhold = ({ SubmitProof: it }) =>
    it && ((validators.proofs["0"][1] = it.proof), refuse({ Unavailable: { why: "" } }));
  validators.faults = Array(4).fill(withhold);
  const calls = [{ reference: "a" }, { reference: "b", save: assert.fail }].map((it) =>
    client.pay({ ...basic, ...it }),
  );
  const { result } = await world.run(Promise.allSettled(calls));
  assert.deepEqual(
    result.map((it) => it.reason.name),
    ["Unavailable", "Unavailable"],
  );
  assert.ok(validators.voters.every((it) => it.slotAt("0", 2n).prepared && !it.slotAt("0", 2n).lock));
  validators.faults = [];
  await world.run(client.pay(basic));
  assert.equal(executed(), 3);
});

test("an attempt that overtakes the certificate is sent again, without a read", async (t) => {
  const { world, validators, payAll } = await start(t);
  const overtakeOnce = (hasRefused) => (query) =>
    query.SubmitAttempt?.order.order.request.sequence_number === 2n && !hasRefused
      ? ((hasRefused = true), refuse({ UnexpectedSequenceNumber: { expected: 1n } }))
      : null;
  validators.faults = [0, 1, 2, 3].map(() => overtakeOnce(false));
  const { kinds } = await world.run(payAll([{ reference: "a" }, { reference: "b" }]));
  assert.deepEqual(kinds.slice(3), [["SubmitAttempt"], ["SubmitRelease"], ["SubmitProof"]]);
});

for (const [name, mistake] of Object.entries({
  FeeTooHigh: { feeMax: 1n },
  NotPossible: { to: "2/0" },
  TypeError: { key: undefined },
}))
  test(`a payment that fails with ${name} holds up no other`, async (t) => {
    const { world, validators, client, executed } = await start(t);
    validators.faults = Array(4).fill((it) => (it.QueryAccount?.account === "2/0" ? refuse({ NotFound: {} }) : null));
    const calls = [{}, mistake, {}].map((it, i) => client.pay({ ...basic, reference: `r${i}`, ...it }));
    const { result } = await world.run(Promise.allSettled(calls));
    assert.deepEqual(
      result.map((it) => it.reason?.name),
      [undefined, name, undefined],
    );
    assert.equal(executed(), 3);
  });

test("a key that signs slowly does not delay the earlier payment", async (t) => {
  const { world, client } = await start(t);
  const first = client.pay({ ...basic, reference: "b" });
  void client.pay({
    ...basic,
    reference: "a",
    key: Object.create(alice, { sign: { value: () => new Promise(() => {}) } }),
  });
  assert.equal((await world.run(first)).waited, 50);
});

test("a reference that is repeated at once pays once", async (t) => {
  const { world, payAll, executed } = await start(t);
  const { result } = await world.run(payAll([{ reference: "a" }, { reference: "a" }]));
  assert.deepEqual([result[0].repeated, result[1].repeated, executed()], [false, true, 2]);
});

for (const kind of ["SubmitProof", "SubmitAttempt", "SubmitRelease"])
  for (const change of ["a copy pays", "an epoch begins"])
    test(`all payments arrive once if ${change} at the second ${kind}`, async (t) => {
      const { world, validators, payAll, executed } = await start(t);
      const copy = await world.client();
      const references = ["a", "b", "c"].map((reference) => ({ reference }));
      let [seen, other] = [0, undefined];
      validators.faults[0] = async (query) => {
        if (!query[kind] || ++seen !== 2) return;
        if (change === "a copy pays") other = payAll([...references.slice(1), { reference: "d" }], copy);
        else await validators.adopt();
      };
      await world.run(payAll(references));
      await world.run(other);
      assert.equal(executed(), other ? 5 : 4);
    });

test("a recipient that has closed since the last payment or the quote is not paid", async (t) => {
  const { world, validators, client } = await start(t);
  const { result: quote } = await world.run(client.pay({ ...basic, dryRun: true }));
  const closed = { closed: true, owner: null };
  const close = (i) => (query) =>
    query.QueryAccount?.account === "1" ? validators.state(i, "1", query.QueryAccount.nonce, closed) : null;
  validators.faults = [0, 1, 2, 3].map(close);
  for (const options of [{ quote, wait: "certificate" }, {}, { dryRun: true }])
    await assert.rejects(world.run(client.pay({ ...basic, ...options, save: assert.fail })), /account 1 is closed/);
});
