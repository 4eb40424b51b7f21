// A payment with a reference happens once. tests/e2e/both_clients/references.mjs compares the tags with `zef wallet`.
import assert from "node:assert/strict";
import { test } from "node:test";

import { savedOrderOf } from "../src/protocol/attempts.js";
import { sleep } from "../src/quorum/gateways.js";
import { Chequebook, Cheques, operations, Swaps } from "../src/index.js";
import { referenceTag } from "../src/account/references.js";
import { withTag } from "../src/protocol/tags.js";
import { alice, Committee, payment, refuse, seeded, transfer } from "./committee.js";
import { startLedgers } from "./ledgers.js";
import { approvedBlindly, treasury } from "./shared.js";

const plain = { from: "0", key: alice, to: "1", amount: 50n, save() {} };
const basic = { ...plain, reference: "invoice 7" };
const unsigned = { save: () => assert.fail("it was signed") };
const outcome = ({ request, repeated }) => [request.sequence_number, repeated];

async function start(t) {
  const parts = await startLedgers(t);
  /** Pays with a client that has just started. */
  const pay = async (options, clientOptions) => parts.result((await parts.newClient(clientOptions)).pay(options));
  const tagged = withTag(transfer(payment("1", 50n)), await referenceTag(parts.authority.network, "0", "invoice 7"));
  return { ...parts, pay, tagged };
}

test("a reference pays once, without another round trip, and belongs to one payment of one account", async (t) => {
  const { world, newClient, pay } = await start(t);
  const client = await newClient();
  for (const [reference, expected] of [
    ["invoice 6", 4],
    ["invoice 7", 3],
  ]) {
    const { result, trips } = await world.run(client.pay({ ...basic, reference, memo: "AB" }));
    assert.deepEqual([result.repeated, result.request.operation.Transfer.payments.length, trips], [false, 3, expected]);
  }
  const again = { ...basic, ...unsigned, memo: "AB" };
  assert.deepEqual(outcome(await pay(again)), [1n, true]);
  assert.deepEqual(outcome(await pay({ ...again, dryRun: true })), [1n, true]);
  assert.match((await pay({ ...again, wait: "certificate" })).receipt, /"sequence_number": 1,/);
  for (const change of [{ amount: 51n }, { to: "2" }, { memo: "" }])
    await assert.rejects(pay({ ...again, ...change }), {
      name: "NotPossible",
      message: /another payment, operation 1/,
    });
  assert.deepEqual(outcome(await pay({ ...basic, from: "2" })), [0n, false]);
});

test("a repeated reference is answered though the funds are gone, the recipient has closed or the key has changed", async (t) => {
  const { record, pay } = await start(t);
  const large = { ...basic, amount: 900_000n };
  const { request } = await pay(large);
  assert.deepEqual((await pay({ ...large, ...unsigned })).request, request);
  await record("1", { CloseAccount: {} });
  assert.deepEqual((await pay({ ...large, ...unsigned })).request, request);
  await assert.rejects(pay({ ...large, ...unsigned, reference: "new" }), /account 1 is closed/);
  assert.deepEqual((await pay({ ...large, ...unsigned, key: await seeded(8) })).request, request);
});

test("a reference finds the payment of the shop's key", async (t) => {
  const { pay } = await start(t);
  await pay({ ...basic, reference: "/invoice 7" });
  assert.deepEqual(outcome(await pay({ ...basic, ...unsigned })), [0n, true]);
  await assert.rejects(pay({ ...basic, ...unsigned, amount: 51n }), /belongs to another payment/);
  assert.deepEqual(outcome(await pay({ ...basic, reference: "//invoice 7" })), [1n, false]);
});

test("a reference pays once however its accents are composed", async (t) => {
  const { pay } = await start(t);
  const pairs = [
    ["caf\u00e9-1", "cafe\u0301-1"],
    ["/cafe\u0301-2", "caf\u00e9-2"],
  ];
  for (const [i, [first, second]] of pairs.entries()) {
    await pay({ ...basic, reference: first });
    assert.deepEqual(outcome(await pay({ ...basic, ...unsigned, reference: second })), [BigInt(i), true]);
  }
});

test("after a lost race, the winner is searched for the reference", async (t) => {
  for (const retries of [16, 0])
    await t.test(`${retries} retries`, async (t) => {
      const { record, pay, tagged } = await start(t);
      const save = async () => {
        await record("0", { Skip: {} });
        await record("0", tagged);
      };
      assert.deepEqual(outcome(await pay({ ...basic, retries, save })), [1n, true]);
    });
});

test("a quote does not skip the search, and is not used for another reference", async (t) => {
  const { world, record, newClient, result, tagged } = await start(t);
  const client = await newClient();
  const early = { ...basic, wait: "certificate" };
  const quote = await result(client.pay({ ...basic, dryRun: true }));
  await record("0", { Skip: {} });
  await record("0", tagged);
  assert.deepEqual(outcome(await result(client.pay({ ...early, quote }))), [1n, true]);
  const sole = await newClient({ soleSigner: true }); // any other reads the recipient beside its attempt
  const reads = async (quoted, reference) => {
    const quote = await result(sole.pay({ ...basic, reference: quoted, dryRun: true }));
    const run = await world.run(sole.pay({ ...early, reference, quote }));
    await world.run(run.result.executed);
    return run.kinds.flat().includes("QueryAccount");
  };
  assert.deepEqual([await reads("a", "a"), await reads("b", "c")], [false, true]);
});

for (const voters of [[], [0], [0, 1, 2]])
  test(`after a restart, an order with ${voters.length} votes pays its reference once`, async (t) => {
    const { ledgers, newClient, result, pay } = await start(t);
    const saved = await pay({ ...basic, save: (order) => Promise.reject(order) }).catch((order) => order);
    for (const voter of voters) ledgers[voter].voter.hold(savedOrderOf(saved));
    assert.deepEqual(outcome(await pay(basic)), [0n, voters.length > 0]);
    await result((await newClient()).finish(saved));
    assert.equal(ledgers[0].proofs["0"].length, 1);
  });

/** As `start`, once only validator 0 holds the payment's order. `refused` repeats it, and cannot be signed. */
async function startWithOneVote(t, options) {
  const parts = await start(t);
  const saved = await parts.pay({ ...basic, save: (order) => Promise.reject(order) }, options).catch((order) => order);
  parts.ledgers[0].voter.hold(savedOrderOf(saved));
  return { ...parts, refused: { ...basic, ...unsigned, feeMax: 0 } };
}

for (const [name, first, second] of [
  ["one validator's lock", {}, {}],
  ["a slow validator's lock", {}, { delays: [700] }],
  ["one validator's fast vote", { soleSigner: true }, {}],
])
  test(`${name} is decided before a reference is reported as unpaid`, async (t) => {
    const { pay, refused } = await startWithOneVote(t, first);
    await assert.rejects(pay({ ...refused, dryRun: true }, second), { name: "Unavailable" });
    assert.deepEqual(outcome(await pay(refused, second)), [0n, true]);
  });

test("a reference is unpaid once another payment's lock is decided", async (t) => {
  const { ledgers, pay, refused } = await startWithOneVote(t);
  await assert.rejects(pay({ ...refused, reference: "other" }), { name: "FeeTooHigh" });
  assert.equal(ledgers[1].requestsOf("0").length, 1);
});

for (const [kinds, why] of [
  [["SubmitAttempt", "SubmitRelease"], { InvalidOperation: { why: "no" } }],
  [["AskPending"], { Unavailable: { why: "busy" } }],
])
  test(`a reference's outcome is unknown while validators refuse ${kinds[0]}`, async (t) => {
    const { ledgers, pay, refused } = await startWithOneVote(t);
    for (const ledger of ledgers) ledger.fault = (query) => kinds.some((it) => it in query) && refuse(why);
    await assert.rejects(pay(refused), { name: "Unavailable" });
  });

test("a certified payment is completed, though its recipient has closed since", async (t) => {
  const { world, record, pay } = await start(t);
  world.drops = (_, query) => query.SubmitProof;
  await pay({ ...basic, wait: "certificate" }, { tries: 1 });
  await world.run(sleep(100_000));
  world.drops = () => false;
  await record("1", { CloseAccount: {} });
  assert.deepEqual(outcome(await pay({ ...basic, ...unsigned })), [0n, true]);
});

for (const [first, second] of [
  [basic, plain],
  [plain, basic],
])
  test(`an abandoned order is not taken over by an equal payment with reference ${second.reference}`, async (t) => {
    const { ledgers, pay } = await start(t);
    const saved = await pay({ ...first, save: (order) => Promise.reject(order) }).catch((order) => order);
    for (const voter of [0, 1]) ledgers[voter].voter.hold(savedOrderOf(saved));
    assert.equal((await pay(second)).request.sequence_number, 1n);
  });

test("concurrent copies pay each reference once", async (t) => {
  const { ledgers, newClient, result } = await start(t);
  const payAll = async (references) => {
    const client = await newClient();
    for (const reference of references) await client.pay({ ...basic, reference });
  };
  await result(Promise.all([payAll(["a", "b", "c"]), payAll(["c", "b", "a"])]));
  assert.equal(Math.max(...ledgers.map((it) => it.proofs["0"].length)), 3);
});

test("a reference that only replaced members know is found", async (t) => {
  const { record, replace, pay, tagged } = await start(t);
  await record("0", tagged, [1, 2, 3]);
  await replace([1, 2, 3]);
  assert.deepEqual(outcome(await pay({ ...basic, ...unsigned })), [0n, true]);
});

test("nothing is signed while the history has a gap", async (t) => {
  const { ledgers, record, pay } = await start(t);
  await record("0", { Skip: {} });
  for (const ledger of ledgers) ledger.fault = (query) => query.QueryExecuted && { ExecutedPage: { proofs: [] } };
  await assert.rejects(pay({ ...basic, ...unsigned }), { name: "Unavailable" });
});

test("a validator that serves short, slow pages is asked once", async () => {
  const client = await Committee.make();
  for (let i = 0; i < 520; ++i) await client.record("0", { Skip: {} });
  let pages = 0;
  client.faults[1] = async ({ QueryExecuted: it }) =>
    it && ++pages && (await sleep(100), { ExecutedPage: { proofs: [client.proofs["0"][it.from]] } });
  assert.equal((await operations(client, "0", 0n, 520n)).length, 520);
  assert.equal(pages, 1);
});

test("a shared account proposes a reference until it has paid", async () => {
  const { client, network, shared, group, ann, ben } = await treasury();
  const proposal = { from: "0", to: "1", amount: 50n, reference: "invoice 7", proposeTo: group };
  const { order } = await client.pay(proposal);
  assert.equal(JSON.parse((await client.pay(proposal)).order).request, JSON.parse(order).request);
  await shared.submit(await approvedBlindly(network, order, ann, ben));
  const again = await client.pay(proposal);
  assert.deepEqual([again.repeated, again.order], [true, undefined]);
});

test("the tag of an order file shows that it is not that of a reference", async () => {
  const { client, group } = await treasury();
  const { request } = await client.pay({ from: "0", to: "1", amount: 50n, proposeTo: group });
  assert.match(request.operation.Transfer.payments.at(-1).memo, /^000000[0-9a-f]{10}$/);
});

test("an option that promises to pay once is honoured or refused", async () => {
  const { client, shared, members } = await treasury();
  const own = { ...plain, ...unsigned, from: "2" };
  for (const mistake of [
    { reference: "" },
    { reference: 7 },
    { reference: "\ud83d" },
    { idempotencyKey: "a" },
    { customer: 42n },
  ])
    await assert.rejects(client.pay({ ...own, ...mistake }), TypeError);
  for (const name of ["refrence", "Reference", "paymentRef"])
    await assert.rejects(client.pay({ ...own, [name]: "a" }), /did you mean 'reference'/);
  const { repeated } = await client.pay({
    ...own,
    reference: null,
    preference: "post",
    ref: "main",
    references: "none",
    dryRun: true,
  });
  assert.equal(repeated, undefined);
  for (const call of [
    (it) => client.open({ ...it, owner: alice.publicKey }),
    (it) => client.run({ ...it, account: "2", operation: () => transfer(payment("1", 5n)) }),
    (it) => shared.open({ ...it, members, threshold: 2 }),
    (it) => new Cheques(client).write({ ...it, chequebook: new Chequebook(new Uint8Array(64)) }),
    (it) => new Swaps(client).propose({ ...it, accounts: ["1", "2"] }),
  ])
    for (const name of ["reference", "idempotencyKey"])
      await assert.rejects(call({ ...own, [name]: "a" }), { name: "TypeError", message: /no effect here/ });
});
