// Validators that lag are shown what they miss: operations of an account, those of its parents that opened it, and the
// payments of others to it. They verify it all themselves, so nothing is verified here.

import { isTransient } from "../foundation/errors.js";
import { requestsIn } from "../protocol/proofs.js";
import { creatorOf } from "../protocol/rules.js";
import { sequenceNumberMax } from "../protocol/validity.js";
import { sleep, within } from "./gateways.js";
import { hintWaitMs } from "./sources.js";
import { testimonies } from "./testimony.js";
/** @import { Gateways } from "./gateways.js" */

const timeMost = 60_000; // for one that lags: it may only say so
const soon = () => performance.now() + timeMost;
const hintWorkMs = 5000; // work on the word of a single validator continues in the background for this long
const proofsPerPage = 64;
const creditsPerPage = 256;
const sendersInFlight = 8;
const decisionsPerQuery = 64;
const submissionsMax = 4; // of one proof

/** Shows a validator the epochs that it misses. @param {Gateways} gateways @param {number} validator @param {bigint} current */
export async function teach(gateways, validator, current) {
  const { decisions } = gateways.network;
  for (let from = Number(current); from < decisions.length; from += decisionsPerQuery)
    await gateways.ask(validator, { ShowEpochs: { decisions: decisions.slice(from, from + decisionsPerQuery) } });
}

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
    if (creator === null || i === 20 || performance.now() > end) return false;
    if (i === 0 && !(await bring(gateways, validator, creator.account, creator.number + 1n, end))) return false;
    await sleep(50);
  }
  if (state.next >= to) return true;
  let { next } = state;
  /** Whether the validator has executed it. @param {any} proof */
  const submit = async (proof) => {
    const last = requestsIn(proof).at(-1)?.sequence_number;
    if (proof.account !== account || last === undefined || performance.now() > end) return false;
    if (last < next) return true;
    const shown = (await submitProof(gateways, validator, proof)).SignedAccountState;
    if (shown?.state.next > last) next = shown.state.next;
    return next > last;
  };
  // Several sources serve at once, so a slow or faulty one delays no other. The validator gets one proof at a time.
  let queue = Promise.resolve(true);
  /** Ends at a page that brings nothing new. @param {number} source */
  const upload = async (source) => {
    for (let from = -1n; from < next && next < to; ) {
      from = next;
      const page = (await gateways.ask(source, { QueryExecuted: { account, from, limit: proofsPerPage } })).ExecutedPage;
      for (const proof of page?.proofs.slice(0, proofsPerPage) ?? [])
        if (!(await (queue = queue.then(() => submit(proof)).catch(() => false)))) return;
    }
  };
  await gateways.first(async (source) => (source === validator ? null : upload(source).then(() => next >= to || null)));
  return next >= to;
}

/**
 * As `bring`, for a number that only one validator vouches for: the caller is not kept waiting if nobody can prove it.
 * @param {Gateways} gateways @param {number} validator @param {string} account @param {bigint} to
 */
export async function bringBriefly(gateways, validator, account, to) {
  const brought = bring(gateways, validator, account, to, performance.now() + hintWorkMs);
  return !!(await within(hintWaitMs, brought).catch(() => false));
}

/**
 * What a validator says to a proof, once it knows the proof's epoch. If the signers have left, today's validators are asked to
 * bear it out.
 * @param {Gateways} gateways @param {number} validator @param {any} proof @param {any} [query] the first one
 */
export async function submitProof(gateways, validator, proof, query = { SubmitProof: { proof } }) {
  for (let i = 1; ; ++i) {
    const answer = await gateways.ask(validator, query);
    const why = answer.Refused?.why ?? {};
    if (i === submissionsMax) return answer;
    if (why.TestimonyNeeded) {
      const { from } = why.TestimonyNeeded;
      if (query.SubmitTestified) await teach(gateways, validator, from); // it may not know who has testified
      const heard = await testimonies(gateways, proof, from);
      if (!heard) return answer;
      query = { SubmitTestified: { proof, testimonies: heard } };
      continue;
    }
    if (why.WrongEpoch) await teach(gateways, validator, why.WrongEpoch.current);
    else if (!isTransient(why)) return answer;
    await sleep(25 * 2 ** i);
  }
}

/**
 * A credit that validators list. `backed`: more than f of the weight does, so an honest validator has it. `listedBy`: their
 * indexes.
 * @typedef {{ sender: string, number: bigint, backed: boolean, listedBy: Set<number> }} Hint
 */

/**
 * The newest credits that validators list, each sender and number once: the backed ones first, newest first. Lists are not
 * signed, so their amounts are ignored. `answered`: who has given a list.
 * @param {Gateways} gateways @param {string} account @param {number} limit for each validator
 * @returns {Promise<{ hints: Hint[], answered: boolean[] }>}
 */
export async function listCredits(gateways, account, limit) {
  const lists = await gateways.survey((validator) => newestCredits(gateways, validator, account, limit));
  /** @type {Map<string, Hint>} */
  const all = new Map();
  const backed = [];
  const longest = Math.max(...lists.map((list) => list?.length ?? 0));
  for (let age = 0; age < longest; ++age)
    for (const [validator, list] of lists.entries()) {
      const { sender, sequence_number: number } = list?.[age] ?? {};
      if (sender === undefined || number > sequenceNumberMax) continue;
      const hint = all.get(`${sender}:${number}`) ?? { sender, number, backed: false, listedBy: new Set() };
      all.set(`${sender}:${number}`, hint);
      hint.listedBy.add(validator);
      if (hint.backed || gateways.weigh([...lists.keys()], (it) => hint.listedBy.has(it)) <= gateways.committee.faulty) continue;
      hint.backed = true;
      backed.push(hint);
    }
  return { hints: [...backed, ...[...all.values()].filter((it) => !it.backed)], answered: lists.map((it) => it !== null) };
}

/**
 * One validator's list, newest first; null: it gives none.
 * @param {Gateways} gateways @param {number} validator @param {string} account @param {number} limit
 * @returns {Promise<any[] | null>}
 */
async function newestCredits(gateways, validator, account, limit) {
  const ask = (/** @type {bigint} */ from) =>
    gateways.ask(validator, { QueryReceived: { account, from, limit: Math.min(limit, creditsPerPage) } });
  const first = await ask(0n);
  if (!first.ReceivedPage) return first.Refused?.why.NotFound ? [] : null;
  const { total } = first.ReceivedPage;
  const wanted = total < limit ? Number(total) : limit;
  const from = total - BigInt(wanted);
  /** @type {any[]} */
  let credits = from === 0n ? first.ReceivedPage.credits : [];
  // Honest pages are shorter than asked for where credits are long, but not four times as short.
  for (let pages = 4 * Math.ceil(limit / creditsPerPage); pages > 0 && credits.length < wanted; --pages) {
    const page = (await ask(from + BigInt(credits.length))).ReceivedPage;
    if (!page) return null;
    credits = credits.concat(page.credits);
  }
  return credits.slice(0, wanted).reverse();
}

/**
 * Shows to validators the payments to an account that others list and they do not; whether there were any.
 * @param {Gateways} gateways @param {string} account @param {number} [only] else all of them
 */
export async function bringCredits(gateways, account, only) {
  const { hints, answered } = await listCredits(gateways, account, creditsPerPage);
  let found = false;
  /** @param {number} validator @param {Hint[]} missing @param {number} end */
  const show = async (validator, missing, end) => {
    // One sender's credits ascend, so its last one brings the others. An entry that fails or hangs holds up no other.
    /** @type {Map<string, bigint>} */
    const lasts = new Map();
    for (const { sender, number } of missing) if (number >= (lasts.get(sender) ?? 0n)) lasts.set(sender, number);
    const queue = lasts.entries();
    const work = async () => {
      for (const [sender, number] of queue) {
        if (performance.now() > end) return;
        if (await bring(gateways, validator, sender, number + 1n, end).catch(() => false)) found = true;
      }
    };
    await Promise.all(Array.from({ length: sendersInFlight }, work));
  };
  const serve = async (/** @type {number} */ validator) => {
    const missing = hints.filter((it) => !it.listedBy.has(validator));
    await show(validator, missing.filter((it) => it.backed), soon());
    const lists = answered.map((_, source) => missing.filter((it) => !it.backed && it.listedBy.has(source)));
    await within(hintWaitMs, Promise.all(lists.map((list) => show(validator, list, performance.now() + hintWorkMs))));
    return true;
  };
  await (only === undefined ? gateways.survey(serve, { linger: hintWaitMs }) : serve(only));
  return found;
}
