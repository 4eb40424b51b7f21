// @ts-check
// Keeps the journal (journal.js) true across tabs and reloads, and reports its changes to the views.
//
// The tab that signs a payment holds a lock with its ID. Whichever tab gets that lock next knows that the signer is gone.

import {
  abandon,
  begin,
  doneWith,
  isOpen,
  paymentsIn,
  remove,
  Repeated,
  repeats,
  update,
  wouldDouble,
} from "./journal.js";

/**
 * @typedef {import("./journal.js").Payment} Payment
 * @typedef {import("./journal.js").Intent} Intent
 * @typedef {import("./journal.js").Result} Result
 */

/** A payment has ended without being made. `cause` is the error of the call that signed it. */
export class Failed extends Error {}

/** @param {string} id */
const lockOf = (id) => `zefchain payment ${id}`;

export class Payments {
  /** @type {Set<(payments: Payment[]) => void>} */
  #listeners = new Set();
  /** @type {Map<string, (ended: Payment) => void>} the calls of this tab that wait for an outcome, by ID */
  #waiting = new Map();
  /** @type {Set<string>} acknowledged, and not removed yet */
  #seen = new Set();
  /** @type {Set<string>} the records whose signer this tab watches */
  #watched = new Set();
  /** @type {Map<string, Payment>} the ended records that this tab has heard of, also once they are removed */
  #ended = new Map();
  #otherTabs;

  /** @param {import("./wallet.js").Wallet} wallet @param {string} name of the wallet */
  constructor(wallet, name) {
    this.wallet = wallet;
    this.#otherTabs = new BroadcastChannel(`${name} payments`);
    this.#otherTabs.onmessage = ({ data }) => this.#hear(data);
  }

  /** The open payments, and the ended ones that the user has yet to see. Needs no network. */
  async list() {
    const all = paymentsIn(await this.wallet.state());
    for (const { id, status } of all) if (status === "signing") void this.#failWithSigner(id);
    return all.filter((it) => isOpen(it) || !this.#seen.has(it.id));
  }

  /** Calls `listener` with the list now, and after each change. @param {(payments: Payment[]) => void} listener @param {AbortSignal} [signal] */
  watch(listener, signal) {
    if (signal?.aborted) return;
    this.#listeners.add(listener);
    signal?.addEventListener("abort", () => this.#listeners.delete(listener));
    this.#hear([]);
  }

  /** For Wallet.change alone. @param {import("./wallet.js").State} state as it was just stored */
  announce(state) {
    const ended = paymentsIn(state).filter((it) => !isOpen(it));
    this.#otherTabs.postMessage(ended); // another tab may remove a record before its caller has read it
    this.#hear(ended);
  }

  /**
   * Removes an ended payment, whose outcome the user has seen.
   * @param {string} id
   * @param {Promise<boolean>} [reading] whether the user has seen it. Until that is known, only a reload shows it again
   */
  async acknowledge(id, reading = Promise.resolve(true)) {
    this.#seen.add(id);
    if ((await reading) && this.#seen.has(id)) await this.wallet.change((state) => remove(state, id));
    this.#seen.delete(id);
    this.#hear([]);
  }

  /**
   * Records an intent, and runs the work that signs it. The record fails if the work throws before it has saved an order.
   * @template T @param {Intent} intent @param {() => Promise<T>} work @returns {Promise<T>}
   */
  async track(intent, work) {
    const { wallet } = this;
    return await wallet.store.withLock(lockOf(intent.id), async () => {
      this.#seen.delete(intent.id);
      await wallet.change((state) => begin(state, intent));
      try {
        return await work();
      } catch (error) {
        await wallet.change((state) => abandon(state, intent.id, /** @type {Error} */ (error).message));
        throw error;
      }
    });
  }

  /**
   * As `track`, for work whose result is final. If the work leaves a pending order, this waits until any tab has ended that.
   * Throws Failed.
   * @template {Result} T @param {Intent} intent @param {() => Promise<T>} work @returns {Promise<T | Result>}
   */
  async make(intent, work) {
    /** @type {Promise<Payment> | undefined} */
    let ending;
    try {
      return await this.track(intent, async () => {
        ending = new Promise((resolve) => this.#waiting.set(intent.id, resolve));
        const done = await work();
        await this.wallet.change((state) => update(state, intent.id, doneWith(done)));
        return done;
      });
    } catch (cause) {
      const ended = await ending;
      if (ended?.result) return ended.result;
      // A saved order fails only when validators respond, so this search does not delay the news of an outage.
      const hasEqual = ended?.order && (await this.#findEqual(ended).catch(() => false));
      throw new Failed(ended?.why ?? /** @type {Error} */ (cause).message, {
        cause: hasEqual ? new Repeated() : cause,
      });
    } finally {
      this.#waiting.delete(intent.id);
    }
  }

  /**
   * For a review that opens now. The function lists the records that an intent would double: those of `list`, and those that
   * have ended since, which the user may have seen only in another tab.
   * @returns {(intent: Intent) => Promise<Payment[]>}
   */
  doubles() {
    const old = new Set(this.#ended.keys());
    return async (intent) => {
      const listed = await this.list();
      return [...listed, ...[...this.#ended.values()].filter((it) => !old.has(it.id))].filter((it) =>
        wouldDouble(it, intent),
      );
    };
  }

  /**
   * Marks the failures whose payment another device has made, so that nothing asks for a second one.
   * @param {Intent} [intent] only those that this repeats
   */
  async findEquals(intent) {
    for (const it of await this.list())
      if (it.status === "failed" && !it.equal && (!intent || repeats(it, intent))) await this.#findEqual(it);
  }

  /**
   * Throws Repeated if the account has made an equal payment between the review and this request, unless the user wants a
   * second one.
   * @param {Intent} intent @param {{ sequence_number: bigint }} request
   */
  async refuseEqual(intent, request) {
    if (intent.known?.length || request.sequence_number === intent.since?.number) return;
    if (await this.#findEqual(intent)) throw new Repeated("an equal payment came first");
  }

  /** @param {Intent} intent */
  async #findEqual({ id, pays, since }) {
    if (!pays || !since) return false;
    const made = await this.wallet.history.paymentsSince(since, pays);
    const equal = made.find((it) => it.amount === pays.amount)?.id;
    if (equal) await this.wallet.change((state) => update(state, id, { equal }));
    return !!equal;
  }

  /** @param {Payment[]} ended */
  #hear(ended) {
    for (const payment of ended) {
      this.#ended.set(payment.id, payment);
      this.#waiting.get(payment.id)?.(payment);
    }
    this.list().then(
      (payments) => this.#listeners.forEach((listener) => listener(payments)),
      () => {}, // the store is closed, and the page is about to reload
    );
  }

  /** @param {string} id */
  async #failWithSigner(id) {
    if (this.#watched.has(id)) return;
    this.#watched.add(id);
    const why = "the page was closed or reloaded before the validators had responded";
    const fail = () => this.wallet.change((state) => abandon(state, id, why));
    await this.wallet.store.withLock(lockOf(id), fail).catch(() => {}); // the next reading of the list tries again
    this.#watched.delete(id);
  }
}
