// @ts-check
// Finds the parameters of a link in text that has passed through mail or chat: wrapped, quoted, escaped, or surrounded by
// other words. src/clients/wallet/pasted_link.cpp does the same. Pure.

const encodingsMax = 3; // one for each mail filter

/** Line wraps, reply marks, a shell's backslashes and invisible characters all become spaces. @param {string} text */
const plain = (text) => text.replace(/[^!-~]|[>\\]/g, " ").toLowerCase();
/** @param {string} text */
const joined = (text) => text.replaceAll(" ", "");

/** Decodes `mark` followed by two hexadecimal digits, which a line wrap may separate. @param {string} text @param {string} mark */
const decodeEscapes = (text, mark) =>
  text.replace(new RegExp(`${mark} *([0-9a-f]) *([0-9a-f])`, "g"), (_, high, low) =>
    plain(String.fromCharCode(parseInt(high + low, 16))),
  );

/** @param {string} pasted */
function decode(pasted) {
  let text = plain(pasted);
  // No account starts with "3d", so these reveal quoted-printable text and the encoding of Proofpoint's filter.
  const unbroken = text.replaceAll("= ", "  ");
  if (joined(unbroken).includes("cheque=3d")) text = decodeEscapes(unbroken, "=");
  if (joined(text).includes("cheque-3d")) text = decodeEscapes(text.replaceAll("_", "/"), "-");
  for (let round = 0; round < encodingsMax; ++round) text = decodeEscapes(text, "%");
  return text.replace(/ +/g, " ");
}

export class PastedLink {
  #text;

  /** @param {string} text */
  constructor(text) {
    this.#text = decode(text);
  }

  /** @param {string} name */
  has(name) {
    return joined(this.#text).includes(`${name}=`);
  }

  /** The distinct values of this form. A tracker may use the same name for others. @param {string} name @param {number} digits */
  hexValues(name, digits) {
    return this.#values(name, `(?: ?[0-9a-f]){${digits}}(?![0-9a-z])`);
  }

  /** A link's caption may be a shortened copy of it, so values that another parameter follows take precedence. @param {string} name */
  accountValues(name) {
    const account = "(?: ?[0-9/])+(?! ?[0-9/])(?: ?-(?: ?[^ ]){4}|(?! ?-))";
    const followed = this.#values(name, `${account}(?= ?&)`);
    return followed.length > 0 ? followed : this.#values(name, `${account}(?![0-9a-z])`);
  }

  /** @param {string} name @param {string} pattern */
  #values(name, pattern) {
    const matches = this.#text.matchAll(new RegExp(`${[...`${name}=`].join(" ?")}(${pattern})`, "g"));
    return [...new Set([...matches].map((it) => joined(it[1])))];
  }
}
