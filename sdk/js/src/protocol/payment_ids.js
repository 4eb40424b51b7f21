// The ID of a payment, such as "pay_3/0/17_4_0": the paying account, the sequence number of its request, and the payment's
// position in that request, counting tags too. The funding of an opening has position 0.

import { isUid } from "./address.js";
import { paymentTo } from "./rules.js";
import { withoutTag } from "./tags.js";
import { paymentsMax } from "./validity.js";
/** @import { Payment, Request } from "../../index.js" */

/** @typedef {Pick<Request, "account" | "sequence_number" | "operation">} Paying */

/** @param {Paying} request @param {number} index */
export const paymentId = ({ account, sequence_number }, index) => `pay_${account}_${sequence_number}_${index}`;

/** The parts of an ID; null for any other text, so that one payment has one spelling. @param {string} text */
export function readPaymentId(text) {
  const [, account, number, index] = /^pay_([0-9/]+)_(0|[1-9][0-9]{0,19})_(0|[1-9][0-9]{0,2})$/.exec(text) ?? [];
  if (!account || !isUid(account) || BigInt(number) >= 2n ** 64n || Number(index) >= paymentsMax) return null;
  return { account, number: BigInt(number), index: Number(index) };
}

/** What a request pays, without tags, with each payment's ID. @param {Paying} request @returns {(Payment & { id: string })[]} */
export function identifiedPayments(request) {
  const { Transfer, OpenAccount } = request.operation;
  const all = OpenAccount?.funding ? [paymentTo(OpenAccount.new_id, OpenAccount.funding)] : (Transfer?.payments ?? []);
  const ordered = new Set(all.length > 0 ? withoutTag(all, request.account) : []);
  return all.flatMap((it, index) => (ordered.has(it) ? [{ ...it, id: paymentId(request, index) }] : []));
}

/** Adds the ID of the first payment to the result of a certified request. @template {{ request: any }} T @param {T} result @returns {T & { id?: string }} */
export function withId(result) {
  const [first] = identifiedPayments(result.request);
  return first ? { ...result, id: first.id } : result;
}
