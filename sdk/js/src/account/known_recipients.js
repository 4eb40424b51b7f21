// The recipients that payments have just found open, so that a run of payments to one account does not read it each time.
// They are soon forgotten, because other software can close an account for good.

import { ageOf, clocksNow } from "../foundation/clocks.js";
import { RecentMap } from "../foundation/recent_map.js";
import { checkRecipients } from "../quorum/recipients.js";

const accountsMax = 4096;
const ageMaxMs = 10_000;

export class KnownRecipients {
  /** @type {Map<string, import("../foundation/clocks.js").Clocks>} by account: when its read began */
  #reads = new RecentMap(accountsMax);

  /** @param {string} account */
  has(account) {
    const read = this.#reads.get(account);
    return !!read && ageOf(read) <= ageMaxMs;
  }

  /** Reads a recipient, and throws unless it is open. @param {import("./client.js").Client} client @param {string} account */
  async check(client, account) {
    const began = clocksNow();
    await checkRecipients(client, [account]);
    this.#reads.set(account, began);
  }

  /** @param {import("../quorum/reader.js").Latest} state of any account */
  observe({ account, closed }) {
    if (closed) this.#reads.delete(account);
  }
}
