// Races for one sequence number, in which no late payout and no abandoned order may freeze the account.
import assert from "node:assert/strict";
import { test } from "node:test";

import { signOrder } from "../src/copies.js";
import { LostRace } from "../src/errors.js";
import { Swaps } from "../src/index.js";
import { requestsIn } from "../src/proofs.js";
import { alice, Committee, keys, payment, refuse, transfer } from "./committee.js";
import { startLedgers } from "./ledgers.js";
import { LockStep } from "./lock_step.js";

const basic = { from: "0", key: alice, to: "1", amount: 50n, save() {} };

test("a claim stops after more than f refusals, and its order stays pending", async () => {
  const client = await Committee.make();
  const asked = new Set();
  const lacksFunds = refuse({ InsufficientFunds: { balance: 0n, needed: 1n } });
  client.faults = [0, 1, 2, 3].map((validator) => (query) => query.SubmitOrder && asked.add(validator) && lacksFunds);
  let saved;
  await assert.rejects(client.pay({ ...basic, save: (order) => (saved = order) }), { name: "Refused" });
  assert.equal(asked.size, 2);
  client.faults = [];
  assert.ok((await client.finish(saved)).proof);
});

test("a claim in a new epoch sends no order to a member that could still vote in the old one", async () => {
  const client = await Committee.make();
  const left = new Set();
  const early = [];
  client.faults = [0, 1, 2, 3].map((validator) => (query) => {
    if (query.AskStanding) left.add(validator);
    if (query.SubmitOrder) early.push(!left.has(validator));
    return query.SubmitOrder && refuse({ NotSupportedYet: {} });
  });
  const save = () => client.adopt().then(() => client.meet(true));
  await assert.rejects(client.pay({ ...basic, save }));
  assert.deepEqual(new Set(early), new Set([false]));
});

test("nothing is signed until a quorum has the funds", async (t) => {
  const client = await Committee.make({ timeout: 20_000 });
  // Each read takes 2 s on the client's clock, so the wait for funds ends without a short timeout for responses.
  let elapsed = 0;
  const now = performance.now.bind(performance);
  const clock = t.mock.method(performance, "now", () => now() + elapsed);
  let poorReads = Infinity;
  const poor = (validator) => (query) =>
    query.QueryAccount?.account === "0" && poorReads-- > 0
      ? client.state(validator, "0", query.QueryAccount.nonce, { balance: 0n })
      : undefined;
  client.faults = [poor(0), poor(1), () => void (elapsed += 2000)];
  await assert.rejects(client.pay({ ...basic, save: assert.fail }), {
    name: "NotPossible",
    message: /not reached a quorum/,
  });
  clock.mock.restore();
  poorReads = 20;
  await client.pay({ ...basic, save: () => assert.ok(poorReads < 0) });
});

/** A client whose validator 3 has voted for an order that another copy of the key abandoned. */
async function abandoned(operation, edit = (order) => order) {
  const client = await Committee.make();
  const request = { epoch: 0n, account: "0", sequence_number: 0n, previous: client.network.id, operation };
  const order = edit(await signOrder(client, alice, request));
  const pending = await client.network.hashOf(order.request);
  client.faults[3] = ({ QueryAccount, AskPending }) => {
    if (client.proofs["0"]) return undefined;
    if (QueryAccount?.account === "0") return client.state(3, "0", QueryAccount.nonce, { pending });
    return AskPending?.member === 0 ? { PendingOrder: { order } } : undefined;
  };
  return client;
}

test("an abandoned transfer is completed before another order is signed", async () => {
  const client = await abandoned(transfer(payment("2", 7n)));
  assert.equal((await client.pay(basic)).request.sequence_number, 1n);
});

test("repeating an abandoned transfer pays once, unless it is tagged", async () => {
  for (const tag of [false, true]) {
    const client = await abandoned(transfer(payment("1", 50n)));
    assert.equal((await client.pay({ ...basic, tag })).request.sequence_number, tag ? 1n : 0n);
  }
});

test("an abandoned transfer to a closed account is not completed", async () => {
  const client = await abandoned(transfer(payment("2", 7n)));
  for (const validator of [0, 1, 2])
    client.faults[validator] = ({ QueryAccount }) =>
      QueryAccount?.account === "2"
        ? client.state(validator, "2", QueryAccount.nonce, { closed: true, owner: null })
        : undefined;
  assert.equal((await client.pay(basic)).request.sequence_number, 0n);
});

test("a skip cancels an abandoned transfer", async () => {
  const client = await abandoned(transfer(payment("2", 7n)));
  const { request } = await client.run({ account: "0", key: alice, operation: () => ({ Skip: {} }), save() {} });
  assert.equal(request.sequence_number, 0n);
});

test("an order that is invented, invalid, unfunded or names a key is not completed", async () => {
  const invent = (order) => ({ ...order, request: { ...order.request, operation: transfer(payment("2", 900n)) } });
  for (const client of [
    await abandoned({ Skip: {} }, invent),
    await abandoned(transfer(payment("2", 0n))),
    await abandoned(transfer(payment("2", 10n ** 7n))),
    await abandoned({ ChangeOwner: { new_owner: alice.publicKey } }),
  ])
    assert.equal((await client.pay(basic)).request.sequence_number, 0n);
});

test("beside an order that is not completed, another is signed only if a quorum is free to vote", async (t) => {
  const { world, ledgers, newClient, result } = await startLedgers(t);
  const client = await newClient();
  const operation = { ChangeOwner: { new_owner: alice.publicKey } };
  const request = { epoch: 0n, account: "0", sequence_number: 0n, previous: client.network.id, operation };
  ledgers[0].orders["0"] = await signOrder(client, alice, request);
  const patient = await newClient({ delays: { 3: 3000 } });
  await assert.rejects(result(patient.pay({ ...basic, save: () => Promise.reject(new Error("saved")) })), /saved/);
  world.drops = (ledger) => ledger === 3;
  const save = () => assert.fail("it was signed");
  await assert.rejects(result(client.pay({ ...basic, save })), { name: "Unavailable", message: /nothing was signed/ });
  const skip = { account: "0", key: alice, operation: () => ({ Skip: {} }), save };
  await assert.rejects(result(client.run(skip)), { name: "Unavailable", message: /nothing was signed/ });
  // The same request is no rival.
  const done = await result(client.run({ account: "0", key: alice, operation: () => operation, save() {} }));
  assert.equal(done.request.sequence_number, 0n);
});

for (const isLost of [true, false])
  test(`only the outcome of its swap stands for a lock: its number is lost ${isLost}`, async (t) => {
    const world = await LockStep.start(t);
    const { validators } = world;
    const client = await world.client();
    const swaps = new Swaps(client);
    const result = async (work) => (await world.run(work)).result;
    const signing = { key: alice, save() {} };
    const { instance } = await result(swaps.propose({ ...signing, from: "0", accounts: ["0", "1"] }));
    const locks = ["0", "1"].map((account) => ({ account, delegate: keys[account] }));
    await result(swaps.accept({ ...signing, ...locks[0], instance }));
    let saved;
    const save = (order) => (saved = order) && isLost && validators.record("1", transfer(payment("2", 7n)));
    const accepted = result(swaps.accept({ ...signing, ...locks[1], instance, save }));
    if (isLost) await assert.rejects(accepted, { name: "NotPossible", message: /cannot join/ });
    else await accepted.then(() => result(swaps.decide({ instance, locks })));

    const finish = () => result(client.finish(saved));
    const check = () => (isLost ? assert.rejects(finish(), LostRace) : finish());
    await check();
    // After a compaction, the request has only the certificate of a later one.
    const earlier = requestsIn(validators.proofs["1"][0]);
    validators.proofs["1"] = [{ ...(await validators.prove("1", { Skip: {} })), earlier }];
    await check();
  });
