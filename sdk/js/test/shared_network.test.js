// Shared accounts in a real network of its own, with 8 accounts, which ZEF_NETWORK describes as for migration.test.js.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFile, writeFile } from "node:fs/promises";
import process from "node:process";
import { test } from "node:test";
import { promisify } from "node:util";

import { addressOf, Client, keysOf, NeedsApprovals, Network, NotPossible, objection, readOrder } from "../src/index.js";
import { checkedKey, SharedAccounts, Swaps } from "../src/index.js";
import { Instance } from "../src/quorum/instance.js";
import { writeOrder } from "../src/account/order_file.js";
import { seeded } from "./committee.js";
import { abandon, approvedBlindly, inFirstFormat, memberWith } from "./shared.js";

const given = JSON.parse(process.env.ZEF_NETWORK ?? "null");

test("shared accounts in a real network", { skip: !given?.dir }, async (t) => {
  const keys = await keysOf(given.phrase, 8);
  const genesis = await readFile(given.genesis, "utf8");
  const zef = async (...words) => (await promisify(execFile)(given.zef, [...words, "--dir", given.dir])).stdout;
  const newClient = async () => new Client(await Network.fromGenesis(genesis), given.gateways);
  const client = await newClient();
  const { network } = client;
  const [shared, swaps] = [new SharedAccounts(client), new Swaps(client)];
  const [ann, ben, cat, dan] = (await Promise.all([21, 22, 23, 24].map(seeded))).map(memberWith);
  const twoOf = (...members) => ({ members: members.map((it) => it.key.publicKey), threshold: 2 });
  const signer = (account) => ({ account, from: account, key: keys[Number(account)], save() {} });
  const share = async (account) => (await shared.share({ ...signer(account), ...twoOf(ann, ben, cat) })).group;
  const group = await share("1");
  const propose = async (from, proposeTo = group) => (await client.pay({ from, to: "0", amount: 5n, proposeTo })).order;
  const nextOf = async (account) => (await client.account(account)).next;
  async function approve(order, ...members) {
    for (const member of members) ({ order } = await shared.approve({ order, ...member }));
    return order;
  }
  const execute = async (order, ...members) => shared.submit(await approve(order, ...members));
  async function voteOnly(order, validators) {
    for (const response of await abandon(client, order, validators))
      assert.ok(response.Voted ?? response.SignedRoundVote);
    return (await readOrder(network, order)).request;
  }

  await t.test("any two members pay, and the former owner does not", async () => {
    await execute(await propose("1"), ann, ben);
    await execute(await propose("1"), cat, ben, ann);
    assert.equal(await nextOf("1"), 4n);
    await assert.rejects(client.pay({ ...signer("1"), to: "0", amount: 5n }), /not owned by this key/);
  });

  await t.test("a child is opened for a group, which is found in the parent's history", async () => {
    const { account } = await shared.open({ ...signer("2"), ...twoOf(ann, ben, cat), funding: 50_000n });
    while (!(await client.account(account))?.owner);
    assert.deepEqual([account, await shared.groupOf(account)], ["2/1", group]);
    await execute(await propose(account), ann, cat);
  });

  await t.test("two members replace the lost key of the third", async () => {
    const change = { account: "2/1", ...twoOf(ann, ben, dan), proposeTo: group };
    for (let i = 0; i < 2; ++i) await execute((await shared.share(change)).order, ann, ben);
    const order = await propose("2/1", await shared.groupOf("2/1"));
    await assert.rejects(approve(order, cat), /not a member/);
    await execute(order, dan, ann);
  });

  await t.test("one member finishes the order of a submitter that died", async () => {
    const order = await approve(await propose("1"), ann, ben);
    const request = await voteOnly(order, [2]);
    assert.equal(
      await shared.finish({ account: "1", key: cat.key }),
      null,
      "with a quorum free, it has no certificate",
    );
    await voteOnly(order, [0, 3]);
    assert.deepEqual((await shared.finish({ account: "1", key: cat.key })).request, request);
  });

  await t.test("of two approved orders that race, exactly one is executed", async () => {
    const next = await nextOf("1");
    const orders = [await propose("1"), await propose("1")];
    const outcomes = await Promise.all(
      orders.map(async (order) => {
        const complete = await approvedBlindly(network, order, ann, ben);
        const own = new SharedAccounts(await newClient());
        // Files of one second share a round, so the loser may have to be approved again.
        const submit = (file) =>
          own
            .submit(file, ann.key)
            .catch(async (error) =>
              error instanceof NeedsApprovals ? submit(await approvedBlindly(network, error.order, ann, ben)) : error,
            );
        return submit(complete);
      }),
    );
    for (const outcome of outcomes) assert.ok(outcome.proof || outcome instanceof NotPossible, String(outcome));
    const reviews = await Promise.all(orders.map((it) => shared.review(it)));
    assert.deepEqual(reviews.map((it) => it.status).sort(), ["executed", "superseded"]);
    assert.equal(await nextOf("1"), next + 1n);
  });

  await t.test("a settlement is joined on its certified terms, and a swap is refused", async () => {
    const delegate = ann.key;
    const pair = (await shared.share({ ...signer("7"), ...twoOf(ann, ben) })).group;
    const legs = [
      { from: "7", recipient: "3", amount: 70n },
      { from: "3", recipient: "7", amount: 20n },
    ];
    const swap = (await swaps.propose({ ...signer("0"), accounts: ["7", "3"] })).instance;
    const instance = await addressOf(network, (await swaps.propose({ ...signer("0"), legs })).instance);
    const account = await addressOf(network, "7");
    const lock = { account, delegate, proposeTo: pair };
    await assert.rejects(swaps.accept({ ...lock, instance: swap }), /cannot join a swap/);
    await assert.rejects(swaps.accept({ ...lock, instance, delegate: cat.key }), /no owner's key/);
    const { order } = await swaps.accept({ ...lock, instance });

    const read = await readOrder(network, order);
    const request = { ...read.request, operation: { LockInto: { instance: swap, delegate: delegate.publicKey } } };
    const forged = (changes) => approve(writeOrder(network, { ...read, ...changes }), ann);
    await assert.rejects(forged({ request }), /lacks the "start"/);
    await assert.rejects(forged({ request, start: (await Instance.find(client, swap)).proof }), /cannot join a swap/);
    const certificate = { ...read.start.certificate, votes: read.start.certificate.votes.slice(0, 1) };
    await assert.rejects(forged({ start: { ...read.start, certificate } }), /no quorum certified/);

    const { settlement, cost, fee, warnings } = await shared.review(order);
    assert.deepEqual([settlement.legs, cost - fee, warnings.map((it) => it.kind)], [legs, 70n, ["delegate"]]);
    assert.equal(objection(settlement, account), "");
    await voteOnly(await approve(order, ann, ben), [0, 1]);
    assert.ok((await shared.finish({ account, key: ben.key, group: pair })).lock);
    await swaps.accept({ ...signer("3"), instance, delegate: keys[3] });
    assert.equal((await swaps.decide({ instance, locks: [{ account, delegate }] })).decided, "Confirmed");
    assert.equal((await shared.review(order)).status, "executed");
  });

  await t.test("order files pass between the library and the wallet", async () => {
    const wallet = async (...words) => JSON.parse(await zef("wallet", ...words, "--json"));
    const file = `${given.dir}/order.json`;
    const members = [ann.key.publicKey, ben.key.publicKey, (await wallet("key")).public_key];
    const mixed = (await shared.share({ ...signer("4"), members, threshold: 2 })).group;
    await wallet("adopt", "4");

    await wallet("transfer", "4", "0", "11", "--out", file);
    assert.equal((await shared.review(await readFile(file))).payments[0].amount, 11n);
    await execute(await readFile(file), ann);
    await writeFile(file, await approve(await propose("4", mixed), ben));
    assert.equal((await wallet("approve", file, "--yes")).state, "done");
    assert.equal(await nextOf("4"), 4n);

    // A file of release 0.5.0 is submitted if it is complete, and otherwise approved anew.
    const old = async (...approvers) =>
      approvedBlindly(network, await inFirstFormat(network, await propose("4", mixed)), ...approvers);
    await writeFile(file, await old(ann, ben));
    assert.equal((await wallet("approve", file, "--yes")).state, "done");
    await writeFile(file, await old(ann));
    assert.equal((await wallet("approve", file, "--yes")).state, "waiting");
    await execute(await readFile(file), ann);
    assert.equal(await nextOf("4"), 6n);

    const change = `${given.dir}/change.json`;
    const successors = [...members.slice(1), dan.key.publicKey].sort();
    const flags = (await Promise.all(successors.map(checkedKey))).flatMap((it) => ["--member", it]);
    await wallet("share", "4", ...flags, "--threshold", "2", "--out", change);
    for (const name of [change, change.replace(/json$/, "2.json")]) await execute(await readFile(name), ann, ben);
    assert.deepEqual((await shared.groupOf("4")).keys, successors);
  });

  for (const account of ["5", "6"]) await share(account);
  const open = await voteOnly(await approve(await propose("1"), ann, ben), [0, 1]);
  const halfApproved = await approve(await propose("5"), ann);
  for (const validator of [0, 1])
    await voteOnly(await approvedBlindly(network, await inFirstFormat(network, await propose("6")), ann, ben), [
      validator,
    ]);
  const proposal = `${given.dir}/epoch-1.json`;
  await zef("epoch", "draft", "--out", proposal, "--fees-by", "2");
  await zef("epoch", "approve", proposal, "--yes");
  await zef("epoch", "adopt", proposal);

  await t.test("an open vote crosses an epoch, and one member finishes it", async () => {
    const { request, proof } = await new SharedAccounts(await newClient()).finish({ account: "1", key: cat.key });
    assert.deepEqual([request, proof.certificate.value.kind.Late.epoch], [open, 1n]);
    assert.equal((await execute(await propose("1"), ben, cat)).request.epoch, 1n);
  });

  await t.test("an order gets its last approval in the next epoch", async () => {
    assert.equal((await execute(halfApproved, ben)).request.epoch, 0n);
  });

  await t.test("split fast votes do not freeze the account in the next epoch", async () => {
    await client.move("6");
    assert.equal((await execute(await propose("6"), ben, cat)).request.sequence_number, 2n);
  });
});
