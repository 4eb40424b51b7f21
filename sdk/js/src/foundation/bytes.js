// Bytes as hexadecimal text, which is what keys, hashes and signatures are in this library.

const hexOfByte = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"));
const encoder = new TextEncoder();

/** @param {Uint8Array} bytes @returns {string} */
export function toHex(bytes) {
  let text = "";
  for (let i = 0; i < bytes.length; ++i) text += hexOfByte[bytes[i]];
  return text;
}

/** By character code: the value of a hexadecimal digit in either case, and otherwise more than a byte holds. */
const digits = Uint16Array.from({ length: 128 }, (_, code) => {
  const digit = parseInt(String.fromCharCode(code), 16);
  return Number.isNaN(digit) ? 256 : digit;
});

/** @param {number} length in bytes */
export const randomHex = (length) => toHex(crypto.getRandomValues(new Uint8Array(length)));

/** @param {string} text @param {number} [length] how many bytes it must be @returns {Uint8Array<ArrayBuffer>} */
export function fromHex(text, length) {
  const bytes = new Uint8Array(text.length >> 1);
  writeHex(text, length, bytes, 0);
  return bytes;
}

/**
 * As fromHex, into a buffer that has room.
 * @param {string} text @param {number | undefined} length @param {Uint8Array} bytes @param {number} at
 */
export function writeHex(text, length, bytes, at) {
  let isHex = text.length === 2 * (length ?? text.length >> 1) && (text.length === 0 || typeof text === "string");
  for (let i = 0; isHex && i < text.length; i += 2) {
    const byte = 16 * digits[text.charCodeAt(i)] + digits[text.charCodeAt(i + 1)];
    isHex = byte < 256;
    bytes[at++] = byte;
  }
  if (!isHex)
    throw new RangeError(`'${text.slice(0, 80)}' is not ${length === undefined ? "" : `${length} bytes in `}hexadecimal`);
}

/** @param {Uint8Array} a @param {Uint8Array} b */
export function areEqual(a, b) {
  let i = 0;
  while (i < a.length && a[i] === b[i]) ++i;
  return i === a.length && i === b.length;
}

/** @param {Uint8Array[]} parts */
export const join = (...parts) => joinAll(parts);

/** For more parts than a call can have arguments. @param {Uint8Array[]} parts @returns {Uint8Array<ArrayBuffer>} */
export function joinAll(parts) {
  const all = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    all.set(part, at);
    at += part.length;
  }
  return all;
}

/** @param {string} text @returns {Uint8Array<ArrayBuffer>} */
export const utf8 = (text) => new Uint8Array(encoder.encode(text));

/**
 * Throws TypeError unless each element is a byte. Copying into a Uint8Array would turn any other into 0 or wrap it, and a
 * text into a key that anyone can guess.
 * @param {ArrayLike<unknown>} value @param {string} subject what the message calls it
 */
export function checkBytes(value, subject) {
  if (value instanceof Uint8Array) return;
  const isByte = (/** @type {unknown} */ it) => /^-?[0-9]+$/.test(String(it)) && Number(it) >= -128 && Number(it) < 256;
  if (typeof value !== "object" || typeof value?.length !== "number" || !Array.from(value).every(isByte))
    throw new TypeError(`${subject} must be a Uint8Array; convert it to bytes first`);
}
