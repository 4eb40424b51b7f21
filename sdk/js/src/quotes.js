// @ts-check
// Quotes: dry runs whose read can replace that of the payment itself. Each account keeps its last such read, until the
// account is seen to change. A read that outlived a payment would make an equal one sign the same request, and pay once.

/**
 * @typedef {import("./reader.js").Latest} Latest
 * @typedef {{ terms: string, monotonicMs: number, wallMs: number, state?: Latest, epoch?: bigint }} Read
 */

const ageMaxMs = 10_000;

/** The monotonic clock may stop while a device sleeps, and the wall clock may be set back. @param {Read} read */
const isFresh = (read) => Math.max(performance.now() - read.monotonicMs, Date.now() - read.wallMs) <= ageMaxMs;

export class Quotes {
  /** @type {Map<string, Read>} by account, oldest first */
  #reads = new Map();
  /** @type {WeakMap<object, string>} the terms of each unused quote */
  #terms = new WeakMap();

  /**
   * Starts a dry run's read, and returns the function that records its result.
   * @param {string} account @param {string} terms identify the payment
   * @returns {(quote: { request: any }, state: Latest) => void}
   */
  begin(account, terms) {
    this.drop(account);
    for (const [other, read] of this.#reads) {
      if (isFresh(read)) break;
      this.drop(other);
    }
    /** @type {Read} */
    const read = { terms, monotonicMs: performance.now(), wallMs: Date.now() };
    this.#reads.set(account, read);
    return (quote, state) => {
      this.#terms.set(quote, terms);
      if (!state.begun) Object.assign(read, { state, epoch: quote.request.epoch });
    };
  }

  /**
   * Uses up the account's read, and returns its state if the quote still holds.
   * @param {string} account @param {{ terms?: string, quote?: object }} payment @param {bigint} epoch the newest
   */
  take(account, { terms, quote }, epoch) {
    const read = this.#reads.get(account);
    this.drop(account);
    if (!quote || this.#terms.get(quote) !== terms) return undefined;
    this.#terms.delete(quote);
    return read && read.terms === terms && read.epoch === epoch && isFresh(read) ? read.state : undefined;
  }

  /** @param {string} account */
  drop(account) {
    this.#reads.delete(account);
  }

  /** @param {Latest} state of any account */
  observe({ account, next, begun }) {
    const quoted = this.#reads.get(account)?.state;
    if (quoted && (begun || next > quoted.next)) this.drop(account);
  }
}
