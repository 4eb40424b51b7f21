// @ts-check
// The wallet's part in swaps and settlements: the locks that it signed, and leading each proposal to its decision.

import { orderOf } from "../../sdk/protocol/attempts.js";
import { pendingRequest } from "../../sdk/quorum/commitments.js";
import { NotPossible, Swaps } from "../../sdk/index.js";
import { Instance } from "../../sdk/quorum/instance.js";
import { Ended } from "../../sdk/wallet/swaps.js";
import { requestOf } from "./history.js";

/**
 * `locks`: what the wallet signed into the proposal; `order` is "" if another copy of the wallet signed it. `decidedMs`: when
 * this browser executed the decision.
 * @typedef {{ locks: { account: string, order: string, delegate: string }[], wish: "confirm" | "abort",
 *             decided: string | null, decidedMs?: number }} Swap
 * @typedef {{ account: string, instance: string, isSwap: boolean }} Hold
 * @typedef {import("../../sdk/wallet/swaps.js").Report} Report
 */

const decisionWaitMs = 20_000;

/** The undecided proposal that holds an account. @param {Record<string, Swap>} swaps @param {string} account */
const holderOf = (swaps, account) =>
  Object.keys(swaps).find((id) => swaps[id].decided === null && swaps[id].locks.some((it) => it.account === account));

export class Proposals {
  /** @type {Map<string, boolean>} by instance; false: a settlement */
  #isSwap = new Map();
  /** @type {Map<string, any>} the operation, by the hash of a pending request */
  #pendingOperations = new Map();

  /** @param {import("./wallet.js").Wallet} wallet */
  constructor(wallet) {
    this.wallet = wallet;
    this.swaps = new Swaps(wallet.client);
  }

  /** The undecided proposals that hold one of the wallet's accounts. */
  async open() {
    const { swaps } = await this.wallet.state();
    return Object.keys(swaps).filter((it) => swaps[it].locks.length > 0 && swaps[it].decided === null);
  }

  /** Throws NotPossible if the account is locked into a proposal. @param {string} account */
  async checkUnlocked(account) {
    const instance = holderOf((await this.wallet.state()).swaps, account);
    if (instance)
      throw new NotPossible(`account ${account} is locked into ${instance}; confirm or abort that proposal first`);
  }

  /**
   * The proposal that holds an account, whichever copy of the wallet locked it. A swap gives away later payments too.
   * @param {import("./wallet.js").Account} state @returns {Promise<Hold | null>}
   */
  async holdOf(state) {
    const { account } = state;
    const { swaps, orders } = await this.wallet.state();
    let instance = holderOf(swaps, account);
    if (!instance && !orders[account]) instance = (await this.#pendingOperation(state))?.LockInto?.instance;
    if (!instance) return null;
    if (!this.#isSwap.has(instance)) {
      const found = await Instance.find(this.wallet.client, instance).catch(() => null);
      if (found) this.#isSwap.set(instance, "AtomicSwap" in found.terms.functionality);
    }
    return { account, instance, isSwap: this.#isSwap.get(instance) ?? true };
  }

  /**
   * Whether the wallet may choose this account to receive money: it is not locked, and no unfinished operation may
   * give it away or close it. @param {import("./wallet.js").Account} state
   */
  async mayReceive(state) {
    const { client, keyring } = this.wallet;
    const { swaps, orders } = await this.wallet.state();
    const isHarmless = (/** @type {any} */ it) =>
      !!it && !it.LockInto && !it.CloseAccount && (!it.ChangeOwner || keyring.has(it.ChangeOwner.new_owner));
    const saved = orders[state.account] && requestOf(orders[state.account]);
    if (holderOf(swaps, state.account) || (saved && !isHarmless(saved.operation))) return false;
    if (state.pending === null || (saved && state.pending === (await client.network.hashOf(saved)))) return true;
    if (isHarmless(await this.#pendingOperation(state))) return true;
    const now = await client.latest(state.account); // the operation may have finished since `state` was read
    return now?.pending === null && keyring.has(now.owner);
  }

  /** The first of these accounts that may receive money. @param {import("./wallet.js").Account[]} states */
  async firstReceiver(states) {
    for (const state of states) if (await this.mayReceive(state)) return state.account;
    return null;
  }

  /** An account's pending operation, if a validator shows it. @param {import("./wallet.js").Account} state */
  async #pendingOperation({ account, owner, pending }) {
    const { client, keyring } = this.wallet;
    if (pending === null || owner === null) return null;
    const fetchRequest = async () => {
      const now = await client.latest(account);
      return now?.pending === pending ? pendingRequest(client, now, { key: keyring.get(owner) }) : null;
    };
    if (!this.#pendingOperations.has(pending)) {
      const request = await fetchRequest().catch(() => null);
      if (request) this.#pendingOperations.set(pending, request.operation);
    }
    return this.#pendingOperations.get(pending) ?? null;
  }

  /** Adds a proposal to the wallet's list. @param {string} instance */
  async watch(instance) {
    await this.wallet.change(({ swaps }) => (swaps[instance] ??= { locks: [], wish: "confirm", decided: null }));
  }

  /**
   * Reads a proposal, and records what happened elsewhere: locks of another copy of the wallet, or a decision.
   * @param {string} instance @returns {Promise<{ report: Report, own: Swap | undefined }>}
   */
  async inspect(instance) {
    const report = await this.swaps.inspect(instance);
    await this.#adoptLocks(report);
    let own = (await this.wallet.state()).swaps[instance];
    if (report.decided && own?.decided === null && own.locks.length === 0)
      own = (await this.wallet.change(({ swaps }) => (swaps[instance].decided = report.decided))).swaps[instance];
    return { report, own };
  }

  /**
   * Locks an account into a proposal. If a lock was signed and is not confirmed yet, returns the error that delays it.
   * @param {import("./journal.js").Intent & { swap: { instance: string, account: string } }} intent
   * @param {{ atLeast: bigint, feeMax: bigint }} limits what the user saw: the balance of the account received, and the fee
   * @returns {Promise<Error | null>}
   */
  async accept(intent, limits) {
    const { wallet } = this;
    const { instance, account } = intent.swap;
    await this.watch(instance);
    const lock = async () => {
      await wallet.prepare(account);
      await wallet.finishPaymentsInto(account);
      const key = await wallet.keyOf(account);
      let isSaved = false;
      const save = async (/** @type {string} */ order) => {
        await wallet.change(({ swaps }) => swaps[instance].locks.push({ account, order, delegate: key.publicKey }));
        isSaved = true;
      };
      try {
        await this.swaps.accept({ instance, account, key, delegate: key, save, ...limits });
        return null;
      } catch (error) {
        if (error instanceof NotPossible) await this.#dropLock(instance, account);
        else if (isSaved) return /** @type {Error} */ (error);
        throw error;
      }
    };
    return wallet.payments.track(intent, () => wallet.exclusively(lock));
  }

  /** Releases the wallet's accounts, unless the proposal is confirmed first. Returns the decision. @param {string} instance */
  async abort(instance) {
    await this.wallet.change(({ swaps }) => (swaps[instance].wish = "abort"));
    return this.wallet.exclusively(() => this.#decide(instance));
  }

  /** Takes the next step that is possible now. The caller holds the wallet's lock. @param {string} instance */
  async advance(instance) {
    try {
      await this.#step(instance).catch((error) =>
        error instanceof Ended ? this.#decide(instance) : Promise.reject(error),
      );
    } catch (error) {
      if (!(error instanceof Ended)) throw error;
      await this.wallet.change(({ swaps }) => (swaps[instance].locks = [])); // their numbers are used
    }
  }

  /** @param {string} instance */
  async #step(instance) {
    const { report, own } = await this.inspect(instance);
    const isOwn = (/** @type {string} */ account) => !!own?.locks.some((it) => it.account === account);
    const lost = report.parties.find((it) => it.gone && isOwn(it.account)); // another copy used its sequence number
    if (lost) await this.#dropLock(instance, lost.account);
    else if (report.decided || report.waitsFor.length === 0 || own?.wish === "abort") await this.#decide(instance);
    else if (report.waitsFor.some(isOwn)) await this.#decide(instance, 0); // signed, but not sent before a crash
  }

  /** Adopts the locks whose delegates are keys of the phrase. @param {Report} report */
  async #adoptLocks({ instance, parties }) {
    const known = (await this.wallet.state()).swaps[instance]?.locks ?? [];
    for (const { account, delegate, locked, next, number } of parties) {
      const isKnown = known.some((it) => it.account === account && it.delegate === delegate);
      if (isKnown || !locked || next !== number || !delegate || !this.wallet.keyring.has(delegate)) continue;
      await this.wallet.change(({ swaps }) => {
        const { wish, locks } = swaps[instance] ?? { wish: "confirm", locks: [] };
        const others = locks.filter((it) => it.account !== account);
        swaps[instance] = { wish, decided: null, locks: [...others, { account, order: "", delegate }] };
      });
    }
  }

  /** Forgets a lock that can never execute. @param {string} instance @param {string} account */
  async #dropLock(instance, account) {
    await this.wallet.change(({ swaps }) => {
      swaps[instance].locks = swaps[instance].locks.filter((it) => it.account !== account);
    });
  }

  /** @param {string} instance @param {number} time in milliseconds */
  async #decide(instance, time = decisionWaitMs) {
    const { wallet } = this;
    const own = (await wallet.state()).swaps[instance];
    const locks = own.locks.map((it) => ({
      ...it,
      delegate: wallet.keyring.get(it.delegate),
      key: it.order ? wallet.keyring.find(orderOf(it.order).owner) : undefined,
    }));
    const { decided, given, received } = await this.swaps.decide({ instance, wish: own.wish, time, locks });
    await wallet.change((state) => {
      Object.assign(state.swaps[instance], { decided, decidedMs: Date.now() });
      state.accounts = [...new Set([...state.accounts.filter((it) => !given.includes(it)), ...received])];
    });
    return decided;
  }
}
