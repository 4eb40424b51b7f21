// One table of orders that lack only the last approval. Each client must execute an order, or refuse it, as the table says.
import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { after, test } from "node:test";

import { groupKey, InvalidOrder, makeGroup, NotPossible, SharedAccounts, Swaps } from "../../../sdk/js/src/index.js";
import { newDraft, writeOrder } from "../../../sdk/js/src/account/order_file.js";
import { Instance } from "../../../sdk/js/src/quorum/instance.js";
import { abandon, approvedBlindly, memberWith } from "../../../sdk/js/test/shared.js";
import { attempt, client, close, key, net, network, newAccount, nextRequest, paying } from "./network.mjs";
import { seededKey, signing, wallet } from "./network.mjs";

after(() => client.close());
const shared = new SharedAccounts(client);
const others = (await Promise.all([1, 2].map(seededKey))).map(memberWith);
const members = [key, ...others.map((it) => it.key)].map((it) => it.publicKey);
const [group, stricter] = await Promise.all([2, 3].map((threshold) => makeGroup({ members, threshold })));
const pair = await makeGroup({ members: members.slice(0, 2), threshold: 2 });
const unopened = `${await newAccount(0)}/9`;
const closed = await newAccount(5000);
await close(closed);

async function draft(account, operation, { request = {}, signers = 1, ...rest } = {}) {
  const order = {
    request: { ...(await nextRequest(account, operation)), ...request },
    group,
    approvals: [],
    attempt: newDraft(),
    ...rest,
  };
  return approvedBlindly(network, writeOrder(network, order), ...others.slice(0, signers));
}

/** A settlement in which the account pays a recipient, and the function that closes the recipient. */
async function settlement(account) {
  const [recipient, partner] = [await newAccount(5000), await newAccount(50_000)];
  const legs = [
    { from: account, recipient, amount: 700n },
    { from: partner, recipient: account, amount: 5n },
  ];
  const { instance } = await new Swaps(client).propose({ from: "0", accounts: [account, partner], legs, ...signing });
  return { instance, partner, closeRecipient: () => close(recipient) };
}

async function lockForClosedRecipient(account) {
  const { instance, closeRecipient } = await settlement(account);
  const { order } = await new Swaps(client).accept({ instance, account, delegate: key, proposeTo: pair });
  await closeRecipient();
  return approvedBlindly(network, order, others[0]);
}

const lockFor = (delegate, owner) => async (account) => {
  const { instance } = await settlement(account);
  const start = (await Instance.find(client, instance)).proof;
  return draft(account, { LockInto: { instance, delegate } }, { start, group: owner });
};

async function behindAnotherOrder(account) {
  await abandon(client, await draft(account, paying(6n, "1"), { signers: 2 }), [0, 1]);
  return draft(account, paying(7n, "1"));
}

async function votedForClosedRecipient(account) {
  const order = await draft(account, paying(7n, closed), { signers: 2 });
  await abandon(client, order, [0, 1, 2]);
  return order;
}

const giving = { ChangeOwner: { new_owner: await groupKey(stricter) } };
// Name, order, objection (null: none), and the owner if it is not `group`.
const table = [
  ["a payment", (it) => draft(it, paying(7n, "1")), null],
  ["a recipient that is not open", (it) => draft(it, paying(7n, unopened)), /is not open/],
  ["a closed recipient", (it) => draft(it, paying(7n, closed)), /is closed/],
  ["the same, behind an open one", (it) => draft(it, paying(7n, "1", closed)), /is closed/],
  ["the same, too late to cancel", votedForClosedRecipient, null],
  ["a settlement with a closed recipient", lockForClosedRecipient, /is closed/, pair],
  ["a lock that one member could block", lockFor(members[1], group), /one absent member/],
  ["a lock that a stranger could block", lockFor(members[2], pair), /no owner's key/, pair],
  ["a closing", (it) => draft(it, { CloseAccount: {} }), /clos/],
  ["an overdraft", (it) => draft(it, paying(10n ** 9n, "1")), /needs 1000000944/],
  ["a later number", (it) => draft(it, { Skip: {} }, { request: { sequence_number: 1n } }), /operation 1/],
  ["another history", (it) => draft(it, { Skip: {} }, { request: { previous: "11".repeat(32) } }), /history/],
  ["a future epoch", (it) => draft(it, { Skip: {} }, { request: { epoch: 5n } }), /epoch 5/],
  ["another group", (it) => draft(it, { Skip: {} }, { group: stricter }), /does not own/],
  ["a new group that is not recorded", (it) => draft(it, giving, { newGroup: stricter }), /in the history/],
  ["votes for another order", behindAnotherOrder, /voted for another/],
];

/** Each returns its objection, or "". */
const approvers = {
  async "C++"(order) {
    await writeFile(`${net.dir}/order.json`, order);
    const { status, out } = await attempt(["approve", `${net.dir}/order.json`, "--yes"]);
    return status === 0 ? "" : JSON.parse(out).message;
  },
  async JavaScript(order) {
    try {
      if (JSON.parse(order).approvals.length < 2) ({ order } = await shared.approve({ order, ...memberWith(key) }));
      await shared.submit(order, key);
      return "";
    } catch (error) {
      assert.ok(error instanceof NotPossible || error instanceof InvalidOrder, error);
      return error.message;
    }
  },
};

for (const [name, orderFor, objection, owner = group] of table)
  for (const [language, approve] of Object.entries(approvers))
    test(`${language}: ${name}`, async () => {
      const account = await newAccount(10_000, await groupKey(owner));
      assert.match(await approve(await orderFor(account)), objection ?? /^$/);
      assert.equal((await client.account(account)).next, objection ? 0n : 1n);
    });

test("a single owner does not accept a settlement whose recipient has closed", async () => {
  const account = await newAccount(10_000);
  const { instance, partner, closeRecipient } = await settlement(account);
  await closeRecipient();
  for (const it of [account, partner]) {
    await wallet("adopt", it);
    assert.match(
      (await attempt(["settle", "accept", instance, "--account", it, "--yes", "--no-wait"])).err,
      /is closed/,
    );
    await assert.rejects(new Swaps(client).accept({ instance, account: it, delegate: key, ...signing }), /is closed/);
    assert.equal((await client.account(it)).begun, false);
  }
});
