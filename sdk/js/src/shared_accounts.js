// @ts-check
// Shared accounts, which a group of keys owns (docs/develop/shared-accounts.md). Any signing call with `proposeTo` returns
// an order file. Members review and approve it, and any holder of enough approvals submits it.

import { readAddress } from "./address.js";
import { insufficientFunds } from "./amounts.js";
import { isSameRequest, requestIn } from "./attempts.js";
import { readCommitments } from "./commitments.js";
import { Overtaken } from "./contest.js";
import { describeGroup, findDescription, findRecentDescription } from "./descriptions.js";
import { FeeTooHigh, InvalidOrder, NeedsApprovals, NotPossible, Refused, Unavailable } from "./errors.js";
import { groupKey, groupOrder, makeGroup, signApproval } from "./group.js";
import { Instance } from "./instance.js";
import { checkOptions, onceOptions, signingOf, signingOptions } from "./options.js";
import { draftOfFastFile, merged, missingOf, newDraft, readOrder, subjectOf, writeOrder } from "./order_file.js";
import { announceLock, finishOrder, finishOthers } from "./orders.js";
import { recipientsOf, reviewOrder, whyBurns } from "./review.js";
import { creatorOf, feeOf, newOwnerOf, sum } from "./rules.js";
import { Swaps, whyLost } from "./swaps.js";
import { whyNetworkId } from "./validity.js";

/**
 * @typedef {import("./client.js").Client} Client
 * @typedef {import("./client.js").Done} Done
 * @typedef {import("./client.js").Signing} Signing
 * @typedef {import("./group.js").Group} Group
 * @typedef {import("./keys.js").Key} Key
 * @typedef {import("./order_file.js").Order} Order
 * @typedef {import("./order_file.js").OrderFile} OrderFile
 * @typedef {{ members: Iterable<string>, threshold: number }} Members
 * @typedef {{ request: any, proof: any, lock: any, burned?: bigint }} Finished
 */

const mayBeExecuted = ". This order may still be executed, so propose no replacement until it is decided";

export class SharedAccounts {
  /** @param {Client} client */
  constructor(client) {
    this.client = client;
  }

  /**
   * Gives an account to a group, once every validator supports groups and the group is described on the ledger.
   * @param {Signing & Members & { account: string }} wish
   */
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

  /**
   * Opens a child account for a group, in the same way. The result's `account` is the new ID.
   * @param {Signing & Members & { from: string, funding?: bigint | number }} wish
   */
  async open(wish) {
    checkOptions(wish, [...signingOptions, "funding"], onceOptions);
    const { from, members, threshold, funding } = wish;
    const { client } = this;
    const uid = await readAddress(client.network, from);
    const group = await makeGroup({ members, threshold });
    const owner = await groupKey(group);
    const done = await this.#give(uid, group, signingOf(wish), (how) =>
      client.open({ ...how, from: uid, owner, funding, tag: false }),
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
    const description = { account, operation: () => ({ Transfer: { payments: describeGroup(group) } }), tag: false };
    const describing = await client.run({ ...signing, ...description, dryRun: true });
    const [fee, cost] = [describing.fee + giving.fee, describing.cost + giving.cost];
    const available = (await client.readFresh(account, "credits"))?.available ?? 0n;
    if (available < cost) throw new NotPossible(insufficientFunds(account, available, cost, network.currency));
    if (signing.proposeTo) return { ...describing, group, isDescription: true };
    const feeMax = signing.feeMax === undefined ? undefined : BigInt(signing.feeMax);
    if (feeMax !== undefined && fee > feeMax) throw new FeeTooHigh(fee, feeMax, network.currency);
    if (signing.dryRun) return { ...describing, fee, cost, group, isDescription: true };
    const without = (/** @type {Done} */ other) => (feeMax === undefined ? undefined : feeMax - other.fee);
    const first = await client.run({ ...signing, ...description, feeMax: without(giving) });
    const done = await give({ ...signing, feeMax: without(first) });
    return { ...done, fee: first.fee + done.fee, cost: first.cost + done.cost, group, isDescription: false };
  }

  /**
   * The group that owns an account, from the history of the account or its parent; null if no description there matches
   * the owner. For an ordinary account, this reads both histories in full.
   * @param {string} account @returns {Promise<Group | null>}
   */
  async groupOf(account) {
    const state = await this.client.latest(await readAddress(this.client.network, account));
    if (!state?.owner) return null;
    const parent = creatorOf(state.account);
    const own = await findDescription(this.client, state.owner, { account: state.account, to: state.next });
    return own ?? (parent && findDescription(this.client, state.owner, { account: parent.account, to: parent.number }));
  }

  /**
   * What an order does, as verified with the validators. Throws InvalidOrder.
   * @param {OrderFile} order @param {{ burn?: boolean }} [options] `burn`: the order may destroy money
   */
  async review(order, { burn } = {}) {
    return (await reviewOrder(this.client, await readOrder(this.client.network, order), burn)).review;
  }

  /**
   * Reviews an order and adds a member's approval. `save` receives the result before it is returned.
   * @param {{ order: OrderFile, key: Key, save?: (order: string, account: string) => unknown, burn?: boolean,
   *           feeMax?: bigint | number }} wish
   * @returns {Promise<{ order: string, missing: number }>}
   */
  async approve(wish) {
    checkOptions(wish, ["feeMax"], ["dryRun"]);
    const { key, save, feeMax } = wish;
    const { network } = this.client;
    let order = await readOrder(network, wish.order);
    const { request, group } = order;
    requireMember(group, key, request.account);
    const { review } = await reviewOrder(this.client, order, wish.burn);
    if (review.objection) throw new NotPossible(review.objection);
    if (feeMax !== undefined && review.fee > BigInt(feeMax))
      throw new FeeTooHigh(review.fee, BigInt(feeMax), network.currency);
    // The approvals of release 0.5.0 would make a fast order, so all members approve again.
    if (!order.attempt && missingOf(order) > 0) order = { ...order, approvals: [], attempt: draftOfFastFile };
    if (order.attempt)
      order = merged(order, {
        ...order,
        approvals: [await signApproval(network, await subjectOf(network, order), key)],
      });
    const text = writeOrder(network, order);
    await save?.(text, request.account);
    return { order: text, missing: missingOf(order) };
  }

  /**
   * Submits an order that has enough approvals. Idempotent. Throws as Client.finish does, or NeedsApprovals.
   * @param {OrderFile} file @param {Key} [key] a member's, to find and complete another order that was released first
   * @param {{ burn?: boolean }} [options] as for `review`
   * @returns {Promise<Finished>}
   */
  async submit(file, key, { burn } = {}) {
    const { client } = this;
    const order = await readOrder(client.network, file);
    const { request, group, approvals } = order;
    if (missingOf(order) > 0)
      throw new InvalidOrder(`it has ${approvals.length} of the ${group.threshold} approvals that it needs`);
    if (key) requireMember(group, key, request.account);
    const { state, burned } = await checkLoss(client, request, burn === true);
    const signed = await groupOrder(order);
    const { attempt } = await subjectOf(client.network, order);
    const approved =
      attempt && order.attempt ? { order: { order: signed, attempt }, secret: order.attempt.secret } : signed;
    const finished = await finishOrder(client, approved, key, state).catch((error) => this.#renew(error, group, order));
    return {
      ...(finished.lock ? await announceLock(client, finished.lock) : finished),
      ...(burned > 0n && { burned }),
    };
  }

  /**
   * Completes the order that other members released and left unfinished, without new approvals (S4). null: there is none.
   * @param {{ account: string, key: Key, group?: Group, burn?: boolean }} wish `group` saves the search for its
   *   description. `burn`: as for `review`
   * @returns {Promise<Finished | null>}
   */
  async finish(wish) {
    checkOptions(wish, [], ["dryRun"]);
    const { client } = this;
    const account = await readAddress(client.network, wish.account);
    await client.confirmEpoch();
    const group = wish.group ?? (await this.groupOf(account));
    const state = await client.latest(account);
    if (!group || state?.owner !== (await groupKey(group)))
      throw new NotPossible(`account ${account} is not owned by ${group ? "this" : "a known"} group`);
    requireMember(group, wish.key, account);
    if (!state.begun) return null;

    const signer = { key: wish.key, group };
    const reports = await readCommitments(client, state, signer);
    const held = reports.flatMap(({ lock, orders }) => (lock ? [lock] : orders).map(requestIn));
    const losses = [];
    for (const request of held.filter((it, i) => held.findIndex((other) => isSameRequest(it, other)) === i))
      losses.push({ request, ...(await checkLoss(client, request, wish.burn === true || state.blocked)) });
    const finished = await finishOthers(client, state, signer, reports).catch((error) => this.#renew(error, group));
    const burned = losses.find((it) => isSameRequest(it.request, finished?.request))?.burned;
    if (finished) return burned ? { ...finished, burned } : finished;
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

/**
 * Throws if a request would destroy money and can still be cancelled. Returns the account's state, and what is destroyed.
 * @param {Client} client @param {any} request @param {boolean} mayBurn
 */
async function checkLoss(client, request, mayBurn) {
  const loss = await lossOf(client, request).catch((error) => (mayBurn ? null : Promise.reject(error)));
  if (loss?.why && loss.state && !mayBurn && !loss.state.blocked)
    throw await refusalOf(client, loss.state, request, loss.why);
  return { state: loss?.state, burned: loss?.burned ?? 0n };
}

/** What executing a request would destroy now, and why; "" if nothing. @param {Client} client @param {any} request */
async function lossOf(client, request) {
  const { CloseAccount, LockInto, Transfer } = request.operation;
  const settlement = LockInto ? await new Swaps(client).inspect(LockInto.instance) : null;
  const [state, recipients] = await Promise.all([
    client.readFresh(request.account, CloseAccount ? "credits" : "operations"),
    recipientsOf(client, request, settlement),
  ]);
  if (state === null || state.next !== request.sequence_number) return { state, why: "", burned: 0n };
  const why =
    whyBurns(client.network, request, state, recipients) || (settlement && whyLost(settlement, request.account));
  if (!why) return { state, why: "", burned: 0n };
  /** @type {any[]} */
  const payments = Transfer?.payments ?? [];
  const lost = sum(
    payments.filter((it) => recipients.closed.includes(it.recipient.Account?.uid)).map((it) => it.amount),
  );
  return { state, why, burned: CloseAccount ? state.available - feeOf(client.network, request) : lost };
}

/**
 * The error for an order that would destroy money. With a vote it may still be executed, which NotPossible would deny.
 * @param {Client} client @param {import("./reader.js").Latest} state @param {any} request @param {string} why
 */
async function refusalOf(client, state, request, why) {
  const hash = await client.network.hashOf(request);
  const hasVote = (/** @type {any[]} */ states) => states.some((it) => it?.pending === hash);
  if (!hasVote(state.states) && !hasVote(await client.states(state.account))) return new NotPossible(why);
  const refused = new Refused({ PreviousRequestPending: { pending: request } });
  refused.message =
    `${why}. A validator has voted for the order, so it may still be executed: cancel it with a Skip, or complete it ` +
    "with the burn option";
  return refused;
}

/** @param {Group} group @param {Key} key @param {string} account */
function requireMember(group, key, account) {
  if (!group.keys.includes(key.publicKey))
    throw new NotPossible(`key ${key.publicKey} is not a member of the group of account ${account}`);
}
