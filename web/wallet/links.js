// @ts-check
// Payment links. Pure. Anyone can write a link, so nothing in one is verified.
//
// RECIPIENT is a checked or deposit address, a bare account ID, or "key:" and a public key. UNITS are base units on every network.
//
//   #pay=RECIPIENT[&amount=UNITS][&memo=TEXT][&from=ACCOUNT][&invoice=ID][&expires=UNIX_SECONDS][&label=TEXT][&description=TEXT]
//       [&return=URL]

import { parseAmount, readKey } from "../../sdk/index.js";
import { depositMemoBytesMax } from "../../sdk/protocol/payees.js";
import { withoutHidden } from "../plain_text.js";

/**
 * `to` and `memo` are the link's exact text; the payment form validates them. `fragment`: the whole link.
 * @typedef {{ to: string, amount: bigint | null, memo: string, from: string, isInvoice: boolean,
 *             expiresMs: number | null, label: string, description: string, returnUrl: URL | null, fragment: string }} PaymentLink
 */

const memoBytesMax = 64;
const labelLengthMax = 80;
const descriptionLengthMax = 200;

/** Throws RangeError for a damaged or ambiguous link. @param {URLSearchParams} params @returns {PaymentLink} */
export function readLink(params) {
  const value = (/** @type {string} */ name) => {
    if (new Set(params.getAll(name)).size > 1)
      throw new RangeError(`this payment link has more than one “${name}”; ask the recipient for a new link`);
    return params.get(name) ?? "";
  };
  if ([...params.keys()].some((name) => name.startsWith("amp;")))
    throw new RangeError("this payment link has passed through HTML, which has changed each “&”; ask for a new link");
  // A link that ends a sentence may have been opened with its full stop.
  const bare = (/** @type {string} */ name) =>
    value(name)
      .trim()
      .replace(/(?<=\w)\.$/, "");
  const expires = bare("expires");
  if (params.has("expires") && !/^[0-9]{1,12}$/.test(expires))
    throw new RangeError("this payment link has an invalid expiry time; ask the recipient for a new link");
  return {
    to: bare("pay"),
    amount: unitsOf(bare("amount")),
    memo: value("memo"),
    from: value("from"),
    isInvoice: !isKey(value("pay")) && (params.has("invoice") || params.has("expires")),
    expiresMs: expires === "" ? null : Number(expires) * 1000,
    label: displayable(value("label"), labelLengthMax),
    description: displayable(value("description"), descriptionLengthMax),
    returnUrl: webUrl(value("return")),
    fragment: params.toString(),
  };
}

/** A link's amount never means coins, so the network's currency has no part in it. @param {string} text */
function unitsOf(text) {
  try {
    return text === "" ? null : parseAmount(text, null);
  } catch {
    throw new RangeError("this payment link’s amount is not a whole number of units; ask the recipient for a new link");
  }
}

/**
 * A pasted link without the quotes, brackets and punctuation of its sentence. A memo at its end stays whole, as when the link
 * is opened.
 * @param {string} text
 */
function unwrapped(text) {
  const inner = text.trim().replace(/^[<("“](?:(.*)[>)"”][.,;:!?]{0,3}$)?/, "$1");
  return /&memo=[^&]*$/.test(inner) ? inner : inner.replace(/[>)"”.,;:!?]{1,4}$/, "");
}

/** The fragment of a pasted payment link, without "#"; "" for any other text. @param {string} text */
export const linkIn = (text) => /^(?:[^#\s]*#)?(pay=.+)$/.exec(unwrapped(text))?.[1] ?? "";

/** The address or ID that a pasted link of this UI leads to. Any other text stays as it is. @param {string} text */
export function addressIn(text) {
  const found = /^(?:[^#\s]*#)?(?:pay|receive|contacts|shared|swap)=([^&]*)|^[^#\s]*#([0-9][^=]*)$/.exec(
    unwrapped(text),
  );
  const address = found ? (new URLSearchParams(`it=${found[1] ?? found[2]}`).get("it") ?? "") : text;
  if (found && isKey(address))
    throw new RangeError("this link pays a key, which has no address yet; pay it once, and save the new account");
  return address;
}

/** Null unless the text is the URL of a web page, without a user name that could pass for its host. @param {string} text */
function webUrl(text) {
  const url = URL.canParse(text) ? new URL(text) : null;
  return url && /^https?:$/.test(url.protocol) && !url.username && !url.password ? url : null;
}

/**
 * The fragment of a link, without "#".
 * @param {{ to: string, amount?: bigint | null, memo?: string, from?: string, expiresMs?: number | null,
 *           isInvoice?: boolean }} request
 */
export function writeLink({ to, amount = null, memo = "", from = "", expiresMs = null, isInvoice = false }) {
  const parts = [`pay=${to}`];
  if (amount !== null) parts.push(`amount=${amount}`);
  if (memo !== "") parts.push(`memo=${encodeURIComponent(memo).replace(/[.!)]$/, escaped)}`);
  if (from !== "") parts.push(`from=${from}`);
  if (isInvoice) parts.push("invoice=1");
  if (expiresMs !== null) parts.push(`expires=${Math.floor(expiresMs / 1000)}`);
  return parts.join("&");
}

/** Punctuation at the end of a link would pass for that of a sentence. @param {string} character */
const escaped = (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`;

/** Whether a recipient is meant as a public key: "key:KEY", or a checked key alone. @param {string} recipient */
export const isKey = (recipient) => /^(key:|[0-9a-f]{64})/i.test(recipient);

/** The public key of a recipient that `isKey`. Throws RangeError. @param {string} recipient */
export async function keyIn(recipient) {
  const text = recipient.replace(/^key:|[\s\p{QMark}`]/giu, "");
  const key = await readKey(text, "the key");
  if (/\p{Pd}|\u2212/u.test(text)) return key;
  throw new RangeError(
    "this key has no check characters, so one wrong digit would lose the money; ask its holder for the checked key, " +
      "which ends with a hyphen and four characters",
  );
}

/** @param {PaymentLink} link @param {number} nowMs */
export const isExpired = ({ expiresMs }, nowMs) => expiresMs !== null && nowMs >= expiresMs;

/**
 * The reference with which an invoice is paid, as in `zef wallet`.
 * @param {string} to a payee (addresses.js) @param {bigint} amount @param {string} memo
 */
export const invoiceReference = (to, amount, memo) => `invoice:${to}:${amount}:${memo}`;

/** Returns the memo, or throws RangeError if it does not fit into a payment. @param {string} memo @param {string} [payee] */
export function checkMemo(memo, payee = "") {
  const limit = payee.includes(".") ? depositMemoBytesMax : memoBytesMax;
  const { length } = new TextEncoder().encode(memo);
  if (length > limit) throw new RangeError(`the memo has ${length} bytes; shorten it to ${limit}`);
  return memo;
}

/** One bounded line, without control or direction characters. @param {string} text @param {number} lengthMax */
function displayable(text, lengthMax) {
  const characters = [...withoutHidden(text.replace(/\s+/g, " ")).trim()];
  return characters.slice(0, lengthMax).join("") + (characters.length > lengthMax ? "…" : "");
}
