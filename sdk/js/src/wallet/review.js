// What a member sees before approving an order. Nothing in the file is trusted: the owner, number, head and epoch come
// from the validators, a settlement's terms from its certificate, and the rest from the decoded request.

import { missingOf, writeOrder } from "../account/order_file.js";
import { amountInMessage, insufficientFunds } from "../foundation/amounts.js";
import { InvalidOrder } from "../foundation/errors.js";
import { handled } from "../foundation/overlap.js";
import { groupKey } from "../protocol/group.js";
import { epochOf } from "../protocol/network.js";
import { proves } from "../protocol/proofs.js";
import { confirmedRequests, creatorOf, newOwnerOf, priceOf, sum } from "../protocol/rules.js";
import { withoutTag } from "../protocol/tags.js";
import {
  whyNetworkId,
  whyNever,
  whyNoLock,
  whyNotClosing,
  whyNotDelegate,
  whyNotShared,
} from "../protocol/validity.js";
import { bringCredits } from "../quorum/catch_up.js";
import { Instance } from "../quorum/instance.js";
import { recipientsIn, unpayable, whyUnpayable } from "../quorum/recipients.js";
import { descriptionsIn, findDescription, findRecentDescription } from "./descriptions.js";
import { objection, Swaps } from "./swaps.js";
/** @import { Review, Warning } from "../../index.js" */
/** @import { Client } from "../account/client.js" */
/** @import { Order } from "../account/order_file.js" */
/** @import { Latest } from "../quorum/reader.js" */

/**
 * Throws InvalidOrder if the order contradicts the ledger.
 * @param {Client} client @param {Order} order @returns {Promise<Review>}
 */
export async function reviewOrder(client, order) {
  const { network } = client;
  const { request, group, approvals } = order;
  const look = client.confirmEpoch();
  const paid = handled(client.during(look, () => unpayable(client, recipientsIn(request.operation))));
  const state = await client.during(look, () => verifiedState(client, order));
  const { LockInto } = request.operation;
  const instance = LockInto ? await Instance.find(client, LockInto.instance) : null;
  if (instance && !(await proves(network, order.start))) throw new InvalidOrder('no quorum certified its "start"');
  const key = newOwnerOf(request);
  // No approval covers the file's `newGroup`, so a file may lack it.
  const isSearchable = key !== undefined && request.sequence_number <= state.next;
  const newGroup = order.newGroup ?? (isSearchable ? await findRecentDescription(client, key, request) : null);
  /** @type {Review} */
  const review = {
    order: writeOrder(network, order),
    request,
    hash: await network.hashOf(request),
    account: request.account,
    group,
    approvedBy: group.keys.filter((_, member) => approvals.some((it) => it.member === member)),
    missing: missingOf(order),
    status: await statusOf(client, request, state, instance),
    objection: "",
    warnings: [],
    ...priceOf(network, request, instance?.terms),
    balance: state.balance,
    ...paymentsOf(request),
    newOwner: key === undefined ? null : { key, group: newGroup },
    settlement: instance ? await new Swaps(client).inspect(instance.uid) : null,
  };
  const operation = `operation ${request.sequence_number} of account ${request.account}`;
  if (review.status === "executed") review.objection = `this order has already been executed, as ${operation}`;
  if (review.status === "superseded") review.objection = `another request became ${operation}; propose this one again`;
  if (review.status !== "open") return review;
  const recipients = await (instance ? unpayable(client, recipientsIn(instance.request.operation)) : paid);
  const burns = whyNotClosing(request) || whyUnpayable(recipients);
  const unfit =
    LockInto && review.settlement
      ? objection(review.settlement, request.account) || whyNotDelegate(request.account, group, LockInto.delegate)
      : "";
  // Validators prepare no other request beside a begun one, so refusing it would prevent no loss and block the account.
  const isLocked = review.settlement?.parties.some((it) => it.account === request.account && it.locked);
  // One validator's lock can block the account while another is offline, but its word alone excuses no loss.
  const isHeld = state.states.some((it) => it?.pending === review.hash) && !isLocked;
  const isBegun = isHeld && state.pending === review.hash;
  review.objection =
    (await whyNotNow(client, review, state)) ||
    whyNetworkId(network, [key, ...(newGroup?.keys ?? []), ...(review.describes?.keys ?? [])]) ||
    whyNever(network, request) ||
    whyNoLock(request, instance?.request) ||
    whyNotShared(request, instance?.terms) ||
    (isBegun ? "" : burns) ||
    (await whyHarmful(client, review, state)) ||
    (isHeld ? "" : unfit);
  review.warnings = [...effectWarnings(client, review), ...timingWarnings(client, review, state)];
  if ((isBegun && burns) || (isHeld && unfit)) {
    const text = `A validator is committed to this order, so account ${request.account} may be unable to do anything else until it is completed.`;
    review.warnings.push({ kind: "begun", text: `${text} However, ${burns || unfit}.` });
  }
  if (!order.attempt && review.missing > 0 && approvals.length > 0) {
    const text = "An earlier release wrote this file, so the members who have approved it must do so again.";
    review.warnings.push({ kind: "earlier-format", text });
  }
  return review;
}

/** The account's state. Unless the order's number is used, the group owns it. @param {Client} client @param {Order} order */
async function verifiedState(client, { request, group }) {
  const { account, epoch, sequence_number, previous } = request;
  if (epoch > client.network.epoch)
    throw new InvalidOrder(`it names epoch ${epoch}, but the newest epoch is ${client.network.epoch}`);
  const state = await client.latest(account);
  if (state !== null && state.next > sequence_number) return state;
  if (!state?.owner) throw new InvalidOrder(`account ${account} is ${state?.closed ? "closed" : "not open"}`);
  if (state.owner !== (await groupKey(group))) throw new InvalidOrder(`its group does not own account ${account}`);
  if (state.next === sequence_number && state.head !== previous)
    throw new InvalidOrder(`its request does not continue the history of account ${account}`);
  return state;
}

/** @param {Client} client @param {any} request @param {Latest} state @param {Instance | null} instance */
async function statusOf(client, request, { next }, instance) {
  if (next <= request.sequence_number) return "open";
  const executed = (await client.certified(request.account, request.sequence_number)).request;
  const wanted = instance ? confirmedRequests(instance.terms, [request])[0] : request;
  return (await client.network.hashOf(executed)) === (await client.network.hashOf(wanted)) ? "executed" : "superseded";
}

/** A transfer's payments, apart from its tag, its stamp and one description. @param {any} request */
function paymentsOf({ account, operation }) {
  const all = operation.Transfer ? withoutTag(operation.Transfer.payments, account) : [];
  const [description] = descriptionsIn(all);
  return { payments: all.filter((it) => !description?.pieces.includes(it)), describes: description?.group ?? null };
}

/** Why the request cannot get votes at the account's position. @param {Client} client @param {Review} review @param {Latest} state */
async function whyNotNow(client, { request, hash }, { account, next, pending, states }) {
  if (request.sequence_number > next)
    return `the order is for operation ${request.sequence_number} of account ${account}; complete operation ${next} first`;
  // A request that fewer validators hold may still be the highest lock, which must be completed first.
  // A Skip recovers one whose file is lost.
  if (pending !== null && !states.some((it) => it?.pending === hash) && !("Skip" in request.operation))
    return `validators have voted for another request as operation ${next} of account ${account}; finish that one first`;
  // E6, E8: an order of an earlier epoch gets votes if the account had not left that epoch before this number.
  const before = next > 0n ? { account, number: next - 1n } : creatorOf(account);
  if (before === null || (next > 0n && request.epoch === client.network.epoch)) return "";
  const found = await client.certified(before.account, before.number);
  const { value } = found.proof.certificate;
  const isOwn = (value.kind.Confirm ?? value.kind.Late)?.request.sequence_number === before.number;
  return request.epoch < (isOwn ? epochOf(value) : found.request.epoch)
    ? `the order names epoch ${request.epoch}, which account ${account} had already left; propose it again`
    : "";
}

/** Why the order would lose money, or cannot be paid for. @param {Client} client @param {Review} review @param {Latest} state */
async function whyHarmful(client, { cost, newOwner }, { account, available, next }) {
  if (cost > available && (await bringCredits(client, account)))
    available = (await client.latest(account))?.available ?? 0n;
  if (cost > available) return insufficientFunds(account, available, cost, client.network.currency);
  if (newOwner?.group && !(await findDescription(client, newOwner.key, { account, to: next })))
    return `the new group is not described in the history of account ${account}, so its members could lose the account`;
  return "";
}

/** @param {Client} client @param {Review} review @returns {Generator<Warning>} */
function* effectWarnings({ network }, { request, account, payments, newOwner }) {
  const shown = (/** @type {bigint} */ units) => amountInMessage(units, network.currency);
  const { LockInto, OpenAccount } = request.operation;
  const given = OpenAccount?.new_id ?? account;
  if (newOwner && !newOwner.group)
    yield { kind: "single-key", text: `The single key ${newOwner.key} gets full control of account ${given}.` };
  if (newOwner?.group && 2 * newOwner.group.threshold <= newOwner.group.keys.length) {
    const { threshold, keys } = newOwner.group;
    const text = `Any ${threshold} of the ${keys.length} new members, which is no majority, can empty account ${given}.`;
    yield { kind: "weak-group", text };
  }
  const burned = sum(payments.filter((it) => it.recipient.Burn).map((it) => it.amount));
  if (burned > 0n) yield { kind: "burn", text: `An amount of ${shown(burned)} is burned: no account receives it.` };
  if (LockInto) {
    const text = `Account ${account} stays locked until the settlement is decided. The single key ${LockInto.delegate} can confirm or abort it, but cannot change its payments.`;
    yield { kind: "delegate", text };
  }
}

/** @param {Client} client @param {Review} review @param {Latest} state @returns {Generator<Warning>} */
function* timingWarnings({ network }, { request, hash }, { next, states }) {
  if (request.epoch < network.epoch)
    yield { kind: "earlier-epoch", text: `The order was proposed in epoch ${request.epoch}, whose fees it pays.` };
  if (states.some((it) => it?.next === next && it.pending !== null && it.pending !== hash))
    yield { kind: "rival", text: `A validator reports a vote for another request as operation ${next}.` };
}
