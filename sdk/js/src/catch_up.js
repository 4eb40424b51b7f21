// @ts-check
// Validators that lag are shown what they miss: operations of an account, those of its parents that opened it, and the
// payments of others to it. They verify it all themselves, so nothing is verified here.

import { sleep } from "./gateways.js";
import { creatorOf } from "./rules.js";
import { testimonies } from "./testimony.js";

/** @typedef {import("./gateways.js").Gateways} Gateways */

const timeMost = 60_000; // for one that lags: it may only say so
const soon = () => performance.now() + timeMost;

/**
 * Until a validator has executed what the account did before number `to`; false: it cannot be brought that far now.
 * @param {Gateways} gateways @param {number} validator @param {string} account @param {bigint} to
 * @param {number} [end] of all that is done for it, by performance.now() @returns {Promise<boolean>}
 */
export async function bring(gateways, validator, account, to, end = soon()) {
  let state;
  for (let i = 0; ; ++i) {
    const answer = await gateways.ask(validator, { QueryAccount: { account, nonce: "00".repeat(16) } });
    state = answer.SignedAccountState?.state;
    if (state?.owner || state?.closed) break;
    // It is not open there. Once the parent's operation that opens it is executed, that takes a moment.
    const creator = creatorOf(account);
    if (creator === null || i === 20) return false;
    if (i === 0 && !(await bring(gateways, validator, creator.account, creator.number + 1n, end))) return false;
    await sleep(50);
  }
  for (let other = 0; state.next < to && other < gateways.gateways.length; ++other) {
    if (other === validator || gateways.gateways[other] === "") continue;
    state.next = await upload(gateways, other, validator, account, state.next, to, end).catch(() => state.next);
  }
  return state.next >= to;
}

/**
 * @param {Gateways} gateways @param {number} from @param {number} to @param {string} account @param {bigint} next
 * @param {bigint} until @param {number} end
 */
async function upload(gateways, from, to, account, next, until, end) {
  for (let more = true; more && next < until;) {
    more = false; // a page that brings nothing new ends it
    const page = (await gateways.ask(from, { QueryExecuted: { account, from: next, limit: 64 } })).ExecutedPage;
    for (const proof of page?.proofs ?? []) {
      if (performance.now() > end) return next;
      const shown = (await submitProof(gateways, to, proof)).SignedAccountState;
      if (!shown || shown.state.next <= next) break;
      next = shown.state.next;
      more = true;
    }
  }
  return next;
}

/**
 * What a validator says to a proof. If its signers have left, today's validators are asked to bear it out.
 * @param {Gateways} gateways @param {number} validator @param {any} proof
 */
async function submitProof(gateways, validator, proof) {
  const answer = await gateways.ask(validator, { SubmitProof: { proof } });
  const heard = answer.Refused?.why.TestimonyNeeded && (await testimonies(gateways, proof));
  return heard ? gateways.ask(validator, { SubmitTestified: { proof, testimonies: heard } }) : answer;
}

/**
 * The newest credits, as each validator lists them, newest first.
 * @param {Gateways} gateways @param {string} account @param {number} limit
 */
export function listCredits(gateways, account, limit) {
  return gateways.survey(async (validator) => {
    const ask = async (/** @type {bigint} */ from) =>
      (await gateways.ask(validator, { QueryReceived: { account, from, limit } })).ReceivedPage ?? null;
    const first = await ask(0n);
    const page = first && first.total > BigInt(limit) ? await ask(first.total - BigInt(limit)) : first;
    return page ? /** @type {any[]} */ (page.credits).reverse() : null;
  });
}

/**
 * Shows to validators the payments to an account that others list and they do not.
 * @param {Gateways} gateways @param {string} account @param {number} [only] else all of them
 */
export async function bringCredits(gateways, account, only) {
  const end = soon();
  const lists = await listCredits(gateways, account, 256);
  const name = (/** @type {any} */ it) => `${it.sender}:${it.sequence_number}`;
  const all = new Map(lists.flatMap((list) => list ?? []).map((it) => [name(it), it]));
  await Promise.all(
    lists.map(async (list, validator) => {
      if (list === null || (only !== undefined && only !== validator)) return;
      const known = new Set(list.map(name));
      for (const [id, { sender, sequence_number }] of all)
        if (!known.has(id) && performance.now() < end)
          await bring(gateways, validator, sender, sequence_number + 1n, end).catch(() => false);
    }),
  );
}
