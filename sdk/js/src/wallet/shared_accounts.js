// Shared accounts, which a group of keys owns (docs/pay/shared-accounts.md). Any signing call with `proposeTo` returns
// an order file. Members review and approve it, and any holder of enough approvals submits it.

import { Overtaken } from "../account/contest.js";
import { missingOf, newDraft, readOrder, subjectOf, withApproval, writeOrder } from "../account/order_file.js";
import { announceLock, finishOrder, finishOthers, refuseClosing } from "../account/orders.js";
import { unitsOf } from "../foundation/amounts.js";
import { FeeTooHigh, InvalidOrder, NeedsApprovals, NotPossible, Unavailable } from "../foundation/errors.js";
import { checkOptions, onceOptions, signingAfter, signingOf, signingOptions } from "../foundation/options.js";
import { readAddress } from "../protocol/address.js";
import { isSameRequest } from "../protocol/attempts.js";
import { groupKey, groupOrder, makeGroup } from "../protocol/group.js";
import { creatorOf, newOwnerOf, openingOf, priceOf } from "../protocol/rules.js";
import { whyNetworkId } from "../protocol/validity.js";
import { Instance } from "../quorum/instance.js";
import { describeGroup, findDescription, findRecentDescription } from "./descriptions.js";
import { reviewOrder } from "./review.js";
/** @import { Members } from "../../index.js" */
/** @import { Client, Done, Signing } from "../account/client.js" */
/** @import { Order, OrderFile } from "../account/order_file.js" */
/** @import { Group } from "../protocol/group.js" */
/** @import { Key } from "../protocol/keys.js" */

const mayBeExecuted = ". This order may still be executed, so propose no replacement until it is decided";

/** index.d.ts describes the public methods. */
export class SharedAccounts {
  /** @param {Client} client */
  constructor(client) {
    this.client = client;
  }

  /** @param {Signing & Members & { account: string }} wish */
  async share({ account, members, threshold, ...signing }) {
    checkOptions(signing, signingOptions);
    const { client } = this;
    const uid = await readAddress(client.network, account);
    const group = await makeGroup({ members, threshold });
    const owner = await groupKey(group);
    if ((await client.recipient(uid))?.owner === owner)
      throw new NotPossible(`account ${uid} already belongs to this group`);
    return this.#give(uid, group, signingOf(signing), (how) => client.changeOwner({ ...how, account: uid, owner }));
  }

  /** @param {Signing & Members & { from: string, funding?: bigint | number }} wish */
  async open(wish) {
    checkOptions(wish, [...signingOptions, "funding"], onceOptions);
    const { from, members, threshold, funding = 0 } = wish;
    const { client } = this;
    const uid = await readAddress(client.network, from);
    const group = await makeGroup({ members, threshold });
    const operation = openingOf(uid, await groupKey(group), unitsOf(funding));
    const done = await this.#give(uid, group, signingOf(wish), (how) =>
      client.run({ ...how, account: uid, operation }),
    );
    return { ...done, account: `${uid}/${done.request.sequence_number + (done.isDescription ? 1n : 0n)}` };
  }

  /**
   * Describes a group unless that was done, then runs the operation that gives it an account. A dry run and a proposal
   * stop at the first of these requests. The fee and cost cover both, except in a proposal.
   * @param {string} account @param {Group} group @param {Signing} signing @param {(how: Signing) => Promise<Done>} give
   * @returns {Promise<Done & { group: Group, isDescription: boolean }>}
   */
  async #give(account, group, signing, give) {
    const { client } = this;
    const { network } = client;
    const mistake = whyNetworkId(network, group.keys);
    if (mistake) throw new NotPossible(mistake);
    const giving = await give({ ...signing, dryRun: true });
    if (await findRecentDescription(client, await groupKey(group), giving.request)) {
      const done = signing.dryRun || signing.proposeTo ? giving : await give(signing);
      if (done.order) done.order = writeOrder(network, { ...(await readOrder(network, done.order)), newGroup: group });
      return { ...done, group, isDescription: false };
    }

    // Without a tag, two members who describe one group make one request.
    const description = { ...signing, account, operation: () => ({ Transfer: { payments: describeGroup(group) } }) };
    const plan = { tag: null, sequel: () => giving.request.operation };
    if (signing.proposeTo) await client.run({ ...description, feeMax: undefined }, plan); // checks the funds for both
    const first = await client.run(description, signing.proposeTo ? { tag: null } : plan);
    if (signing.proposeTo || signing.dryRun) return { ...first, group, isDescription: true };
    const { fee, cost } = priceOf(network, first.request);
    const done = await give(signingAfter(signing, fee));
    return { ...done, fee: fee + done.fee, cost: cost + done.cost, group, isDescription: false };
  }

  /** For an ordinary account, this reads its history and its parent's in full. @param {string} account */
  async groupOf(account) {
    const state = await this.client.latest(await readAddress(this.client.network, account));
    if (!state?.owner) return null;
    const parent = creatorOf(state.account);
    const own = await findDescription(this.client, state.owner, { account: state.account, to: state.next });
    return own ?? (parent && findDescription(this.client, state.owner, { account: parent.account, to: parent.number }));
  }

  /** What an order does, as verified with the validators. Throws InvalidOrder. @param {OrderFile} order */
  async review(order, options = {}) {
    checkOptions(options, [], ["burn"]);
    return reviewOrder(this.client, await readOrder(this.client.network, order));
  }

  /** @param {{ order: OrderFile, key: Key, save?: (order: string, account: string) => unknown, feeMax?: bigint | number }} wish */
  async approve(wish) {
    checkOptions(wish, ["feeMax"], ["dryRun", "burn"]);
    const { key, save, feeMax } = wish;
    const { network } = this.client;
    const order = await readOrder(network, wish.order);
    const { request, group } = order;
    requireMember(group, key, request.account);
    const review = await reviewOrder(this.client, order);
    if (review.objection) throw new NotPossible(review.objection);
    if (feeMax !== undefined && review.fee > BigInt(feeMax))
      throw new FeeTooHigh(review.fee, BigInt(feeMax), network.currency);
    const approved = await withApproval(network, order, key);
    const text = writeOrder(network, approved);
    await save?.(text, request.account);
    return { order: text, missing: missingOf(approved) };
  }

  /** @param {OrderFile} file @param {Key} [key] a member's, to complete another order that was released first */
  async submit(file, key, options = {}) {
    checkOptions(options, [], ["burn"]);
    const { client } = this;
    const order = await readOrder(client.network, file);
    const { request, group, approvals } = order;
    if (missingOf(order) > 0)
      throw new InvalidOrder(`it has ${approvals.length} of the ${group.threshold} approvals that it needs`);
    if (key) requireMember(group, key, request.account);
    await refuseClosing(client, request, "cancel the order with a Skip");
    const state = await client.latest(request.account);
    const signed = await groupOrder(order);
    const { attempt } = await subjectOf(client.network, order);
    const approved =
      attempt && order.attempt ? { order: { order: signed, attempt }, secret: order.attempt.secret } : signed;
    const finished = await finishOrder(client, approved, key, state).catch((error) => this.#renew(error, group, order));
    return finished.lock ? announceLock(client, finished.lock) : finished;
  }

  /** S4. @param {{ account: string, key: Key, group?: Group }} wish `group` saves the search for its description */
  async finish(wish) {
    checkOptions(wish, [], ["dryRun", "burn"]);
    const { client } = this;
    const account = await readAddress(client.network, wish.account);
    await client.confirmEpoch();
    const group = wish.group ?? (await this.groupOf(account));
    const state = await client.latest(account);
    if (!group || state?.owner !== (await groupKey(group)))
      throw new NotPossible(`account ${account} is not owned by ${group ? "this" : "a known"} group`);
    requireMember(group, wish.key, account);
    if (!state.begun) return null;
    const finished = await finishOthers(client, state, { key: wish.key, group }).catch((error) =>
      this.#renew(error, group),
    );
    if (finished) return finished;
    if (state.pending !== null && (await client.latest(account))?.next === state.next)
      throw new Unavailable(`no validator returned the pending order of account ${account}; retry later`);
    return null;
  }

  /**
   * Throws the error, or NeedsApprovals with a file for a later round if only that can help.
   * @param {unknown} error @param {Group} group @param {Order} [submitted] @returns {Promise<never>}
   */
  async #renew(error, group, submitted) {
    const { client } = this;
    if (!(error instanceof Overtaken)) throw error;
    const request = error.held ?? submitted?.request;
    if (!request) throw error;
    const isOwn = submitted && isSameRequest(request, submitted.request);
    const instance = !isOwn && request.operation.LockInto?.instance;
    const start = instance ? (await Instance.find(client, instance)).proof : null;
    const owner = !isOwn && newOwnerOf(request);
    const history = { account: request.account, to: request.sequence_number };
    const newGroup = owner ? await findDescription(client, owner, history) : null;
    const order = isOwn ? submitted : { request, group, start, newGroup };
    const attempt = newDraft(Math.max(error.round, submitted?.attempt?.round ?? 0));
    throw new NeedsApprovals(
      `orders have competed for operation ${request.sequence_number} of account ${request.account}, so ` +
        (isOwn ? "this order needs new approvals" : "an earlier order must be approved again and completed first") +
        mayBeExecuted, // any holder of the file may have released it
      writeOrder(client.network, { ...order, approvals: [], attempt }),
    );
  }
}

/** @param {Group} group @param {Key} key @param {string} account */
function requireMember(group, key, account) {
  if (!group.keys.includes(key.publicKey))
    throw new NotPossible(`key ${key.publicKey} is not a member of the group of account ${account}`);
}
