// @ts-check
// Verifies each listed credit once. One that cannot be verified is retried in the background, and never holds up later ones.

import { inBatches } from "../wallet/batches.js";

/**
 * `earlier` payments preceded the first read, and `recent` ones followed it.
 * @typedef {{ sender: string, number: bigint }} Credit
 * @typedef {{ id: string, amount: bigint }} Arrival
 * @typedef {Credit & { id: string, into: Arrival[] }} Check
 */

const earlierVerified = 20;
const failedMax = 128;

export class CreditChecks {
  /** @type {Arrival[]} */
  earlier = [];
  /** @type {Arrival[]} */
  recent = [];
  isFirst = true;
  /** @type {Set<string>} */
  #known = new Set();
  /** @type {Check[]} */
  #failed = [];
  #isRetrying = false;

  /** @param {(credit: Credit) => Promise<bigint>} amountOf what a credit pays towards the invoice, by its certificate */
  constructor(amountOf) {
    this.amountOf = amountOf;
  }

  /** Verifies the credits that are new. @param {Credit[]} listed newest first */
  async update(listed) {
    const into = this.isFirst ? this.earlier : this.recent;
    const fresh = listed
      .map(({ sender, number }) => ({ sender, number, id: `${sender}:${number}`, into }))
      .filter((it) => !this.#known.has(it.id));
    for (const { id } of fresh) this.#known.add(id);
    void this.#retry();
    await this.#verify(this.isFirst ? fresh.slice(0, earlierVerified) : fresh);
    this.isFirst = false;
  }

  async #retry() {
    if (this.#isRetrying) return;
    this.#isRetrying = true;
    await this.#verify(this.#failed.splice(0).slice(-failedMax));
    this.#isRetrying = false;
  }

  /** @param {Check[]} checks */
  async #verify(checks) {
    const amounts = await inBatches(checks, (it) => this.amountOf(it).catch(() => null));
    for (const [i, check] of checks.entries()) {
      const amount = amounts[i];
      if (amount === null) this.#failed.push(check);
      else if (amount > 0n) check.into.push({ id: check.id, amount });
    }
  }
}
