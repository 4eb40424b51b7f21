// Accounts that have votes, locks or faulty validators in their way when the epoch changes. ZEF_NETWORK describes a network of
// its own with 21 accounts, as in network.test.js, and also has `zef` (the program) and `dir`; tests/e2e/sdk.py provides it.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import process from "node:process";
import { test } from "node:test";
import { promisify } from "node:util";

import { isRelease, requestIn, savedOrderOf, signFastOrder } from "../src/protocol/attempts.js";
import { sleep } from "../src/quorum/gateways.js";
import { Client, keysOf, Network, NotPossible, objection, Swaps, Unavailable } from "../src/index.js";
import { Instance } from "../src/quorum/instance.js";

const given = JSON.parse(process.env.ZEF_NETWORK ?? "null");

test("a change of epoch in a real network", { skip: !given?.dir }, async (t) => {
  const keys = await keysOf(given.phrase, 21);
  const genesis = await readFile(given.genesis, "utf8");
  const zef = (...words) => promisify(execFile)(given.zef, words);
  const epoch = (...words) => zef("epoch", ...words, "--dir", given.dir);
  async function adopt(number, ...changes) {
    const proposal = `${given.dir}/epoch-${number}.json`;
    await epoch("draft", "--out", proposal, "--fees-by", "2", ...changes);
    await epoch("approve", proposal, "--yes");
    await epoch("adopt", proposal);
  }

  /** A new client. `way(validator, query, ask)` stands between it and the validators. */
  async function newClient(way = (_validator, _query, ask) => ask(), { gateways = given.gateways, ...options } = {}) {
    const client = new Client(await Network.fromGenesis(genesis), gateways, options);
    const ask = client.ask.bind(client);
    client.ask = async (validator, query, timeout) => way(validator, query, () => ask(validator, query, timeout));
    return client;
  }
  const without = (away) => (validator, _, ask) => (validator === away ? Promise.reject(new Error("offline")) : ask());
  const stopped = (_validator, query, ask) => (query.QueryInstance ? Promise.reject(new Error("offline")) : ask());
  const client = await newClient();
  const swaps = new Swaps(client);
  const signer = (account) => ({ account, from: account, key: keys[Number(account)], save() {} });
  const pay = (by, account, more) => by.pay({ ...signer(account), to: "0", amount: 5n, ...more });
  const nextOf = async (account) => (await client.account(account)).next;

  /** The order of an operation that crashes once it is saved, after these validators have voted for it. */
  async function abandon(operation, validators) {
    let text;
    const save = (order) => {
      text = order;
      throw new Error("crash");
    };
    await assert.rejects(operation(save), /crash/);
    const order = savedOrderOf(text);
    const query = isRelease(order) ? { SubmitRelease: { release: order } } : { SubmitOrder: { order } };
    const vote = () => Promise.all(validators.map((it) => client.ask(it, query)));
    return { text, request: requestIn(order), vote: async () => (await vote()).map((it) => it.Voted?.vote) };
  }
  const abandonPayment = (account, amount, validators, more) =>
    abandon((save) => pay(client, account, { amount, save, ...more }), validators);
  /** Two fast orders, with one vote each. */
  async function splitVotes(account) {
    for (const validator of [0, 1]) {
      const { request } = await pay(client, account, { amount: 10 + validator, dryRun: true });
      const order = await signFastOrder(client.network, keys[account], request);
      assert.ok((await client.ask(validator, { SubmitOrder: { order } })).Voted);
    }
  }
  /** A swap of two accounts, with a lock of the second one that only these validators have voted for. */
  async function abandonLock(proposer, account, validators) {
    const { instance } = await swaps.propose({ ...signer(proposer), accounts: [proposer, account] });
    const accept = (save) => swaps.accept({ ...signer(account), instance, delegate: keys[17], save });
    const { text, vote } = await abandon(accept, validators);
    await vote();
    return { instance, locks: [{ order: text, delegate: keys[17] }] };
  }
  async function abort(instance, account) {
    await swaps.accept({ ...signer(account), instance, delegate: keys[18] });
    await swaps.decide({ instance, wish: "abort", locks: [{ account, delegate: keys[18] }] });
  }

  await t.test("a lock with two votes gives way to the abort of its swap", async () => {
    await abort((await abandonLock("12", "13", [0, 1])).instance, "12");
    assert.equal((await pay(await newClient(), "13")).request.sequence_number, 1n);
  });

  await t.test("a request that one validator has executed is found, though another one votes no more", async () => {
    const { vote } = await abandonPayment("14", 10n, [0, 1, 3]);
    const votes = await vote();
    const certificate = { value: votes[0].value, votes: votes.map((it) => [it.validator, it.signature]) };
    await client.ask(0, { SubmitProof: { proof: { account: "14", earlier: [], certificate, lock: null } } });
    assert.equal((await pay(await newClient(without(3)), "14")).request.sequence_number, 1n);
  });

  for (const account of ["1", "2", "3"]) await splitVotes(account);
  const saved = await abandonPayment("4", 10n, [0, 1]);
  await saved.vote();
  const fast = await abandonPayment("16", 10n, [0, 1], { soleSigner: true });
  const inherited = await abandonPayment("17", 10n, [0, 1, 2]);
  const lower = await abandonPayment("18", 10n, [0]);
  await lower.vote();
  const higher = await abandonPayment("18", 11n, [1]);
  const misnamed = await abandonPayment("19", 10n, [0, 1]);
  for (const { vote } of [fast, inherited, higher, misnamed]) await vote();
  const unsent = await abandonPayment("20", 10n, []);
  const swept = await abandonLock("5", "6", [0, 1]);
  const certified = await abandonLock("7", "8", [0, 1, 2]);
  await abort((await abandonLock("9", "10", [0])).instance, "9");
  await pay(await newClient(without(2)), "11");
  const ignored = (await swaps.propose({ ...signer("15"), accounts: ["15", "12"] })).instance; // both propose next
  const unlocked = (await swaps.propose({ ...signer("15"), accounts: ["15", "0"] })).instance;
  const offered = await swaps.inspect(unlocked);
  const missing = new Swaps(await newClient(without(1)));
  const missed = (await missing.propose({ ...signer("12"), accounts: ["13", "0"] })).instance;
  await missing.accept({ ...signer("13"), instance: missed, delegate: keys[16] });

  await adopt(1);

  await t.test("a swap of the epoch before is decided with a validator that missed its start", async () => {
    const locks = [{ account: "13", delegate: keys[16] }];
    const needing = new Swaps(await newClient(without(0)));
    assert.equal((await needing.decide({ instance: missed, locks, wish: "abort", time: 5000 })).decided, "Aborted");
  });

  await t.test("two split fast orders lapse, as the standing of a slow validator is waited for", async () => {
    const shown = [];
    const slow = await newClient(async (validator, query, ask) => {
      if (query.ShowStandings) shown.push(query.ShowStandings.standings.length);
      if (query.AskStanding && validator === 3) await sleep(2000);
      return ask();
    });
    assert.equal((await pay(slow, "1")).request.sequence_number, 0n);
    assert.deepEqual(new Set(shown), new Set([4]));
  });

  await t.test("split votes stay unbound while a validator is offline, and nothing is saved", async () => {
    const save = () => assert.fail("it was signed");
    const isAwaited = (error) => error instanceof Unavailable && /only validator-3 can confirm/.test(error.message);
    await assert.rejects(pay(await newClient(without(3)), "2", { save }), isAwaited);
    assert.equal((await pay(await newClient(), "2")).request.sequence_number, 0n);
  });

  await t.test("a bound that three standings have set is narrowed by all four", async () => {
    const query = { AskStanding: { account: "3", epoch: 0n, aborted: null } };
    const standings = await Promise.all([0, 1, 2].map(async (it) => (await client.ask(it, query)).SignedStanding));
    for (const it of [0, 1, 2, 3]) await client.ask(it, { ShowStandings: { account: "3", standings } });
    assert.notEqual((await client.account("3")).pending, null);
    assert.equal((await pay(await newClient(), "3")).request.sequence_number, 0n);
  });

  for (const [name, order, key] of [
    ["a release", saved, undefined],
    ["a release that no validator has", unsent, undefined],
    ["a fast order", fast, keys[16]],
  ])
    await t.test(`${name} of the epoch before is finished as it was signed`, async () => {
      const { request, proof } = await (await newClient()).finish(order.text, key);
      assert.deepEqual([request, proof.certificate.value.kind.Late.epoch], [order.request, 1n]);
      assert.equal(await nextOf(request.account), 1n);
    });

  await t.test("a new payment first completes an inherited lock", async () => {
    assert.equal((await pay(await newClient(without(0)), "17")).request.sequence_number, 1n);
    assert.deepEqual((await client.executed("17", 0n)).request, inherited.request);
  });

  await t.test("of two locks in the standings, the higher one is inherited", async () => {
    const limited = await newClient(without(3));
    await assert.rejects(limited.finish(lower.text, keys[18]), NotPossible);
    assert.deepEqual((await limited.finish(higher.text)).request, higher.request);
  });

  await t.test("a standing with an invalid lock is dropped", async () => {
    const deceived = await newClient(async (validator, _, ask) => {
      const answer = await ask();
      if (validator === 1 && answer.StandingWithLock) answer.StandingWithLock.lock.secret = "00".repeat(32);
      return answer;
    });
    assert.deepEqual((await deceived.finish(misnamed.text)).request, misnamed.request);
  });

  await t.test("a lock that a quorum has voted for still locks in the next epoch", async () => {
    const done = await new Swaps(await newClient()).decide({ ...certified, wish: "abort" });
    assert.equal(done.decided, "Aborted");
    assert.equal((await pay(await newClient(), "8")).request.sequence_number, 1n);
  });

  await t.test("a member that holds a lock is shown the abort, when its standing is needed", async () => {
    await pay(await newClient(without(3)), "10");
  });

  await t.test("a validator that lags is caught up, when its standing and vote are needed", async () => {
    assert.equal((await pay(await newClient(without(3)), "11")).request.sequence_number, 1n);
  });

  await t.test("a swap of the epoch before keeps its fees, and is reported as expired", async () => {
    const report = await new Swaps(await newClient()).inspect(unlocked);
    assert.deepEqual([offered.expired, report.expired, report.parties[0].fee], [false, true, offered.parties[0].fee]);
    assert.match(objection(report, "15"), /earlier epoch/);
  });

  await t.test("before the sweep, only its committee can tell that a proposal has no locks", async () => {
    await assert.rejects(new Swaps(await newClient(stopped)).inspect(unlocked), Unavailable);
  });

  await t.test("no lock is signed for a swap of the epoch before", async () => {
    const save = () => assert.fail("it was signed");
    const accepted = swaps.accept({ ...signer("15"), instance: unlocked, delegate: keys[19], save });
    await assert.rejects(accepted, (error) => error instanceof NotPossible && /earlier epoch/.test(error.message));
  });

  await t.test("a restored wallet pays again after a sweep has aborted the swap of its lock", async () => {
    await epoch("sweep");
    assert.equal((await swaps.inspect(swept.instance)).decided, "Aborted");
    assert.equal((await pay(await newClient(), "6")).request.sequence_number, 1n);
  });

  await t.test("after the sweep, a decision is found without the committee that made it", async () => {
    assert.equal((await new Swaps(await newClient(stopped)).inspect(certified.instance)).decided, "Aborted");
  });

  await t.test("after the sweep, an unaccepted proposal is reported as expired without its committee", async () => {
    // A committee stops only after a change of seats, whose sweep migrates idle accounts too.
    for (const account of ["0", "12", "15"]) await client.move(account);
    for (const instance of [unlocked, ignored]) {
      const { expired, decided } = await new Swaps(await newClient(stopped)).inspect(instance);
      assert.deepEqual([expired, decided], [true, null]);
    }
  });

  await t.test("a lapsed proposal has no locks, whatever a minority of its committee shows", async (t) => {
    t.mock.method(Instance.prototype, "recallDecision", async function () {
      this.locks.fill({ value: { kind: { Lock: { request: { operation: { LockInto: {} } } } } } });
    });
    const { expired, waitsFor } = await new Swaps(await newClient(stopped)).inspect(unlocked);
    assert.deepEqual([expired, waitsFor], [true, ["15", "0"]]);
  });

  await t.test("an account moves by two epochs, with the standings of a retired validator", async () => {
    const key = `${given.dir}/new.key`;
    const { validators } = JSON.parse(await readFile(`${given.dir}/network.json`, "utf8"));
    await zef("keys", "create", key, "--passphrase-file", `${given.dir}/passphrase`);
    await adopt(2);
    await adopt(3, "--leave-behind", "--replace", `validator-3=${key}@${validators[3].address}`);
    const withholding = (validator, query, ask) => (query.AskStanding ? without(0)(validator, query, ask) : ask());
    const options = { gateways: [...given.gateways.slice(0, 3), ""], retired: { 3: given.gateways[3] } };
    assert.equal((await pay(await newClient(withholding, options), "14")).request.epoch, 3n);
  });
});
