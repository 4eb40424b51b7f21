// @ts-check
// Whether a checkout is open, paid or expired. Pure. Everything that offers a payment follows this one state.

import { sum } from "../../sdk/rules.js";
import { isCovered, isExpired } from "../wallet/links.js";

/**
 * Verified payments with the link's recipient and memo. `earlier` ones preceded the page load, at an unknown time.
 * `punctual` ones followed it, before the link expired. `own` ones were made on this page.
 * @typedef {import("./credit_checks.js").Arrival} Arrival
 * @typedef {{ earlier: Arrival[], punctual: Arrival[], own: Arrival[] }} Payments
 * @typedef {"open" | "paid" | "expired"} State
 */

/** Each payment once, although several sources may report it. @param {...Arrival[]} lists */
export const distinct = (...lists) => [...new Map(lists.flat().map((it) => [it.id, it])).values()];

/** @param {Arrival[]} payments */
export const totalOf = (payments) => sum(payments.map((it) => it.amount));

/**
 * Only an invoice is paid once, by any payer. Another link may have gone to many people, each of whom owes the amount.
 * @param {import("../wallet/links.js").PaymentLink} link @param {Payments} payments @param {number} nowMs
 * @returns {State}
 */
export function stateOf(link, { earlier, punctual, own }, nowMs) {
  const hasJustArrived = link.isInvoice && !!link.amount && totalOf(punctual) >= link.amount;
  if (own.length > 0 || hasJustArrived || isCovered(link, totalOf(distinct(earlier, punctual)))) return "paid";
  return isExpired(link, nowMs) ? "expired" : "open";
}
