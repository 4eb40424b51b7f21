// @ts-check
// The wallet's keys. Without a password, the store holds non-extractable keys and no phrase. With a password, it holds
// only the encrypted phrase and the public keys; secret keys then exist in the memory of an unlocked tab alone. Most sites
// require a password (protection.js).
//
// The first stored key carries what belongs to the whole phrase: `chequebook`, from which the keys of cheques derive, and
// `phrase`, only until a user who has never seen it has written it down.
//
// During a move to a new phrase, the keys of the old one are stored in the same way. The caller holds the wallet's lock
// for every change, and each change is one transaction.

import { fromHex } from "../../sdk/foundation/bytes.js";
import { Chequebook, Key, readPhrase } from "../../sdk/index.js";
import { requiresProtection } from "./protection.js";
import { decrypt, encrypt } from "./vault.js";

/**
 * @typedef {{ secret: CryptoKey, publicKey: string, chequebook?: Uint8Array, phrase?: string }} StoredKey
 * @typedef {import("./vault.js").Vault & { publicKeys: string[] }} StoredVault
 * @typedef {{ keys: Key[], chequebook?: Chequebook, branch?: (number: number) => Promise<Key> }} Unlocked `branch` makes
 *   further keys, and is never stored
 * @typedef {Unlocked & { text: string }} Secret a normalised phrase or hexadecimal seed, with its keys
 */

/** Each account takes one key. `zef wallet` derives the same keys from the same phrase. */
const keysMax = 256;

/** @param {(number: number) => Promise<Key>} branch @param {number} first @param {number} end */
const keysFrom = (branch, first, end) => Promise.all(Array.from({ length: end - first }, (_, i) => branch(first + i)));

/** @param {Key} key @returns {StoredKey} */
const storedKey = ({ secret, publicKey }) => ({ secret, publicKey });

/** Validates a recovery phrase, or a single key in hexadecimal. @param {string} input @returns {Promise<Secret>} */
export async function readSecret(input, count = keysMax) {
  const seed = input.trim();
  if (/^[0-9a-f]{64}$/i.test(seed)) return { text: seed, keys: [await Key.fromSeed(fromHex(seed))] };
  const text = await readPhrase(input);
  const branch = await Key.branch(text);
  return { text, keys: await keysFrom(branch, 0, count), chequebook: await Chequebook.fromPhrase(text), branch };
}

/**
 * The stored form of a secret.
 * @param {Secret} secret @param {string} password "": none @param {boolean} [keepsPhrase] even without a password
 * @returns {Promise<{ keys?: StoredKey[], vault?: StoredVault }>}
 */
export async function storedForm({ text, keys, chequebook }, password, keepsPhrase = false) {
  if (password !== "")
    return { vault: { ...(await encrypt(text, password)), publicKeys: keys.map((it) => it.publicKey) } };
  if (requiresProtection()) throw new RangeError("this site stores keys only under a password; choose one");
  const [first, ...rest] = keys.map(storedKey);
  return { keys: [{ ...first, chequebook: chequebook?.node, phrase: keepsPhrase ? text : undefined }, ...rest] };
}

/** @param {StoredKey[]} stored @returns {Unlocked} */
const unlockedForm = (stored) => ({
  keys: stored.map((it) => new Key(it.secret, it.publicKey)),
  chequebook: stored[0].chequebook && new Chequebook(stored[0].chequebook),
});

/** @param {StoredVault} vault @param {string} password */
const openVault = async (vault, password) => readSecret(await decrypt(vault, password), vault.publicKeys.length);

export class Keyring {
  /** @type {string[]} of the current phrase, in the order of derivation */
  publicKeys = [];
  /** @type {string[]} of the previous phrase; empty unless a move is in progress */
  oldPublicKeys = [];
  hasPassword = false;
  /** The phrase, if the user has yet to write it down; otherwise "". */
  unsavedPhrase = "";
  /** @type {Unlocked | undefined} */
  #current;
  /** @type {Unlocked | undefined} */
  #old;

  /** @param {import("./store.js").Store} store */
  constructor(store) {
    this.store = store;
  }

  get isLocked() {
    return !this.#current;
  }
  /** Undefined for a single key, for a wallet that was stored without it, and while locked. */
  get chequebook() {
    return this.#current?.chequebook;
  }
  get oldChequebook() {
    return this.#old?.chequebook;
  }
  get isMoving() {
    return this.oldPublicKeys.length > 0;
  }

  /** Whether a public key is the wallet's. Works while locked. @param {string | null | undefined} publicKey */
  has(publicKey) {
    return !!publicKey && (this.publicKeys.includes(publicKey) || this.oldPublicKeys.includes(publicKey));
  }
  /** The key, unless the wallet lacks it or is locked. @param {string | null | undefined} publicKey */
  find(publicKey) {
    return [this.#current, this.#old].flatMap((it) => it?.keys ?? []).find((it) => it.publicKey === publicKey);
  }
  /** @param {string} publicKey */
  get(publicKey) {
    const key = this.find(publicKey);
    if (!key) throw new Error(this.isLocked ? "the wallet is locked; unlock it first" : "the wallet lacks this key");
    return key;
  }

  /** Reads the store. A wallet with a password is locked afterwards, unless `known` has its keys. @param {(Unlocked | undefined)[]} known */
  async load(known = []) {
    const { keys, vault, oldKeys, oldVault } = await this.#read();
    this.publicKeys = vault?.publicKeys ?? keys?.map((it) => it.publicKey) ?? [];
    this.oldPublicKeys = oldVault?.publicKeys ?? oldKeys?.map((it) => it.publicKey) ?? [];
    this.hasPassword = vault !== undefined;
    this.unsavedPhrase = keys?.[0].phrase ?? "";
    const usable = [keys && unlockedForm(keys), oldKeys && unlockedForm(oldKeys), ...known];
    const [current, old] = [this.publicKeys, this.oldPublicKeys].map(([first]) => {
      const all = usable.filter((it) => it && it.keys[0].publicKey === first);
      const [found, branch] = [all[0], all.find((it) => it?.branch)?.branch];
      return found && { keys: found.keys, chequebook: found.chequebook, branch }; // without the phrase
    });
    [this.#current, this.#old] = [current, current && old];
  }

  lock() {
    if (this.hasPassword) this.#current = this.#old = undefined;
  }
  /** @param {string} password */
  async unlock(password) {
    const { current, old } = await this.#decrypt(password);
    await this.load([current, old]);
  }

  /**
   * Sets a password with the phrase as proof: the first one, or a replacement for a forgotten one.
   * @param {Secret} secret @param {string} password "": none
   */
  async protect(secret, password) {
    const { keys, vault } = await this.#read();
    if (secret.keys[0].publicKey !== (vault?.publicKeys[0] ?? keys?.[0].publicKey))
      throw new RangeError("this phrase belongs to another wallet; enter the phrase of this one");
    // An old vault opens only with the forgotten password.
    await this.#write(
      { keys: undefined, vault: undefined, oldVault: undefined, ...(await storedForm(secret, password)) },
      secret,
    );
  }

  /** Completes a wallet without a password that was stored without its chequebook. @param {Secret} secret */
  async addChequebook(secret) {
    if ((await this.#read()).vault) throw new Error("this wallet has a password now; reload the page");
    await this.protect(secret, "");
  }

  /** Deletes the phrase, which the user has written down. */
  async forgetPhrase() {
    const { keys } = await this.#read();
    if (keys) await this.#write({ keys: keys.with(0, { ...keys[0], phrase: undefined }) });
  }

  /** @param {string} password @param {string} newPassword "": remove the password */
  async changePassword(password, newPassword) {
    const { current, old } = await this.#decrypt(password);
    const { keys, vault } = await storedForm(current, newPassword);
    const before = old && (await storedForm(old, newPassword));
    await this.#write({ keys, vault, ...(before && { oldKeys: before.keys, oldVault: before.vault }) }, current);
  }

  /**
   * Makes a new phrase the current one, and keeps the keys of the old one.
   * @param {Secret} secret @param {string} password the current one; if there is none, a new one or ""
   */
  async startMove(secret, password) {
    const stored = await this.#readForMove(password);
    const { keys, vault } = await storedForm(secret, password);
    await this.#write({ keys, vault, oldKeys: stored.keys, oldVault: stored.vault }, secret);
  }
  /** Starts another move from an earlier phrase. @param {Secret} old @param {string} password the current one, or "" */
  async resumeMove(old, password) {
    const stored = await this.#readForMove(password);
    const { keys, vault } = await storedForm(old, stored.vault ? password : "");
    await this.#write({ oldKeys: keys, oldVault: vault }, old);
  }
  /** Whether the old phrase has fewer keys than this, and this tab can make more. @param {number} count */
  canExtendOld(count) {
    return !!this.#old?.branch && this.#old.keys.length < count;
  }
  /** @param {number} count */
  async extendOld(count) {
    const [old, { oldKeys, oldVault }] = [this.#old, await this.#read()];
    if (!old?.branch || !(oldKeys ?? oldVault)) return;
    const more = await keysFrom(old.branch, old.keys.length, count);
    const keys = [...old.keys, ...more];
    const changes = oldVault
      ? { oldVault: { ...oldVault, publicKeys: keys.map((it) => it.publicKey) } }
      : { oldKeys: keys.map(storedKey).with(0, /** @type {StoredKey[]} */ (oldKeys)[0]) };
    await this.#write(changes, { ...old, keys });
  }
  async endMove() {
    await this.#write({ oldKeys: undefined, oldVault: undefined });
  }

  /** @param {string} password */
  async #readForMove(password) {
    const stored = await this.#read();
    if (stored.oldKeys || stored.oldVault) throw new Error("a move is already in progress; finish it first");
    if (stored.vault) await decrypt(stored.vault, password);
    return stored;
  }

  /** @returns {Promise<{ keys?: StoredKey[], vault?: StoredVault, oldKeys?: StoredKey[], oldVault?: StoredVault }>} */
  async #read() {
    const [keys, vault, oldKeys, oldVault] = await this.store.getAll(["keys", "vault", "oldKeys", "oldVault"]);
    return { keys, vault, oldKeys, oldVault };
  }

  /** @param {Record<string, unknown>} changes @param {Unlocked} [secret] stays unlocked */
  async #write(changes, secret) {
    await this.store.set(changes);
    await this.load([secret, this.#current, this.#old]);
  }

  /** @param {string} password */
  async #decrypt(password) {
    const { vault, oldVault } = await this.#read();
    if (!vault) throw new Error("this wallet has no password any more; reload the page");
    return { current: await openVault(vault, password), old: oldVault && (await openVault(oldVault, password)) };
  }
}
