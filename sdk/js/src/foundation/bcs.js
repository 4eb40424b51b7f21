// BCS, the protocol's canonical bytes: every value has one encoding, and a reader accepts nothing else.
//
// Values look as in the gateway's JSON: a struct is an object, a variant an object with one member that names the
// alternative, fixed bytes are hexadecimal text, and an account is text like "3/0/17". Numbers of 64 bits and more are
// BigInt; where they are written, whole numbers that JavaScript holds exactly and decimal text will do.

import { unitsOf } from "./amounts.js";
import { fromHex, toHex, utf8, writeHex } from "./bytes.js";

/**
 * @template T
 * @typedef {{ write(writer: Writer, value: T): void, read(reader: Reader): T }} Type
 */

/** @type {Uint8Array<ArrayBuffer> | null} an unused writer's buffer, as large ones are slow to allocate */
let spare = null;
const spareBytes = 4096;

export class Writer {
  #buffer = spare ?? new Uint8Array(spareBytes);
  #length = 0;
  constructor() {
    spare = null;
  }
  /** @param {number} count */
  #reserve(count) {
    if (this.#length + count <= this.#buffer.length) return;
    const larger = new Uint8Array(2 * (this.#length + count));
    larger.set(this.#buffer);
    this.#buffer = larger;
  }
  /** @param {number} value its lowest 8 bits */
  byte(value) {
    this.#reserve(1);
    this.#buffer[this.#length++] = value;
  }
  /** @param {Uint8Array} bytes */
  raw(bytes) {
    this.#reserve(bytes.length);
    this.#buffer.set(bytes, this.#length);
    this.#length += bytes.length;
  }
  /** @param {string} text @param {number} length in bytes */
  hex(text, length) {
    this.#reserve(length);
    writeHex(text, length, this.#buffer, this.#length);
    this.#length += length;
  }
  /** An unsigned number. @param {number} value below 2 ** 32 @param {number} count of its bytes */
  word(value, count) {
    this.#reserve(count);
    for (let i = 0; i < count; ++i, value >>>= 8) this.#buffer[this.#length++] = value;
  }
  /** @param {number} value */
  uleb(value) {
    for (; value >= 128; value = Math.floor(value / 128)) this.byte((value % 128) + 128);
    this.byte(value);
  }
  /** Ends the writing. */
  bytes() {
    if (this.#buffer.length === spareBytes) spare = this.#buffer;
    return this.#buffer.slice(0, this.#length);
  }
}

export class Reader {
  at = 0;
  /** @param {Uint8Array} bytes */
  constructor(bytes) {
    this.all = bytes;
  }
  /** Returns where they start. @param {number} count */
  #skip(count) {
    if (count > this.all.length - this.at) throw new RangeError("invalid BCS: the input ends inside a value");
    return (this.at += count) - count;
  }
  /** @param {number} count */
  raw(count) {
    return this.all.subarray(this.#skip(count), this.at);
  }
  /** An unsigned number. @param {number} count of its bytes, at most 4 */
  word(count) {
    let value = 0;
    for (let start = this.#skip(count), at = this.at - 1; at >= start; --at) value = 256 * value + this.all[at];
    return value;
  }
  uleb() {
    let value = 0;
    for (let shift = 0; shift < 35; shift += 7) {
      const byte = this.word(1);
      value += (byte % 128) * 2 ** shift;
      if (byte >= 128) continue;
      if ((byte === 0 && shift > 0) || value >= 2 ** 31) break;
      return value;
    }
    throw new RangeError("invalid BCS: a length is not canonical");
  }
}

/** @template T @param {Type<T>} type @param {T} value */
export function encode(type, value) {
  const writer = new Writer();
  type.write(writer, value);
  return writer.bytes();
}

/** The encoding as text, so that values can be compared. @template T @param {Type<T>} type @param {T} value */
export const hexOf = (type, value) => toHex(encode(type, value));

/** @template T @param {Type<T>} type @param {Uint8Array} bytes @returns {T} */
export function decode(type, bytes) {
  const reader = new Reader(bytes);
  const value = type.read(reader);
  if (reader.at !== bytes.length) throw new RangeError("invalid BCS: trailing bytes after the value");
  return value;
}

/** @param {bigint | number | string} value @param {number} bits @param {boolean} signed */
function whole(value, bits, signed) {
  if (typeof value === "number" && !Number.isSafeInteger(value))
    throw new RangeError(`${value} is not a safe integer; use a BigInt`);
  if (typeof value === "string" && !/^-?[0-9]+$/.test(value)) throw new RangeError(`'${value}' is not an integer`);
  const number = unitsOf(value);
  if ((signed ? BigInt.asIntN(bits, number) : BigInt.asUintN(bits, number)) !== number)
    throw new RangeError(`${number} does not fit into ${bits} bits`);
  return number;
}

/** @param {number} bits @param {boolean} signed @returns {Type<any>} */
function integer(bits, signed = false) {
  const wordMax = 2 ** Math.min(bits, 32) - 1;
  return {
    write(writer, value) {
      // Most numbers are small, and arithmetic with BigInt is slow.
      const small = typeof value === "bigint" ? Number(value) : value;
      if (Number.isInteger(small) && small >= 0 && small <= wordMax) return writer.word(small, bits / 8);
      let rest = BigInt.asUintN(bits, whole(value, bits, signed));
      for (let left = bits; left > 0; left -= 32, rest >>= 32n)
        writer.word(Number(rest & 0xffffffffn), Math.min(left, 32) / 8);
    },
    read(reader) {
      if (bits <= 32) return reader.word(bits / 8);
      let value = 0n;
      for (let shift = 0n; shift < bits; shift += 32n) value += BigInt(reader.word(4)) << shift;
      return signed ? BigInt.asIntN(bits, value) : value;
    },
  };
}
export const u8 = integer(8);
export const u16 = integer(16);
export const u32 = integer(32);
export const u64 = integer(64);
export const i128 = integer(128, true);

/** @type {Type<boolean>} */
export const bool = {
  write: (writer, value) => writer.byte(value ? 1 : 0),
  read(reader) {
    const byte = reader.word(1);
    if (byte > 1) throw new RangeError("invalid BCS: a boolean is neither 0 nor 1");
    return byte === 1;
  },
};

/** @param {number} length @returns {Type<string>} */
export const fixed = (length) => ({
  write: (writer, value) => writer.hex(value, length),
  read: (reader) => toHex(reader.raw(length)),
});

/**
 * A value that is stored as bytes with their length.
 * @template T @param {(value: T) => Uint8Array} toBytes @param {(bytes: Uint8Array) => T} toValue @returns {Type<T>}
 */
const sized = (toBytes, toValue) => ({
  write(writer, value) {
    const raw = toBytes(value);
    writer.uleb(raw.length);
    writer.raw(raw);
  },
  read: (reader) => toValue(reader.raw(reader.uleb())),
});
const same = (/** @type {Uint8Array} */ raw) => raw;
export const rawBytes = sized(same, same);
export const bytes = sized(fromHex, toHex);
export const text = sized(utf8, (raw) => new TextDecoder().decode(raw));

/** @template T @param {Type<T>} type @param {number} [least] @param {number} [most] @returns {Type<T[]>} */
export const list = (type, least = 0, most = 2 ** 31 - 1) => ({
  write(writer, values) {
    if (values.length < least || values.length > most) throw new RangeError(`a list needs ${least} to ${most} elements`);
    writer.uleb(values.length);
    for (const value of values) type.write(writer, value);
  },
  read(reader) {
    const length = reader.uleb();
    if (length < least || length > most) throw new RangeError(`invalid BCS: a list cannot have ${length} elements here`);
    const values = [];
    for (let i = 0; i < length; ++i) values.push(type.read(reader));
    return values;
  },
});

/** @template T @param {Type<T>} type @returns {Type<T | null>} */
export const option = (type) => ({
  write(writer, value) {
    const there = value !== null && value !== undefined;
    bool.write(writer, there);
    if (there) type.write(writer, value);
  },
  read: (reader) => (bool.read(reader) ? type.read(reader) : null),
});

/** @param {Type<any>} first @param {Type<any>} second @returns {Type<[any, any]>} */
export const pair = (first, second) => ({
  write(writer, value) {
    first.write(writer, value[0]);
    second.write(writer, value[1]);
  },
  read: (reader) => [first.read(reader), second.read(reader)],
});

/** @param {Record<string, Type<any>>} fields @returns {Type<any>} */
export const struct = (fields) => ({
  write(writer, value) {
    for (const name in fields) fields[name].write(writer, value[name]);
  },
  read(reader) {
    /** @type {Record<string, any>} */
    const value = {};
    for (const name in fields) value[name] = fields[name].read(reader);
    return value;
  },
});

/** @param {Record<string, Type<any>>} alternatives in the order of the protocol @returns {Type<any>} */
export const variant = (alternatives) => {
  const names = Object.keys(alternatives);
  return {
    write(writer, value) {
      const name = Object.keys(value)[0];
      if (!names.includes(name)) throw new RangeError(`unknown variant '${name}'; expected one of ${names.join(", ")}`);
      writer.uleb(names.indexOf(name));
      alternatives[name].write(writer, value[name]);
    },
    read(reader) {
      const name = names[reader.uleb()];
      if (name === undefined) throw new RangeError("invalid BCS: unknown variant index");
      return { [name]: alternatives[name].read(reader) };
    },
  };
};
