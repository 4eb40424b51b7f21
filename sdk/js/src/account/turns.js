// Runs the operations and approvals of each account one after the other, and tells each since when the client may have
// been out of touch with the network.

import { ageOf, clocksNow } from "../foundation/clocks.js";
/** @import { Clocks } from "../foundation/clocks.js" */

/** A payment without a reference fails after a longer silence, in which another copy may have cancelled it. */
export const silenceMaxMs = 60_000;

export class Turns {
  /**
   * By account. `heard`: when the queue began, or a turn last succeeded. `silences`: the long gaps between such moments.
   * @type {Map<string, { last: Promise<unknown>, heard: Clocks, silences: number }>}
   */
  #queues = new Map();

  /** Whether a turn of the account is running or waiting. @param {string} account */
  isBusy(account) {
    return this.#queues.has(account);
  }

  /**
   * Runs `work` once the account's earlier turns have ended. Its argument is the time of this call, or of the latest
   * success if no long silence has come between.
   * @template T @param {string} account @param {(since: Clocks) => Promise<T>} work @returns {Promise<T>}
   */
  async run(account, work) {
    const called = clocksNow();
    const queue = this.#queues.get(account) ?? { last: Promise.resolve(), heard: called, silences: 0 };
    const { heard, silences } = queue;
    const turn = async () => {
      const result = await work(queue.heard !== heard && queue.silences === silences ? queue.heard : called);
      if (ageOf(queue.heard) > silenceMaxMs) ++queue.silences;
      queue.heard = clocksNow();
      return result;
    };
    const done = queue.last.then(turn, turn);
    queue.last = done;
    this.#queues.set(account, queue);
    try {
      return await done;
    } finally {
      if (queue.last === done) this.#queues.delete(account);
    }
  }
}
