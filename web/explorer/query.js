// @ts-check
// What a text in the search box, or in the URL's fragment, refers to. Pure.

/**
 * @typedef {{ kind: "network" | "invalid" } | { kind: "key", key: string } | { kind: "uid", uid: string }
 *   | { kind: "operation", account: string, number: bigint } | { kind: "payment", id: string }
 *   | { kind: "deposit", address: string }} Query
 */

const phraseWordsMin = 12;

/**
 * The fragment to go to for a search, or null if the text looks like a recovery phrase, which must stay out of the
 * browser's history. Of a pasted link only the fragment is used.
 * @param {string} text without surrounding spaces
 */
export function fragmentFor(text) {
  if ((text.match(/(?<!\S)\p{L}{3,}(?=[\s,.]|$)/gu) ?? []).length >= phraseWordsMin) return null;
  return text
    .replace(/^(https?:\/\/[^#]*)?#/i, "")
    .replace(/^((account|payment|key) +|key: *)/i, "")
    .replace(/^(swap|settlement) +/i, "swap=");
}

/**
 * A UID names an account or a swap; only the validators know which. Check characters stay, for the caller to verify.
 * @param {string} text @returns {Query}
 */
export function parseQuery(text) {
  if (text === "") return { kind: "network" };
  if (text.startsWith("pay_")) return { kind: "payment", id: text };
  if (/^[0-9/]+\.[0-9]+\p{Pd}\w*$/u.test(text)) return { kind: "deposit", address: text };
  const key = /^(?:0x)?([0-9a-f]{64}|\w{48,}\p{Pd}\w*|\w{66,})$/iu.exec(text);
  if (key) return { kind: "key", key: key[1].toLowerCase() };
  const [, uid, number] = /^([0-9]+(?:\/[0-9]+)*(?:\p{Pd}\w*)?)(?: ?[:#] ?([0-9]+))?$/u.exec(text) ?? [];
  if (!uid) return { kind: "invalid" };
  return number ? { kind: "operation", account: uid, number: BigInt(number) } : { kind: "uid", uid };
}
