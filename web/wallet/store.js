// @ts-check
// The wallet's storage in this browser (IndexedDB): named values, each written atomically and durably.
//
//   state             accounts, pending orders and swaps (wallet.js)
//   keys, vault       the keys without a password, or the encrypted phrase with one (keyring.js)
//   oldKeys, oldVault the same for the previous phrase, during a move to a new one
//   formerPhrases     the public keys of earlier phrases (move.js)
//   cheques           the cheques that the wallet wrote (written_cheques.js)
//   approvals         the last order that the wallet approved for each shared account (approvals.js)
//   shared, members   shared accounts with their orders, and the names of their members (groups.js)
//   labels            the sellers' names in the links that were paid (labels.js)
//   contacts, seen, lockMinutes
//
// Every release reads `state` and `keys`, so their formats only gain optional fields.

export class Store {
  #isClosed = false;
  /** @type {Promise<void> | undefined} */
  #reopening;
  #hasLeft = false;
  /** @type {Set<{ abort: () => void }>} transactions, and requests for locks */
  #running = new Set();

  /** @param {IDBDatabase} database */
  constructor(database) {
    this.database = this.#watch(database);
    // WebKit freezes a page for its Back button with its transactions and locks, which then block every later page.
    addEventListener("pagehide", (event) => event.persisted && this.#leave());
    addEventListener("pageshow", (event) => event.persisted && this.#hasLeft && location.reload());
  }

  #leave() {
    this.#hasLeft ||= !this.#isClosed;
    this.close();
    for (const running of this.#running)
      try {
        running.abort();
      } catch {
        // The transaction is committing, which needs no page.
      }
  }

  /**
   * As `navigator.locks.request`, but a page that is frozen gives the lock up. Its work can then store nothing more.
   * @template T @param {string} name @param {(lock: Lock | null) => Promise<T>} work
   * @param {{ signal?: AbortSignal, ifAvailable?: boolean }} [options] @returns {Promise<T>}
   */
  async withLock(name, work, { signal, ifAvailable } = {}) {
    const left = new Error("the page was left; reload it");
    if (this.#hasLeft) throw left;
    const waiting = new AbortController();
    signal?.addEventListener("abort", () => waiting.abort());
    const running = { abort: () => waiting.abort(left) };
    const hold = (/** @type {Lock | null} */ lock) =>
      new Promise((resolve, reject) => {
        if (this.#hasLeft) throw left;
        running.abort = () => reject(left);
        work(lock).then(resolve, reject);
      });
    this.#running.add(running);
    try {
      return await navigator.locks.request(name, ifAvailable ? { ifAvailable } : { signal: waiting.signal }, hold);
    } finally {
      this.#running.delete(running);
    }
  }

  /** @param {IDBDatabase} database */
  #watch(database) {
    database.onversionchange = () => {
      // Another tab is deleting the wallet.
      this.close();
      location.reload();
    };
    database.onclose = () => void this.#reopen().catch(() => {}); // the next transaction retries
    return database;
  }

  /** Replaces a connection that the browser has closed, as in a background tab, or when the site's data is cleared. */
  #reopen() {
    const connect = async () => {
      const opening = indexedDB.open(this.database.name, 1);
      opening.onupgradeneeded = () => {
        // The wallet is gone, so the page must not show it any longer.
        opening.transaction?.abort();
        location.reload();
      };
      const database = await result(opening).catch((cause) => {
        throw new Error("the browser has closed the wallet’s storage; reload this page", { cause });
      });
      this.database.close();
      this.database = this.#watch(database);
      if (this.#isClosed) database.close();
    };
    return (this.#reopening ??= connect().finally(() => (this.#reopening = undefined)));
  }

  /** @param {string} name @returns {Promise<Store>} */
  static async open(name) {
    try {
      const opening = indexedDB.open(name, 1);
      opening.onupgradeneeded = () => opening.result.createObjectStore("values");
      return new Store(await result(opening));
    } catch (cause) {
      throw new Error("the wallet cannot use this browser’s storage; allow data for this site, then reload", { cause });
    }
  }

  /** @param {string} name @returns {Promise<any>} */
  async get(name) {
    return (await this.getAll([name]))[0];
  }

  /** Reads several values in one transaction. @param {string[]} names @returns {Promise<any[]>} */
  getAll(names) {
    return this.#transact("readonly", (values) => Promise.all(names.map((name) => result(values.get(name)))));
  }

  /** Writes the first values, all or none. Throws ConstraintError if one exists. @param {Record<string, any>} first */
  create(first) {
    return this.#write((values) => {
      for (const [name, value] of Object.entries(first)) values.add(value, name);
    });
  }

  /** Writes several values, all or none. `undefined` deletes a value. @param {Record<string, any>} changes */
  set(changes) {
    return this.#write((values) => {
      for (const [name, value] of Object.entries(changes))
        if (value === undefined) values.delete(name);
        else values.put(value, name);
    });
  }

  /** @template T @param {string} name @param {(value: any) => T} change returns the new value @returns {Promise<T>} */
  change(name, change) {
    return this.#write(async (values) => {
      const value = change(await result(values.get(name)));
      values.put(value, name);
      return value;
    });
  }

  close() {
    this.#isClosed = true;
    this.database.close();
  }

  async delete() {
    this.close();
    await result(indexedDB.deleteDatabase(this.database.name));
  }

  /**
   * Resolves once the changes are on disk.
   * @template T @param {(values: IDBObjectStore) => T | Promise<T>} use @returns {Promise<T>}
   */
  #write(use) {
    return this.#transact("readwrite", async (values) => {
      const { transaction } = values;
      const done = new Promise((resolve, reject) => {
        transaction.oncomplete = resolve;
        transaction.onabort = () =>
          reject(transaction.error ?? new Error("the browser could not save the wallet’s data"));
      });
      const value = await use(values);
      await done;
      return value;
    });
  }

  /** @template T @param {IDBTransactionMode} mode @param {(values: IDBObjectStore) => Promise<T>} use @returns {Promise<T>} */
  async #transact(mode, use) {
    const begin = () => this.database.transaction("values", mode, { durability: "strict" }).objectStore("values");
    let values;
    try {
      values = begin();
    } catch (error) {
      if (this.#isClosed || /** @type {Error} */ (error).name !== "InvalidStateError") throw error;
      await this.#reopen();
      values = begin();
    }
    const { transaction } = values;
    this.#running.add(transaction);
    for (const end of ["complete", "abort"]) transaction.addEventListener(end, () => this.#running.delete(transaction));
    return use(values);
  }
}

/** @template T @param {IDBRequest<T>} request @returns {Promise<T>} */
const result = (request) =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
