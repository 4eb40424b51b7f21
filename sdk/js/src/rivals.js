// @ts-check
// Evidence that a key also signs elsewhere: a vote or an executed request that this client did not sign. It turns the
// `soleSigner` option off for the account.

const accountsMax = 16_384; // whose positions are kept; evidence is never dropped

export class Rivals {
  /** @type {Map<string, { number: bigint, hash: string | null }>} the last request signed here, or else the first read */
  #positions = new Map();
  /** @type {Set<string>} */
  #contested = new Set();

  /** @param {string} account */
  has(account) {
    return this.#contested.has(account);
  }

  /** @param {string} account */
  add(account) {
    this.#contested.add(account);
  }

  /** A sequence number that the account is known to have reached. @param {string} account */
  numberOf(account) {
    return this.#positions.get(account)?.number ?? 0n;
  }

  /** Starts to watch an account that this client signs for. @param {import("./reader.js").Latest} state */
  watch(state) {
    if (!this.#positions.has(state.account)) this.expect(state.account, state.next, null);
    this.observe(state);
  }

  /** Records the only request that may use a number. @param {string} account @param {bigint} number @param {string | null} hash */
  expect(account, number, hash) {
    this.#positions.delete(account);
    this.#positions.set(account, { number, hash });
    const [oldest] = this.#positions.keys();
    if (this.#positions.size > accountsMax) this.#positions.delete(oldest);
  }

  /** @param {import("./reader.js").Latest} state of any account */
  observe({ account, next, head, states }) {
    const own = this.#positions.get(account);
    if (!own) return;
    const hasVote = states.some((it) => it?.pending && it.next >= own.number && it.pending !== own.hash);
    if (hasVote || (next > own.number && head !== own.hash)) this.add(account);
  }
}
