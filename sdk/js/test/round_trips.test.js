// The sequential round trips of each operation with four validators, counted in lock step. The manual lists them.
import assert from "node:assert/strict";
import { test } from "node:test";

import { Chequebook, Cheques, findAccounts, groupKey, makeGroup, SharedAccounts, Swaps } from "../src/index.js";
import { alice, keys } from "./committee.js";
import { LockStep } from "./lock_step.js";
import { memberWith } from "./shared.js";

const signing = { key: alice, save() {} };
const basic = { ...signing, from: "0", to: "1", amount: 50n };

/** By operation. A payment is final one round trip before it is executed, which "early" leaves out. */
const expected = {
  account: 1,
  quote: 1,
  pay: 3,
  "pay, sole signer": 3,
  "pay, early": 2,
  "pay, early, sole signer": 2,
  "pay, quoted": 2,
  "pay, quoted, sole signer": 1,
  open: 4,
  "pay from a new account": 4,
  "pay a key": 7,
  "write a first cheque": 9,
  "write a cheque": 4,
  "claim a cheque": 6,
  findAccounts: 2,
  "propose a swap": 4,
  "inspect a swap": 3,
  "accept a swap": 7,
  "decide a swap": 8,
  "propose an order": 1,
  approve: 1,
  "submit an order": 5,
};

/** Runs every operation with one client. */
async function measure(world) {
  const client = await world.client();
  const trips = {};
  const count = async (name, work) => {
    const run = await world.run(work);
    trips[name] = Math.max(trips[name] ?? 0, run.trips);
    await world.run(run.result.executed);
    return run.result;
  };
  await count("account", client.account("0"));
  for (const soleSigner of [false, true]) {
    const suffix = soleSigner ? ", sole signer" : "";
    await count(`pay${suffix}`, client.pay({ ...basic, soleSigner }));
    await count(`pay, early${suffix}`, client.pay({ ...basic, soleSigner, wait: "certificate" }));
    const quote = await count("quote", client.pay({ ...basic, dryRun: true }));
    await count(`pay, quoted${suffix}`, client.pay({ ...basic, soleSigner, wait: "certificate", quote }));
  }
  const { account } = await count(
    "open",
    client.open({ ...signing, from: "0", owner: alice.publicKey, funding: 9000 }),
  );
  await count("pay from a new account", client.pay({ ...basic, from: account }));
  await count("pay a key", client.open({ ...signing, from: "0", owner: keys[0].publicKey, funding: 9000 }));

  const cheques = new Cheques(client);
  const writing = { ...basic, chequebook: new Chequebook(new Uint8Array(64)) };
  await count("write a first cheque", cheques.write(writing));
  const { link } = await count("write a cheque", cheques.write(writing));
  await count("claim a cheque", cheques.claim({ link, owner: alice.publicKey, save() {} }));
  const unused = Array.from({ length: 255 }, (_, i) => i.toString(16).padStart(64, "0"));
  await count("findAccounts", findAccounts(client, [alice.publicKey, ...unused]));

  const swaps = new Swaps(client);
  const { instance } = await count("propose a swap", swaps.propose({ ...signing, from: "0", accounts: ["0", "1"] }));
  await count("inspect a swap", swaps.inspect(instance));
  const locks = ["0", "1"].map((account) => ({ account, delegate: keys[account] }));
  for (const lock of locks) await count("accept a swap", swaps.accept({ ...signing, ...lock, instance }));
  await count("decide a swap", swaps.decide({ instance, locks }));

  const shared = new SharedAccounts(client);
  const group = await makeGroup({ members: keys.map((it) => it.publicKey), threshold: 2 });
  await world.validators.record("2", { ChangeOwner: { new_owner: await groupKey(group) } });
  let { order } = await count("propose an order", client.pay({ from: "2", to: "1", amount: 5n, proposeTo: group }));
  for (const key of keys.slice(0, 2))
    ({ order } = await count("approve", shared.approve({ order, ...memberWith(key) })));
  await count("submit an order", shared.submit(order));
  return trips;
}

test("without faults, no operation takes more round trips or waits for a timer", async (t) => {
  const world = await LockStep.start(t);
  assert.deepEqual(await measure(world), expected);
  assert.equal(world.now, 0);
});

for (const silent of [0, 1, 2, 3])
  test(`silent validator ${silent} adds no round trip, and is waited for once`, async (t) => {
    const world = await LockStep.start(t);
    world.drops = (validator) => validator === silent;
    assert.deepEqual(await measure(world), expected);
    assert.equal(world.now, 150);
  });

test("a payment from a known position reads its recipient together with its first attempt", async (t) => {
  const world = await LockStep.start(t);
  const client = await world.client();
  await world.run(client.pay(basic));
  assert.deepEqual((await world.run(client.pay({ ...basic, to: "2" }))).kinds, [
    ["QueryAccount", "SubmitAttempt"],
    ["SubmitRelease"],
    ["SubmitProof"],
  ]);
});

test("a payment to a busy account does not wait for a silent validator again", async (t) => {
  const world = await LockStep.start(t);
  const client = await world.client();
  world.drops = (validator) => validator === 3;
  world.validators.faults[0] = ({ QueryAccount: asked }) =>
    asked?.account === "1" ? world.validators.state(0, "1", asked.nonce, { balance: 5n }) : null;
  await world.run(client.pay(basic));
  assert.equal((await world.run(client.pay({ ...basic, amount: 51n }))).waited, 0);
  assert.ok((await world.run(client.account("1"))).waited > 0);
});

test("a late validator is waited for again once it has responded in time", async (t) => {
  const world = await LockStep.start(t);
  const client = await world.client();
  const waits = [];
  for (const isSilent of [true, true, false, true]) {
    world.drops = (validator) => isSilent && validator === 3;
    waits.push((await world.run(client.account("0"))).waited);
  }
  assert.deepEqual(waits, [150, 0, 0, 150]);
});

test("a client's first payment reads its account first, and a new epoch repeats the read", async (t) => {
  const world = await LockStep.start(t);
  const client = await world.client();
  assert.equal((await world.run(client.pay(basic))).trips, 4);
  await world.validators.adopt();
  const { result, trips } = await world.run(client.pay({ ...basic, dryRun: true }));
  assert.deepEqual([result.request.epoch, trips], [1n, 3]);
});
