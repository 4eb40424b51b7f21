// @ts-check
// Tags: a last payment that burns one unit, with a random memo. Two copies of a key that make equal payments at one moment
// would otherwise sign the same request, which both report as done and which pays once.

import { randomHex } from "./bytes.js";
import { feeOf } from "./rules.js";
import { paymentsMax } from "./validity.js";

const tagBytes = 8;

/** A transfer with a new tag; any other operation unchanged. @param {any} operation */
export function withTag(operation) {
  const payments = operation.Transfer?.payments;
  if (!payments) return operation;
  if (payments.length < 1 || payments.length >= paymentsMax)
    throw new RangeError(`a tagged transfer must have 1 to ${paymentsMax - 1} payments, not ${payments.length}`);
  const memo = randomHex(tagBytes);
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

/** The fee as people count it: with the units that tags burn. @param {import("./network.js").Network} network @param {any} request */
export function feeWithTags(network, request) {
  const payments = request.operation.Transfer?.payments ?? [];
  return feeOf(network, request) + BigInt(payments.length - withoutTag(payments).length);
}
