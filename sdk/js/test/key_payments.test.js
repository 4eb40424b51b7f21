// A payment to a key is an empty opening and a transfer, saved together. It is reported only once the transfer is executed.
import assert from "node:assert/strict";
import { test } from "node:test";

import { orderOf, savedOrderOf, textOf } from "../src/protocol/attempts.js";
import { toHex, utf8 } from "../src/foundation/bytes.js";
import { sleep } from "../src/quorum/gateways.js";
import { FeeTooHigh, timeOf } from "../src/index.js";
import { alice, keys, payment, transfer } from "./committee.js";
import { initialBalance, startLedgers } from "./ledgers.js";
import { savedRaw } from "./raw.js";

const basic = { from: "0", key: alice, owner: keys[0].publicKey, funding: 5000n, save() {} };
const unsaved = { save: () => assert.fail("it was saved") };
const skip = { Skip: {} };
const other = transfer(payment("1", 7n));

async function start(t) {
  const parts = await startLedgers(t);
  const { world, ledgers, authority, newClient, result } = parts;
  const call = async (name, ...given) => result((await newClient({ tries: 1 }))[name](...given));
  const longest = () => ledgers.map((it) => it.proofs["0"] ?? []).sort((a, b) => b.length - a.length)[0];
  /** The order of a client whose queries are lost from the first one that `isLost`. */
  const interrupt = async (isLost) => {
    let [saved, isDead] = ["", false];
    world.drops = (validator, query) => (isDead ||= !!isLost(query, validator));
    await assert.rejects(call("open", { ...basic, save: (order) => (saved = order) }), { name: "Unavailable" });
    await world.run(sleep(200_000));
    world.drops = () => false;
    return saved;
  };
  /** Another copy of the key uses the next number. */
  const rival = (operation) => ((authority.proofs["0"] = [...longest()]), parts.record("0", operation));
  const received = (account) =>
    ledgers
      .map((it) => it.credits[account]?.map((it) => it.amount) ?? [])
      .sort()
      .at(-1);
  return { ...parts, call, interrupt, rival, received };
}

const numberIn = ({ SubmitAttempt, SubmitRelease, SubmitProof }) =>
  (
    SubmitAttempt?.order.order ??
    SubmitRelease?.release.order.order ??
    SubmitProof?.proof.certificate.value.kind.Confirm
  )?.request.sequence_number;
const at = (kind, number) => (query) => query[kind] && numberIn(query) === number;

test("one order is saved for both requests, whose fee and cost are reported together", async (t) => {
  const { ledgers, call, received } = await start(t);
  const saved = [];
  const draft = await call("open", { ...basic, ...unsaved, dryRun: true });
  const done = await call("open", { ...basic, feeMax: draft.fee, save: (order) => saved.push(order) });
  assert.deepEqual([done.account, done.fee, done.cost, received("0/0")], ["0/0", draft.fee, draft.cost, [0n, 5000n]]);
  assert.deepEqual(
    saved.map(orderOf).map((it) => it.request),
    [done.payment.request],
  );
  assert.ok(timeOf(done.payment.request));
  assert.equal((await ledgers[0].state("0")).SignedAccountState.state.balance, initialBalance - done.cost);
});

test("nothing is opened unless the funds and the fee limit cover both requests", async (t) => {
  const { call, received } = await start(t);
  const { fee, cost } = await call("open", { ...basic, dryRun: true });
  await assert.rejects(call("open", { ...basic, ...unsaved, feeMax: fee - 1n }), FeeTooHigh);
  await assert.rejects(
    call("open", { ...basic, ...unsaved, funding: initialBalance - (cost - 5000n) + 1n }),
    /insufficient/,
  );
  assert.deepEqual(received("0/0"), []);
});

test("an opening for the signer's own key stays one request", async (t) => {
  const { call, received } = await start(t);
  assert.equal((await call("open", { ...basic, owner: alice.publicKey })).payment, undefined);
  assert.deepEqual(received("0/0"), [5000n]);
});

for (const [kind, number] of [
  ["SubmitRelease", 0n],
  ["SubmitProof", 0n],
  ["SubmitAttempt", 1n],
  ["SubmitRelease", 1n],
  ["SubmitProof", 1n],
])
  test(`a payment that stops at ${kind} of request ${number} is finished without a key, once`, async (t) => {
    const { call, interrupt, received } = await start(t);
    const saved = await interrupt(at(kind, number));
    for (let i = 0; i < 2; ++i) assert.deepEqual((await call("finish", saved)).payment.request, orderOf(saved).request);
    assert.deepEqual(received("0/0"), [0n, 5000n]);
  });

test("a skip that completes the opening cancels the transfer", async (t) => {
  const { call, interrupt, received } = await start(t);
  const saved = await interrupt(at("SubmitProof", 0n));
  const { request } = await call("run", { account: "0", key: alice, operation: () => skip, save() {} });
  assert.deepEqual([request.sequence_number, request.operation], [1n, skip]);
  await assert.rejects(call("finish", saved, alice), { name: "NotPossible", message: /nothing was paid into it/ });
  assert.deepEqual(received("0/0"), [0n]);
});

test("a skip that completes an opening for its own key has cancelled nothing", async (t) => {
  const { ledgers, call } = await start(t);
  const own = { ...basic, owner: alice.publicKey, funding: 0n, save: (order) => Promise.reject(order) };
  const saved = await call("open", own).catch((order) => order);
  for (const { voter } of ledgers) voter.hold(savedOrderOf(saved));
  const skipping = call("run", { account: "0", key: alice, operation: () => skip, ...unsaved });
  await assert.rejects(skipping, /nothing was cancelled.*a second skip cancels a transfer/);
});

test("a saved payment is finished in the next epoch", async (t) => {
  const { call, interrupt, replace, received } = await start(t);
  const saved = await interrupt(at("SubmitAttempt", 1n));
  await replace([]);
  assert.ok((await call("finish", saved)).payment.proof.certificate.value.kind.Late);
  assert.deepEqual(received("0/0"), [0n, 5000n]);
});

test("a resumed payment is lost if another request has taken either number", async (t) => {
  for (const [lost, operation, message] of [
    [
      at("SubmitRelease", 0n),
      { OpenAccount: { new_id: "0/0", new_owner: keys[1].publicKey, funding: 0n } },
      /another operation of account 0 came first/,
    ],
    [at("SubmitAttempt", 1n), transfer(payment("1", 5000n)), /0\/0 was opened, but nothing was paid into it/],
  ])
    await t.test(`${message}`, async (t) => {
      const { call, interrupt, rival, received } = await start(t);
      const saved = await interrupt(lost);
      await rival(operation);
      await assert.rejects(call("finish", saved, alice), { name: "NotPossible", message });
      assert.deepEqual(received("0/0"), [0n]);
    });
});

test("a transfer whose round a rival has used is pending until the key finishes it", async (t) => {
  const { ledgers, call, interrupt, received } = await start(t);
  const saved = await interrupt(at("SubmitAttempt", 1n));
  for (const { voter } of ledgers) voter.slotAt("0", 1n).prepared = { round: 3 };
  await assert.rejects(call("finish", saved), { name: "Unavailable" });
  await call("finish", saved, alice);
  assert.deepEqual(received("0/0"), [0n, 5000n]);
});

test("a running client signs again if another request takes either number", async (t) => {
  for (const [number, account] of [
    [0n, "0/1"],
    [1n, "0/0"],
  ])
    await t.test(`number ${number}`, async (t) => {
      const { ledgers, call, rival, received } = await start(t);
      let race;
      for (const it of ledgers)
        it.fault = async (query) => void (at("SubmitRelease", number)(query) && (await (race ??= rival(other))));
      const saved = [];
      const done = await call("open", { ...basic, save: (order) => saved.push(order) });
      assert.deepEqual([done.account, received(account), saved.length], [account, [0n, 5000n], 2]);
      await assert.rejects(call("finish", saved[0], alice), { name: "NotPossible" });
    });
});

for (const number of [0n, 1n])
  test(`a skip of number ${number} cancels the payment of a running client`, async (t) => {
    const { ledgers, call, rival, received } = await start(t);
    let race;
    for (const it of ledgers)
      it.fault = async (query) => void (at("SubmitRelease", number)(query) && (await (race ??= rival(skip))));
    await assert.rejects(call("open", basic), { name: "NotPossible", message: /a skip has cancelled it/ });
    assert.deepEqual([received("0/0"), received("0/1")], [number === 0n ? [] : [0n], []]);
  });

test("equal payments of two copies both arrive", async (t) => {
  const { newClient, result, received } = await start(t);
  const all = await result(Promise.all([1, 2].map(async () => (await newClient()).open(basic))));
  const amounts = [...new Set(all.map((it) => it.account))].flatMap(received);
  assert.deepEqual(amounts.filter(Boolean), [5000n, 5000n]);
});

test("no other operation of the client comes between the two requests", async (t) => {
  const { newClient, result } = await start(t);
  const client = await newClient();
  let paying;
  const { payment } = await result(
    client.open({ ...basic, save: () => void (paying = client.pay({ ...basic, to: "1", amount: 5n })) }),
  );
  assert.deepEqual([payment.request.sequence_number, (await result(paying)).request.sequence_number], [1n, 2n]);
});

test("an opening that release 0.5.0 saved without its transfer is not reported as a payment", async (t) => {
  const { call, newClient, result } = await start(t);
  const opening = { OpenAccount: { new_id: "0/0", new_owner: basic.owner, funding: 0n } };
  const order = savedOrderOf(await result(savedRaw(await newClient(), "0", alice, opening)));
  Object.assign(order.signature, { size: 2, path: [toHex(utf8("a transfer follows".padEnd(32)))] });
  await assert.rejects(call("finish", textOf(order)), { name: "NotPossible", message: /pays nothing into it/ });
});
