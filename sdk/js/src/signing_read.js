// @ts-check
// The read before signing: epochs, the account, its opening and the recipients, all in one round trip.

import { handled } from "./overlap.js";
import { creatorOf } from "./rules.js";

/** @typedef {import("./reader.js").Latest} Latest */

// E8: an account that is read much later than the epochs may have executed a request of a newer epoch meanwhile.
const epochLeadMaxMs = 1000;

/**
 * The account's state in the confirmed epoch. Errors take precedence in this order: `checkOthers`, `checkOwn`, the epoch.
 * @param {import("./client.js").Client} client @param {string} account
 * @param {() => Promise<unknown>} checkOthers reads and checks other accounts, such as recipients
 * @param {(state: Latest | null) => Promise<Latest>} checkOwn returns the state if the caller may sign for it
 * @param {import("./reader.js").Agreement} agreement
 * @returns {Promise<Latest>}
 */
export async function readForSigning(client, account, checkOthers, checkOwn, agreement) {
  const creator = creatorOf(account);
  /** @template T @param {Promise<T>} step */
  const stamped = (step) =>
    handled(step.then((value) => ({ value, epoch: client.network.epoch, at: performance.now() })));
  for (;;) {
    const epochs = stamped(client.confirmEpoch());
    const [checking, reading] = [stamped(checkOthers()), stamped(client.readFresh(account, "operations", agreement))];
    const mayBeNew = creator && !client.rivals.numberOf(account);
    const opening = mayBeNew && client.executed(creator.account, creator.number).catch(() => null);
    const [others, own] = [await checking, await reading];
    const state = await checkOwn(own.value);
    if (own.at - (await epochs).at > epochLeadMaxMs) await client.confirmEpoch();
    // E8: a new account gets no votes for an epoch before that of its opening.
    if (creator && state.next === 0n && !(await opening)) await client.certified(creator.account, creator.number);
    if (others.epoch === client.network.epoch && own.epoch === client.network.epoch) return state;
  }
}
