// @ts-check
// The cheques that the wallet's phrase has written, on any device. The list is a cache of what the accounts' certified
// histories show; it holds no secret, because each link derives from the phrase.

import { Cheques, NotPossible, operations, readChequeLink, Unavailable } from "../../sdk/index.js";
import { keptLink } from "../cheque_handover.js";
import { inBatches } from "./batches.js";

/**
 * `searched`: for each account, the sequence number up to which its operations were searched for cheques.
 * @typedef {import("../../sdk/cheques.js").Cheque} Cheque
 * @typedef {{ list: Cheque[], searched: Record<string, bigint> }} Stored
 */

const searchedMax = 1024n; // operations of an account, back from its newest
const pageSize = 64n;
const usedMax = 100; // claimed and cancelled cheques in the list
const leftoverGapMs = 60_000; // between reads of the cheques that are cancelled or spent

/** @param {Cheque} report */
export const isUnused = ({ state }) => state === "open" || state === "pending";

export class WrittenCheques {
  #nextLeftoverRead = 0;

  /** @param {import("./wallet.js").Wallet} wallet */
  constructor(wallet) {
    this.wallet = wallet;
    this.cheques = new Cheques(wallet.client);
  }

  /** The known cheques, newest first, as they were last read. */
  async list() {
    return (await this.#stored()).list.toReversed();
  }

  /** Finds new cheques, reads the unused ones again, and returns the list. @param {boolean} [withLeftovers] */
  async update(withLeftovers = performance.now() >= this.#nextLeftoverRead) {
    for (const { account, state } of await this.wallet.accounts()) await this.#search(account, state?.next ?? 0n);
    const due = (await this.list()).filter((it) => isUnused(it) || (withLeftovers && it.owner === null));
    await inBatches(due, (it) => this.status(it.cheque));
    if (withLeftovers) this.#nextLeftoverRead = performance.now() + leftoverGapMs;
    return this.list();
  }

  /** Reads one of the wallet's cheques, and records its state. @param {string} cheque @returns {Promise<Cheque>} */
  async status(cheque) {
    const read = await this.cheques.status(cheque);
    /** @type {Cheque} */
    const report = this.wallet.keyring.has(read.owner) ? { ...read, state: "cancelled" } : read;
    await this.#change((stored) => {
      const at = stored.list.findIndex((it) => it.cheque === cheque);
      if (at < 0) stored.list.push(report);
      else if (isUnused(stored.list[at]) || !isUnused(report)) stored.list[at] = report;
      const dropped = stored.list.filter((it) => !isUnused(it) && !it.leftover).slice(0, -usedMax);
      stored.list = stored.list.filter((it) => !dropped.includes(it));
    });
    return report;
  }

  /**
   * The link of a cheque, or null if the wallet did not write it.
   * @param {string} cheque @param {string} [base]
   * @param {(import("../../sdk/index.js").Chequebook | undefined)[]} [chequebooks] by default, of the current and the old phrase
   */
  async linkOf(cheque, base = "", chequebooks = [this.wallet.keyring.chequebook, this.wallet.keyring.oldChequebook]) {
    for (const chequebook of chequebooks) {
      const link = chequebook && (await this.cheques.linkOf(chequebook, cheque, base));
      if (link) return link;
    }
    return null;
  }

  /** The key of a cheque whose link this tab has opened, or that the unlocked wallet wrote. @param {string} cheque */
  async keyOf(cheque) {
    const link = keptLink(cheque) ?? (await this.linkOf(cheque));
    return link === null ? undefined : (await readChequeLink(this.wallet.client.network, link)).key;
  }

  /** The cheques that the previous phrase controls. It cannot take the `worthless` ones, which do not cover the fee. */
  async openUnderOldPhrase() {
    const { oldChequebook } = this.wallet.keyring;
    if (!oldChequebook) return { cheques: [], worthless: [] };
    const open = (await this.update(true)).filter((it) => isUnused(it) || it.leftover > 0n);
    const links = await inBatches(open, (it) => this.linkOf(it.cheque, "", [oldChequebook]));
    const old = open.filter((_, i) => links[i] !== null);
    const isWorthless = (/** @type {Cheque} */ it) => isUnused(it) && it.amount === 0n;
    return {
      cheques: old.filter((it) => !isWorthless(it)).map((it) => it.cheque),
      worthless: old.filter(isWorthless).map((it) => it.cheque),
    };
  }

  /**
   * Signs a claim or a cancellation with the key in a link, as Wallet.sign does.
   * @param {string} link @param {(using: import("../../sdk/cheques.js").Using) => ReturnType<import("./wallet.js").Operation>} use
   * @param {bigint} feeMax
   */
  async sign(link, use, feeMax) {
    const { cheque, key } = await readChequeLink(this.wallet.client.network, link);
    return this.wallet.sign(cheque, ({ save }) => use({ save, feeMax }), { feeMax, key });
  }

  /** @param {string} account @param {bigint} next */
  async #search(account, next) {
    const { keyring, client } = this.wallet;
    if (keyring.isLocked) throw new NotPossible("the wallet is locked; unlock it first");
    const searched = (await this.#stored()).searched[account] ?? 0n;
    for (let from = next - searched > searchedMax ? next - searchedMax : searched; from < next;) {
      const page = await operations(client, account, from, from + pageSize < next ? from + pageSize : next);
      if (page.length === 0) throw new Unavailable(`no validator returned the history of account ${account}`);
      const known = (await this.list()).map((it) => it.cheque);
      for (const { new_id: child, new_owner: owner } of page.flatMap((it) => it.operation.OpenAccount ?? []))
        if (!keyring.has(owner) && !known.includes(child) && (await this.linkOf(child))) await this.status(child);
      from += BigInt(page.length);
      // Without its keys, the wallet would have skipped its own cheques.
      if (keyring.isLocked || !keyring.chequebook) return;
      await this.#change((stored) => (stored.searched[account] = from));
    }
  }

  /** @returns {Promise<Stored>} */
  async #stored() {
    return (await this.wallet.store.get("cheques")) ?? { list: [], searched: {} };
  }

  /** @param {(stored: Stored) => unknown} change modifies its argument */
  #change(change) {
    return this.wallet.store.change("cheques", (stored = { list: [], searched: {} }) => (change(stored), stored));
  }
}
