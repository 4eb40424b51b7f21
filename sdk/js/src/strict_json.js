// @ts-check
// JSON files as people save them, read so that every program sees the same values.

/**
 * The text of a file in UTF-8 or UTF-16, without its byte order mark. Throws RangeError for other bytes.
 * @param {string | Uint8Array} file JSON, which starts with an ASCII character
 */
export function textOfFile(file) {
  if (typeof file === "string") return file.replace(/^\ufeff/, "");
  const [first, second] = file;
  const isBigEndian = (first === 0xfe && second === 0xff) || (first === 0 && second > 0);
  const isLittleEndian = (first === 0xff && second === 0xfe) || (first > 0 && second === 0);
  const encoding = isBigEndian ? "utf-16be" : isLittleEndian ? "utf-16le" : "utf-8";
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(file);
  } catch {
    throw new RangeError("it is neither UTF-8 nor UTF-16 text");
  }
}

/** JSON.parse, but a repeated key throws RangeError, as invalid JSON does. @param {string} text @returns {unknown} */
export function parseStrictly(text) {
  let value;
  try {
    value = JSON.parse(text);
  } catch {
    // The parser's message quotes the text, which could be a secret that was opened by mistake.
    throw new RangeError(text.trim() === "" ? "it is empty" : `it is not valid JSON: ${syntaxError(text)}`);
  }
  /** @type {Set<string>[]} the keys of the objects that are open */
  const open = [];
  for (const [token, string, colon] of text.matchAll(/("(?:[^"\\]|\\.)*")(\s*:)?|[{}]/g)) {
    if (token === "{") open.push(new Set());
    if (token === "}") open.pop();
    if (!colon) continue;
    const [key, keys] = [JSON.parse(string), open[open.length - 1]];
    if (keys.has(key)) throw new RangeError(`the key ${quoted(key)} is repeated`);
    keys.add(key);
  }
  return value;
}

/** What mail, chat or an editor has done to a JSON object. @param {string} text */
function syntaxError(text) {
  const strings = /"(?:[^"\\]|\\[^])*"?/g;
  const outside = text.replace(strings, '""');
  const [odd] = /[^ -~\t\r\n]/u.exec(outside) ?? [];
  if (odd) {
    /** @type {[RegExp, string][]} */
    const kinds = [
      [/\u00a0/, "no-break space"],
      [/\p{Cf}/u, "invisible character"],
      [/[\u2018-\u201f«»]/, "typographic quote"],
    ];
    const kind = kinds.find(([pattern]) => pattern.test(odd))?.[1] ?? "character";
    return `unexpected ${kind} U+${odd.codePointAt(0)?.toString(16).toUpperCase().padStart(4, "0")}`;
  }
  const bare = outside.trim();
  if (bare.indexOf("{") > 0) return `unexpected '${bare[0]}'; remove the text before the JSON`;
  if (text.match(strings)?.some((it) => /[\r\n]/.test(it.trimEnd())))
    return "unexpected line break, as from a program that wraps long lines";
  const isClosed = bare.includes("{") && bare.split("{").length === bare.split("}").length;
  const [after] = bare.slice(bare.lastIndexOf("}") + 1).trim();
  return isClosed && after ? `unexpected '${after}'; remove the text after the JSON` : "it may have been cut or edited";
}

/**
 * An object with all the `required` keys and no others than the `optional` ones. Throws RangeError for any other value.
 * @param {unknown} value @param {string} what @param {string[]} required @param {string[]} [optional]
 * @returns {Record<string, unknown>}
 */
export function objectWith(value, what, required, optional = []) {
  if (typeof value !== "object" || value === null || Array.isArray(value))
    throw new RangeError(`${what} is not a JSON object`);
  const keys = Object.keys(value);
  const unknown = keys.find((it) => !required.includes(it) && !optional.includes(it));
  if (unknown !== undefined) throw new RangeError(`${what} has the unknown key ${quoted(unknown)}`);
  const missing = required.find((it) => !keys.includes(it));
  if (missing !== undefined) throw new RangeError(`${what} lacks the key "${missing}"`);
  return /** @type {Record<string, unknown>} */ (value);
}

/** Untrusted text for a message: short, and without control characters. @param {string} text */
const quoted = (text) => `"${text.slice(0, 24).replace(/[^ -~]/g, "?")}"`;
