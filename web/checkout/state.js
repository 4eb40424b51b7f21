// @ts-check
// What follows for a payment link from the ledger's evidence. Pure. Every part of the checkout shows this one result.
//
// The ledger has payments and refunds, but no times and no cancellations. "open" therefore means only that nothing known
// speaks against a payment, and "late" that nothing known shows a payment to be in time.

import { sum } from "../../sdk/protocol/rules.js";
import { isExpired } from "../wallet/links.js";

/**
 * A final payment with the link's recipient and memo. It arrived between `afterMs` and `byMs`, as far as this tab saw.
 * `statedMs` is the payer's word. `follows`: the `paid` of the link that was open when this tab saw it arrive.
 * `isOfLink`: this wallet made it from this very link, and not only with its memo.
 * @typedef {{ id: string, amount: bigint, statedMs?: number | null, afterMs?: number, byMs?: number, follows?: string,
 *             isOfLink?: boolean }} Payment
 *
 * Money that the recipient has sent back. `fee` is what it deducted from that.
 * @typedef {{ id: string, amount: bigint, fee: bigint }} Return
 *
 * `own` has this wallet's final payments of this link, which the recipient may not have yet. `isPending`: it has an unfinished one.
 * `sent` has its payments with the recipient and the memo, which may precede the link. `searched`: see ledger.js.
 * @typedef {{ payments: Payment[], returns: Return[], own: Payment[], sent: Payment[], isPending: boolean,
 *             searched: string }} Evidence
 *
 * @typedef {"open" | "pending" | "paid" | "late" | "refunded" | "expired" | "unclear"} State
 * @typedef {ReturnType<typeof standingOf>} Standing
 */

const sumsMax = 4096;

/** @param {{ amount: bigint }[]} transfers */
export const totalOf = (transfers) => sum(transfers.map((it) => it.amount));

/**
 * Only an invoice is paid once, by any payer. Another link may have gone to many people, each of whom owes the amount.
 * In the result, `kept` is what the recipient has not sent back, and `due` is null if the link has no amount, or if
 * the evidence does not tell it.
 * @param {Pick<import("./view.js").Invoice, "link" | "paidBefore">} invoice @param {Evidence} evidence @param {number} nowMs
 */
export function standingOf({ link, paidBefore }, evidence, nowMs) {
  const { own, sent, returns, isPending } = evidence;
  const isOwn = (/** @type {Payment} */ { id }) => own.some((it) => it.id === id);
  const payments = [...new Map([...sent, ...own, ...evidence.payments].map((it) => [it.id, it])).values()];
  payments.sort((a, b) => (a.statedMs ?? Infinity) - (b.statedMs ?? Infinity) || 0);
  // The payers' times cannot tell which payments preceded the link, so as many count as fit into its `paid`.
  const mayPrecede = payments.filter((it) => !isOwn(it) && it.follows !== String(paidBefore));
  const part = partWithin(mayPrecede, paidBefore);
  // A payment that seemed to follow the link may have been the shop's `paid`, which this page saw late.
  const unsure = payments.filter(({ id }) => !own.some((it) => it.id === id && it.isOfLink));
  const isDoubtful = part !== paidBefore && partWithin(unsure, paidBefore) === paidBefore;
  const earlier = isDoubtful ? paidBefore : (part ?? paidBefore);
  const price = link.isInvoice && link.amount !== null ? link.amount + earlier : null;
  const paid = totalOf(payments);
  const kept = paid - sum(returns.map((it) => it.amount + it.fee));

  // The shop may have counted payments that the search does not find: with another memo, or beside an old one of this wallet.
  const hasOld =
    evidence.searched !== "all" && payments.some((it) => !it.afterMs && sent.some(({ id }) => id === it.id));
  const isClear =
    price === null || ((part === 0n || part === paidBefore) && !isDoubtful && !(hasOld && paid > earlier));

  const settles = (/** @type {Payment[]} */ some) => (price === null ? some.some(isOwn) : totalOf(some) >= price);
  /** @returns {State} */
  const stateOf = () => {
    if (returns.length > 0 && kept < (price ?? paid)) return "refunded";
    if (settles(payments.filter((it) => isInTime(link, it, isOwn(it))))) return "paid";
    if (settles(payments)) return "late";
    if (isPending) return "pending";
    if (isExpired(link, nowMs)) return "expired";
    return isClear ? "open" : "unclear";
  };
  const due = price === null ? link.amount : price > paid ? price - paid : 0n;
  return {
    state: stateOf(),
    payments,
    returns,
    paid,
    kept,
    excess: price !== null && paid > price ? paid - price : 0n,
    due: isClear || due === 0n ? due : null,
  };
}

/** The largest sum of some of the payments that fits into `limit`; null if there are too many to try. @param {Payment[]} payments @param {bigint} limit */
function partWithin(payments, limit) {
  const sums = new Set([0n]);
  for (const { amount } of payments.toSorted((a, b) => Number(b.amount - a.amount))) {
    for (const it of [...sums]) if (it + amount <= limit) sums.add(it + amount);
    if (sums.has(limit)) return limit;
    if (sums.size > sumsMax) return null;
  }
  return [...sums].reduce((a, b) => (a > b ? a : b));
}

/**
 * What this tab saw counts first, and then the payer's word. This wallet signs no payment of an expired link.
 * @param {import("../wallet/links.js").PaymentLink} link @param {Payment} payment @param {boolean} isOwn
 */
function isInTime(link, { afterMs = 0, byMs = Infinity, statedMs = null }, isOwn) {
  if (!isExpired(link, byMs)) return true;
  if (isExpired(link, afterMs)) return false;
  return statedMs === null ? isOwn : !isExpired(link, statedMs);
}
