// Has validators execute a verified proof. Those that lack what came before it are caught up first.

import { isTransient, Unavailable } from "../foundation/errors.js";
import { requestsIn } from "../protocol/proofs.js";
import { bring, bringCredits, submitProof } from "./catch_up.js";
import { disputeGrace, sleep } from "./gateways.js";
/** @import { Gateways } from "./gateways.js" */

const attemptsMax = 3; // while validators lag: the credits that they were given take a moment
const lagRefusals = ["MissingOperations", "InactiveAccount", "NotFound", "InsufficientFunds", "WrongEpoch"];

/**
 * A validator's response to a proof, after it was given what it lacks.
 * @param {Gateways} gateways @param {number} validator @param {any} proof
 * @param {object} [query] that submits it, if several validators share one @returns {Promise<any>}
 */
export async function submitWithPast(gateways, validator, proof, query) {
  const answer = await submitProof(gateways, validator, proof, query);
  const why = answer.Refused?.why ?? {};
  if (why.MissingOperations || why.InactiveAccount || why.NotFound)
    await bring(gateways, validator, proof.account, BigInt(requestsIn(proof)[0].sequence_number));
  else if (why.InsufficientFunds) await bringCredits(gateways, proof.account, validator);
  else return answer;
  return submitProof(gateways, validator, proof);
}

/**
 * A test of whether a response is a validator's signed statement that it has executed the proof.
 * @param {import("../protocol/network.js").Network} network @param {any} proof
 * @returns {(validator: number, answer: any) => Promise<boolean>}
 */
export function acknowledgementOf(network, proof) {
  const last = requestsIn(proof).at(-1);
  const [next, head] = [BigInt(last.sequence_number) + 1n, network.hashOf(last)];
  return async (validator, { SignedAccountState: signed }) => {
    if (signed?.validator !== validator || signed.state.account !== proof.account) return false;
    const isThere = signed.state.next === next && signed.state.head === (await head);
    return (isThere || signed.state.next > next) && network.stated(signed);
  };
}

/**
 * Whether a quorum executes a proof that one validator has shown. false: it never will, because retired keys may have
 * forged the certificate (E7, E11). Throws Unavailable if that is undecided.
 * @param {Gateways} gateways @param {any} proof with valid signatures
 */
export async function spread(gateways, proof) {
  const { network, committee } = gateways;
  const acknowledges = acknowledgementOf(network, proof);
  const submit = async (/** @type {number} */ validator) => {
    if (!gateways.isAsked(validator)) return null;
    const answer = await submitWithPast(gateways, validator, proof);
    if (await acknowledges(validator, answer)) return "executed";
    const why = answer.Refused?.why;
    if (!why || isTransient(why)) return null;
    return lagRefusals.some((kind) => kind in why) ? "lags" : "refused";
  };
  const weightOf = (/** @type {(string | null)[]} */ all, /** @type {string[]} */ ...kinds) =>
    gateways.weigh(all, (it) => it !== null && kinds.includes(it));
  const enough = (/** @type {(string | null)[]} */ all) =>
    weightOf(all, "executed") >= committee.quorum || weightOf(all, "refused") > committee.faulty;
  for (let attempt = 1; ; ++attempt) {
    const all = await gateways.survey(submit, { enough, grace: disputeGrace(attempt) });
    if (enough(all)) return weightOf(all, "executed") >= committee.quorum;
    const lags = weightOf(all, "lags", "refused") > committee.faulty;
    // A forged certificate may follow requests that do not exist, or spend funds that never arrive.
    if (lags && attempt === attemptsMax && !network.speaksForItself(proof.certificate)) return false;
    if (!lags || attempt === attemptsMax)
      throw new Unavailable(`account ${proof.account} has a certified operation that too few validators have executed`);
    await sleep(50 * 2 ** attempt);
  }
}
