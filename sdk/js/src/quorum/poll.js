// Collects the votes of one committee for a fast order, an attempt or a release. All validators are asked at once, and
// one that refuses because it lags is given what it lacks.

import { encode } from "../foundation/bcs.js";
import { isTransient, Refused, Unavailable } from "../foundation/errors.js";
import { earnsFinalVote, isRelease, orderIn } from "../protocol/attempts.js";
import { epochOf } from "../protocol/network.js";
import { RoundVote, Value } from "../protocol/types.js";
import { bring, bringCredits, teach } from "./catch_up.js";
import { noCommitment, positionOf, verifiedReport } from "./commitments.js";
import { forAll, sleep } from "./gateways.js";
/** @import { Certificate, RequestOrder, RoundCertificate, Signature } from "../protocol/attempts.js" */
/** @import { Commitment } from "./commitments.js" */

/**
 * The refusals that the client acts on. Exactly one member is present.
 * @typedef {object} Refusal
 * @property {import("./commitments.js").Report} [Contended]
 * @property {object} [AccountClosed]
 * @property {object} [InactiveAccount]
 * @property {{ balance: bigint, needed: bigint }} [InsufficientFunds]
 * @property {object} [InvalidOperation]
 * @property {object} [InvalidOwner]
 * @property {object} [Malformed]
 * @property {object} [NotSupportedYet]
 * @property {{ retry_after_ms: number }} [Overloaded]
 * @property {{ pending: import("../protocol/attempts.js").Request }} [PreviousRequestPending]
 * @property {{ why: string }} [Unavailable]
 * @property {{ expected: bigint }} [UnexpectedSequenceNumber]
 * @property {{ current: bigint }} [WrongEpoch]
 *
 * @typedef {{ Refused?: { why: Refusal }, Voted?: { vote: { value: Certificate["value"], signature: Signature } },
 *             SignedRoundVote?: { vote: import("../protocol/attempts.js").RoundVote, signature: Signature } }} Answer
 *
 * A validator's last word: its verified vote, its verified report of a rival, or a refusal.
 * @typedef {{ signature?: Signature, rival?: import("./commitments.js").Report, Refused?: { why: Refusal } }} Word
 *
 * `signatureIn`: the unverified signature in a response. `isValid`: whether that is this validator's, of the wanted vote.
 * @typedef {{ order: RequestOrder, query: { SubmitOrder?: object, SubmitAttempt?: object,
 *             SubmitRelease?: { release: import("../protocol/attempts.js").Release } },
 *             signatureIn: (answer: Answer) => Signature | undefined,
 *             isValid: (validator: number, signature: Signature) => Promise<boolean> }} Ballot
 */

const helpsMax = 4; // for one validator and one query
const permanentPrefix = "this validator cannot vote: ";

/**
 * Whether a rival was reported, and a quorum has responded. A validator that votes in no round is as good as offline.
 * Without a quorum, no later round can succeed either, and opening one only lengthens the waits of P8.
 * @param {import("./gateways.js").Gateways} members @param {(Word | null)[]} words
 */
function hasContention(members, words) {
  const isFinal = (/** @type {Refusal | undefined} */ why) => !!why && !isTransient(why) && !why.NotSupportedYet;
  const responded = members.weigh(words, (it) => !!(it?.signature ?? it?.rival) || isFinal(it?.Refused?.why));
  return words.some((it) => it?.rival) && responded >= members.committee.quorum;
}

/** A poll that got no quorum. */
export class NoQuorum extends Error {
  /** @param {import("./gateways.js").Gateways} members @param {(Word | null)[]} words @param {Ballot} ballot */
  constructor(members, words, { order, query }) {
    super("no quorum of validators voted");
    /** @type {Refusal | null} that of more than f of the weight */
    this.refusal = members.refusal(words);
    /** Whether only rivals prevent a quorum. */
    this.isContended = !this.refusal && hasContention(members, words);
    const ofVoter = { ...noCommitment, lock: query.SubmitRelease?.release ?? null }; // P4
    /** @type {Commitment[]} of the validators that have voted or reported a rival */
    this.reports = words.flatMap((it, validator) => {
      const report = it?.signature ? ofVoter : it?.rival;
      return report ? [{ ...report, weight: members.committee.validators[validator].weight }] : [];
    });
    /** Whether some validator refuses as one does that has executed this number. */
    this.mayBeUsed = words.some((it) => {
      const { AccountClosed, InvalidOwner, UnexpectedSequenceNumber } = it?.Refused?.why ?? {};
      return (
        AccountClosed || InvalidOwner || (UnexpectedSequenceNumber?.expected ?? 0n) > order.request.sequence_number
      );
    });
  }

  /** Whether validators are offline, lag, or cannot show how far they are. */
  get isOutage() {
    return !this.refusal || !!(this.refusal.UnexpectedSequenceNumber ?? this.refusal.InactiveAccount);
  }

  /** The error for a caller. */
  toError() {
    return this.isOutage ? new Unavailable("no quorum of validators responded") : new Refused(this.refusal);
  }
}

/** The queries of one step of a contest. Each throws NoQuorum if it fails. */
export class Poll {
  #isCancelled = false;
  /** Whether the previous number's certificate has only just been sent, so that a query may overtake it. */
  followsProof = false;

  /**
   * @param {import("../account/client.js").Client} client @param {bigint} epoch whose committee votes
   * @param {{ patienceMs: number, graceMs: number }} waits for the other validators once a quorum has responded: with
   *   contention, and otherwise
   */
  constructor(client, epoch, waits) {
    this.client = client;
    this.epoch = epoch;
    this.members = client.in(epoch);
    this.waits = waits;
  }

  /** Sends no further query. */
  cancel() {
    this.#isCancelled = true;
  }

  /**
   * P3. @param {import("../protocol/attempts.js").RoundOrder} order @param {RoundCertificate | null} carried
   * @returns {Promise<RoundCertificate>}
   */
  prepare(order, carried) {
    return this.#roundVotes({ Prepare: {} }, order, { SubmitAttempt: { order, carried } });
  }

  /** P4 and P5. @param {import("../protocol/attempts.js").SavedOrder} saved @returns {Promise<Certificate>} */
  async certify(saved) {
    if (!isRelease(saved)) return this.#finalVotes(saved, { SubmitOrder: { order: saved } });
    let release = saved;
    if (release.certificate.vote.epoch < this.epoch)
      release = { ...release, certificate: await this.prepare(release.order, release.certificate) }; // P7
    if (!earnsFinalVote(release.certificate.vote)) {
      const certificate = await this.#roundVotes({ Accept: {} }, release.order, { SubmitRelease: { release } });
      release = { ...release, certificate };
    }
    return this.#finalVotes(orderIn(release), { SubmitRelease: { release } });
  }

  /**
   * @param {import("../protocol/attempts.js").RoundVote["kind"]} kind @param {import("../protocol/attempts.js").RoundOrder} order
   * @param {Ballot["query"]} query
   */
  async #roundVotes(kind, { order, attempt }, query) {
    const vote = { kind, epoch: this.epoch, attempt };
    const isValid = this.client.network.verifierOf("RoundVote", encode(RoundVote, vote), this.epoch);
    const signatureIn = (/** @type {Answer} */ answer) => answer.SignedRoundVote?.signature;
    return { vote, votes: await this.#collect({ order, query: forAll(query), signatureIn, isValid }) };
  }

  /** @param {RequestOrder} order @param {Ballot["query"]} query */
  async #finalVotes(order, query) {
    const { request } = order;
    const inTime = request.operation.LockInto ? { Lock: { request } } : { Confirm: { request } };
    const value = { kind: request.epoch === this.epoch ? inTime : { Late: { epoch: this.epoch, request } } };
    const isValid = this.client.network.verifierOf("Value", encode(Value, value), this.epoch);
    const signatureIn = (/** @type {Answer} */ answer) => answer.Voted?.vote.signature;
    return { value, votes: await this.#collect({ order, query: forAll(query), signatureIn, isValid }) };
  }

  /** @param {Ballot} ballot @returns {Promise<import("../protocol/attempts.js").Votes>} */
  async #collect(ballot) {
    const { members, waits } = this;
    let hasEnded = false;
    const isOver = () => hasEnded || this.#isCancelled;
    const hasQuorum = (/** @type {(Word | null)[]} */ words) =>
      members.weigh(words, (it) => !!it?.signature) >= members.committee.quorum;
    const words = await members.survey((validator) => this.#ask(validator, ballot, isOver), {
      enough: (words) => isOver() || hasQuorum(words) || members.refusal(words) !== null,
      // A faulty validator can report a rival, and a silent one can look slow. So the others get a limited time.
      // An outage repeats the same attempt, so it must get the grace that grows with each repetition.
      grace: (words) => (hasContention(members, words) ? waits.patienceMs : waits.graceMs),
    });
    hasEnded = true;
    if (!hasQuorum(words)) throw new NoQuorum(members, words, ballot);
    return words.flatMap((it, validator) => (it?.signature ? [[validator, it.signature]] : []));
  }

  /** @param {number} validator @param {Ballot} ballot @param {() => boolean} isOver @returns {Promise<Word | null>} */
  async #ask(validator, ballot, isOver) {
    if (!this.members.isAsked(validator)) return null;
    for (let helps = 0; !isOver(); ++helps) {
      /** @type {Answer} */
      const answer = await this.members.ask(validator, ballot.query);
      if (isOver()) break;
      const signature = ballot.signatureIn(answer);
      if (signature && (await ballot.isValid(validator, signature))) return { signature };
      const isHelped = helps < helpsMax && (await this.help(validator, ballot.order, answer, helps).catch(() => false));
      if (!isHelped) return answer.Refused ? this.#wordOf(ballot, answer.Refused.why) : {};
      if (helps > 0) await sleep(25 * 2 ** helps); // effects take a moment
    }
    return {};
  }

  /** @param {Ballot} ballot @param {Refusal} why @returns {Promise<Word>} */
  async #wordOf({ order, query }, why) {
    const { network, otherSigners } = this.client;
    if (why.Contended) return { rival: await verifiedReport(network, positionOf(order), why.Contended) };
    const isPermanent = why.Unavailable?.why.startsWith(permanentPrefix);
    if (query.SubmitOrder && (isPermanent || why.PreviousRequestPending)) {
      otherSigners.add(order.request.account);
      return { rival: noCommitment }; // P5: an attempt will reveal it
    }
    // Release 0.5.0 cannot decode attempts and releases.
    if (why.Malformed && !query.SubmitOrder) return { Refused: { why: { NotSupportedYet: { what: "" } } } };
    const isHopeless = isPermanent || (why.Overloaded?.retry_after_ms ?? 0) > this.client.timeout;
    return isHopeless ? {} : { Refused: { why } };
  }

  /**
   * Sends what a lagging validator lacks. Returns whether it may vote when it is asked again.
   * @param {number} validator @param {RequestOrder} order @param {Answer} answer @param {number} helps so far
   */
  async help(validator, { request }, { Refused, Voted, SignedRoundVote }, helps) {
    const { members, epoch } = this;
    const { account, sequence_number } = request;
    const why = Refused?.why ?? {};
    // A validator votes in an earlier epoch until the account has moved.
    const theirs =
      why.WrongEpoch?.current ?? SignedRoundVote?.vote.epoch ?? (Voted ? epochOf(Voted.vote.value) : epoch);
    if (why.WrongEpoch || theirs !== epoch) return this.#move(validator, account, theirs);
    // E12: all standings together may narrow a bound.
    const mayBeBound = why.PreviousRequestPending || why.Contended?.orders.some((it) => it.request.epoch < epoch);
    if (mayBeBound) return helps === 0 && this.#move(validator, account, epoch);
    if (why.InsufficientFunds) return (await bringCredits(members, account, validator)) || helps === 0;
    const expected = why.UnexpectedSequenceNumber?.expected ?? sequence_number;
    if (this.followsProof && helps === 0 && expected + 1n === sequence_number) return true; // it will have arrived
    const lags = why.InactiveAccount || (why.InvalidOwner && helps === 0) || expected < sequence_number;
    return !!lags && bring(members, validator, account, sequence_number);
  }

  /** @param {number} validator @param {string} account @param {bigint} theirs the epoch that the validator names */
  async #move(validator, account, theirs) {
    const { client } = this;
    if (theirs > client.network.epoch) await client.meet(true);
    if (this.epoch < client.network.epoch || this.epoch === 0n) return false;
    await teach(this.members, validator, theirs);
    await client.move(account);
    return true;
  }
}
