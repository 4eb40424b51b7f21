// The keys and links of cheques. Pure. A link is a secret, so no error quotes one.
//
//   link  BASE#cheque=UID&key=HEX(seed)&network=HEX(first 8 bytes of NetworkId)
//   seed  m/5915974'/1'/a'/b'/c'/d'/variant', where a to d are the first four 32-bit words of
//         SHA-256(NetworkId ‖ "Cheque::" ‖ BCS(UID)), each without its top bit
//
// A key is bound to one UID of one network, so no copy or restored backup of a wallet can use it twice. The random variant
// keeps two copies from signing the same request, which would give one cheque to two people.

import { encode } from "../foundation/bcs.js";
import { checkBytes, fromHex, join, toHex, utf8 } from "../foundation/bytes.js";
import { InvalidAddress, readAddress } from "../protocol/address.js";
import { childOf, Key, nodeOf } from "../protocol/keys.js";
import { sha256 } from "../protocol/network.js";
import { Uid } from "../protocol/types.js";
/** @import { Identified } from "../protocol/address.js" */

export const variantCount = 256;
const purpose = 1;
const linkPattern = /cheque=([^&=]*)&key=([0-9a-f]{64})&network=([0-9a-f]{16})(?![0-9a-z])/g;
const pastedLengthMax = 64 * 1024; // of a message that contains a link
const networkDigits = 16;

/** The branch of a recovery phrase from which its cheques' keys derive. It controls no other account. */
export class Chequebook {
  /** @param {Uint8Array} node the branch's secret and chain code */
  constructor(node) {
    if (node.length !== 64) throw new RangeError("a chequebook’s node must be 64 bytes long");
    checkBytes(node, "a chequebook’s node");
    this.node = node;
  }

  /** @param {string} phrase */
  static async fromPhrase(phrase) {
    return new Chequebook(await nodeOf(phrase, purpose));
  }
}

/**
 * Returns a function that derives the seeds of one cheque, by variant.
 * @param {Chequebook} chequebook @param {Identified} network @param {string} cheque
 */
export async function seedsOfCheque(chequebook, network, cheque) {
  const hash = new DataView((await sha256(join(fromHex(network.id), utf8("Cheque::"), encode(Uid, cheque)))).buffer);
  let node = new Uint8Array(chequebook.node);
  for (const offset of [0, 4, 8, 12]) node = await childOf(node, hash.getUint32(offset) % 2 ** 31);
  return async (/** @type {number} */ variant) => (await childOf(node, variant)).slice(0, 32);
}

/** @param {Identified} network @param {string} cheque @param {Uint8Array} seed @param {string} base a web wallet's URL, or "" */
export const writeChequeLink = (network, cheque, seed, base) =>
  `${base.split("#")[0]}#cheque=${cheque}&key=${toHex(seed)}&network=${network.id.slice(0, networkDigits)}`;

/**
 * Returns a filter for one account's requests, in order, that passes those worth the 256 keys that `linkIn` derives. A cheque's
 * key is unknown before its opening, so an owner passes only where it first appears.
 */
export function chequeFilter() {
  const owners = new Set();
  return (/** @type {import("../../index.js").Request} */ { operation: { OpenAccount: opening } }) => {
    if (!opening?.funding || owners.has(opening.new_owner)) return false;
    owners.add(opening.new_owner);
    return true;
  };
}

/**
 * The link of the cheque that a request opens; null if the chequebook has not written it.
 * @param {Identified} network @param {Chequebook} chequebook @param {import("../../index.js").Request} request @param {string} base
 */
export async function linkIn(network, chequebook, { operation: { OpenAccount: opening } }, base) {
  if (!opening?.funding) return null;
  const seedOf = await seedsOfCheque(chequebook, network, opening.new_id);
  for (let variant = 0; variant < variantCount; ++variant) {
    const seed = await seedOf(variant);
    if ((await Key.fromSeed(seed)).publicKey === opening.new_owner)
      return writeChequeLink(network, opening.new_id, seed, base);
  }
  return null;
}

/**
 * Finds a link or its fragment in pasted text. Throws RangeError if it is damaged or for another network.
 * @param {Identified} network @param {string} link @returns {Promise<{ cheque: string, key: Key }>}
 */
export async function readChequeLink(network, link) {
  if (typeof link !== "string") throw new TypeError(`a cheque link must be a string, not ${typeof link}`);
  if (link.length > pastedLengthMax)
    throw new RangeError(`this text has more than ${pastedLengthMax} characters; give only the cheque link`);
  const matches = [...link.toLowerCase().matchAll(linkPattern)];
  if (matches.length === 0) throw damagedLink("a link has the form URL#cheque=…&key=…&network=…, on one line");
  const links = new Set(matches.map(([whole]) => whole.replaceAll("%2f", "/")));
  if (links.size > 1) throw new RangeError("this text has several cheque links; give one at a time");
  const [, cheque, seed, id] = matches[0];
  const own = network.id.slice(0, networkDigits);
  if (id !== own)
    throw new RangeError(`this cheque is for network ${id}, not for ${own}; open it in a wallet of that network`);
  const uid = await readAddress(network, cheque.replaceAll("%2f", "/")).catch((error) => {
    throw error instanceof InvalidAddress ? damagedLink("its ID is invalid") : error;
  });
  return { cheque: uid, key: await Key.fromSeed(fromHex(seed)) };
}

/** @param {string} why */
export const damagedLink = (why) => new RangeError(`this cheque link is damaged: ${why}; ask for the whole link again`);
