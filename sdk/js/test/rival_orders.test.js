// Races for one sequence number, in which no late payout and no abandoned order may freeze the account.
import assert from "node:assert/strict";
import { test } from "node:test";

import { attemptAt, isRelease, ownerSigning, savedOrderOf, signFastOrder, textOf } from "../src/protocol/attempts.js";
import { LostRace } from "../src/foundation/errors.js";
import { Chequebook, Cheques, Swaps } from "../src/index.js";
import { requestsIn } from "../src/protocol/proofs.js";
import { alice, Committee, keys, payment, refuse, transfer } from "./committee.js";
import { startLedgers } from "./ledgers.js";
import { LockStep } from "./lock_step.js";

const basic = { from: "0", key: alice, to: "1", amount: 50n, save() {} };
const unsaved = { save: () => assert.fail("it was saved") };
const skip = { account: "0", key: alice, operation: () => ({ Skip: {} }), save() {} };

/** Validators with their own ledgers. Every call uses a client that has just started. */
async function start(t) {
  const parts = await startLedgers(t);
  const { ledgers, newClient, result, authority } = parts;
  const call = async (name, ...given) => result((await newClient({ tries: 2 }))[name](...given));
  const first = (operation) => ({
    epoch: 0n,
    account: "0",
    sequence_number: 0n,
    previous: authority.network.id,
    operation,
  });
  /** The saved release of a payment whose client died after it had reached these validators. */
  const abandon = async (voters, options) => {
    const saved = await call("pay", { ...basic, ...options, save: (order) => Promise.reject(order) }).catch(
      (order) => order,
    );
    for (const voter of voters) ledgers[voter].voter.hold(savedOrderOf(saved));
    return saved;
  };
  /** The same for a fast order, as release 0.5.0 saves it. */
  const abandonFast = async (voters, operation = transfer(payment("2", 7n))) => {
    const order = await signFastOrder(authority.network, alice, first(operation));
    for (const voter of voters) ledgers[voter].voter.hold(order);
    return textOf(order);
  };
  // A call returns once a quorum has executed it, so one ledger may lag.
  const history = () => ledgers.map((it) => it.requestsOf("0")).sort((a, b) => b.length - a.length)[0];
  const paid = () => history().map((it) => it.operation.Transfer?.payments[0].amount);
  return { ...parts, call, first, abandon, abandonFast, paid };
}

test("a release is saved after a quorum has prepared its attempt, and before it is sent", async (t) => {
  const { asked, call } = await start(t);
  const count = (kind) => asked.filter((it) => it[kind]).length;
  let seen;
  await call("pay", {
    ...basic,
    save: (order) => (seen = [isRelease(savedOrderOf(order)), count("SubmitAttempt") >= 3, count("SubmitRelease")]),
  });
  assert.deepEqual(seen, [true, true, 0]);
});

test("another client's closing with one vote is not completed while a validator is silent", async (t) => {
  const { world, call, abandonFast, paid } = await start(t);
  await abandonFast([0], { CloseAccount: {} });
  world.drops = (validator) => validator === 3;
  await assert.rejects(call("pay", basic));
  assert.deepEqual(paid(), []);
  world.drops = () => false;
  await call("pay", basic);
  assert.deepEqual(paid(), [50n]);
});

const lostVotes = { Unavailable: { why: "this validator cannot vote: it has lost votes" } };

test("retries during an outage open no round", async (t) => {
  const { world, ledgers, call, paid } = await start(t);
  world.drops = (validator) => validator === 3;
  for (const why of [lostVotes, { Malformed: { why: "" } }, { Unavailable: { why: "" } }]) {
    ledgers[2].fault = (query) => query.SubmitAttempt && refuse(why);
    for (let i = 0; i < 2; ++i) await assert.rejects(call("pay", basic), /no quorum/);
    assert.equal(ledgers[0].voter.slotAt("0", 0n).prepared.round, 0);
  }
  world.drops = () => false;
  await call("pay", basic);
  assert.deepEqual(paid(), [50n]);
});

for (const why of [
  lostVotes,
  { Malformed: { why: "" } },
  { Overloaded: { retry_after_ms: 2 ** 32 - 1 } },
  { Contended: { round: 0, lock: null, orders: [] } },
  { InvalidOwner: {} },
])
  test(`a spoilt round is left with a slow validator and a faulty ${Object.keys(why)}`, async (t) => {
    const { ledgers, newClient, result, paid } = await start(t);
    ledgers[0].voter.slotAt("0", 0n).prepared = { round: 0, commitment: "" };
    ledgers[3].fault = (query) => query.SubmitAttempt && refuse(why);
    await result((await newClient({ delays: [0, 0, 900] })).pay(basic));
    assert.deepEqual(paid(), [50n]);
  });

test("a payment that is interrupted before its release is never paid later", async (t) => {
  const { world, ledgers, asked, call, paid } = await start(t);
  world.drops = (validator, query) => validator > 1 && query.SubmitAttempt;
  await assert.rejects(call("pay", { ...basic, ...unsaved }), { name: "Unavailable" });
  world.drops = () => false;
  // Neither does it help that a relay completes the attempt's votes.
  for (const ledger of ledgers)
    await ledger.ask(
      asked.find((it) => it.SubmitAttempt),
      [],
    );
  await call("pay", { ...basic, amount: 51n });
  assert.deepEqual(paid(), [51n]);
});

for (const voters of [[], [0], [0, 1], [0, 1, 2]]) {
  test(`a release that reached ${voters.length} validators is finished without a key, once`, async (t) => {
    const { call, abandon, paid } = await start(t);
    const saved = await abandon(voters);
    for (let i = 0; i < 2; ++i) assert.ok((await call("finish", saved)).proof);
    assert.deepEqual(paid(), [50n]);
  });

  test(`beside a release that reached ${voters.length} validators, both payments report their outcome`, async (t) => {
    const { call, abandon, paid } = await start(t);
    const saved = await abandon(voters);
    await call("pay", { ...basic, amount: 51n, retries: 0 });
    const isPaid = await call("finish", saved).then(Boolean, (error) =>
      error instanceof LostRace ? false : Promise.reject(error),
    );
    assert.deepEqual([isPaid, paid()], voters.length > 1 ? [true, [50n, 51n]] : [false, [51n]]);
  });

  test(`a skip cancels a release that reached ${voters.length} validators, unless it may be certified`, async (t) => {
    const { call, abandon, paid } = await start(t);
    await abandon(voters);
    if (voters.length > 1) await assert.rejects(call("run", skip), /nothing was cancelled/);
    else await call("run", skip);
    assert.deepEqual(paid(), [voters.length > 1 ? 50n : undefined]);
  });

  for (const key of [alice, undefined])
    test(`a fast order of release 0.5.0 with ${voters.length} votes is finished: with a key ${!!key}`, async (t) => {
      const { asked, call, abandonFast, paid } = await start(t);
      await call("finish", await abandonFast(voters), key);
      assert.deepEqual([paid(), asked.some((it) => it.SubmitOrder)], [[7n], !key]);
    });
}

test("a repeated skip reports the cancellation that an interrupted one has begun", async (t) => {
  const { ledgers, call, abandon, paid } = await start(t);
  await abandon([]);
  const saved = await call("run", { ...skip, save: (order) => Promise.reject(order) }).catch((order) => order);
  for (const { voter } of ledgers) voter.hold(savedOrderOf(saved));
  const { request, repeated } = await call("run", { ...skip, ...unsaved });
  assert.deepEqual([request.sequence_number, repeated, paid()], [0n, true, [undefined]]);
});

test("a payment moves on although only one validator of its read has executed its number", async (t) => {
  const { ledgers, record, newClient, result, paid } = await start(t);
  const client = await newClient();
  await result(client.account("0"));
  await record("0", transfer(payment("2", 7n)), [2, 3]);
  ledgers[3].fault = (query) => query.QueryAccount && refuse({ Unavailable: { why: "busy" } });
  await result(client.pay(basic));
  assert.deepEqual(paid(), [7n, 50n]);
});

test("a release whose round is overtaken is pending until its key finishes it", async (t) => {
  const { call, abandon, paid } = await start(t);
  const saved = await abandon([0]);
  await abandon([], { amount: 51n });
  await assert.rejects(call("finish", saved), { name: "Unavailable", message: /with the account's key/ });
  await call("finish", saved, alice);
  assert.deepEqual(paid(), [50n]);
});

test("an equal payment only helps with another signer's lock, and then pays itself", async (t) => {
  for (const voters of [[0], [0, 1]])
    await t.test(`${voters.length} locks`, async (t) => {
      const { ledgers, call } = await start(t);
      const opening = { ...basic, owner: alice.publicKey }; // it has no tag
      const saved = await call("open", { ...opening, save: (order) => Promise.reject(order) }).catch((order) => order);
      for (const voter of voters) ledgers[voter].voter.hold(savedOrderOf(saved));
      assert.equal((await call("open", opening)).account, "0/1");
    });
});

test("two prepared attempts with half of the votes each do not block the account", async (t) => {
  const { world, call, paid } = await start(t);
  for (const half of [0, 1]) {
    world.drops = (validator, query) => validator % 2 === half && query.SubmitAttempt;
    await assert.rejects(call("pay", { ...basic, ...unsaved }), { name: "Unavailable" });
  }
  world.drops = (validator) => validator === 3;
  await call("pay", { ...basic, amount: 51n });
  assert.deepEqual(paid(), [51n]);
});

test("eight copies pay at once, and each payment arrives once", async (t) => {
  const { newClient, result, paid } = await start(t);
  const amounts = [11n, 12n, 13n, 14n, 15n, 16n, 17n, 18n];
  await result(
    Promise.all(
      amounts.map(async (amount, i) =>
        (await newClient({ delays: [0, 1, 2, 3].map((it) => 5 * ((it + i) % 4)) })).pay({ ...basic, amount }),
      ),
    ),
  );
  assert.deepEqual(paid().sort(), amounts);
});

test("of two copies that claim a cheque for one key, one reports it", async (t) => {
  const world = await LockStep.start(t);
  const copies = [new Cheques(await world.client()), new Cheques(await world.client())];
  const { result } = await world.run(copies[0].write({ ...basic, chequebook: new Chequebook(new Uint8Array(64)) }));
  const claims = copies.map((it) => it.claim({ link: result.link, owner: alice.publicKey, save() {} }));
  const outcomes = (await world.run(Promise.allSettled(claims))).result;
  assert.deepEqual(outcomes.map((it) => it.reason?.message ?? "").sort(), [
    "",
    "cheque 0/1 was already claimed or cancelled",
  ]);
});

test("another signer's fast order is completed only if it may be certified", async (t) => {
  for (const voters of [[0], [0, 1]])
    await t.test(`${voters.length} votes`, async (t) => {
      const { call, abandonFast, paid } = await start(t);
      await abandonFast(voters);
      await call("pay", basic);
      assert.deepEqual(paid(), voters.length > 1 ? [7n, 50n] : [50n]);
    });
});

test("split fast votes are explained, and nothing is saved", async (t) => {
  const { call, abandonFast } = await start(t);
  await abandonFast([0, 1]);
  await abandonFast([2, 3], { Skip: {} });
  await assert.rejects(call("pay", { ...basic, ...unsaved }), { name: "Unavailable", message: /account 0 is stuck/ });
});

for (const lie of [
  "a round",
  "a lock without a quorum",
  "a lock with another secret",
  "an order of another key",
  "a vote",
])
  test(`a validator that invents ${lie} redirects no payment`, async (t) => {
    const { world, ledgers, authority, newClient, first, abandon, paid } = await start(t);
    const { network } = authority;
    const real = savedOrderOf(await abandon([], { amount: 9n })); // so round 0 fails, and the reports are read
    const request = first(transfer(payment("2", 900n)));
    const attempt = await attemptAt(network, request, 7, real.secret);
    const vote = { ...real.certificate.vote, attempt };
    const certificate = { vote, votes: [[0, await authority.sign(0, "RoundVote", vote)]] };
    const order = { order: await ownerSigning(network, alice)(request, attempt), attempt };
    const report = {
      "a round": { round: 2 ** 32 - 1 },
      "a lock without a quorum": { lock: { order, secret: real.secret, certificate } },
      "a lock with another secret": { lock: { ...real, secret: "00".repeat(32) } },
      "an order of another key": { orders: [await signFastOrder(network, keys[0], request)] },
    }[lie];
    ledgers[0].fault = ({ SubmitAttempt, SubmitRelease, QueryAccount: it }) =>
      it
        ? ledgers[0].state(it.account, it.nonce, { pending: "5a".repeat(32) })
        : (SubmitAttempt ?? SubmitRelease) && refuse({ Contended: { round: 0, lock: null, orders: [], ...report } });
    ledgers[1].voter.slotAt("0", 0n).prepared = { round: 1 }; // without the liar, no quorum is free in round 1
    const { waited } = await world.run((await newClient()).pay(basic));
    assert.deepEqual(paid(), [50n]);
    assert.ok(waited <= 200 + 400, `${waited} ms`); // the first retry believes the liar's low round
  });

test("a payment waits for funds that an honest validator has, and saves nothing without them", async (t) => {
  const { world, ledgers, call, paid } = await start(t);
  let arrivesAt = Infinity;
  const lacksFunds = refuse({ InsufficientFunds: { balance: 0n, needed: 50n } });
  for (const ledger of ledgers.slice(2))
    ledger.fault = (query) => query.SubmitAttempt && world.now < arrivesAt && lacksFunds;
  await assert.rejects(call("pay", { ...basic, ...unsaved }), { name: "NotPossible", message: /insufficient funds/ });
  arrivesAt = world.now + 3000;
  await call("pay", basic);
  assert.deepEqual(paid(), [50n]);
});

for (const why of [{ Malformed: { why: "" } }, { NotSupportedYet: { what: "" } }])
  test(`validators without rounds are named as the cause: ${Object.keys(why)}`, async () => {
    const client = await Committee.make();
    client.faults = [0, 1].map(() => (query) => query.SubmitAttempt && refuse(why));
    await assert.rejects(client.pay({ ...basic, ...unsaved }), { name: "Unavailable", message: /zef store upgrade/ });
  });

test("a vote from before store format 3 gets its signature, and is completed", async (t) => {
  const { ledgers, call, abandonFast, first, paid } = await start(t);
  await abandonFast([0, 1]);
  for (const ledger of ledgers.slice(0, 2))
    ledger.fault = (query) => {
      if (query.SubmitOrder) ledger.fault = () => undefined;
      if (query.SubmitAttempt)
        return refuse({ PreviousRequestPending: { pending: first(transfer(payment("2", 7n))) } });
      return query.AskPending && refuse({ NotFound: {} });
    };
  await call("pay", basic);
  assert.deepEqual(paid(), [7n, 50n]);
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

/** A saved lock of account 0 that no validator has received, and a copy's certified lock that the swap has not seen. */
async function loseToLock(t) {
  const world = await LockStep.start(t);
  const client = await world.client();
  const swaps = new Swaps(client);
  const result = async (work) => (await world.run(work)).result;
  const signing = { key: alice, save() {} };
  const { instance } = await result(swaps.propose({ ...signing, from: "2", accounts: ["0", "1"] }));
  const accept = (delegate, more) => result(swaps.accept({ ...signing, instance, account: "0", delegate, ...more }));
  const order = await accept(keys[0], { save: (it) => Promise.reject(it) }).catch((it) => it);
  await accept(keys[1]);
  world.validators.locks = [];
  return { client, swaps, result, instance, order };
}

test("a saved order that has lost its number to a copy's lock is no longer pending", async (t) => {
  const { client, result, order } = await loseToLock(t);
  await assert.rejects(result(client.finish(order, alice)), LostRace);
});

test("a swap is aborted by a wallet whose saved lock has lost to a copy", async (t) => {
  const { swaps, result, instance, order } = await loseToLock(t);
  const locks = [
    { order, key: alice, delegate: keys[0] },
    { account: "0", delegate: keys[1] },
  ];
  assert.equal((await result(swaps.decide({ instance, locks, wish: "abort" }))).decided, "Aborted");
});
