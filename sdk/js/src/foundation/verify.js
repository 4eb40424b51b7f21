// Signature verification (docs/reference/protocol.md, section 1). WebCrypto accepts points of small order, which
// validators reject, and one such signature among the votes invalidates a certificate.

import { areEqual, fromHex, toHex } from "./bytes.js";
import { nodeModule } from "./node.js";

// All that encodes such a point, or would if encodings were not exact; without the sign, which is the last bit.
const small = new Set([
  "0000000000000000000000000000000000000000000000000000000000000000",
  "0100000000000000000000000000000000000000000000000000000000000000",
  "26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05",
  "c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a",
  "ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
  "edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
  "eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
]);

/** @param {Uint8Array} point */
const isSmall = (point) => small.has(toHex(point.map((byte, i) => (i === 31 ? byte % 128 : byte))));

const p = 2n ** 255n - 19n;
export { p as fieldPrime };

/** Modulo p. @param {bigint} base @param {bigint} exponent */
export function power(base, exponent) {
  let result = 1n;
  for (; exponent > 0n; exponent >>= 1n, base = (base * base) % p) if (exponent & 1n) result = (result * base) % p;
  return result;
}

/**
 * Whether some signature can be valid for a key (R6): it encodes a point that is not of small order.
 * @param {string} publicKey
 */
export function isUsableKey(publicKey) {
  const key = fromHex(publicKey, 32);
  const y = BigInt.asUintN(255, BigInt(`0x${toHex(key.slice().reverse())}`));
  if (y >= p || isSmall(key)) return false;
  // The curve's equation gives x² = 121666 (y² − 1) / (121666 − 121665 y²). That is a square if the product of its two
  // parts is one, which Euler's criterion tells.
  const product = (121666n * (y * y - 1n) * (121666n - 121665n * y * y)) % p;
  return power((product + p) % p, (p - 1n) / 2n) === 1n;
}

const nodeCrypto = nodeModule("node:crypto");
const cachedMax = 256;

/** @typedef {(message: Uint8Array<ArrayBuffer>, signature: Uint8Array<ArrayBuffer>) => boolean | Promise<boolean>} Verifier */
/** @type {Map<string, Verifier>} by public key */
const verifiers = new Map();
/**
 * By signature. A validator signs many responses under one Merkle root.
 * @type {Map<string, { publicKey: string, message: Uint8Array, isValid: boolean | Promise<boolean> }>}
 */
const results = new Map();

/** @template T @param {Map<string, T>} cache @param {string} name @param {() => T} make */
function cached(cache, name, make) {
  const known = cache.get(name);
  if (known !== undefined) return known;
  const made = make();
  if (cache.size === cachedMax) cache.clear();
  cache.set(name, made);
  return made;
}

/** @param {string} publicKey @returns {Verifier} */
function verifierOf(publicKey) {
  const raw = fromHex(publicKey, 32);
  if (isSmall(raw)) return () => false;
  if (nodeCrypto) {
    const x = btoa(String.fromCharCode(...raw)).replaceAll("+", "-").replaceAll("/", "_").replace("=", "");
    const key = nodeCrypto.createPublicKey({ format: "jwk", key: { kty: "OKP", crv: "Ed25519", x } });
    return (message, signature) => nodeCrypto.verify(null, message, key, signature);
  }
  const importing = crypto.subtle.importKey("raw", raw, "Ed25519", false, ["verify"]);
  return async (message, signature) => crypto.subtle.verify("Ed25519", await importing, signature, message);
}

/** @param {string} publicKey @param {Uint8Array<ArrayBuffer>} message @param {string} signature @returns {Promise<boolean>} */
export async function verify(publicKey, message, signature) {
  const compute = () => {
    const signed = fromHex(signature, 64);
    return !isSmall(signed.subarray(0, 32)) && cached(verifiers, publicKey, () => verifierOf(publicKey))(message, signed);
  };
  const known = cached(results, signature, () => ({ publicKey, message: message.slice(), isValid: compute() }));
  return known.publicKey === publicKey && areEqual(known.message, message) ? known.isValid : compute();
}
