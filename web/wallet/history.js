// @ts-check
// Reads the certified history of the wallet's accounts as entries (entries.js), and caches it for the life of the tab.

import { orderOf } from "../../sdk/protocol/attempts.js";
import { wholeHistory } from "../../sdk/quorum/history.js";
import { memoOf } from "../../sdk/protocol/memos.js";
import { credits, NotPossible, readPayment, timeOf, withoutTag } from "../../sdk/index.js";
import { referenceTag } from "../../sdk/account/references.js";
import { payeeIn, paymentFor } from "../../sdk/protocol/payees.js";
import { receivedPlace } from "../../sdk/protocol/rules.js";
import { readTransfer } from "../../sdk/protocol/tags.js";
import { feeWithTags } from "../fees.js";
import { inBatches } from "./batches.js";
import { idOf, merged, paymentsTo, withOpeningTimes, withSeen } from "./entries.js";
import { invoiceReference } from "./links.js";

/**
 * @typedef {import("./entries.js").Entry} Entry
 * @typedef {import("../../sdk/quorum/reader.js").Account} Account
 */

const cachedMax = 1024; // operations of an account
const creditsKeptMs = 30_000; // listing them again delivers a credit that too few validators have to change the balance

/** @param {number | null} seconds */
const msOf = (seconds) => (seconds === null ? undefined : 1000 * seconds);

/** The request in a saved order. @param {string} order @returns {any} */
export const requestOf = (order) => orderOf(order).request;

/** The proof of an account's saved order, if that is final. @param {import("./wallet.js").State} state @param {string} account */
export const proofOf = ({ orders, certified }, account) =>
  certified?.[account]?.order === orders[account] ? certified?.[account]?.proof : undefined;

/**
 * The last credits of any account, newest first.
 * @param {import("./wallet.js").Client} client @param {string} account @param {number} count @returns {Promise<Entry[]>}
 */
export async function creditEntries(client, account, count) {
  return (await credits(client, account, count)).map(({ sender, number, payments, time }) => {
    const received = payments.map(({ amount, memo, customer }) => ({ other: sender, amount, memo, customer }));
    return { account, sender, number, kind: "Credit", payments: received, fee: 0n, statedMs: msOf(time) };
  });
}

export class History {
  /** @type {Map<string, Entry[]>} consecutive operations by account, oldest first */
  #operations = new Map();
  /** @type {Map<string, { version: string, entries: Entry[] }>} */
  #credits = new Map();
  /** @type {Map<string, Entry>} changes of owner that are explained, by ID */
  #changes = new Map();

  /** @param {import("./wallet.js").Wallet} wallet */
  constructor(wallet) {
    this.wallet = wallet;
    this.client = wallet.client;
  }

  /** @param {any} request @returns {Entry} */
  entryOf(request) {
    const { account, sequence_number: number, operation } = request;
    const { Transfer, OpenAccount } = operation;
    const transfers = Transfer ? withoutTag(Transfer.payments, account) : [];
    const payments = OpenAccount
      ? [{ other: OpenAccount.new_id, amount: OpenAccount.funding, memo: "" }]
      : transfers.map(readPayment).map(({ account: other, ...rest }) => ({ other, ...rest }));
    const { tag } = readTransfer(Transfer?.payments ?? []).parts[0];
    const marks = { statedMs: msOf(timeOf(request)), tag, owner: OpenAccount?.new_owner };
    const fee = feeWithTags(this.client.network, request);
    return { account, sender: account, number, kind: Object.keys(operation)[0], payments, fee, ...marks };
  }

  /** The last operations before a number, newest first. @param {string} account @param {bigint} next @param {number} count */
  async operations(account, next, count) {
    const first = next > BigInt(count) ? next - BigInt(count) : 0n;
    const cached = this.#operations.get(account) ?? [];
    const known = cached.some((it) => it.number === first) ? cached : [];
    const start = (known.at(-1)?.number ?? first - 1n) + 1n;
    const fetched = await wholeHistory(this.client, account, start, next);
    const all = [...known, ...fetched.map((it) => this.entryOf(it))];
    this.#operations.set(account, all.slice(-cachedMax));
    return all.filter((it) => it.number >= first && it.number < next).reverse();
  }

  /**
   * An account's payments to a payee with a memo, from a number on, as far back as the cache reaches.
   * @param {{ account: string, number: bigint }} since @param {{ to: string, memo: string }} terms
   */
  async paymentsSince({ account, number }, terms) {
    const next = (await this.client.latest(account))?.next ?? 0n;
    if (next <= number) return [];
    return paymentsTo(await this.operations(account, next, Math.min(Number(next - number), cachedMax)), terms);
  }

  /** Tells cheques, claims and swaps from other operations. @param {Entry[]} operations of one account, newest first */
  async #explained(operations) {
    const { claimed = [] } = await this.wallet.state();
    const entries = await inBatches(operations, async (it) => {
      if (it.kind === "ChangeOwner") return this.#explainedChange(it, it.number === 0n && claimed.includes(it.account));
      return (await this.wallet.written.wrote(it)) ? { ...it, kind: "Cheque" } : it;
    });
    const swapAt = entries.findIndex((it) => it.swap);
    return entries.map((it, i) => (swapAt >= 0 && i > swapAt ? { ...it, isBeforeSwap: true } : it));
  }

  /**
   * On the ledger, a claim looks like a move to a new phrase, so only the browser that has claimed calls it one.
   * @param {Entry} entry a change of owner @param {boolean} isClaim @returns {Promise<Entry>}
   */
  async #explainedChange(entry, isClaim) {
    const known = this.#changes.get(idOf(entry));
    if (known && (known.kind === "Claim") === isClaim) return known;
    const explained = { ...entry, ...(await (isClaim ? this.#claimIn(entry) : this.#swapIn(entry))) };
    this.#changes.set(idOf(entry), explained);
    return explained;
  }

  /** @param {Entry} entry */
  async #claimIn({ account, fee }) {
    const { account: writer, operation } = (await this.client.opening(account))?.request ?? {};
    if (!operation || operation.OpenAccount.funding < fee) return {};
    return { kind: "Claim", payments: [{ other: writer, amount: operation.OpenAccount.funding - fee, memo: "" }] };
  }

  /** @param {Entry} entry */
  async #swapIn({ account, number }) {
    const { proof } = await this.client.certified(account, number);
    const commit = proof.earlier.length === 0 && proof.certificate.value.kind.Commit;
    if (!commit) return {};
    /** @type {string[]} */
    const accounts = commit.requests.map((/** @type {any} */ it) => it.account);
    const given = accounts.find((_, place) => accounts[receivedPlace({ accounts }, place)] === account) ?? "";
    return { swap: { instance: commit.proposal.instance, given } };
  }

  /** A claimed cheque's funding is listed as its claim. @param {Entry[]} credits */
  #withoutChequeFunding(credits) {
    return credits.filter(
      (it) => `${it.sender}/${it.number}` !== it.account || this.#changes.get(`${it.account}:0`)?.kind !== "Claim",
    );
  }

  /** The last credits, read again when the account has changed, and now and then. @param {Account} state @param {number} count */
  async creditsAt({ account, next, balance }, count) {
    const version = [next, balance, count, Math.floor(performance.now() / creditsKeptMs)].join();
    const cached = this.#credits.get(account);
    if (cached?.version === version) return cached.entries;
    const entries = await creditEntries(this.client, account, count);
    this.#credits.set(account, { version, entries });
    return entries;
  }

  /** Up to `count` operations and `count` credits of each account. @param {Account[]} accounts @param {number} count */
  async activity(accounts, count) {
    const pairs = await inBatches(accounts, async (state) => [
      {
        name: `operations ${state.account}`,
        entries: withOpeningTimes(await this.#explained(await this.operations(state.account, state.next, count))),
      },
      { name: `credits ${state.account}`, entries: this.#withoutChequeFunding(await this.creditsAt(state, count)) },
    ]);
    const lists = pairs.flat();
    const { store } = this.wallet;
    let seen = (await store.get("seen")) ?? {};
    if (Object.keys(withSeen(seen, lists, 0)).some((key) => !(key in seen)))
      seen = await store.change("seen", (before = {}) => withSeen(before, lists, Date.now()));
    // The wallet sees a swapped account only afterwards, so its list has no new entry.
    const { swaps } = await this.wallet.state();
    for (const entry of lists.flatMap((it) => it.entries))
      if (entry.swap) seen[idOf(entry)] ||= swaps[entry.swap.instance]?.decidedMs ?? 0;
    return { entries: merged(lists, seen, Date.now()), hasMore: lists.some((it) => it.entries.length === count) };
  }

  /**
   * The wallet's payment with the reference of an invoice link, made on any device or still pending in this browser.
   * @param {{ to: string, amount: bigint, memo: string }} terms `memo` is text
   * @returns {Promise<{ id: string, amount: bigint, isPending: boolean } | null>}
   */
  async invoicePayment({ to, amount, memo }) {
    const { client } = this;
    const [reference, payment] = [
      invoiceReference(to, amount, memo),
      paymentFor(payeeIn(to), amount, memoOf({ memoText: memo })),
    ];
    const state = await this.wallet.state();
    const found = await inBatches(state.accounts, async (account) => {
      const position = await client.latest(account);
      const unlessOther = (/** @type {Error} */ error) => (error instanceof NotPossible ? null : Promise.reject(error));
      return position && client.references.find(position, reference, payment).catch(unlessOther);
    });
    const paid = found.find(Boolean);
    if (paid) return { id: idOf(this.entryOf(paid.request)), amount, isPending: false };
    for (const [account, order] of Object.entries(state.orders)) {
      const entry = this.entryOf(requestOf(order));
      if (entry.tag === (await referenceTag(client.network, account, reference)))
        return { id: idOf(entry), amount, isPending: !proofOf(state, account) };
    }
    return null;
  }
}
