// References: a payment with one happens once, whichever client or copy of the key requests it. Its transfer ends with a
// tag that derives from the reference, exactly as in `zef wallet`:
//
//   tag = the first 8 bytes of SHA-256("zefchain-reference-1", network ID, BCS of the account, reference)
//
// `zef wallet` inverts the last bit for a transfer of the whole balance. Both forms count. The shop pays its key R
// under the reference "/R", so a search for either spelling also finds the other. It likewise finds composed and
// decomposed accents.
//
// Invariant: sequence number n is signed only after all requests below n were searched for the tag. At most one request
// is certified per number, so at most one certified request has the tag.

import { encode } from "../foundation/bcs.js";
import { fromHex, join, toHex, utf8 } from "../foundation/bytes.js";
import { NotPossible } from "../foundation/errors.js";
import { RecentMap } from "../foundation/recent_map.js";
import { sha256 } from "../protocol/network.js";
import { paymentId } from "../protocol/payment_ids.js";
import { readTransfer, tagBytes } from "../protocol/tags.js";
import { Uid } from "../protocol/types.js";
import { wholePagesOf } from "../quorum/history.js";

/** @typedef {{ next: bigint, numbers: Map<string, bigint> }} Index the tags of the requests below `next` */

const accountsMax = 256; // the least recently used index is dropped, and built again when it is needed

/** The `reference` option of a payment; undefined if it has none. @param {unknown} reference */
export function referenceOf(reference) {
  if (reference === undefined || reference === null) return undefined;
  if (typeof reference !== "string" || reference === "")
    throw new TypeError("option 'reference' must be a non-empty string");
  if (/\p{Surrogate}/u.test(reference)) throw new TypeError("option 'reference' is cut in the middle of a character");
  return reference;
}

/**
 * The memo of a reference's tag.
 * @param {import("../protocol/network.js").Network} network @param {string} account @param {string} reference
 */
export async function referenceTag(network, account, reference) {
  const hash = await sha256(join(utf8("zefchain-reference-1"), network.idBytes, encode(Uid, account), utf8(reference)));
  return toHex(hash.subarray(0, tagBytes));
}

/** The reference, and then its other spellings. @param {string} reference */
function spellingsOf(reference) {
  const forms = new Set([reference, reference.normalize("NFC"), reference.normalize("NFD")]);
  return [...forms].flatMap((it) => (it.startsWith("//") ? [it] : [it, it.startsWith("/") ? it.slice(1) : `/${it}`]));
}

/** What both forms of a tag have in common. @param {string} memo */
const keyOf = (memo) => toHex(fromHex(memo).map((byte, i) => (i === tagBytes - 1 ? byte & 0xfe : byte)));

/** The payments that each tag of a request identifies. @param {import("../../index.js").Request} request */
const taggedParts = ({ operation }) =>
  readTransfer(operation.Transfer?.payments ?? []).parts.flatMap(({ tag, payments }) =>
    tag ? [{ key: keyOf(tag), payments }] : [],
  );

/** The tags in the histories of the accounts that have paid with a reference. */
export class References {
  /** @type {Map<string, Index>} by account */
  #indexes = new RecentMap(accountsMax);

  /** @param {import("./client.js").Client} client */
  constructor(client) {
    this.client = client;
  }

  /**
   * The certified request that has made this payment, or null if none below `next` has its reference. Throws NotPossible
   * if the reference belongs to another payment, and Unavailable if the history has a gap.
   * @param {{ account: string, next: bigint }} state @param {string} reference @param {any} payment to an account
   * @returns {Promise<{ request: any, proof: any, id: string } | null>}
   */
  async find({ account, next }, reference, payment) {
    const { client } = this;
    const tags = await Promise.all(spellingsOf(reference).map((it) => referenceTag(client.network, account, it)));
    const keys = tags.map(keyOf);
    const [exact] = keys;
    const index = this.#indexes.get(account) ?? { next: 0n, numbers: new Map() };
    this.#indexes.set(account, index);
    // Validators show only what they have executed.
    if (index.next < next || keys.some((it) => index.numbers.has(it))) await client.deliveries.finish(account);
    await client.again(async () => {
      if (index.numbers.has(exact)) return;
      for await (const page of wholePagesOf(client, account, index.next, next)) {
        for (const request of page) add(index, request);
        if (index.numbers.has(exact)) return;
      }
    });
    const key = keys.find((it) => index.numbers.has(it)) ?? exact;
    const number = index.numbers.get(key);
    if (number === undefined) return null;
    const found = await client.certified(account, number);
    const [paid, ...others] = taggedParts(found.request).find((it) => it.key === key)?.payments ?? [];
    const isEqual =
      others.length === 0 &&
      paid?.recipient.Account?.uid === payment.recipient.Account.uid &&
      paid.amount === payment.amount &&
      paid.memo === payment.memo.toLowerCase();
    if (isEqual)
      return { ...found, id: paymentId(found.request, found.request.operation.Transfer.payments.indexOf(paid)) };
    throw new NotPossible(
      `the reference '${reference}' belongs to another payment, operation ${number} of account ${account}; ` +
        "use a new reference for a new payment",
    );
  }

  /** Records a request that this client has certified, which saves fetching it. @param {any} request */
  note(request) {
    const index = this.#indexes.get(request.account);
    if (index) add(index, request);
  }
}

/** Extends an index by its next request, and ignores any other. @param {Index} index @param {any} request */
function add(index, request) {
  if (request.sequence_number !== index.next) return;
  for (const { key } of taggedParts(request)) if (!index.numbers.has(key)) index.numbers.set(key, index.next);
  ++index.next;
}
