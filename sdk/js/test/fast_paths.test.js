// What saving round trips must not cost: the checks of a payment, the limits of a sole signer, and distinct early payments.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { test } from "node:test";

import { isRelease, savedOrderOf, signFastOrder } from "../src/protocol/attempts.js";
import { sleep } from "../src/quorum/gateways.js";
import { Chequebook, Cheques, Client, encode, types } from "../src/index.js";
import { alice, Committee, keys, payment, refuse, transfer } from "./committee.js";
import { LockStep } from "./lock_step.js";

const basic = { from: "0", key: alice, to: "1", amount: 50n, save() {} };
const early = { ...basic, wait: "certificate" };

/** `rival`: another copy's fast order for the first number of account 0. */
async function start(t, options) {
  const world = await LockStep.start(t);
  const client = await world.client(options);
  const request = {
    epoch: 0n,
    account: "0",
    sequence_number: 0n,
    previous: client.network.id,
    operation: { Skip: {} },
  };
  const rival = await signFastOrder(client.network, alice, request);
  const pay = (options) => world.run(client.pay(options));
  const isFast = async (work) => (await world.run(work)).kinds.flat().includes("SubmitOrder");
  return { world, validators: world.validators, client, rival, pay, isFast };
}

const crash = { save: (order) => Promise.reject(order) };

test("only a sole signer signs a fast order, and not to a key, or with a cheque's key or a new account", async (t) => {
  const { world, client, isFast } = await start(t, { soleSigner: true });
  assert.equal(await isFast(client.pay(basic)), true);
  assert.equal(await isFast(client.pay({ ...basic, soleSigner: false })), false);
  assert.equal(await isFast(client.open({ ...basic, owner: keys[0].publicKey, funding: 50n })), false);
  assert.equal(await isFast(client.pay(basic)), true);
  const cheques = new Cheques(client);
  const { result } = await world.run(cheques.write({ ...basic, chequebook: new Chequebook(new Uint8Array(64)) }));
  assert.equal(await isFast(cheques.claim({ link: result.link, owner: alice.publicKey, save() {} })), false);
  const { account } = (await world.run(client.open({ ...basic, owner: alice.publicKey }))).result;
  for (const expected of [false, true]) assert.equal(await isFast(client.pay({ ...basic, from: account })), expected);
});

test("a sole signer signs one fast order for a number, and only if a quorum has the funds", async (t) => {
  const { validators, pay } = await start(t, { soleSigner: true });
  const savesFast = async (from) =>
    !isRelease(savedOrderOf(await pay({ ...basic, from, ...crash }).catch((order) => order)));
  assert.deepEqual([await savesFast("0"), await savesFast("0")], [true, false]);
  for (const i of [0, 1])
    validators.faults[i] = ({ QueryAccount: it }) => it && validators.state(i, it.account, it.nonce, { balance: 0n });
  assert.equal(await savesFast("2"), false);
});

for (const evidence of ["an executed request", "a vote in a read", "a refusal"])
  test(`a sole signer is disabled for one account by ${evidence}`, async (t) => {
    const { validators, client, pay, rival, isFast } = await start(t, { soleSigner: true });
    const vote = () => validators.voters[0].hold(rival);
    if (evidence === "a vote in a read") {
      vote();
      await pay({ ...basic, dryRun: true });
      validators.voters[0].slots.clear();
    } else if (evidence === "a refusal") await pay({ ...basic, save: vote });
    else await pay(basic).then(() => validators.record("0", { Skip: {} }));
    for (const from of ["0", "0", "2"]) assert.equal(await isFast(client.pay({ ...basic, from })), from === "2");
  });

test("a sole signer whose fast order is refused continues with attempts", async (t) => {
  const { world, validators, pay } = await start(t, { soleSigner: true });
  await world.run((await world.client()).pay({ ...basic, ...crash })).catch(() => {}); // uses up round 0
  const saved = [];
  const { result, kinds } = await pay({ ...basic, amount: 51n, save: (order) => saved.push(order) });
  assert.deepEqual([kinds[1], saved.length, result.request.sequence_number], [["SubmitOrder"], 1, 0n]);
  assert.equal(validators.proofs["0"].length, 1);
});

test("an attempt at a closed recipient is not released, and such refusals use up no further round", async (t) => {
  const { world, validators, client, pay } = await start(t);
  await pay(basic);
  const closed = { closed: true, owner: null };
  validators.faults = [0, 1, 2, 3].map(
    (i) =>
      ({ QueryAccount: it }) =>
        it?.account === "2" ? validators.state(i, "2", it.nonce, closed) : undefined,
  );
  for (let i = 0; i < 3; ++i) {
    await world.run(client.account("0"));
    await assert.rejects(pay({ ...basic, to: "2", save: assert.fail }), /account 2 is closed/);
  }
  assert.deepEqual(
    validators.voters.map((it) => it.slotAt("0", 1n)).map((it) => [it.prepared.round, it.lock]),
    Array(4).fill([0, null]),
  );
  assert.equal((await pay(basic)).result.request.sequence_number, 1n);
});

for (const change of ["another request", "another owner", "a new epoch", "a new credit"])
  test(`a known position is corrected before anything is saved: ${change}`, async (t) => {
    const { world, validators, client, pay } = await start(t);
    await pay({ ...basic, amount: change === "a new credit" ? 999_000n : 50n }); // these validators keep every balance
    if (change === "another request") await validators.record("0", transfer(payment("2", 7n)));
    if (change === "another owner")
      await validators.record("0", { ChangeOwner: { new_owner: validators.members[0].publicKey } });
    if (change === "a new epoch") await validators.adopt();
    const saved = [];
    const paying = world.run(client.pay({ ...basic, amount: 5000n, retries: 0, save: (order) => saved.push(order) }));
    if (change === "another owner")
      return assert.rejects(paying, /not owned by this key/).then(() => assert.deepEqual(saved, []));
    const { request } = (await paying).result;
    assert.deepEqual(
      [request.sequence_number, request.epoch, saved.length],
      [change === "another request" ? 2n : 1n, change === "a new epoch" ? 1n : 0n, 1],
    );
  });

test("by default, a certificate without execution is no success", async (t) => {
  const { world, pay } = await start(t, { tries: 1 });
  world.drops = (validator, query) => validator < 2 && query.SubmitProof;
  await assert.rejects(pay(basic), { name: "Unavailable" });
});

for (const restarts of [false, true])
  for (const isHidden of [false, true])
    test(`an equal payment after an early result is new: restart ${restarts}, hidden votes ${isHidden}`, async (t) => {
      const { world, validators, client, pay } = await start(t, { tries: 2 });
      world.drops = (validator, query) => query.SubmitProof || (validator === 3 && query.SubmitRelease);
      const { result } = await pay(early);
      await world.run(sleep(100_000)); // the execution fails, with no handler of ours
      assert.deepEqual([result.status, validators.proofs["0"]], ["final", undefined]);
      await assert.rejects(result.executed, { name: "Unavailable" });
      // With one voter silent and one lying, only one validator shows the lock.
      world.drops = (validator) => isHidden && validator === 1;
      if (isHidden) validators.voters[2].slots.clear();
      const payer = restarts ? await world.client() : client;
      assert.equal((await world.run(payer.pay(basic))).result.request.sequence_number, 1n);
    });

test("a quote replaces the reads only once, for 10 s, for its own payment and for an early result", async (t) => {
  const { world, pay } = await start(t, { soleSigner: true });
  const newQuote = async () => (await pay({ ...basic, dryRun: true })).result;
  let next = 0n;
  const reads = async (options) => {
    const { result, kinds } = await pay(options);
    assert.equal(result.request.sequence_number, next++);
    await world.run(result.executed);
    return kinds.flat().includes("QueryAccount");
  };
  const [older, quote] = [await newQuote(), await newQuote()];
  world.now += 10_000;
  assert.equal(await reads({ ...early, quote }), false);
  for (const used of [older, quote]) assert.equal(await reads({ ...early, quote: used }), true);
  assert.equal(await reads({ ...early, to: "2", quote: await newQuote() }), true);
  assert.equal(await reads({ ...basic, quote: await newQuote() }), true);
  const expired = await newQuote();
  world.now += 10_001;
  assert.equal(await reads({ ...early, quote: expired }), true);
});

test("a quoted payment whose number another copy has used is signed again", async (t) => {
  const { validators, pay } = await start(t);
  const { result: quote } = await pay({ ...basic, dryRun: true });
  await validators.record("0", transfer(payment("2", 7n)));
  assert.equal((await pay({ ...early, quote })).result.request.sequence_number, 1n);
});

test("the recipient's error comes first, though the payer's is known earlier", async (t) => {
  const { world, validators, pay } = await start(t);
  const closed = { closed: true, owner: null };
  validators.faults = [0, 1, 2, 3].map(
    (i) =>
      ({ QueryAccount: it }) =>
        it && validators.state(i, it.account, it.nonce, closed),
  );
  world.drops = (validator, query) => validator === 3 && query.QueryAccount?.account === "1";
  await assert.rejects(pay({ ...basic, save: assert.fail }), /account 1 is closed/);
});

test("mistakes in soleSigner and wait are refused", async () => {
  const client = await Committee.make();
  await assert.rejects(Committee.make({ sole_signer: true }), /did you mean 'soleSigner'/);
  for (const mistake of [{ soleSinger: false }, { soleSigner: "false" }, { wait: "certified" }])
    await assert.rejects(client.pay({ ...basic, ...mistake }), TypeError);
});

test("a client uses fetch unless nodeHttp is set", async (t) => {
  const fetched = t.mock.method(globalThis, "fetch");
  const server = createServer((request, response) =>
    response
      .writeHead(200, { "Content-Type": request.headers.accept })
      .end(encode(types.Answer, refuse({ NotFound: {} }))),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  const { network, gateways } = await Committee.make();
  const urls = gateways.map(() => `http://127.0.0.1:${server.address().port}`);
  for (const options of [{}, { nodeHttp: true }]) {
    assert.ok((await new Client(network, urls, options).ask(0, { QueryNetwork: {} })).Refused);
    assert.equal(fetched.mock.callCount(), 1);
  }
});
