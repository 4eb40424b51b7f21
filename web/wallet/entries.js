// @ts-check
// Entries of the activity list, and what follows from them: their order, and whether a payment was already made. Pure.

/**
 * An operation of one of the wallet's accounts, or a credit to one. `sender` and `number` identify the certified request.
 * `kind`: "Credit", "Claim" of a cheque, or the protocol's name of the operation. `other` in a payment is the recipient (null: burned), or the
 * sender of a credit. `memo` is hexadecimal. `fee` includes the unit that a tag burns.
 * @typedef {{ other: string | null, amount: bigint, memo: string }} Payment
 * @typedef {{ account: string, sender: string, number: bigint, kind: string, payments: Payment[], fee: bigint }} Entry
 *
 * One account's operations or credits, newest first.
 * @typedef {{ name: string, entries: Entry[] }} List
 *
 * When this browser first saw each entry, in Unix milliseconds; 0 if the entry may be older than the browser's first look.
 * @typedef {Record<string, number>} Seen
 */

const seenMax = 10_000;

/** The request's ID, which is also the fragment of its page. @param {Entry} entry */
export const idOf = ({ sender, number }) => `${sender}:${number}`;

/** A transfer between two of the wallet's accounts has two entries with one ID. @param {Entry} entry */
export const keyOf = (entry) => (entry.kind === "Credit" ? `${idOf(entry)}>${entry.account}` : idOf(entry));

/** @param {Payment[]} payments */
export const totalOf = (payments) => payments.reduce((sum, it) => sum + it.amount, 0n);

/**
 * Dates the entries that have appeared at the top of a known list. The protocol has no clock, so older ones get no date.
 * @param {Seen} before @param {List[]} lists @param {number} nowMs @returns {Seen}
 */
export function withSeen(before, lists, nowMs) {
  const seen = { ...before };
  for (const { name, entries } of lists) {
    let isNew = name in seen;
    seen[name] = 0;
    for (const key of entries.map(keyOf)) {
      isNew &&= !(key in seen);
      seen[key] ??= isNew ? nowMs : 0;
    }
  }
  return Object.fromEntries(Object.entries(seen).slice(-seenMax));
}

/**
 * All entries, newest first as far as that is known. Each list keeps its order, and undated lists alternate.
 * @param {List[]} lists @param {Seen} seen @returns {(Entry & { seenMs: number })[]}
 */
export function merged(lists, seen) {
  const ranked = lists.flatMap(({ entries }) => {
    let notBeforeMs = 0;
    return entries.toReversed().map((entry, i) => {
      const seenMs = seen[keyOf(entry)] ?? 0;
      notBeforeMs = Math.max(notBeforeMs, seenMs);
      return { entry: { ...entry, seenMs }, notBeforeMs, depth: entries.length - i };
    });
  });
  return ranked.sort((a, b) => b.notBeforeMs - a.notBeforeMs || a.depth - b.depth).map((it) => it.entry);
}

/**
 * The payments to an account with a memo, each request once.
 * @param {Entry[]} entries @param {string} to @param {string} memo @returns {{ id: string, amount: bigint }[]}
 */
export function paymentsTo(entries, to, memo) {
  /** @type {Map<string, bigint>} */
  const found = new Map();
  for (const entry of entries) {
    const recipient = (/** @type {Payment} */ it) => (entry.kind === "Credit" ? entry.account : it.other);
    const payments = entry.payments.filter((it) => recipient(it) === to && it.memo === memo);
    if (payments.length > 0) found.set(idOf(entry), totalOf(payments));
  }
  return [...found].map(([id, amount]) => ({ id, amount }));
}

/**
 * The executed operation that makes the same payments as a failed one, at its number or later.
 * @param {Entry} failed @param {Entry[]} executed
 */
export function repeatOf(failed, executed) {
  const text = (/** @type {Entry} */ it) => JSON.stringify(it.payments.map((p) => [p.other, String(p.amount), p.memo]));
  const isRepeat = (/** @type {Entry} */ it) =>
    it.account === failed.account && it.kind === failed.kind && it.number >= failed.number && text(it) === text(failed);
  return failed.payments.length > 0 ? executed.find(isRepeat) : undefined;
}
