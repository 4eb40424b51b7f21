// @ts-check
// The claim of a sequence number. All copies of a key ask the validators in one order. Until its votes exceed f, a
// request goes to a validator only if the earlier ones without a verified vote for it weigh at most f. Of several
// requests for one number, one can then still reach a quorum.

import { encode } from "./bcs.js";
import { sha256 } from "./network.js";
import { StragglerWait } from "./stragglers.js";
import { Uid } from "./types.js";

/**
 * @typedef {import("./votes.js").Voting} Voting
 *
 * `refusal`: by more than f of the weight. `rivals`: the validators that report a vote for another request.
 * @typedef {{ claimed: boolean, refusal: Record<string, any> | null, rivals: number[] }} Outcome
 */

const firstWaitMinMs = 100;
const firstWaitMaxMs = 1000;

/** @param {string} account */
export async function shardOf(account) {
  const hash = await sha256(encode(Uid, account));
  return hash[0] * 4 + (hash[1] >> 6);
}

/**
 * The validators with weight, in the order in which a request claims its number.
 * @param {import("./network.js").Committee} committee @param {{ account: string, sequence_number: bigint }} request
 */
export async function claimOrder({ validators }, { account, sequence_number }) {
  const first = BigInt(await shardOf(account)) + sequence_number;
  const all = validators.map((_, i) => Number((first + BigInt(i)) % BigInt(validators.length)));
  return all.filter((it) => validators[it].weight > 0n);
}

/**
 * One attempt to claim. Its votes and outstanding queries stay in `voting`, and count towards the certificate.
 * @param {Voting} voting @param {number} time for a response; twice that for a validator that must catch up
 * @param {boolean} insist otherwise the claim yields to a rival's vote
 * @param {boolean} [isSoleSigner] asks a quorum at once, which is safe only if the key has no copies
 * @returns {Promise<Outcome>}
 */
export async function tryClaim(voting, time, insist, isSoleSigner = false) {
  const { client, members } = voting;
  const { validators, faulty, quorum } = members.committee;
  const order = await claimOrder(members.committee, voting.order.request);
  const { epoch } = members.network; // a later committee has another claim order
  /** @type {any[]} */
  const answers = validators.map(() => null);
  /** @type {Set<number>} */
  const asked = new Set();
  // The first validator is asked alone, so that the loser of a race normally holds no votes.
  const firstWait = new StragglerWait(members, [order[0]]);
  let isAlone = !isSoleSigner;
  let outstanding = 0;
  /** @type {Outcome | undefined} */
  let outcome;

  const ignored = client.inventedVotes.at(voting.order.request.account, voting.order.request.sequence_number);
  const rivals = () => order.filter((it) => answers[it]?.Refused?.why.PreviousRequestPending && !ignored.includes(it));

  /** The validators that may have the request now. */
  const permitted = () => {
    isAlone &&= !firstWait.isOver;
    if (isAlone) return [order[0]];
    let [earlier, missing] = [0n, 0n];
    return order.filter((validator) => {
      const isPermitted = isSoleSigner ? earlier < quorum : missing <= faulty;
      earlier += validators[validator].weight;
      if (!voting.signatures[validator]) missing += validators[validator].weight;
      return isPermitted;
    });
  };

  return new Promise((resolve) => {
    const end = (/** @type {boolean} */ claimed) => {
      firstWait.stop();
      resolve((outcome = { claimed, refusal: claimed ? null : members.refusal(answers), rivals: rivals() }));
    };
    const ask = async (/** @type {number} */ validator) => {
      asked.add(validator);
      ++outstanding;
      answers[validator] = await voting.claim(validator, time, () => outcome?.claimed === false);
      --outstanding;
      if (validator === order[0]) firstWait.finished(validator, answers[validator] !== null);
      advance();
    };
    const advance = () => {
      if (outcome) return;
      if (members.weigh(voting.signatures, Boolean) > faulty) return end(true);
      if (!insist && rivals().length > 0) return end(false);
      if (members.network.epoch === epoch) for (const it of permitted()) if (!asked.has(it)) void ask(it);
      if (outstanding === 0) end(false);
    };
    if (isAlone) firstWait.start(Math.min(Math.max(2 * client.readMs, firstWaitMinMs), firstWaitMaxMs), advance);
    advance();
  });
}
