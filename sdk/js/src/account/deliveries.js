// The certificates of payments that a quorum has not executed yet, at most one for each account. If the account's next
// payment is waiting, it sends the certificate together with its own attempt.
//
// Invariant: an operation is saved and released only after `finish` has resolved for its account.

import { afterTask, handled } from "../foundation/overlap.js";

// The next payment needs no network before its attempt. It takes longer only if it has failed, or signs slowly.
const handoverMaxMs = 50;

export class Deliveries {
  /**
   * By account. `send` sends the certificate, unless that is in progress.
   * @type {Map<string, { send: () => Promise<void>, isRepeatable: boolean }>}
   */
  #senders = new Map();

  /** @param {import("./client.js").Client} client */
  constructor(client) {
    this.client = client;
  }

  /** @param {string} account */
  has(account) {
    return this.#senders.has(account);
  }

  /** Whether the account has a certificate to send, of a payment with a reference. @param {string} account */
  isRepeatable(account) {
    return this.#senders.get(account)?.isRepeatable ?? false;
  }

  /**
   * Has a quorum execute a proof soon. After a failure, the account's next operation tries again.
   * @param {import("../protocol/attempts.js").Proof} proof @param {boolean} isRepeatable @returns {Promise<void>}
   */
  add(proof, isRepeatable) {
    const { account } = proof;
    /** @type {Promise<void> | undefined} */
    let sending;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    let timer;
    const execute = async () => {
      await this.client.executeVerified(proof).finally(() => (sending = undefined));
      this.#senders.delete(account);
    };
    const executed = new Promise((resolve) => {
      let hasBegun = false;
      const send = () => {
        clearTimeout(timer);
        hasBegun = true;
        resolve((sending ??= handled(execute())));
        return sending;
      };
      this.#senders.set(account, { send, isRepeatable });
      // By then, a caller that continues at once has asked for its next payment.
      afterTask(() => {
        if (hasBegun) return;
        if (this.client.turns.isBusy(account)) timer = setTimeout(send, handoverMaxMs);
        else void send();
      });
    });
    return handled(executed);
  }

  /** Sends the account's certificate at once, if it has one, and waits for its execution. @param {string} account */
  async finish(account) {
    const send = this.#senders.get(account)?.send;
    if (!send) return;
    await send();
    // The earlier call returns first, so that its caller cannot discard the next order in the place of its own.
    await new Promise((resolve) => afterTask(() => resolve(null)));
  }
}
