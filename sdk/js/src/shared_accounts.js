// @ts-check
// Shared accounts, which a group of keys owns (docs/develop/shared-accounts.md). Any signing call with `proposeTo` returns
// an order file. Members review and approve it, and any holder of enough approvals submits it.

import { readAddress } from "./address.js";
import { insufficientFunds } from "./amounts.js";
import { completeOrder, pendingOrders } from "./copies.js";
import { describeGroup, findDescription } from "./descriptions.js";
import { AlreadyApproved, FeeTooHigh, InvalidOrder, NotPossible, Refused, Unavailable } from "./errors.js";
import { groupKey, groupOrder, makeGroup, signApproval } from "./group.js";
import { checkOptions, onceOptions, signingOf, signingOptions } from "./options.js";
import { isSameOrder, merged, missingOf, readOrder, writeOrder } from "./order_file.js";
import { recipientsOf, reviewOrder, whyBurns } from "./review.js";
import { creatorOf, feeOf, sum } from "./rules.js";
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

const recentRequests = 64n; // searched for a description before another one is paid for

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
    const to = giving.request.sequence_number;
    const from = to > recentRequests ? to - recentRequests : 0n;
    if (await findDescription(client, await groupKey(group), { account, from, to })) {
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
   * Reviews an order and adds a member's approval, which `save` stores before it is returned (S6). `load` returns what
   * `save` last stored for an account. Approvals die with their sequence number, so one order per account is enough.
   * @param {{ order: OrderFile, key: Key, load: (account: string) => unknown,
   *           save: (order: string, account: string) => unknown, instead?: boolean, burn?: boolean,
   *           feeMax?: bigint | number }} wish
   * @returns {Promise<{ order: string, missing: number }>}
   */
  async approve(wish) {
    checkOptions(wish, ["feeMax", "instead"], ["dryRun"]);
    const { key, load, save, instead = false, feeMax } = wish;
    if (typeof load !== "function" || typeof save !== "function")
      throw new TypeError("the load and save options are required: a member approves one request per sequence number");
    const { client } = this;
    const { network } = client;
    const order = await readOrder(network, wish.order);
    const { request, group } = order;
    requireMember(group, key, request.account);
    return client.inTurn(request.account, async () => {
      const { review, state } = await reviewOrder(client, order, wish.burn);
      if (review.objection) throw new NotPossible(review.objection);
      if (feeMax !== undefined && review.fee > BigInt(feeMax))
        throw new FeeTooHigh(review.fee, BigInt(feeMax), this.client.network.currency);
      const earlier = await this.#approvedAt(request, await load(request.account));
      const isRepeated = earlier !== null && isSameOrder(earlier, order);
      if (!instead && earlier && !isRepeated) throw new AlreadyApproved(request, writeOrder(network, earlier));
      if (!instead && review.warnings.some((it) => it.kind === "rival")) await this.#refuseRival(order, state, key);
      const own = { ...order, approvals: [await signApproval(network, group, request, key)] };
      const approved = merged(isRepeated ? merged(order, earlier) : order, own);
      const text = writeOrder(network, approved);
      await save(text, request.account);
      return { order: text, missing: missingOf(approved) };
    });
  }

  /** The saved order, if it is for this request's number. @param {any} request @param {unknown} saved */
  async #approvedAt({ account, sequence_number }, saved) {
    if (saved === null || saved === undefined) return null;
    const earlier = await readOrder(this.client.network, /** @type {OrderFile} */ (saved)).catch((cause) => {
      throw new Error(`the saved approval for account ${account} is damaged; restore it before approving`, { cause });
    });
    const { request } = earlier;
    if (request.account !== account)
      throw new TypeError(`load("${account}") returned an order of account ${request.account}; store one per account`);
    if (request.sequence_number > sequence_number)
      throw new NotPossible(`account ${account} is past operation ${sequence_number}: a later one is approved here`);
    return request.sequence_number === sequence_number ? earlier : null;
  }

  /**
   * Throws AlreadyApproved if a validator holds another complete order. That also protects a member who lost the saved one.
   * @param {Order} order @param {import("./reader.js").Latest} state @param {Key} key
   */
  async #refuseRival(order, state, key) {
    for (const { request, approved, proof } of await pendingOrders(this.client, state, key, order.group)) {
      const rival = { request, ...approved, start: proof, newGroup: null };
      if (!isSameOrder(rival, order)) throw new AlreadyApproved(request, writeOrder(this.client.network, rival));
    }
  }

  /**
   * Submits an order that has enough approvals. Idempotent, and throws as Client.finish does.
   * @param {OrderFile} file @param {Key} [key] a member's, to finish another order that has claimed the number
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
    return this.#complete(await groupOrder(order), key, burn === true);
  }

  /**
   * Completes an order, unless it would destroy money and can still be cancelled.
   * @param {any} order @param {Key | undefined} key @param {boolean} mayBurn @returns {Promise<Finished>}
   */
  async #complete(order, key, mayBurn) {
    const { client } = this;
    const { request } = order;
    const loss = await lossOf(client, request).catch((error) => (mayBurn ? null : Promise.reject(error)));
    if (loss && !mayBurn && !loss.state.blocked) throw await refusalOf(client, loss.state, request, loss.why);
    const finished = await completeOrder(client, order, key);
    return loss?.burned ? { ...finished, burned: loss.burned } : finished;
  }

  /**
   * Completes the order that other members submitted and left unfinished, without new approvals (S4). null: there is none.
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
    const [order] = await pendingOrders(client, state, wish.key, group);
    if (order) return this.#complete(order, wish.key, wish.burn === true || state.blocked);
    if (state.pending !== null && (await client.latest(account))?.next === state.next)
      throw new Unavailable(`no validator returned the pending order of account ${account}; retry later`);
    return null;
  }
}

/** What executing a request would destroy now; null: nothing. @param {Client} client @param {any} request */
async function lossOf(client, request) {
  const { CloseAccount, LockInto, Transfer } = request.operation;
  const settlement = LockInto ? await new Swaps(client).inspect(LockInto.instance) : null;
  const [state, recipients] = await Promise.all([
    client.readFresh(request.account, CloseAccount ? "credits" : "operations"),
    recipientsOf(client, request, settlement),
  ]);
  if (state === null || state.next !== request.sequence_number) return null;
  const why =
    whyBurns(client.network, request, state, recipients) || (settlement && whyLost(settlement, request.account));
  if (!why) return null;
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
