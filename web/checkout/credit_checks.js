// @ts-check
// Verifies each credit once. One that cannot be verified is retried in the background, and never holds up later ones.

const failedMax = 128;

/** @template {{ id: string }} Credit @template Payment */
export class CreditChecks {
  /** @type {Payment[]} */
  found = [];
  /** How many credits have not been verified, although they should be. */
  unverified = 0;
  /** @type {Set<string>} */
  #known = new Set();
  /** @type {Credit[]} */
  #failed = [];
  #isRetrying = false;

  /** @param {(credit: Credit) => Promise<Payment | null>} paymentIn null if the credit's certificate shows that it is for something else */
  constructor(paymentIn) {
    this.paymentIn = paymentIn;
  }

  /** These credits will never be verified. @param {{ id: string }[]} credits */
  skip(credits) {
    for (const { id } of credits) this.#known.add(id);
  }

  /** Verifies the credits that are new. @param {Credit[]} credits */
  async update(credits) {
    const fresh = credits.filter((it) => !this.#known.has(it.id));
    this.skip(fresh);
    this.unverified += fresh.length;
    void this.#retry();
    await this.#verify(fresh);
  }

  async #retry() {
    if (this.#isRetrying) return;
    this.#isRetrying = true;
    await this.#verify(this.#failed.splice(0).slice(-failedMax));
    this.#isRetrying = false;
  }

  /** @param {Credit[]} credits */
  async #verify(credits) {
    const verify = async (/** @type {Credit} */ credit) => {
      const payment = await this.paymentIn(credit);
      --this.unverified;
      if (payment) this.found.push(payment);
    };
    await Promise.all(credits.map((it) => verify(it).catch(() => this.#failed.push(it))));
  }
}
