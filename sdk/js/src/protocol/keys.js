// Keys of accounts, from a seed or from a wallet's recovery phrase. They stay in the platform's own cryptography
// (WebCrypto), which does not give them back.

import { checkBytes, join, utf8 } from "../foundation/bytes.js";
import { importSeed } from "./seeds.js";

const coin = 5915974;

export class Key {
  /** @param {CryptoKey} secret @param {string} publicKey */
  constructor(secret, publicKey) {
    this.secret = secret;
    this.publicKey = publicKey;
  }

  /** @param {Uint8Array} seed 32 bytes: the private key of RFC 8032 */
  static async fromSeed(seed) {
    if (seed.length !== 32) throw new RangeError("a seed must be 32 bytes long");
    checkBytes(seed, "a seed");
    const { secret, publicKey } = await importSeed(seed);
    return new Key(secret, publicKey);
  }

  /**
   * Key `number` of a wallet: m/5915974'/0'/number' of SLIP-0010, from a phrase of BIP-39. The words are taken as they are;
   * `readPhrase` validates them. Throws RangeError if there are none, or unless `number` is an integer in [0, 2^31).
   * @param {string} phrase @param {number} number
   */
  static async fromPhrase(phrase, number) {
    return (await Key.branch(phrase))(number);
  }

  /**
   * What makes the keys of a phrase, by number.
   * @param {string} phrase @returns {Promise<(number: number) => Promise<Key>>}
   */
  static async branch(phrase) {
    const wallet = await nodeOf(phrase, 0);
    return async (number) => Key.fromSeed((await childOf(wallet, number)).slice(0, 32));
  }

  /** @param {Uint8Array} message @returns {Promise<Uint8Array>} */
  async sign(message) {
    if (!(message instanceof ArrayBuffer)) checkBytes(message, "a message");
    return new Uint8Array(await crypto.subtle.sign("Ed25519", this.secret, new Uint8Array(message)));
  }
}

/** The secret and chain code at m/5915974'/purpose' of a phrase. @param {string} phrase @param {number} purpose */
export async function nodeOf(phrase, purpose) {
  const words = utf8(phrase.normalize("NFKD").trim().toLowerCase().split(/\s+/).join(" "));
  if (words.length === 0) throw new RangeError("the recovery phrase is empty");
  const password = await crypto.subtle.importKey("raw", words, "PBKDF2", false, ["deriveBits"]);
  const stretched = await crypto.subtle.deriveBits(
    { name: "PBKDF2", hash: "SHA-512", salt: utf8("mnemonic"), iterations: 2048 },
    password,
    512,
  );
  const master = await hmac(utf8("ed25519 seed"), new Uint8Array(stretched));
  return childOf(await childOf(master, coin), purpose);
}

/** @param {Uint8Array<ArrayBuffer>} key @param {Uint8Array<ArrayBuffer>} message */
async function hmac(key, message) {
  const imported = await crypto.subtle.importKey("raw", key, { name: "HMAC", hash: "SHA-512" }, false, ["sign"]);
  return new Uint8Array(await crypto.subtle.sign("HMAC", imported, message));
}

/** Hardened. @param {Uint8Array<ArrayBuffer>} node secret and chain code @param {number} number */
export function childOf(node, number) {
  // Of all texts, only "0" has ever given the right key.
  if (!(Number.isInteger(number) && number >= 0 && number < 2 ** 31) && /** @type {unknown} */ (number) !== "0")
    throw new RangeError(
      "a key’s number must be an integer from 0 to 2147483647; convert a text with Number(). An earlier release " +
        "derived another key from this value: use that release to move any funds",
    );
  const index = new Uint8Array(4);
  new DataView(index.buffer).setUint32(0, Number(number) + 2 ** 31);
  return hmac(node.slice(32), join(Uint8Array.of(0), node.slice(0, 32), index));
}
