// Shared accounts with a committee in memory: dishonest proposers, faulty validators and validators with older stores.
import assert from "node:assert/strict";
import { test } from "node:test";

import { boundSize } from "../src/quorum/bound.js";
import { groupOrder } from "../src/protocol/group.js";
import { FeeTooHigh, groupKey, makeGroup, mergeOrders, NeedsApprovals, readOrder, Refused } from "../src/index.js";
import { writeOrder } from "../src/account/order_file.js";
import { Swaps } from "../src/wallet/swaps.js";
import { alice, payment, refuse, transfer } from "./committee.js";
import { abandon, approvedBlindly, inFirstFormat, memberWith, treasury, unshared } from "./shared.js";

const unsigned = { save: () => assert.fail("it was signed") };
const kindsOf = (review) => review.warnings.map((it) => it.kind);

/** An order file as a dishonest proposer would edit it. */
async function forged(network, file, changes, more) {
  const order = await readOrder(network, file);
  return writeOrder(network, { ...order, request: { ...order.request, ...changes }, ...more });
}

test("two of three members pay, once", async () => {
  const { client, shared, group, ann, ben, propose } = await treasury();
  assert.deepEqual(await shared.groupOf("0"), group);
  assert.equal(await shared.groupOf("1"), null);
  const order = await propose({ memoText: "rent" });
  assert.notEqual(await propose({ memoText: "rent" }), order, "equal payments stay two");
  const first = await shared.approve({ order, ...ann });
  assert.deepEqual([first.missing, ann.saved.get("0")], [1, first.order]);
  await assert.rejects(shared.submit(first.order), /has 1 of the 2 approvals/);
  const review = await shared.review(first.order);
  assert.deepEqual(
    [review.status, review.objection, review.warnings, review.approvedBy, review.payments, review.cost - review.fee],
    ["open", "", [], [ann.key.publicKey], [payment("1", 50n, "72656e74")], 52n],
  );
  await assert.rejects(shared.approve({ order, ...memberWith(alice) }), /is not a member/);
  await assert.rejects(shared.approve({ order, ...ben, feeMax: review.fee - 1n }), FeeTooHigh);
  const second = await shared.approve({ order: first.order, ...ben });
  const rival = await propose();
  for (let i = 0; i < 2; ++i) assert.deepEqual((await shared.submit(second.order)).request, review.request);
  assert.equal((await client.account("0")).next, 3n);
  assert.deepEqual(
    [(await shared.review(order)).status, (await shared.review(rival)).status],
    ["executed", "superseded"],
  );
  await assert.rejects(shared.approve({ order: rival, ...ann }), /another request became operation 2/);
});

test("a member may approve rival orders, of which one is executed", async () => {
  const { client, shared, ann, ben, propose } = await treasury();
  const approved = async (order) => {
    for (const { key } of [ann, ben]) ({ order } = await shared.approve({ order, key }));
    return order;
  };
  const orders = [await approved(await propose()), await approved(await propose())];
  await assert.rejects(
    shared.approve({ order: orders[0], ...ann, save: () => Promise.reject(new Error("full")) }),
    /full/,
  );
  assert.equal((await shared.approve({ order: orders[0], ...ann, instead: true })).order, orders[0]);
  await shared.submit(orders[0]);
  await assert.rejects(shared.submit(orders[1]), { name: "NotPossible" });
  assert.equal((await client.account("0")).next, 3n);
});

/** The same file in another round, with the approvals of these members. */
async function inRound(network, file, round, ...members) {
  const order = await readOrder(network, file);
  return approvedBlindly(network, writeOrder(network, { ...order, attempt: { ...order.attempt, round } }), ...members);
}

test("an order whose round is overtaken gets a new file, which completes it", async () => {
  const { client, network, shared, ann, ben, propose } = await treasury();
  const file = await inRound(network, await propose(), 5, ann, ben);
  await abandon(client, await inRound(network, await propose(), 6, ann, ben), []);
  const error = await shared.submit(file, ann.key).catch((it) => it);
  assert.ok(error instanceof NeedsApprovals && error instanceof Refused);
  const { request } = await shared.submit(await approvedBlindly(network, error.order, ann, ben));
  assert.deepEqual(request, (await readOrder(network, file)).request);
});

for (const hasKey of [true, false])
  test(`an overtaken lock that may be certified is approved again first: with a key ${hasKey}`, async () => {
    const { client, network, shared, ann, ben, cat, propose } = await treasury();
    const key = hasKey ? cat.key : undefined;
    const locked = await inRound(network, await propose(), 5, ann, ben);
    const later = await inRound(network, await propose(), 7, ann, ben);
    await abandon(client, locked, [0, 1]);
    for (const voter of client.voters.slice(2)) voter.slotAt("0", 2n).prepared = { round: 6 };
    if (hasKey) await assert.rejects(shared.finish({ account: "0", key }), NeedsApprovals);
    const error = await shared.submit(later, key).catch((it) => it);
    assert.match(error.message, /an earlier order must be approved again/);
    let { order } = error;
    for (const member of [ann, cat]) ({ order } = await shared.approve({ order, ...member }));
    assert.deepEqual((await shared.submit(order, key)).request, (await readOrder(network, locked)).request);
  });

test("a change of group keeps its group in a renewed file, and in the review of a file that omits it", async () => {
  const { client, network, shared, group, members, ann, ben } = await treasury();
  const change = () => shared.share({ account: "0", proposeTo: group, members, threshold: 3 });
  await shared.submit(await approvedBlindly(network, (await change()).order, ann, ben));
  const { order, group: newGroup } = await change();
  const review = await shared.review(await forged(network, order, {}, { newGroup: null }));
  assert.deepEqual([review.newOwner.group, review.warnings], [newGroup, []]);

  await abandon(client, await inRound(network, order, 5, ann, ben), [0, 1]);
  for (const voter of client.voters.slice(2)) voter.slotAt("0", 3n).prepared = { round: 6 };
  const error = await shared.finish({ account: "0", key: ann.key }).catch((it) => it);
  assert.deepEqual((await readOrder(network, error.order)).newGroup, newGroup);
});

/** Releases a file to two validators, while the others are in a later round. Returns the error of its submission. */
async function overtake({ client, network, shared, ann, ben }, file) {
  const locked = await inRound(network, file, 5, ann, ben);
  await abandon(client, locked, [0, 1]);
  for (const voter of client.voters.slice(2)) voter.slotAt("0", 2n).prepared = { round: 6 };
  return shared.submit(locked, ann.key).catch((it) => it);
}

/** Has two members approve a file and submit it. */
async function execute({ shared, ann, cat }, order) {
  for (const { key } of [ann, cat]) ({ order } = await shared.approve({ order, key }));
  return shared.submit(order, cat.key);
}

test("an overtaken order is reported as possibly executed, also if no validator shows its release", async () => {
  const parts = await treasury();
  const { client, network, shared, ann, ben, propose } = parts;
  assert.match((await overtake(parts, await propose())).message, /needs new approvals.*may still be executed/);
  for (const voter of client.voters) Object.assign(voter.slotAt("0", 2n), { lock: null, prepared: { round: 6 } });
  await assert.rejects(shared.submit(await inRound(network, await propose(), 5, ann, ben)), /may still be executed/);
});

test("members learn of a single lock, although a faulty validator denies it", async () => {
  const parts = await treasury();
  const { client, network, shared, ann, ben, propose } = parts;
  const locked = await inRound(network, await propose(), 5, ann, ben);
  await abandon(client, locked, [0]);
  const denial = { Refused: { why: { Contended: { round: 0, lock: null, orders: [] } } } };
  client.faults[3] = (query) => query.SubmitAttempt && denial;
  const error = await shared.submit(await inRound(network, await propose(), 6, ann, ben), ann.key).catch((it) => it);
  assert.deepEqual((await execute(parts, error.order)).request, (await readOrder(network, locked)).request);
});

test("an overtaken payment is approved again although its recipient has closed", async () => {
  const parts = await treasury();
  const { order } = await overtake(parts, await parts.propose());
  parts.client.overrides["1"] = { owner: null, closed: true };
  const review = await parts.shared.review(order);
  assert.deepEqual([review.objection, kindsOf(review)], ["", ["begun"]]);
  assert.ok((await execute(parts, order)).proof);
});

test("a lock that one member could block is refused, but approved again once overtaken, even if it has lapsed", async () => {
  const parts = await treasury();
  const { client, network, shared, group, ann, propose } = parts;
  const swaps = new Swaps(client);
  const legs = [
    { from: "0", recipient: "1", amount: 10n },
    { from: "1", recipient: "0", amount: 20n },
  ];
  const { instance, request: start, proof } = await swaps.propose({ from: "2", key: alice, legs, save() {} });
  const InstanceState = { start, round: 0, voted: null, lock: null, locks: [], decided: null };
  client.faults = client.voters.map(() => (query) => (query.QueryInstance ?? query.ShowLocks) && { InstanceState });
  await assert.rejects(
    swaps.accept({ instance, account: "0", delegate: ann.key, proposeTo: group }),
    /one absent member/,
  );
  const operation = { LockInto: { instance, delegate: ann.key.publicKey } };
  const proposed = await forged(network, await propose(), { operation }, { start: proof });
  assert.match((await shared.review(proposed)).objection, /one absent member/);
  await client.record("1", { Skip: {} });
  assert.match((await shared.review(proposed)).objection, /can only be aborted/);
  const { order } = await overtake(parts, proposed);
  assert.ok((await execute(parts, order)).lock);
});

for (const voters of [[], [0]])
  test(`a Skip cancels a closing that was released to ${voters.length} validators`, async () => {
    const parts = await treasury();
    const { client, network, shared, group, ann, ben, propose } = parts;
    const closing = await forged(network, await propose(), { operation: { CloseAccount: {} } });
    await abandon(client, await inRound(network, closing, 5, ann, ben), voters);
    assert.match((await shared.review(closing)).objection, /would destroy/);
    const { order } = await client.run({ account: "0", operation: () => ({ Skip: {} }), proposeTo: group });
    assert.ok((await execute(parts, order)).request.operation.Skip);
  });

test("a complete file of release 0.5.0 is submitted, and an incomplete one is approved anew", async () => {
  const { network, shared, ann, ben, cat, propose } = await treasury();
  const complete = await approvedBlindly(network, await inFirstFormat(network, await propose()), ann, ben);
  assert.equal(JSON.parse(complete).format, "zef-order-1");
  assert.equal((await shared.approve({ order: complete, ...cat })).order, complete);
  assert.ok((await shared.submit(complete)).proof);

  const half = await approvedBlindly(network, await inFirstFormat(network, await propose()), ann);
  assert.deepEqual(kindsOf(await shared.review(half)), ["earlier-format"]);
  const { order, missing } = await shared.approve({ order: half, ...ben });
  assert.deepEqual([JSON.parse(order).format, missing], ["zef-order-2", 1]);
  const copy = await shared.approve({ order: half, ...cat });
  assert.ok((await shared.submit(await mergeOrders(network, [order, copy.order]))).proof);
});

test("a file from a clock that was ahead says when it can be submitted", async () => {
  const { client, network, shared, ann, ben, propose } = await treasury();
  const file = await inRound(network, await propose(), Math.floor(Date.now() / 1000) + 3600, ann, ben);
  const early = (query) => query.SubmitAttempt && refuse({ Overloaded: { retry_after_ms: 3_600_000 } });
  client.faults = [early, early, early, early];
  await assert.rejects(shared.submit(file), { name: "Unavailable", message: /accept it only in 3[56]\d\d s/ });
});

test("a review believes the validators, not the file", async () => {
  const { client, network, shared, ann, propose } = await treasury();
  const order = await propose();
  client.overrides = { "1/1": { owner: null, closed: true }, "1/2": { owner: null } };
  for (const [changes, message] of [
    [{ account: "1" }, /its group does not own account 1/],
    [{ previous: network.id }, /does not continue the history/],
    [{ epoch: 1n }, /names epoch 1, but the newest epoch is 0/],
    [{ sequence_number: 3n }, /complete operation 2 first/],
    [{ operation: transfer(payment("1", 10n ** 6n)) }, /insufficient funds/],
    [{ operation: transfer(payment("1", 1n)) }, /minimum amount/],
    [{ operation: transfer(payment("2", 5n), payment("1/1", 5n)) }, /account 1\/1 is closed/],
    [{ operation: transfer(payment("1/2", 5n)) }, /account 1\/2 is not open/],
    [{ operation: { CloseAccount: {} } }, /would destroy later payments/],
  ])
    await assert.rejects(shared.approve({ order: await forged(network, order, changes), ...ann }), message);
  assert.equal(ann.saved.size, 0);

  const { owner } = await client.account("0");
  client.faults[0] = ({ QueryAccount }) => QueryAccount && client.state(0, "1", QueryAccount.nonce, { owner });
  await assert.rejects(shared.review(await forged(network, order, { account: "1" })), /does not own/);
});

test("a review warns of all that a request gives away", async () => {
  const { network, shared, propose } = await treasury();
  const order = await propose();
  const tagLike = { recipient: { Burn: {} }, amount: 9000n, memo: "00".repeat(8) };
  for (const [operation, kinds] of [
    [{ ChangeOwner: { new_owner: alice.publicKey } }, ["single-key"]],
    [{ OpenAccount: { new_id: "0/2", new_owner: alice.publicKey, funding: 500n } }, ["single-key"]],
    [transfer(payment("1", 5n), tagLike), ["burn"]],
    [{ Skip: {} }, []],
  ]) {
    const review = await shared.review(await forged(network, order, { operation }));
    assert.deepEqual([review.objection, kindsOf(review)], ["", kinds]);
  }
});

test("a closing that an earlier release approved is submitted only if it cannot be cancelled", async () => {
  const { client, network, shared, ann, ben, propose } = await treasury();
  const order = await forged(network, await propose(), { operation: { CloseAccount: {} } });
  const complete = await approvedBlindly(network, order, ann, ben);
  await assert.rejects(
    shared.submit(complete),
    (error) => error instanceof Refused && /would destroy/.test(error.message),
  );
  await abandon(client, complete, [1, 2]);
  assert.ok((await shared.submit(complete)).proof);
});

test("a Skip cancels an order with one vote whose recipient has closed", async () => {
  const { client, network, shared, group, ann, ben, cat, propose } = await treasury();
  await abandon(client, await approvedBlindly(network, await inFirstFormat(network, await propose()), ann, ben), [1]);
  client.overrides["1"] = { owner: null, closed: true };
  let { order } = await client.run({ account: "0", operation: () => ({ Skip: {} }), proposeTo: group });
  for (const member of [ann, cat]) ({ order } = await shared.approve({ order, ...member }));
  assert.ok((await shared.submit(order, cat.key)).request.operation.Skip);
});

test("split fast votes are explained", async () => {
  const { client, network, shared, ann, ben, cat, propose } = await treasury();
  const [one, other] = [await inFirstFormat(network, await propose()), await inFirstFormat(network, await propose())];
  await abandon(client, await approvedBlindly(network, one, ann, ben), [0, 1]);
  await abandon(client, await approvedBlindly(network, other, ann, ben), [2, 3]);
  await assert.rejects(shared.finish({ account: "0", key: cat.key }), /account 0 is stuck: its members have approved/);
});

test("a group is changed by two orders, and never to one that is not described", async () => {
  const { network, shared, group, members, ann, ben, propose } = await treasury();
  const change = { account: "0", members: [...members, alice.publicKey], threshold: 2, proposeTo: group };
  const next = await makeGroup(change);
  const key = await groupKey(next);
  const early = await forged(
    network,
    await propose(),
    { operation: { ChangeOwner: { new_owner: key } } },
    { newGroup: next },
  );
  await assert.rejects(shared.approve({ order: early, ...ann }), /new group is not described/);

  const description = await shared.share(change);
  const described = await shared.review(description.order);
  assert.deepEqual([description.isDescription, described.describes, described.payments], [true, next, []]);
  await shared.submit(await approvedBlindly(network, description.order, ann, ben));
  const { order, isDescription } = await shared.share(change);
  const review = await shared.review(order);
  assert.deepEqual([isDescription, review.newOwner, kindsOf(review)], [false, { key, group: next }, ["weak-group"]]);
  await shared.submit(await approvedBlindly(network, order, ann, ben));
  assert.deepEqual(await shared.groupOf("0"), next);
  await assert.rejects(propose(), /not owned by this group/);
  await assert.rejects(shared.share({ ...change, proposeTo: next }), /already belongs to this group/);
});

test("sharing checks the cost of both requests first, and describes a group once", async () => {
  const { client, shared, sharing } = await unshared();
  const { fee, cost } = await shared.share({ ...sharing, ...unsigned, dryRun: true });
  await assert.rejects(shared.share({ ...sharing, ...unsigned, feeMax: fee - 1n }), FeeTooHigh);
  client.overrides = { 0: { balance: cost - 1n } };
  await assert.rejects(shared.share({ ...sharing, ...unsigned }), /insufficient funds/);
  client.overrides = {};
  assert.equal((await shared.share({ ...sharing, account: "1", feeMax: fee })).cost, cost);

  const crashAtSecond = () => assert.ok(!client.proofs["0"], "crash");
  await assert.rejects(shared.share({ ...sharing, save: crashAtSecond }), /crash/);
  assert.equal((await shared.share(sharing)).request.sequence_number, 1n);
});

test("a description is found in the middle of a long history, which a validator hides", async () => {
  const { client, shared, sharing } = await unshared();
  const skip = async (count) => {
    for (let i = 0; i < count; ++i) await client.record("0", { Skip: {} });
  };
  await skip(65);
  const { group } = await shared.share(sharing);
  await skip(65);
  client.faults[0] = (query) => query.QueryExecuted && { ExecutedPage: { proofs: [] } };
  assert.deepEqual(await shared.groupOf("0"), group);
});

test("one member finishes what others began, whatever one validator returns", async () => {
  for (const voters of [[1], [1, 2]]) {
    const { client, network, shared, ann, ben, cat, propose } = await treasury();
    assert.equal(await shared.finish({ account: "0", key: cat.key }), null);
    const [begun, other] = [await approvedBlindly(network, await propose(), ann, ben), await propose()];
    await abandon(client, begun, voters);
    const invented = await groupOrder(await readOrder(network, await approvedBlindly(network, other, ann)));
    const pending = await network.hashOf(invented.request);
    client.faults[0] = ({ AskPending, QueryAccount }) => {
      if (QueryAccount) return client.state(0, QueryAccount.account, QueryAccount.nonce, { pending });
      return AskPending && { PendingOrder: { order: invented } };
    };
    assert.deepEqual(kindsOf(await shared.review(other)), ["rival"]);
    assert.equal((await shared.review(await forged(network, other, { operation: { Skip: {} } }))).objection, "");
    if (voters.length === 2)
      await assert.rejects(
        shared.approve({ order: await forged(network, other, { operation: { CloseAccount: {} } }), ...cat }),
        /finish that one first/,
      );
    if (voters.length === 2) await assert.rejects(propose(), /a member must finish it first/);
    await assert.rejects(shared.finish({ account: "0", key: alice }), /not a member/);
    const finished = await shared.finish({ account: "0", key: cat.key });
    if (voters.length === 1) assert.equal(finished, null, "one vote can still be cancelled");
    else assert.deepEqual(finished.request, (await readOrder(network, begun)).request);
    assert.equal(cat.saved.size, 0);
  }
});

test("a validator that invents a vote stops no approval", async () => {
  const { client, shared, ann, ben, propose } = await treasury();
  client.faults[0] = ({ QueryAccount: it }) =>
    it && client.state(0, it.account, it.nonce, { pending: "5a".repeat(32) });
  const { order } = await shared.approve({ order: await propose(), ...ann });
  assert.deepEqual(kindsOf(await shared.review(order)), ["rival"]);
  assert.equal(await shared.finish({ account: "0", key: ann.key }), null);
  assert.ok((await shared.submit((await shared.approve({ order, ...ben })).order)).proof);
});

test("an order of an earlier epoch is approved only if it can still get votes", async () => {
  const { client, network, shared, ann, ben, propose } = await treasury();
  const order = await propose();
  await client.adopt();
  const review = await shared.review(order);
  assert.deepEqual([review.objection, kindsOf(review)], ["", ["earlier-epoch"]]);
  await shared.submit(await approvedBlindly(network, await propose(), ann, ben));
  const backdated = await forged(network, await propose(), { epoch: 0n });
  await assert.rejects(shared.approve({ order: backdated, ...ann }), /names epoch 0, which account 0 had already left/);
});

test("the bound counts group orders that have all their approvals", async () => {
  const { client, network, ann, ben, propose } = await treasury();
  const orderBy = async (...members) =>
    groupOrder(
      await readOrder(
        network,
        await approvedBlindly(network, await inFirstFormat(network, await propose()), ...members),
      ),
    );
  const [x, y, short] = [await orderBy(ann, ben), await orderBy(ann, ben), await orderBy(ann)];
  const state = await client.account("0");
  for (const [named, size] of [
    [[[x], [y], []], 2],
    [[[x], [short], []], 1],
    [[[short], [{ ...y, approved: x.approved }], []], 0],
  ]) {
    const standings = named.map((pending, validator) => ({ validator, standing: { epoch: 0n, next: 2n, pending } }));
    assert.equal(await boundSize(network, standings, state), size);
  }
});
