// Lies that only count together with a second condition, such as a slow honest validator or retired keys.
// tests/e2e/liar.py has the lies that need none.
import assert from "node:assert/strict";
import { test } from "node:test";

import { signFastOrder } from "../src/protocol/attempts.js";
import { boundSize } from "../src/quorum/bound.js";
import { bring } from "../src/quorum/catch_up.js";
import { sleep } from "../src/quorum/gateways.js";
import { Chequebook, Cheques, credits, NotPossible, operations, Unavailable } from "../src/index.js";
import { proves, requestsIn } from "../src/protocol/proofs.js";
import { alice, Committee, keys, payment, refuse, seeded, transfer } from "./committee.js";
import { LockStep } from "./lock_step.js";

const pay = (client, more) => client.pay({ from: "0", key: alice, to: "1", amount: 5n, save() {}, ...more });
const unsigned = { save: () => assert.fail("it was signed") };
const skip = { Skip: {} };
const noEpochs = (query) => query.AskEpochs && { KnownEpochs: { decisions: [] } };
const replaced = [await seeded(5), await seeded(6), keys[2], keys[3]];

test("nothing is signed until a quorum has answered which epoch it is", async () => {
  const client = await Committee.make({ tries: 1 });
  await client.adopt();
  const busy = (query) => query.AskEpochs && refuse({ Overloaded: { retry_after_ms: 1 } });
  client.faults = [noEpochs, busy, busy, busy];
  await assert.rejects(pay(client, unsigned), (error) => error instanceof Unavailable && /epoch/.test(error.message));
  client.faults = [noEpochs];
  assert.equal((await pay(client)).request.epoch, 1n);
});

test("a new account saves no request for an epoch before that of its opening", async () => {
  const client = await Committee.make({ tries: 1 });
  await client.adopt();
  const opening = { OpenAccount: { new_id: "0/0", new_owner: alice.publicKey, funding: 1000n } };
  const request = { ...requestsIn(await client.prove("0", opening))[0], epoch: 1n };
  const certificate = await client.certify({ Confirm: { request } });
  client.proofs["0"] = [{ account: "0", earlier: [], certificate, lock: null }];
  client.faults = keys.map(() => noEpochs); // the workers that are asked have not heard of it yet
  for (const soleSigner of [false, true])
    await assert.rejects(pay(client, { from: "0/0", soleSigner, ...unsigned }), Unavailable);
  client.faults = [];
  assert.equal((await pay(client, { from: "0/0" })).request.epoch, 1n);
});

test("execute verifies a proof, though all validators acknowledge it", async () => {
  const client = await Committee.make();
  const proof = await client.record("0", skip);
  await client.execute(proof);
  const zero = { signature: "00".repeat(64), index: 0, size: 1, path: [] };
  const certificate = { ...proof.certificate, votes: [0, 1, 2].map((it) => [it, zero]) };
  await assert.rejects(client.execute({ ...proof, certificate }), NotPossible);
});

test("execute takes a certificate by retired keys only with today's testimony", async () => {
  const client = await Committee.make();
  const forged = await client.prove("0", transfer(payment("1", 999n)));
  const proof = await client.record("0", skip);
  await client.record("0", skip);
  await client.adopt(replaced);
  await client.execute(proof);
  await assert.rejects(
    client.execute(forged),
    (error) => error instanceof Unavailable && /retired validators/.test(error.message),
  );
});

test("a state with another head acknowledges nothing", async () => {
  const client = await Committee.make({ tries: 1 });
  const proof = await client.prove("0", transfer(payment("1", 999n)));
  await client.record("0", skip);
  await assert.rejects(client.execute(proof), Unavailable);
});

test("a lock by retired keys does not combine with a true abort", async () => {
  const client = await Committee.make();
  await client.adopt(replaced);
  await client.meet();
  const proposal = { epoch: 1n, instance: "1/0", round: 0, decision: { Aborted: {} } };
  const certificate = await client.certify({ Commit: { epoch: 1n, proposal, requests: [] } }, replaced);
  const [request] = requestsIn(await client.prove("0", { LockInto: { instance: "1/0", delegate: alice.publicKey } }));
  const withLock = async (epoch, signers) => {
    const lock = await client.certify({ Lock: { request: { ...request, epoch } } }, signers);
    return proves(client.network, { account: "0", earlier: [], certificate, lock });
  };
  assert.deepEqual([await withLock(1n, replaced), await withLock(0n, keys)], [true, false]);
});

test("an older true proof does not vouch for forged requests before it on a page", async () => {
  const client = await Committee.make();
  const first = await client.record("0", skip);
  const forged = await client.prove("0", transfer(payment("1", 999n)));
  forged.certificate.votes = first.certificate.votes;
  const second = await client.record("0", skip);
  client.faults[0] = (query) => query.QueryExecuted && { ExecutedPage: { proofs: [forged, first] } };
  assert.deepEqual(await operations(client, "0", 1n, 3n), requestsIn(second));
});

test("credits have the amounts of their certificates, once each, whatever one validator lists", async () => {
  const client = await Committee.make();
  for (const amount of [10n, 11n, 12n, 13n, 14n]) {
    await client.record("0", transfer(payment("1", amount)));
    client.credits.push({ sender: "0", sequence_number: amount - 10n, amount });
  }
  const invented = Array.from({ length: 10_000 }, (_, i) => ({ sender: "2", sequence_number: BigInt(i), amount: 5n }));
  const wrong = client.credits.slice(2).map((it) => ({ ...it, amount: 99n }));
  const [oldest, , , , newest] = client.credits;
  for (const liar of [0, 3])
    for (const list of [wrong, [newest, newest, newest], [oldest, oldest, oldest], invented, []]) {
      let queries = 0;
      client.faults = [];
      client.faults[liar] = (query) =>
        ++queries && query.QueryReceived && { ReceivedPage: { credits: list, total: 2n ** 60n } };
      const found = await credits(client, "1", 3);
      assert.deepEqual(
        found.map((it) => it.amount),
        [14n, 13n, 12n],
      );
      assert.ok(queries < 10);
    }
  client.faults = [0, 1].map(() => () => refuse({ Unavailable: { why: "" } }));
  await assert.rejects(credits(client, "1", 3), Unavailable);
});

test("a slow validator outvotes a quick one that denies the money and refuses", async () => {
  const client = await Committee.make({ tries: 3 });
  client.faults[0] = ({ QueryAccount, SubmitAttempt, SubmitRelease }) => {
    if (QueryAccount) return client.state(0, QueryAccount.account, QueryAccount.nonce, { balance: 0n });
    return (SubmitAttempt ?? SubmitRelease) && refuse({ InvalidOwner: {} });
  };
  client.faults[3] = (query) => query.QueryAccount && sleep(400);
  assert.equal((await client.account("0")).balance, 10n ** 6n);
  client.faults[3] = (query) => query.SubmitProof && sleep(2500);
  const denying = client.faults[0];
  client.faults[0] = (query) => (query.SubmitProof ? refuse({ NotSupportedYet: { what: "" } }) : denying(query));
  assert.ok((await pay(client)).proof);
});

test("an account is open, though a validator that lags and a faulty one agree that it is not", async () => {
  const client = await Committee.make();
  const ownerless = (validator) => (query) =>
    query.QueryAccount && client.state(validator, "0/0", query.QueryAccount.nonce, { owner: null });
  client.faults = [ownerless(0), ownerless(1)];
  assert.equal((await client.account("0/0")).owner, alice.publicKey);
});

test("history includes what an epoch has certified that the client did not know yet", async () => {
  const client = await Committee.make();
  await client.meet();
  await client.adopt();
  const request = { ...requestsIn(await client.prove("0", skip))[0], epoch: 1n };
  const certificate = await client.certify({ Confirm: { request } });
  client.proofs["0"] = [{ account: "0", earlier: [], certificate, lock: null }];
  assert.deepEqual(await operations(client, "0", 0n, 1n), [request]);
});

test("a refusal does not carry one validator's text", async () => {
  const client = await Committee.make();
  const saying = (why) => refuse({ InvalidOperation: { why } });
  assert.equal(client.refusal([saying("a lie"), saying("true"), saying("true"), null]).InvalidOperation.why, "true");
  assert.equal(client.refusal([saying("a lie"), saying("true"), null, null]).InvalidOperation.why, "");
});

test("a silent source does not keep a validator from catching up", async () => {
  const client = await Committee.make();
  await client.record("0", skip);
  client.faults[0] = () => new Promise(() => {});
  client.faults[3] = ({ QueryAccount }) => QueryAccount && client.state(3, "0", QueryAccount.nonce, { next: 0n });
  assert.equal(await bring(client, 3, "0", 1n), true);
});

test("a pending request is finished although only one of its voters shows it", async () => {
  const client = await Committee.make();
  const [request] = requestsIn(await client.prove("0", transfer(payment("2", 7n))));
  for (const voter of client.voters.slice(0, 2)) voter.hold(await signFastOrder(client.network, alice, request));
  client.faults[0] = (query) => (query.AskPending ?? query.SubmitAttempt) && refuse({ InvalidSignature: {} });
  assert.equal((await pay(client)).request.sequence_number, 1n);
});

test("retired validators are asked about their own epoch only", async () => {
  const client = await Committee.make({ retired: { 0: "http://old0", 2: "http://old2" } });
  await client.adopt(replaced);
  await client.meet();
  assert.deepEqual(client.in(0n).gateways, ["http://old0", "http://v1", "http://v2", "http://v3"]);
  assert.deepEqual(client.in(1n).gateways, client.gateways);
});

test("the bound counts what the owner signed and validators may have voted for", async () => {
  const client = await Committee.make();
  const state = await client.account("0");
  const order = async (amount, key = alice, epoch = 0n) =>
    signFastOrder(client.network, key, {
      ...requestsIn(await client.prove("0", transfer(payment("1", amount))))[0],
      epoch,
    });
  const [x, y, refused] = [await order(10n), await order(11n), await order(0n)];
  const [foreign, early] = [await order(12n, keys[0]), await order(13n, alice, 1n)];
  for (const [named, size] of [
    [[[x], [y], []], 2],
    [[[x], [y], [], []], 0],
    [[[x], [x], [y], []], 1],
    [[[x], [refused], []], 1],
    [[[x], [foreign], [early]], 1],
    [[[x], [{ ...y, signature: x.signature }], []], 1],
    [[[refused, early], [], []], 2],
    [[[x, y], [x], [], []], 1],
  ]) {
    const standings = named.map((pending, validator) => ({ validator, standing: { epoch: 0n, next: 0n, pending } }));
    assert.equal(await boundSize(client.network, standings, state), size);
  }
});

test("a cancelled cheque is not paid to an account that was given away, or may be", async (t) => {
  const world = await LockStep.start(t);
  const cheques = new Cheques(await world.client());
  const writing = { from: "1", key: alice, chequebook: new Chequebook(new Uint8Array(64)), amount: 5000n, save() {} };
  const { link } = (await world.run(cheques.write(writing))).result;
  const recipientOf = async (options) => {
    const { result } = await world.run(cheques.cancel({ link, key: alice, dryRun: true, ...options }));
    assert.ok(result.request.operation.ChangeOwner);
    return result.moved?.to;
  };
  assert.equal(await recipientOf({}), "1");
  assert.equal(await recipientOf({ to: "2" }), "2");
  assert.equal(await recipientOf({ key: undefined, owner: alice.publicKey }), undefined);
  const given = await world.validators.prove("1", { ChangeOwner: { new_owner: keys[1].publicKey } });
  world.validators.voters[1].hold({ request: requestsIn(given)[0] });
  assert.deepEqual([await recipientOf({}), await recipientOf({ to: "1" })], ["0", undefined]);
  world.validators.proofs[1].push(given);
  assert.equal(await recipientOf({}), "0"); // the richest account of the key
  assert.equal(await recipientOf({ key: keys[2] }), undefined);
});
