// @ts-check
// The cheques that the wallet's phrase has written, on any device. The list is a cache of what the certified
// histories of its accounts and of its stubs' parents show. It holds no secret, because each link derives from the phrase.

import { chequeFilter, linkIn } from "../../sdk/wallet/cheque_links.js";
import { wholePagesOf } from "../../sdk/quorum/history.js";
import { Cheques, NotPossible, readChequeLink } from "../../sdk/index.js";
import { chequeWriters, stubKeyOf } from "../../sdk/wallet/stubs.js";
import { keptLink } from "../cheque_handover.js";
import { inBatches } from "./batches.js";

/**
 * `searched`: by "ACCOUNT:START", the sequence number that a search from START has reached. Release 0.5.0 skipped old
 * operations, so its entries, which have no START, are ignored.
 * @typedef {import("../../sdk/wallet/cheques.js").Cheque} Cheque
 * @typedef {import("../../sdk/index.js").Chequebook} Chequebook
 * @typedef {{ list: Cheque[], searched: Record<string, bigint> }} Stored
 */

const usedMax = 100; // claimed and cancelled cheques in the list
const thoroughGapMs = 60_000; // between searches for stubs, and reads of the cheques that may have a leftover

/** @param {Cheque} report */
export const isUnused = ({ state }) => state === "open" || state === "pending";

export class WrittenCheques {
  #nextThoroughUpdate = 0;
  #hasSearched = false;
  /** @type {Map<string, boolean>} whether the wallet wrote them, by account */
  #openings = new Map();

  /** @param {import("./wallet.js").Wallet} wallet */
  constructor(wallet) {
    this.wallet = wallet;
    this.cheques = new Cheques(wallet.client);
  }

  /** The known cheques, newest first, as they were last read. */
  async list() {
    return (await this.#stored()).list.toReversed();
  }

  /** Those of the current and the old phrase. */
  get #chequebooks() {
    const { chequebook, oldChequebook } = this.wallet.keyring;
    return [chequebook, oldChequebook].flatMap((it) => it ?? []);
  }

  /** The owners of the wallet's stubs. */
  stubKeys() {
    return Promise.all(this.#chequebooks.map(stubKeyOf));
  }

  /** Finds new cheques, reads the unused ones again, and returns the list. @param {boolean} [isThorough] */
  async update(isThorough = performance.now() >= this.#nextThoroughUpdate) {
    const { client, keyring } = this.wallet;
    if (keyring.isLocked) throw new NotPossible("the wallet is locked; unlock it first");
    const chequebooks = this.#chequebooks;
    const { accounts } = await this.wallet.state();
    const writers = accounts.map((it) => /** @type {[string, bigint]} */ ([it, 0n]));
    for (const chequebook of isThorough ? chequebooks : [])
      writers.push(
        ...[...(await chequeWriters(client, await stubKeyOf(chequebook), []))].filter(([it]) => !accounts.includes(it)),
      );
    for (const [account, start] of chequebooks.length > 0 ? writers : [])
      await this.#search(account, start, chequebooks);
    const due = (await this.list()).filter((it) => isUnused(it) || (isThorough && it.owner === null));
    await inBatches(due, (it) => this.status(it.cheque));
    if (isThorough) this.#nextThoroughUpdate = performance.now() + thoroughGapMs;
    return this.list();
  }

  /** Updates the list in the background, once per tab, so that other views can name what another device has written. */
  searchOnce() {
    if (this.#hasSearched) return;
    this.#hasSearched = true;
    this.update().catch(() => (this.#hasSearched = false));
  }

  /**
   * The options with which `cancel` returns a cheque's balance: to the writing account, or else the richest. Only an account
   * of the current phrase that will stay in the wallet gets it.
   * @param {Cheque} report
   */
  async cancelling({ cheque, writer }) {
    const { client, keyring, proposals, publicKey } = this.wallet;
    const key = keyring.find((await client.latest(cheque))?.owner) ?? keyring.get(publicKey);
    const own = (await this.wallet.owned()).filter(
      (it) => it.account !== cheque && keyring.publicKeys.includes(it.owner ?? ""),
    );
    own.sort((a, b) => Number(b.account === writer) - Number(a.account === writer) || Number(b.balance - a.balance));
    const to = await proposals.firstReceiver(own);
    return to ? { key, to } : { owner: key.publicKey };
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
   * @param {Chequebook[]} [chequebooks]
   */
  async linkOf(cheque, base = "", chequebooks = this.#chequebooks) {
    for (const chequebook of chequebooks) {
      const link = await this.cheques.linkOf(chequebook, cheque, base);
      if (link) return link;
    }
    return null;
  }

  /** Whether an operation has written one of the wallet's cheques. Needs no network. @param {import("./entries.js").Entry} entry */
  async wrote({ owner, payments }) {
    const { other, amount } = payments.at(0) ?? {};
    const { client, keyring } = this.wallet;
    if (!owner || !other || keyring.has(owner) || keyring.isLocked) return false;
    if (!this.#openings.has(other)) {
      /** @type {any} */
      const request = { operation: { OpenAccount: { new_id: other, new_owner: owner, funding: amount } } };
      const links = await Promise.all(this.#chequebooks.map((it) => linkIn(client.network, it, request, "")));
      this.#openings.set(other, links.some(Boolean));
    }
    return !!this.#openings.get(other);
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
   * @param {string} link @param {(using: import("../../sdk/wallet/cheques.js").Using) => ReturnType<import("./wallet.js").Operation>} use
   * @param {{ intent: import("./journal.js").Intent, feeMax: bigint }} options
   */
  async sign(link, use, { intent, feeMax }) {
    const { cheque, key } = await readChequeLink(this.wallet.client.network, link);
    return this.wallet.sign(cheque, ({ save }) => use({ save, feeMax }), { intent, feeMax, key });
  }

  /** @param {string} account @param {bigint} start @param {Chequebook[]} chequebooks */
  async #search(account, start, chequebooks) {
    const { keyring, client } = this.wallet;
    const name = `${account}:${start}`;
    const from = (await this.#stored()).searched[name] ?? start;
    const mayBeCheque = chequeFilter();
    for await (const page of wholePagesOf(client, account, from, (await client.latest(account))?.next ?? 0n)) {
      const known = (await this.list()).map((it) => it.cheque);
      for (const request of page.filter(mayBeCheque)) {
        const { new_id: child, new_owner: owner } = request.operation.OpenAccount ?? {};
        if (!child || keyring.has(owner) || known.includes(child)) continue;
        for (const chequebook of chequebooks)
          if (await linkIn(client.network, chequebook, request, "")) await this.status(child);
      }
      await this.#change((stored) => (stored.searched[name] = page[page.length - 1].sequence_number + 1n));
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
