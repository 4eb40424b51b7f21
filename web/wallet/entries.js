// @ts-check
// Entries of the activity list, with their order and their dates. Pure.

import { toHex, utf8 } from "../../sdk/foundation/bytes.js";
import { payeeText } from "../../sdk/protocol/payees.js";

/**
 * An operation of one of the wallet's accounts, or a credit to one. `sender` and `number` identify the certified request.
 * `kind`: "Credit", a "Cheque" that it wrote, its "Claim" of one, or the protocol's name of the operation. `other` in a payment is the recipient (null: burned), or the
 * sender of a credit. `memo` is hexadecimal, and without the `customer`. `fee` includes the units that tags and stamps burn. `statedMs`: the
 * time of a transfer, as its payer states it. `tag`: of an own transfer. `owner`: of an account that was opened.
 * `swap`: the one by which the account changed owners, and the account that was `given` for it.
 * @typedef {{ other: string | null, amount: bigint, memo: string, customer?: bigint | null }} Payment
 * @typedef {{ account: string, sender: string, number: bigint, kind: string, payments: Payment[], fee: bigint,
 *             statedMs?: number, tag?: string, owner?: string, swap?: { instance: string, given: string },
 *             isBeforeSwap?: boolean }} Entry
 *
 * One account's operations or credits, newest first.
 * @typedef {{ name: string, entries: Entry[] }} List
 *
 * When this browser first saw each entry, in Unix milliseconds; 0 if the entry may be older than the browser's first look.
 * @typedef {Record<string, number>} Seen
 */

const seenMax = 10_000;
const depthMax = Number.MAX_SAFE_INTEGER;
const skewMaxMs = 300_000; // by which a payer's clock may be ahead

/** The request's ID, which is also the fragment of its page. @param {Entry} entry */
export const idOf = ({ sender, number }) => `${sender}:${number}`;

/** A transfer between two of the wallet's accounts has two entries with one ID. @param {Entry} entry */
export const keyOf = (entry) => (entry.kind === "Credit" ? `${idOf(entry)}>${entry.account}` : idOf(entry));

/** @param {Payment[]} payments */
export const totalOf = (payments) => payments.reduce((sum, it) => sum + it.amount, 0n);

/**
 * Dates the entries that have appeared at the top of a known list. Older ones have only the time that they state.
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

/** Gives the opening of a payment to a key the time of its transfer. @param {Entry[]} operations newest first */
export const withOpeningTimes = (operations) =>
  operations.map((it, i) => {
    const next = operations[i - 1];
    const isPaid =
      it.kind === "OpenAccount" && !totalOf(it.payments) && next?.payments[0]?.other === it.payments[0].other;
    return isPaid ? { ...it, statedMs: next.statedMs } : it;
  });

/**
 * All entries, newest first as far as that is known. Each list keeps its order, and undated lists alternate. A payer can state
 * any time, so one that lies in the future orders nothing.
 * @param {List[]} lists @param {Seen} seen @param {number} nowMs @returns {(Entry & { seenMs: number })[]}
 */
export function merged(lists, seen, nowMs) {
  /** @param {Entry} entry */
  const secondOf = (entry) => {
    const { statedMs = Infinity } = entry;
    return Math.floor((statedMs <= nowMs + skewMaxMs ? statedMs : (seen[keyOf(entry)] ?? 0)) / 1000);
  };
  const oldest = lists.flatMap(({ entries }) => entries.slice(-1));
  // Only a genesis account can operate before its first credit, so another one's first undated operations follow that.
  /** @param {Entry[]} entries */
  const startOf = (entries) => {
    const { account = "", kind = "" } = entries[0] ?? {};
    const funding = oldest.find((it) => it.kind === "Credit" && it.account === account);
    if (kind === "Credit" || !funding || !account.includes("/") || secondOf(funding) === 0) return 0;
    return Math.min(secondOf(funding) + 0.5, ...entries.map(secondOf).filter(Boolean));
  };
  const ranked = lists.flatMap(({ entries }) => {
    let [second, seenLastMs] = [startOf(entries), 0];
    return entries.toReversed().map((entry, i) => {
      const seenMs = seen[keyOf(entry)] ?? 0;
      second = Math.max(second, secondOf(entry));
      seenLastMs = Math.max(seenLastMs, seenMs);
      const isFunding = entry.kind === "Credit" && `${entry.sender}/${entry.number}` === entry.account;
      return {
        entry: { ...entry, seenMs },
        second,
        seenLastMs,
        depth: isFunding && i === 0 ? depthMax : entries.length - i,
      };
    });
  });
  return ranked
    .sort((a, b) => b.second - a.second || b.seenLastMs - a.seenLastMs || a.depth - b.depth)
    .map((it) => it.entry);
}

/**
 * The payments to a payee or a key with a memo, each with its operation. A key is paid through an account that these
 * operations have opened for it.
 * @param {Entry[]} operations @param {{ to: string, memo: string }} terms as in journal.js
 */
export function paymentsTo(operations, { to, memo }) {
  const opened = operations.filter((it) => `key:${it.owner}` === to).map((it) => it.payments[0].other);
  const isPayee = (/** @type {Payment} */ { other, customer = null }) =>
    other !== null && (opened.includes(other) || payeeText({ account: other, customer }) === to);
  return operations.flatMap((entry) =>
    entry.payments
      .filter((it) => isPayee(it) && it.memo === toHex(utf8(memo)))
      .map(({ amount }) => ({ id: idOf(entry), amount, statedMs: entry.statedMs })),
  );
}
