// @ts-check
// The wallet of this browser: its accounts and its orders. An order is on disk before it is released, and is resumed
// after a reload. One tab signs at a time. Everything that it signs has a record in the journal (journal.js).

import { silenceMaxMs } from "../../sdk/account/turns.js";
import { ageOf, clocksNow } from "../../sdk/foundation/clocks.js";
import { orderOf } from "../../sdk/protocol/attempts.js";
import { addressOf, findAccounts, NotPossible } from "../../sdk/index.js";
import { creditsTo, feeOf, sampleRequest } from "../../sdk/protocol/rules.js";
import { Approvals } from "./approvals.js";
import { inBatches } from "./batches.js";
import { keyOf } from "./entries.js";
import { Groups } from "./groups.js";
import { History, proofOf, requestOf } from "./history.js";
import { doneWith, endOrder, restoreOrders, saveOrder, update } from "./journal.js";
import { Keyring, storedForm } from "./keyring.js";
import { Payments } from "./payments.js";
import { Proposals } from "./proposals.js";
import { Store } from "./store.js";
import { WrittenCheques } from "./written_cheques.js";

/**
 * `used`: how many keys are assigned. `orders`: signed and not known to be executed, by account. `certified`: the proofs of
 * orders that are final, by account. `claimed`: the cheques that this browser has claimed.
 * `keyLinks`: by public key, when the last payment link that was offered for it expires, in Unix milliseconds.
 * `formerKeys`: the keys of earlier phrases that every search covers. `undone` and `terms` are of earlier releases (intents.js).
 * @typedef {import("./intents.js").Origin} Origin
 * @typedef {{ accounts: string[], used: number, orders: Record<string, string>, journal?: import("./journal.js").Payment[],
 *             certified?: Record<string, { order: string, proof: any }>, claimed?: string[],
 *             keyLinks?: Record<string, number>, formerKeys?: string[], swaps: Record<string, import("./proposals.js").Swap>,
 *             undone?: { order: string, why: string, terms?: Origin }[], terms?: Record<string, Origin | undefined> }} State
 *
 * @typedef {import("../../sdk/account/client.js").Client} Client
 * @typedef {import("../../sdk/protocol/keys.js").Key} Key
 * @typedef {import("../../sdk/quorum/reader.js").Account} Account
 * @typedef {{ request: any, proof?: any, executed?: Promise<void> }} Signed `executed`: only for an early result
 * @typedef {(signing: import("../../sdk/account/client.js").Signing) => Promise<Signed & { fee: bigint, cost: bigint }>} Operation
 */

// Anyone can open accounts for a key, so discovery stops at these sizes of the list. The user can still add more by ID.
const accountsMax = 1000;
const accountsWithDustMax = 20;
const keysAhead = 20; // unassigned keys that another copy of the wallet may have used since the last search
const lockWaitMs = 90_000;

/** The name of the store, the lock and the channel: each network has its own wallet. @param {Client} client */
const nameOf = (client) => `zefchain ${client.network.id}`;

/** The listed accounts that another key owns now. @param {Awaited<ReturnType<Wallet["accounts"]>>} accounts */
export const lostIn = (accounts) => accounts.filter((it) => !it.isOwn && it.state?.owner).map((it) => it.account);

export class Wallet {
  /** How many of the user's actions are in progress in this tab. */
  busy = 0;
  #hasSearchedAllKeys = false;

  /** @param {Client} client @param {Store} store */
  constructor(client, store) {
    this.client = client;
    this.store = store;
    this.keyring = new Keyring(store);
    this.payments = new Payments(this, nameOf(client));
    this.history = new History(this);
    this.proposals = new Proposals(this);
    this.written = new WrittenCheques(this);
    this.approvals = new Approvals(this);
    this.groups = new Groups(this);
    /** A message makes the other tabs read the keys again, which locks them if there is a password. */
    this.otherTabs = new BroadcastChannel(nameOf(client));
  }

  /** The wallet that this browser has stored, or null. @param {Client} client */
  static async open(client) {
    const store = await Store.open(nameOf(client));
    if ((await store.get("state")) === undefined) {
      store.close();
      return null;
    }
    const wallet = new Wallet(client, store);
    await wallet.keyring.load();
    return wallet;
  }

  /**
   * @param {Client} client @param {import("./keyring.js").Secret} secret
   * @param {{ password: string, isNew: boolean, keepsPhrase?: boolean }} options `isNew`: the phrase cannot own accounts
   *   yet. `keepsPhrase`: the user has not seen it
   */
  static async create(client, secret, { password, isNew, keepsPhrase }) {
    const publicKeys = secret.keys.map((it) => it.publicKey);
    const accounts = isNew ? [] : await findAccounts(client, publicKeys);
    const first = {
      state: { accounts, used: 1, orders: {}, swaps: {} },
      ...(await storedForm(secret, password, keepsPhrase)),
    };
    const store = await Store.open(nameOf(client));
    await store.create(first).catch((error) => {
      store.close();
      if (error.name !== "ConstraintError") throw error;
      throw new NotPossible("another tab has created a wallet in this browser; reload this page");
    });
    void navigator.storage?.persist?.(); // otherwise a browser that lacks space may evict it
    const wallet = new Wallet(client, store);
    await wallet.keyring.load([secret]);
    wallet.#hasSearchedAllKeys = true;
    return wallet;
  }

  /** @returns {Promise<State>} */
  state() {
    return this.store.get("state");
  }
  /** @param {(state: State) => unknown} change modifies its argument */
  async change(change) {
    const changed = await this.store.change("state", (/** @type {State} */ state) => {
      change(state);
      return state;
    });
    this.payments.announce(changed);
    return changed;
  }
  /** @returns {Promise<import("./contacts.js").Contact[]>} */
  async contacts() {
    return (await this.store.get("contacts")) ?? [];
  }

  /** Runs work while no other tab signs or changes keys. @template T @param {() => Promise<T>} work @returns {Promise<T>} */
  async exclusively(work) {
    let started = false;
    const start = async () => ((started = true), work());
    ++this.busy;
    try {
      return await this.store.withLock(nameOf(this.client), start, { signal: AbortSignal.timeout(lockWaitMs) });
    } catch (error) {
      throw started ? error : new Error("an earlier operation is still in progress, perhaps in another tab; try again");
    } finally {
      --this.busy;
    }
  }

  /** Deletes the keys and all other data of the wallet from this browser. */
  async forget() {
    await this.exclusively(() => this.store.delete());
    this.otherTabs.close();
  }

  // ---- keys

  /** The key for which others can open an account. */
  get publicKey() {
    return this.keyring.publicKeys[0];
  }

  /** @param {(keyring: Keyring) => Promise<void>} change */
  async changeKeys(change) {
    await this.exclusively(() => change(this.keyring));
    this.otherTabs.postMessage("keys");
  }

  /** Locks the wallet in all tabs. */
  lock() {
    this.keyring.lock();
    this.otherTabs.postMessage("keys");
  }

  /** Throws if another device may have replaced the phrase, whose keys must then receive nothing. */
  async checkPhrase() {
    const [lost] = lostIn(await this.accounts());
    if (lost) throw new NotPossible(`another key now owns account ${lost}; see the wallet’s overview`);
  }

  /** An unassigned public key. Once all are assigned, the last one is shared, which is safe. */
  async newPublicKey() {
    const { publicKeys } = this.keyring;
    const { used } = await this.change((state) => ++state.used);
    return publicKeys[Math.min(used, publicKeys.length) - 1];
  }

  /** @param {string} account */
  async keyOf(account) {
    const owner = (await this.client.recipient(account))?.owner;
    if (!owner || !this.keyring.has(owner)) throw new NotPossible(`account ${account} is not owned by this wallet`);
    return this.keyring.get(owner);
  }

  // ---- accounts

  /** The verified state of each listed account. A cancelled cheque counts as one only while it holds money. */
  async accounts() {
    const { accounts, used } = await this.state();
    const all = await inBatches(accounts, async (account) => {
      const state = await this.client.account(account);
      return {
        account,
        address: await addressOf(this.client.network, account),
        state,
        isOwn: this.keyring.has(state?.owner),
      };
    });
    const assigned = 1 + Math.max(0, ...all.map((it) => this.keyring.publicKeys.indexOf(it.state?.owner ?? "")));
    if (assigned > used) await this.change((state) => (state.used = Math.max(state.used, assigned)));
    const cancelled = (await this.written.list()).filter((it) => it.state === "cancelled").map((it) => it.cheque);
    return all.filter(({ account, state }) => state?.balance !== 0n || !cancelled.includes(account));
  }
  /** The listed accounts that belong to the wallet now. @returns {Promise<Account[]>} */
  async owned() {
    return (await this.accounts()).flatMap(({ state, isOwn }) => (state && isOwn ? [state] : []));
  }

  /** Lists the accounts that another person, a swap or another copy gave to the wallet's keys. @param {boolean} allKeys */
  async discover(allKeys = !this.#hasSearchedAllKeys) {
    const { accounts, used } = await this.state();
    const { publicKeys, oldPublicKeys } = this.keyring;
    const keys = [publicKeys, oldPublicKeys].flatMap((it) => (allKeys ? it : it.slice(0, used + keysAhead)));
    const owned = await this.client.accountsOf(keys);
    const unlisted = owned.filter((it) => !accounts.includes(it));
    const withDustMax = this.keyring.isMoving ? accountsMax : accountsWithDustMax; // dust can be paid later
    const found = [];
    for (const account of unlisted.slice(0, Math.max(0, accountsMax - accounts.length)))
      if (accounts.length + found.length < withDustMax || !this.isDust(await this.client.account(account)))
        found.push(account);
    if (found.length > 0) await this.#list(found);
    this.#hasSearchedAllKeys ||= allKeys;
  }

  /** Whether an account cannot pay for a change of its owner, as in `zef wallet`. @param {Account | null} state */
  isDust(state) {
    const { network } = this.client;
    const operation = { ChangeOwner: { new_owner: this.publicKey } };
    return !state?.balance || state.balance < feeOf(network, sampleRequest(network.epoch, state.account, operation));
  }

  /** @param {string} account */
  async add(account) {
    await this.keyOf(account);
    await this.#list([account]);
  }
  /** @param {string} account */
  async remove(account) {
    await this.change((state) => (state.accounts = state.accounts.filter((it) => it !== account)));
  }
  /** @param {string[]} accounts */
  async #list(accounts) {
    await this.change((state) => (state.accounts = [...new Set([...state.accounts, ...accounts])]));
  }

  // ---- orders

  /** Checks an operation and returns its cost. Signs nothing. @param {string} account @param {Operation} operation */
  async check(account, operation) {
    return operation({ key: await this.keyOf(account), dryRun: true });
  }

  /**
   * Signs and executes an operation, after the account's pending one. Returns once it is final, however long that takes, and
   * throws Failed once it can never execute. After an early result, the order stays saved and the tab keeps its lock until
   * the execution ends.
   * @param {string} account @param {Operation} operation
   * @param {{ intent: import("./journal.js").Intent, feeMax: bigint, guard?: (request: any) => Promise<void>, key?: Key }} options
   *   `feeMax`: the fee that the user saw.
   *   `guard` runs before each order is sent, also when a lost race is retried, and throws to stop it. `key`: of an
   *   account that is not the wallet's, such as a cheque, or one that the caller has already found
   * @returns {Promise<Signed>}
   */
  sign(account, operation, { intent, feeMax, guard, key }) {
    const asked = clocksNow();
    const check = async (/** @type {any} */ request) => {
      await this.payments.refuseEqual(intent, request);
      await guard?.(request);
    };
    /** @param {(done: Signed) => void} onFinal */
    const work = async (onFinal) => {
      await this.prepare(account, key);
      const save = async (/** @type {string} */ order) => {
        await check(requestOf(order)).catch(async (error) => {
          await this.change((state) => saveOrder(state, intent.id, account, null));
          throw error;
        });
        await this.change((state) => saveOrder(state, intent.id, account, order));
      };
      key ??= await this.keyOf(account);
      // Another device may have cancelled the operation meanwhile, and the SDK would start after its Skip.
      if (ageOf(asked) > silenceMaxMs) throw new NotPossible("it could not start within a minute; try again");
      const executing = operation({ key, save, feeMax }).then(async (done) => {
        if (!done.executed) return done;
        await this.change((state) => {
          const order = state.orders[account];
          if (order) state.certified = { ...state.certified, [account]: { order, proof: done.proof } };
          update(state, intent.id, doneWith(done));
        });
        onFinal(done);
        await done.executed;
        return done;
      });
      return this.#settle(account, executing);
    };
    /** @returns {Promise<Signed>} */
    const untilFinal = () =>
      new Promise((resolve, reject) => this.exclusively(() => work(resolve)).then(resolve, reject));
    return this.payments.make(intent, untilFinal);
  }

  /** Completes the account's pending order, because an account signs one request at a time. @param {string} account @param {Key} [key] */
  async prepare(account, key) {
    await this.#finish(account, key);
    await this.proposals.checkUnlocked(account);
  }

  /** Completes the wallet's pending payments into an account, which must not arrive after it has left. @param {string} account */
  async finishPaymentsInto(account) {
    for (const [from, order] of Object.entries((await this.state()).orders))
      if (creditsTo(requestOf(order), account).length > 0) await this.#finish(from);
  }

  /** Resumes pending orders, submissions and open swaps, unless another tab does. Only a contended order needs its key, so a locked wallet resumes the others. */
  async resume() {
    const { orders } = await this.state();
    const instances = this.keyring.isLocked ? [] : await this.proposals.open();
    const pending = (await this.payments.list()).filter((it) => it.status === "pending" && (it.order || it.file));
    if (Object.keys(orders).length + instances.length + pending.length === 0) return;
    const resumeAll = async (/** @type {Lock | null} */ lock) => {
      if (lock === null) return;
      const state = await this.change((it) => restoreOrders(it, (order) => requestOf(order).account));
      // Whatever fails here stays pending, and the next call retries it.
      for (const account of Object.keys(state.orders)) await this.#finish(account).catch(() => {});
      for (const instance of instances) await this.proposals.advance(instance).catch(() => {});
      for (const { id } of pending.filter((it) => it.file)) await this.approvals.complete(id).catch(() => {});
    };
    await this.store.withLock(nameOf(this.client), resumeAll, { ifAvailable: true });
  }

  /** @param {string} account @param {Key} [key] */
  async #finish(account, key) {
    const state = await this.state();
    const order = state.orders[account];
    if (!order) return;
    const { owner } = orderOf(order);
    // Most orders complete without their key, so a failure to find a cheque's must not stop them.
    key ??= this.keyring.has(owner)
      ? this.keyring.find(owner)
      : await this.written.keyOf(account).catch(() => undefined);
    const proof = proofOf(state, account);
    const finish = () => this.client.finish(order, key);
    // The order is the fallback for a proof whose signers have retired.
    const executed = () => ({ request: requestOf(order), proof });
    const finishing = proof ? this.client.execute(proof).then(executed, finish) : finish();
    await this.#settle(account, finishing).catch((error) => {
      if (error instanceof NotPossible) return;
      throw new Error(`an earlier operation of account ${account} is still pending: ${error.message}`);
    });
  }

  /**
   * Deletes the account's saved order once it has executed, or once it never can.
   * @template {{ request: any }} T @param {string} account @param {Promise<T>} operation
   */
  async #settle(account, operation) {
    try {
      const done = await operation;
      const { OpenAccount, ChangeOwner, StartInstance } = done.request.operation;
      if (this.keyring.has(OpenAccount?.new_owner)) await this.#list([OpenAccount.new_id]);
      if (this.keyring.has(ChangeOwner?.new_owner)) await this.#list([account]);
      if (StartInstance) await this.proposals.watch(StartInstance.new_id);
      await this.store.change("seen", (seen) => ({ ...seen, [keyOf(this.history.entryOf(done.request))]: Date.now() }));
      await this.change((state) => {
        const order = state.orders[account];
        const isClaim = order && ChangeOwner && !this.keyring.has(orderOf(order).owner);
        if (isClaim) state.claimed = [...(state.claimed ?? []), account].slice(-accountsMax);
        endOrder(state, account, doneWith(done));
      });
      return done;
    } catch (error) {
      if (error instanceof NotPossible)
        await this.change((state) => endOrder(state, account, { status: "failed", why: error.message }));
      throw error;
    }
  }
}
