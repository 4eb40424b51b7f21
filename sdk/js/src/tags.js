// @ts-check
// Tags: a last payment that burns one unit, with a random memo. Two copies of a key that make equal payments at one moment
// would otherwise sign the same request, which both report as done and which pays once.

import { randomHex } from "./bytes.js";
import { feeOf } from "./rules.js";
import { paymentsMax } from "./validity.js";

export const tagBytes = 8;

/** A random tag for an order file. Its three zero bytes tell the other members that it is not that of a reference. */
export const unreferencedTag = () => `000000${randomHex(tagBytes - 3)}`;

/** A transfer with a tag, by default a random one; any other operation unchanged. @param {any} operation */
export function withTag(operation, memo = randomHex(tagBytes)) {
  const payments = operation.Transfer?.payments;
  if (!payments) return operation;
  if (payments.length < 1 || payments.length >= paymentsMax)
    throw new RangeError(`a tagged transfer must have 1 to ${paymentsMax - 1} payments, not ${payments.length}`);
  return { Transfer: { payments: [...payments, { recipient: { Burn: {} }, amount: 1n, memo }] } };
}

/** @param {any} payment */
const isTag = ({ recipient, amount, memo }) => "Burn" in recipient && amount === 1n && memo.length === 2 * tagBytes;

/** Whether each payment is followed by its own tag, as in the batches of `zef wallet`. @param {any[]} payments */
const isBatch = (payments) =>
  payments.length >= 4 &&
  payments.length % 2 === 0 &&
  payments.every((it, i) => (i % 2 === 0 ? "Account" in it.recipient : isTag(it))) &&
  payments[1].memo !== payments[0].memo &&
  payments[1].memo !== payments[3].memo;

/** The payments of a transfer, without its tag or the tags of a batch. @param {any[]} payments @returns {any[]} */
export function withoutTag(payments) {
  if (isBatch(payments)) return payments.filter((_, i) => i % 2 === 0);
  return payments.length > 1 && isTag(payments.at(-1)) ? payments.slice(0, -1) : payments;
}

/**
 * The memo of each tag in an operation, with the payments that it identifies.
 * @param {any} operation @returns {{ tag: string, payments: any[] }[]}
 */
export function taggedParts(operation) {
  /** @type {any[]} */
  const payments = operation.Transfer?.payments ?? [];
  if (isBatch(payments))
    return withoutTag(payments).map((it, i) => ({ tag: payments[2 * i + 1].memo, payments: [it] }));
  const last = payments.at(-1);
  // An owner's burn has the memo of the other payments.
  const isTagged = payments.length > 1 && isTag(last) && last.memo !== payments[0].memo;
  return isTagged ? [{ tag: last.memo, payments: payments.slice(0, -1) }] : [];
}

/** The fee as people count it: with the units that tags burn. @param {import("./network.js").Network} network @param {any} request */
export function feeWithTags(network, request) {
  const payments = request.operation.Transfer?.payments ?? [];
  return feeOf(network, request) + BigInt(payments.length - withoutTag(payments).length);
}
