// @ts-check
// Finds what the recipient of a link has sent back. The memos are those of src/services/shop/invoice.h.

import { toHex, utf8 } from "../../sdk/foundation/bytes.js";
import { readPayment, withoutTag } from "../../sdk/index.js";
import { wholeHistory } from "../../sdk/quorum/history.js";
import { feeWithTags } from "../fees.js";

/** @typedef {import("./state.js").Return} Return */

const operationsSearched = 1024n;
const memoBytesMax = 64;
const digestDigits = 32;
const prefixes = { refund: "Refund: ", unmatched: "Return: ", excess: "Excess: " };

const hexOf = (/** @type {string} */ text) => toHex(utf8(text));

/** In hexadecimal. A subject that does not fit is hashed. @param {string} prefix @param {string} subject */
export async function memoAbout(prefix, subject) {
  if (utf8(prefix + subject).length <= memoBytesMax) return hexOf(prefix + subject);
  const digest = new Uint8Array(await crypto.subtle.digest("SHA-256", utf8(subject)));
  return hexOf(prefix + toHex(digest).slice(0, digestDigits));
}

export class Returns {
  /** Whether the search began with the account's first operation. */
  isWhole = false;
  /** @type {(Return & { memo: string })[]} those of all invoices */
  #all = [];
  /** @type {bigint | null} */
  #next = null;

  /** @param {any} client @param {string} account */
  constructor(client, account) {
    this.client = client;
    this.account = account;
  }

  /** Reads the account's new operations. */
  async update() {
    const next = (await this.client.recipient(this.account))?.next ?? 0n;
    const from = this.#next ?? (next > operationsSearched ? next - operationsSearched : 0n);
    if (next < from) return;
    for (const request of await wholeHistory(this.client, this.account, from, next)) this.#collect(request);
    this.isWhole ||= from === 0n;
    this.#next = next;
  }

  /** @param {string} reference the invoice's @param {string[]} paymentIds the shop's, of its payments @returns {Promise<Return[]>} */
  async of(reference, paymentIds) {
    const memos = await Promise.all([
      memoAbout(prefixes.refund, reference),
      ...paymentIds.flatMap((id) => [memoAbout(prefixes.unmatched, id), memoAbout(prefixes.excess, id)]),
    ]);
    return this.#all.filter((it) => memos.includes(it.memo));
  }

  /** @param {any} request */
  #collect(request) {
    const all = request.operation.Transfer?.payments;
    const payments = all ? withoutTag(all, this.account).filter((it) => it.recipient.Account) : [];
    for (const { amount, memo } of payments.map(readPayment)) {
      if (!Object.values(prefixes).some((it) => memo.startsWith(hexOf(it)))) continue;
      const isExcess = memo.startsWith(hexOf(prefixes.excess));
      const fee = isExcess ? feeWithTags(this.client.network, request) / BigInt(payments.length) : 0n;
      this.#all.push({ id: `${this.account}:${request.sequence_number}`, amount, fee, memo });
    }
  }
}
