// @ts-check
// The wallet's storage in this browser (IndexedDB): named values, each written atomically and durably.
//
//   state             accounts, pending orders and swaps (wallet.js)
//   keys, vault       the keys without a password, or the encrypted phrase with one (keyring.js)
//   oldKeys, oldVault the same for the previous phrase, during a move to a new one
//   cheques           the cheques that the wallet wrote (written_cheques.js)
//   approvals         the last order that the wallet approved for each shared account (approvals.js)
//   shared, members   shared accounts with their orders, and the names of their members (groups.js)
//   labels            the sellers' names in the links that were paid (labels.js)
//   contacts, seen, lockMinutes
//
// Every release reads `state` and `keys`, so their formats only gain optional fields.

export class Store {
  /** @param {IDBDatabase} database */
  constructor(database) {
    this.database = database;
    database.onversionchange = () => {
      // Another tab is deleting the wallet.
      database.close();
      location.reload();
    };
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
    const values = this.database.transaction("values").objectStore("values");
    return Promise.all(names.map((name) => result(values.get(name))));
  }

  /** Writes the first values, all or none. Throws ConstraintError if one exists. @param {Record<string, any>} first */
  async create(first) {
    const { values, done } = this.#write();
    for (const [name, value] of Object.entries(first)) values.add(value, name);
    await done;
  }

  /** Writes several values, all or none. `undefined` deletes a value. @param {Record<string, any>} changes */
  async set(changes) {
    const { values, done } = this.#write();
    for (const [name, value] of Object.entries(changes))
      if (value === undefined) values.delete(name);
      else values.put(value, name);
    await done;
  }

  /** @template T @param {string} name @param {(value: any) => T} change returns the new value @returns {Promise<T>} */
  async change(name, change) {
    const { values, done } = this.#write();
    const value = change(await result(values.get(name)));
    values.put(value, name);
    await done;
    return value;
  }

  close() {
    this.database.close();
  }

  async delete() {
    this.close();
    await result(indexedDB.deleteDatabase(this.database.name));
  }

  /** Starts a transaction, which is on disk when `done` resolves. */
  #write() {
    const transaction = this.database.transaction("values", "readwrite", { durability: "strict" });
    const done = new Promise((resolve, reject) => {
      transaction.oncomplete = resolve;
      transaction.onabort = () =>
        reject(transaction.error ?? new Error("the browser could not save the wallet’s data"));
    });
    return { values: transaction.objectStore("values"), done };
  }
}

/** @template T @param {IDBRequest<T>} request @returns {Promise<T>} */
const result = (request) =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
