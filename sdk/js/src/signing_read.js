// @ts-check
// The read before signing: epochs, the account, its opening and the recipients, all in one round trip.

import { LostRace, Unavailable } from "./errors.js";
import { handled } from "./overlap.js";
import { creatorOf } from "./rules.js";
import { surveyAccount } from "./sources.js";

/** @typedef {import("./reader.js").Latest} Latest */

// E8: an account that is read much later than the epochs may have executed a request of a newer epoch meanwhile.
const epochLeadMaxMs = 1000;
const denialWaitMs = 5000; // for a slow validator, beside one that is ahead without a proof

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

/**
 * Throws unless a quorum has not executed the state's next number. A faulty and a lagging validator can hide the last
 * operation, and an equal request without a tag would be taken for that one. Every quorum has an honest validator that is
 * past it, even if its proof is late. The check stops nothing that could succeed, because a certificate needs the same quorum.
 * @param {import("./client.js").Client} client @param {Latest} state
 */
export async function checkUnused(client, { account, next, states }) {
  const isAhead = (/** @type {any} */ it) => it?.next > next;
  const isUnused = (/** @type {any[]} */ all) =>
    client.weigh(all, (it) => !!it && !isAhead(it)) >= client.network.quorum;
  const isUsed = (/** @type {any[]} */ all) => client.weigh(all, isAhead) > client.network.faulty;
  if (!states.some(isAhead) || isUnused(states)) return;
  const settled = (/** @type {any[]} */ all) => isUnused(all) || isUsed(all);
  const { answers } = await surveyAccount(client, account, 0, { settled, grace: denialWaitMs });
  if (isUnused(answers)) return;
  if (isUsed(answers))
    throw new LostRace(`account ${account} has already executed operation ${next}; nothing was signed`);
  throw new Unavailable(
    `too few validators respond to show whether account ${account} has executed operation ${next}; nothing was signed, retry later`,
  );
}
