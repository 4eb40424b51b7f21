// Checked addresses such as "3/0/17-k7qm": a UID, a hyphen, and the check characters of
// NetworkId ‖ "Address::" ‖ BCS(UID). They catch mistakes, not forgeries. A deposit address such as "3/0/17.42-5zz7" also has
// a customer's number, and the check characters of NetworkId ‖ "Deposit::3/0/17.42". Only readPayee accepts one, so no
// caller can lose the number unawares.

import { encode } from "../foundation/bcs.js";
import { fromHex, join, utf8 } from "../foundation/bytes.js";
import { alphabet, checkCharacters, checkLength, hyphen, normaliseCheck } from "./check_characters.js";
import { payeeIn, payeeText } from "./payees.js";
import { Uid } from "./types.js";
/** @import { Payee } from "../../index.js" */

/** @typedef {{ id: string }} Identified a Network, or only its ID */

const echoedLengthMax = 40; // less than a key, in case a secret was pasted
const diagnosedLengthMax = 64; // of a UID whose neighbours are hashed: about 22 hashes for each character

/** A text is no address of this network. */
export class InvalidAddress extends RangeError {
  name = "InvalidAddress";

  /**
   * @param {"malformed" | "typo" | "network" | "mismatch" | "deposit"} reason "typo": one slip explains the check characters.
   *   "network": they fit another known network. "mismatch": neither is known. "deposit": a deposit address, where
   *   only an account can be used
   * @param {string} message
   */
  constructor(reason, message) {
    super(message);
    this.reason = reason;
  }
}

/** The checked address of an account. @param {Identified} network @param {string} uid */
export const addressOf = async (network, uid) => `${uid}-${await accountCheck(network, uid)}`;

/** The deposit address of one customer of an account. @param {Identified} network @param {string} uid @param {bigint | number} customer */
export async function depositAddress(network, uid, customer) {
  if (typeof customer !== "bigint" && !Number.isSafeInteger(customer))
    throw new TypeError("a customer's number must be a BigInt or a safe integer");
  const text = payeeText({ account: await readAddress(network, uid), customer: BigInt(customer) });
  if (!isPayee(text)) throw new RangeError(`a customer's number must be from 0 to 2 ** 64 - 1, not ${customer}`);
  return `${text}-${await checkOf(network, text)}`;
}

/**
 * The UID in a checked address or a bare UID. Throws InvalidAddress.
 * @param {Identified} network @param {string} text
 * @param {Identified[]} [otherNetworks] networks that the address may be meant for; they only improve the error
 * @returns {Promise<string>}
 */
export async function readAddress(network, text, otherNetworks = []) {
  const { account, customer } = await readPayee(network, text, otherNetworks);
  if (customer === null) return account;
  throw new InvalidAddress(
    "deposit",
    `“${text.trim()}” is a deposit address, which can only receive a transfer; an account's own address is needed here`,
  );
}

/**
 * The recipient in a deposit address, a checked address or a bare UID. Throws InvalidAddress.
 * @param {Identified} network @param {string} text @param {Identified[]} [otherNetworks] as for readAddress
 * @returns {Promise<Payee>}
 */
export async function readPayee(network, text, otherNetworks = []) {
  if (typeof text !== "string") throw new TypeError(`an address must be a string, not ${typeof text}`);
  const given = text.trim();
  const shown = `“${given.slice(0, echoedLengthMax)}${given.length > echoedLengthMax ? "…" : ""}”`;
  const [numbers, typed, ...rest] = given.split(hyphen);
  if (!isPayee(numbers) || rest.length > 0) {
    const isTooLarge = numbers.split(/[/.]/).some((it) => /^[0-9]{20,}$/.test(it) && BigInt(it) >= 2n ** 64n);
    const why = isTooLarge ? "a number does not fit into 64 bits" : "IDs look like 3, 3/0/17 or 3/0/17-k7qm";
    throw new InvalidAddress("malformed", `${shown} is not a valid ID; ${why}`);
  }
  const payee = payeeIn(numbers);
  if (typed === undefined && payee.customer === null) return payee;

  const check = normaliseCheck(typed ?? "");
  if (check.length !== checkLength || [...check].some((it) => !alphabet.includes(it)))
    throw new InvalidAddress(
      "malformed",
      `address ${shown} is cut or mistyped: ${checkLength} letters or digits, and no “u”, must follow the hyphen`,
    );
  if (check === (await checkOf(network, numbers))) return payee;

  for (const other of otherNetworks)
    if (check === (await checkOf(other, numbers)))
      throw new InvalidAddress(
        "network",
        `address ${shown} is for another network (${other.id.slice(0, 16)}); ask for an address on this one`,
      );
  if (await isOneSlipAway(network, numbers, check))
    throw new InvalidAddress("typo", `address ${shown} has a typing error; compare it with the original`);
  throw new InvalidAddress(
    "mismatch",
    `address ${shown} is for another network, or has several typing errors; compare it with the original`,
  );
}

/** @param {Identified} network @param {string} uid */
const accountCheck = ({ id }, uid) => checkCharacters(join(fromHex(id, 32), utf8("Address::"), encode(Uid, uid)));

/** @param {Identified} network @param {string} payee as `payeeText` returns it */
const checkOf = (network, payee) =>
  payee.includes(".")
    ? checkCharacters(join(fromHex(network.id, 32), utf8(`Deposit::${payee}`)))
    : accountCheck(network, payee);

/** Whether `payeeText` can return this text. @param {string} text */
function isPayee(text) {
  const [uid, customer = "0", ...rest] = text.split(".");
  return isUid(uid) && isUid(customer) && !customer.includes("/") && rest.length === 0;
}

/** @param {string} text */
export function isUid(text) {
  try {
    encode(Uid, text);
    return true;
  } catch {
    return false;
  }
}

/** Whether one slip turns a valid address into this one. @param {Identified} network @param {string} payee @param {string} check */
async function isOneSlipAway(network, payee, check) {
  if (slipsOf(check, alphabet).includes(await checkOf(network, payee))) return true;
  if (payee.length > diagnosedLengthMax) return false;
  const neighbours = slipsOf(payee, "0123456789/.").filter(isPayee);
  return (await Promise.all(neighbours.map((it) => checkOf(network, it)))).includes(check);
}

/** The texts with one character changed, added or dropped, or with two neighbours swapped. @param {string} text @param {string} characters */
function slipsOf(text, characters) {
  return [...Array(text.length + 1).keys()].flatMap((i) => {
    const [before, here, after] = [text.slice(0, i), text.charAt(i), text.slice(i + 1)];
    const replacements = [...characters].flatMap((it) => [it, it + here]);
    return [
      ...replacements.map((it) => before + it + after),
      before + after,
      before + after.charAt(0) + here + after.slice(1),
    ];
  });
}
