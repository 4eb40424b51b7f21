// Imports an Ed25519 seed into WebCrypto, as a key that cannot be read back.
//
// WebKitGTK refuses a PKCS #8 key whose seed starts with a zero byte, which is one of 256, but takes it as a JWK. A JWK needs
// the public key. X25519 yields that, apart from its sign, so that no secret passes through BigInt, whose timing varies.

import { fromHex, join, toHex } from "../foundation/bytes.js";
import { fieldPrime as p, power, verify } from "../foundation/verify.js";

// What PKCS #8 writes before the secret (RFC 8410).
const ed25519Prefix = fromHex("302e020100300506032b657004220420");
const x25519Prefix = fromHex("302e020100300506032b656e04220420");

/** @typedef {{ secret: CryptoKey, publicKey: string }} Imported */

/** @param {Uint8Array} seed 32 bytes @returns {Promise<Imported>} */
export async function importSeed(seed) {
  const whole = join(ed25519Prefix, seed);
  try {
    const readable = await crypto.subtle.importKey("pkcs8", whole, "Ed25519", true, ["sign"]);
    const { x } = await crypto.subtle.exportKey("jwk", readable);
    const secret = await crypto.subtle.importKey("pkcs8", whole, "Ed25519", false, ["sign"]);
    const raw = atob(String(x).replaceAll("-", "+").replaceAll("_", "/"));
    return { secret, publicKey: toHex(Uint8Array.from(raw, (c) => c.charCodeAt(0))) };
  } catch (error) {
    if (seed[0] !== 0) throw error;
    return importAsJwk(seed);
  }
}

/** Of the two possible public keys, takes the one that verifies the key's signature. @param {Uint8Array} seed @returns {Promise<Imported>} */
export async function importAsJwk(seed) {
  const y = await edwardsYOf(seed);
  const message = Uint8Array.of(0);
  for (const sign of [0n, 1n << 255n]) {
    const raw = fromHex((y | sign).toString(16).padStart(64, "0")).reverse();
    const jwk = { kty: "OKP", crv: "Ed25519", d: base64url(seed), x: base64url(raw) };
    const secret = await crypto.subtle.importKey("jwk", jwk, "Ed25519", false, ["sign"]).catch(() => null);
    const signature = secret && toHex(new Uint8Array(await crypto.subtle.sign("Ed25519", secret, message)));
    if (secret && signature && (await verify(toHex(raw), message, signature))) return { secret, publicKey: toHex(raw) };
  }
  throw new Error("this browser cannot import the key; use another browser");
}

/** The public key's y is (u − 1) / (u + 1), where u is the X25519 key of the same scalar (RFC 7748). @param {Uint8Array} seed */
async function edwardsYOf(seed) {
  const scalar = new Uint8Array(await crypto.subtle.digest("SHA-512", new Uint8Array(seed))).slice(0, 32);
  scalar[0] |= 1; // X25519 ignores this bit, and the first byte must not be zero here either
  const secret = await crypto.subtle.importKey("pkcs8", join(x25519Prefix, scalar), "X25519", false, ["deriveBits"]);
  const base = await crypto.subtle.importKey("raw", fromHex("09".padEnd(64, "0")), "X25519", true, []);
  const bytes = new Uint8Array(await crypto.subtle.deriveBits({ name: "X25519", public: base }, secret, 256));
  const u = BigInt(`0x${toHex(bytes.reverse())}`);
  return ((u - 1n) * power(u + 1n, p - 2n)) % p;
}

/** @param {Uint8Array} bytes */
const base64url = (bytes) =>
  btoa(String.fromCharCode(...bytes))
    .replaceAll("+", "-")
    .replaceAll("/", "_")
    .replaceAll("=", "");
