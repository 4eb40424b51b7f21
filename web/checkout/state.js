// @ts-check
// What follows for a payment link from the ledger's evidence. Pure. Every part of the checkout shows this one result.
//
// The ledger has payments and refunds, but no times and no cancellations. "open" therefore means only that nothing known
// speaks against a payment, and "late" that nothing known shows a payment to be in time.

import { sum } from "../../sdk/protocol/rules.js";
import { isExpired } from "../wallet/links.js";

/**
 * A final payment with the link's recipient and memo. It arrived between `afterMs` and `byMs`, as far as this tab saw.
 * `statedMs` is the payer's word.
 * @typedef {{ id: string, amount: bigint, statedMs?: number | null, afterMs?: number, byMs?: number }} Payment
 *
 * Money that the recipient has sent back. `fee` is what it deducted from that.
 * @typedef {{ id: string, amount: bigint, fee: bigint }} Return
 *
 * `own` has this wallet's final payments of this link, which the recipient may not have yet. `isPending`: it has an unfinished one.
 * @typedef {{ payments: Payment[], returns: Return[], own: Payment[], isPending: boolean }} Evidence
 *
 * @typedef {"open" | "pending" | "paid" | "late" | "refunded" | "expired"} State
 * @typedef {ReturnType<typeof standingOf>} Standing
 */

/** @param {{ amount: bigint }[]} transfers */
export const totalOf = (transfers) => sum(transfers.map((it) => it.amount));

/**
 * Only an invoice is paid once, by any payer. Another link may have gone to many people, each of whom owes the amount.
 * In the result, `kept` is what the recipient has not sent back, and `due` is null if the link has no amount.
 * @param {Pick<import("./view.js").Invoice, "link" | "paidBefore">} invoice @param {Evidence} evidence @param {number} nowMs
 */
export function standingOf({ link, paidBefore }, evidence, nowMs) {
  const { own, returns, isPending } = evidence;
  const isOwn = (/** @type {Payment} */ { id }) => own.some((it) => it.id === id);
  const payments = [...new Map([...own, ...evidence.payments].map((it) => [it.id, it])).values()];
  payments.sort((a, b) => (a.statedMs ?? Infinity) - (b.statedMs ?? Infinity) || 0);
  const others = payments.filter((it) => !isOwn(it));
  const earlier = partWithin(others, paidBefore);
  const price = link.isInvoice && link.amount !== null ? link.amount + earlier : null;
  const paid = totalOf(payments);
  const kept = paid - sum(returns.map((it) => it.amount + it.fee));

  const settles = (/** @type {Payment[]} */ some) => (price === null ? some.some(isOwn) : totalOf(some) >= price);
  /** @returns {State} */
  const stateOf = () => {
    if (returns.length > 0 && kept < (price ?? paid)) return "refunded";
    if (settles(payments.filter((it) => isInTime(link, it, isOwn(it))))) return "paid";
    if (settles(payments)) return "late";
    if (isPending) return "pending";
    return isExpired(link, nowMs) ? "expired" : "open";
  };
  return {
    state: stateOf(),
    payments,
    returns,
    paid,
    kept,
    excess: price !== null && paid > price ? paid - price : 0n,
    due: price === null ? link.amount : price > paid ? price - paid : 0n,
    // The shop may count payments with other memos too, and then nothing tells which of these preceded the link.
    isDueCertain: earlier === 0n || earlier === paidBefore,
  };
}

/** The sum of the oldest payments that fit into `limit`. @param {Payment[]} payments @param {bigint} limit */
const partWithin = (payments, limit) =>
  payments.reduce((part, { amount }) => (part + amount <= limit ? part + amount : part), 0n);

/**
 * What this tab saw counts first, and then the payer's word. This wallet signs no payment of an expired link.
 * @param {import("../wallet/links.js").PaymentLink} link @param {Payment} payment @param {boolean} isOwn
 */
function isInTime(link, { afterMs = 0, byMs = Infinity, statedMs = null }, isOwn) {
  if (!isExpired(link, byMs)) return true;
  if (isExpired(link, afterMs)) return false;
  return statedMs === null ? isOwn : !isExpired(link, statedMs);
}
