// @ts-check
// Two validators of four are replaced, and whoever has their keys has a liar among those that stay.
import assert from "node:assert/strict";
import { test } from "node:test";

import { bring } from "../src/quorum/catch_up.js";
import { operations } from "../src/quorum/history.js";
import { Client, encode, Key, Network, types, Unavailable } from "../src/index.js";
import { Instance } from "../src/quorum/instance.js";
import { requestsIn } from "../src/protocol/proofs.js";

const keys = await Promise.all([1, 2, 3, 4, 5, 6].map((byte) => Key.fromSeed(new Uint8Array(32).fill(byte))));
const [first, second] = [keys.slice(0, 4), [keys[4], keys[5], keys[2], keys[3]]];
const member = (/** @type {Key} */ key, /** @type {number} */ i) => ({
  name: `v${i}`,
  public_key: key.publicKey,
  weight: 1,
  reward_account: "0",
});
const fees = { base: 1, per_byte: 0, per_remote_effect: 0, per_creation: 0, per_instance_account: 0, min_credit: 1 };
const accounts = [{ owner: keys[0].publicKey, balance: 1000 }];
const network = await Network.fromBytes(
  encode(types.Genesis, { network_name: "epochs", nonce: "00".repeat(32), validators: first.map(member), fees, accounts }),
);

/** By the first three of the first committee. @param {any} what @param {string} domain @param {any} type */
const votes = (what, domain, type) =>
  Promise.all([0, 1, 2].map(async (i) => [i, await network.sign(first[i], what, domain, type)]));
const seats = second.map((key, i) => ({ validator: member(key, i), address: "host:1" }));
const what = { round: 0, next: { number: 1n, previous: network.id, seats, fees } };
assert.ok(await network.learn({ what, votes: await votes(what, "Adopt", types.Adopt) }));

const request = { epoch: 0n, account: "0", sequence_number: 0n, previous: network.id, operation: { Skip: {} } };
const value = { kind: { Confirm: { request } } };
const proof = { account: "0", earlier: [], certificate: { value, votes: await votes(value, "Value", types.Value) }, lock: null };
const testimony = { account: "0", sequence_number: 0n, request: await network.hashOf(request) };

class Committee extends Client {
  /** @type {any[]} */
  testified = [];
  /** @param {number[]} executed those that show the proof, and bear it out */
  constructor(executed) {
    super(
      network,
      second.map((_, i) => `http://v${i}`),
    );
    this.have = executed;
  }
  /** @param {number} validator @param {any} query @returns {Promise<any>} */
  async ask(validator, query) {
    const has = this.have.includes(validator);
    if (query.AskEpochs) return { KnownEpochs: { decisions: [] } };
    if (query.QueryExecuted) return { ExecutedPage: { proofs: has ? [proof] : [], more_from: null } };
    if (query.QueryAccount) return { SignedAccountState: { state: { owner: accounts[0].owner, next: 0n } } };
    if (query.SubmitProof) return { Refused: { why: { TestimonyNeeded: { from: 1n } } } };
    if (query.SubmitTestified) {
      encode(types.Query, query);
      this.testified.push(query.SubmitTestified.testimonies);
      return { SignedAccountState: { state: { next: 1n } } };
    }
    if (!query.AskTestimony || !has) return { Refused: { why: { NotFound: {} } } };
    const signature = await network.sign(second[validator], testimony, "Testimony", types.Testimony);
    return { SignedTestimony: { testimony, validator, signature } };
  }
}

test("what keys that have left certify counts when more than f of today's validators have executed it", async () => {
  assert.equal(await new Committee([2]).executed("0", 0), null);
  assert.deepEqual(await operations(new Committee([2]), "0", 0n, 1n), []);
  assert.deepEqual((await new Committee([2, 3]).executed("0", 0))?.request, request);
  assert.deepEqual(await operations(new Committee([2, 3]), "0", 0n, 1n), [request]);
});

test("no certificate counts until a quorum has confirmed the committee", async () => {
  const committee = new Committee([2, 3]);
  const answer = committee.ask.bind(committee);
  let isDown = true;
  committee.tries = 1;
  committee.ask = async (validator, query) => (isDown && validator < 2 ? { Refused: {} } : answer(validator, query));
  await assert.rejects(committee.executed("0", 0), Unavailable);
  isDown = false;
  assert.deepEqual((await committee.executed("0", 0))?.request, request);
});

test("a new validator is brought their word", async () => {
  assert.equal(await bring(new Committee([2]), 0, "0", 1n), false);
  const committee = new Committee([2, 3]);
  assert.equal(await bring(committee, 0, "0", 1n), true);
  assert.deepEqual(
    committee.testified.map((it) => [it.epoch, it.signatures.map((/** @type {any} */ one) => one[0])]),
    [[1n, [2, 3]]],
  );
});

/** A swap of accounts 0 and 1, which have executed one decision; validator 0 tells of another one. */
class Swapped extends Committee {
  /** @param {any} decided @param {any} told */
  constructor(decided, told) {
    super([]);
    Object.assign(this, { decided, told });
  }
  /** @param {number} validator @param {any} query @returns {Promise<any>} */
  async ask(validator, { AskEpochs, QueryInstance, QueryExecuted, AskTestimony }) {
    const { decided, told } = /** @type {any} */ (this);
    if (AskEpochs) return super.ask(validator, { AskEpochs });
    if (QueryInstance)
      return { InstanceState: { start, round: 0, voted: null, lock: null, locks: [], decided: validator === 0 ? told : null } };
    const account = (QueryExecuted ?? AskTestimony)?.account;
    const lock = decided.value.kind.Commit.requests.length > 0 ? null : await lockOf(account ?? "0");
    const its = { account, earlier: [], certificate: decided, lock };
    if (QueryExecuted) return { ExecutedPage: { proofs: [its], more_from: null } };
    if (!AskTestimony) return { Refused: { why: { NotFound: {} } } };
    const said = { ...AskTestimony, request: await network.hashOf(requestsIn(its)[0]) };
    return { SignedTestimony: { signature: await network.sign(second[validator], said, "Testimony", types.Testimony) } };
  }
}
const named = ["0", "1"].map((account) => ({ account, sequence_number: 0n }));
const terms = { new_id: "2/0", functionality: { AtomicSwap: {} }, accounts: named };
const start = { ...request, account: "2", operation: { StartInstance: terms } };
const certified = async (/** @type {any} */ kind) => ({ value: { kind }, votes: await votes({ kind }, "Value", types.Value) });
const into = { instance: "2/0", delegate: keys[0].publicKey };
const lockOf = (/** @type {string} */ account) =>
  certified({ Lock: { request: { ...request, account, operation: { LockInto: into } } } });
/** @param {string} decision @param {any} [operation] of both accounts */
const commit = (decision, operation) =>
  certified({
    Commit: {
      epoch: 0n,
      proposal: { epoch: 0n, instance: "2/0", round: 0, decision: { [decision]: {} } },
      requests: operation ? named.map((it) => ({ ...request, ...it, operation })) : [],
    },
  });

test("what an old swap decided is what its accounts have executed", async () => {
  const swapped = await commit("Confirmed", { ChangeOwner: { new_owner: keys[0].publicKey } });
  const [aborted, skipped] = [await commit("Aborted"), await commit("Confirmed", { Skip: {} })];
  for (const [decided, told, truth] of [
    [swapped, swapped, "Confirmed"],
    [swapped, aborted, "Confirmed"],
    [aborted, swapped, "Aborted"],
    [aborted, skipped, "Aborted"],
  ]) {
    const instance = new Instance(new Swapped(decided, told), null, start);
    await instance.tell("QueryInstance", {});
    assert.equal(instance.decision, truth);
  }
});
