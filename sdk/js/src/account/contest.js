// Gets one sequence number of an account decided, by taking the steps that nextStep() chooses.
//
// Invariant: the wallet's own request is saved before its first release is sent. Until then, no party can complete it.

import { check, NotPossible, Unavailable } from "../foundation/errors.js";
import { handled } from "../foundation/overlap.js";
import { isRelease, isSameRequest, newSecret, requestIn, signAttempt, withStart } from "../protocol/attempts.js";
import { bringCredits } from "../quorum/catch_up.js";
import { closedError, disputeGrace, sleep } from "../quorum/gateways.js";
import { Instance } from "../quorum/instance.js";
import { NoQuorum, Poll } from "../quorum/poll.js";
import { nextStep } from "./next_step.js";
import { Rivals } from "./rivals.js";
/** @import { ApprovedAttempt, Certificate, Release, Request, SavedOrder } from "../protocol/attempts.js" */
/** @import { Action } from "./next_step.js" */

/**
 * What a wallet brings to a sequence number.
 * @typedef {object} Contender
 * @property {string} account
 * @property {bigint} number
 * @property {Request} [request] the request that the wallet wants to be certified
 * @property {import("../protocol/attempts.js").Proof | null} [start] of the instance, if `request` is a LockInto
 * @property {SavedOrder} [saved] the wallet's order for `request`. The contest sets it once `save` has returned
 * @property {boolean} [isSaved] `request` is saved without a release, so it is never built anew
 * @property {boolean} [isFresh] a saved fast order has just been signed. An older one may have rivals, and further fast
 *   votes could split them, so a wallet that can sign completes it with attempts
 * @property {ApprovedAttempt} [approved] the only attempt at `request`, if the wallet cannot sign
 * @property {import("../protocol/attempts.js").Sign} [sign]
 * @property {() => Promise<unknown>} [check] throws unless `request` may be paid. It runs while validators prepare the
 *   first attempt, and precedes its release
 * @property {boolean} [followsProof] `check` begins by sending the certificate of the previous number
 * @property {(release: Release) => Promise<unknown>} [save] saves the first release of `request`, before it is sent. It
 *   is not called if another signer's release came first
 * @property {import("../quorum/commitments.js").Commitment[]} [reports] what validators have already reported
 * @property {boolean} [mustDecide] without a `request`: complete a commitment even if a quorum is free of it
 */

const waitMinMs = 100; // P8's wait after round 0
const roundTripMaxMs = 2000; // of the estimate; a first query may have waited for validators to start
const doublingsMax = 6;
const timeMinMs = 30_000;
const fundsTimePerTimeout = 1.5;

/** Validators have executed some request at this number. */
export class NumberUsed extends Error {}

/** The epoch or the account has changed before the request was released, so the request can be built anew. */
export class Outdated extends Error {}

/** Only a new signature for a later round can help. */
export class Overtaken extends Unavailable {
  /**
   * @param {string} account @param {number} round the highest in use
   * @param {Request | undefined} held that must be completed
   */
  constructor(account, round, held) {
    super(
      `another order has competed for the next operation of account ${account}; finish this one with the account's key`,
    );
    this.round = round;
    this.held = held;
  }
}

/**
 * Returns the certificate of the number, for whichever request. null: the wallet has no request, and nothing needs to
 * be completed. Throws the errors above, those of `check` and `save`, Refused or Unavailable.
 * @param {import("./client.js").Client} client @param {Contender} contender @returns {Promise<Certificate | null>}
 */
export const contestNumber = (client, contender) => new Contest(client, contender).run();

class Contest {
  #rivals = new Rivals();
  #began = performance.now();
  #roundTripMs = 0;
  /** @type {ApprovedAttempt | undefined} neither certified nor contended yet, so it is sent again as it is */
  #unanswered;
  /** @type {NoQuorum | undefined} */
  #lastFailure;
  #waits = 0;
  #outages = 0;
  #mustWait = false;
  #hasInsisted = false;
  #hasMoved = false;

  /** @param {import("./client.js").Client} client @param {Contender} own */
  constructor(client, own) {
    check(!own.approved || (own.request && !own.sign), "an approved attempt is the only one at its request");
    check(!own.saved || isSameRequest(requestIn(own.saved), own.request), "a saved order is for the wallet's request");
    this.client = client;
    this.own = own;
    this.epoch = client.network.epoch;
    this.approved = own.approved;
    if (own.saved) this.#rivals.addOwn(own.saved);
    // Only the committee of its epoch can certify a LockInto as a lock, and that may be the previous one.
    if (this.#rivals.order && own.sign && !own.isFresh && !own.request?.operation.LockInto) this.#rivals.avoidOrder();
    if (own.reports) this.#rivals.add(client.committee, own.reports, Date.now());
  }

  async run() {
    for (;;) {
      const step = nextStep(this.#situation());
      if (step === "leave") return null;
      if (step === "fail_contended" || step === "fail_split" || step === "fail_late") throw this.#errorOf(step);
      if (step === "wait") {
        await this.#wait();
        continue;
      }
      try {
        return await this.#take(step);
      } catch (error) {
        if (!(error instanceof NoQuorum)) throw error;
        await this.#recover(step, error);
      }
    }
  }

  get #elapsedMs() {
    return performance.now() - this.#began;
  }

  /** @returns {import("./next_step.js").Situation} */
  #situation() {
    const { client, own } = this;
    return {
      signing: own.sign ? "any_round" : this.approved ? "one_attempt" : "nothing",
      hasRequest: !!own.request,
      hasInsisted: this.#hasInsisted,
      mustWait: this.#mustWait,
      isLate: this.#elapsedMs >= Math.max(timeMinMs, client.tries * client.timeout),
      ...this.#rivals.describe(this.epoch),
      ...(own.mustDecide && { isQuorumFree: false }),
    };
  }

  // ---- steps

  /** @param {Action} step */
  #take(step) {
    const { lock, order } = this.#rivals;
    if (step === "attempt_own") {
      check(this.own.request, "the wallet has a request");
      this.#hasInsisted = !!(lock ?? order);
      return this.#attempt(this.own.request);
    }
    const rival = step.endsWith("lock") ? lock : order;
    check(rival, "the step's order is known");
    if (step === "resend_lock") this.#rivals.markLockSent();
    else if (step === "resend_order") this.#rivals.markOrderSent();
    else return this.#attempt(requestIn(rival));
    return this.#resend(rival);
  }

  #newPoll(epoch = this.epoch) {
    return new Poll(this.client, epoch, {
      patienceMs: this.#patienceMs() / 2,
      graceMs: disputeGrace(this.#outages + 1),
    });
  }

  /** A LockInto needs the proof of its start, which no signature covers. @param {Request} request */
  async #startFor(request) {
    const instance = request.operation.LockInto?.instance;
    if (instance === undefined) return null;
    if (this.own.start && isSameRequest(request, this.own.request)) return this.own.start;
    const found = await Instance.find(this.client, instance).catch((error) =>
      error instanceof NotPossible ? null : Promise.reject(error),
    );
    return found?.proof ?? null;
  }

  /** @param {SavedOrder} known */
  async #resend(known) {
    const request = requestIn(known);
    const saved = withStart(known, await this.#startFor(request));
    if (isRelease(saved)) this.#rivals.use(saved.order.attempt.round);
    // E9: a LockInto locks in its own epoch only, so that committee is asked before the account moves.
    const isOfItsEpoch = !isRelease(saved) || saved.certificate.vote.epoch === request.epoch;
    if (request.operation.LockInto && request.epoch < this.epoch && isOfItsEpoch) {
      const lock = await this.#newPoll(request.epoch)
        .certify(saved)
        .catch((error) => (error instanceof NoQuorum ? null : Promise.reject(error)));
      if (lock) return lock;
    }
    return this.#newPoll().certify(saved);
  }

  /** @param {Request} request @returns {Promise<ApprovedAttempt>} */
  async #sign(request) {
    if (this.approved) return withStart(this.approved, await this.#startFor(request));
    if (this.#unanswered && isSameRequest(requestIn(this.#unanswered), request)) return this.#unanswered;
    check(this.own.sign, "the wallet can sign");
    const signed = await signAttempt(this.client.network, this.own.sign, request, this.#rivals.round + 1, newSecret());
    return withStart(signed, await this.#startFor(request));
  }

  /** @param {Poll} poll @param {import("../protocol/attempts.js").RoundOrder} order */
  async #prepare(poll, order) {
    const began = performance.now();
    try {
      return await poll.prepare(order, this.#rivals.certificateFor(order.order.request));
    } finally {
      this.#roundTripMs ||= performance.now() - began;
    }
  }

  /** @param {Request} request */
  async #attempt(request) {
    const { own } = this;
    const rivals = this.#rivals;
    const signed = (this.#unanswered = await this.#sign(request));
    rivals.use(signed.order.attempt.round);
    const poll = this.#newPoll();
    poll.followsProof = !!own.check && !!own.followsProof;
    const checking = own.check?.(); // its queries come first
    const preparing = handled(this.#prepare(poll, signed.order));
    try {
      await checking;
      own.check = undefined;
    } catch (error) {
      poll.cancel();
      throw error;
    }
    const release = { ...signed, certificate: await preparing };
    this.#unanswered = this.approved = undefined;

    if (isSameRequest(request, own.request) && !own.saved && !rivals.isAnothers(request)) {
      await own.save?.(release);
      rivals.addOwn((own.saved = release));
    }
    rivals.addLock(release);
    rivals.markLockSent();
    return poll.certify(release);
  }

  /** Long enough for a rival to finish its round. */
  #patienceMs() {
    const least = Math.max(waitMinMs, 3 * Math.min(this.#roundTripMs, roundTripMaxMs));
    return least * 2 ** Math.min(this.#waits, doublingsMax);
  }

  async #wait() {
    await sleep(this.#patienceMs() * (1 + Math.random()));
    ++this.#waits;
    this.#mustWait = false;
  }

  // ---- failures

  /**
   * Learns what it can from a step that got no quorum. Throws if no further step can help.
   * @param {Action} step @param {NoQuorum} failure
   */
  async #recover(step, failure) {
    const { client, own } = this;
    const rivals = this.#rivals;
    const why = failure.refusal ?? {};
    this.#lastFailure = failure;
    if (client.isClosed) throw closedError();
    // Even one validator's claim is followed, because the others may need its certificate to catch up.
    if (failure.mayBeUsed && ((await client.latest(own.account))?.next ?? 0n) > own.number) throw new NumberUsed();
    if (!failure.isContended) await client.meet(true);
    if (client.network.epoch > this.epoch) return this.#startEpoch();
    if (failure.isContended) return this.#noteRivals(step, failure);
    if (why.NotSupportedYet)
      throw new Unavailable(
        "too few validators support this client's orders: their operators must install the current release and run " +
          "'zef store upgrade'",
      );
    if (why.WrongEpoch && this.epoch > 0n && !this.#hasMoved) {
      this.#hasMoved = true;
      await client.move(own.account);
      return rivals.repeat();
    }
    const isRefusedAsSuch = why.InsufficientFunds || why.InvalidOperation || why.Malformed;
    if (isRefusedAsSuch && step.endsWith("order") && rivals.order && !rivals.isOwn(rivals.order.request))
      return rivals.dropOrder();
    await this.#pause(failure);
    rivals.repeat();
    this.#hasInsisted &&= step !== "attempt_own";
  }

  /** @param {Action} step @param {NoQuorum} failure */
  #noteRivals(step, { reports }) {
    const { approved } = this;
    const rivals = this.#rivals;
    const carried = approved && rivals.certificateFor(requestIn(approved));
    this.#mustWait = step !== "resend_order";
    if (this.#mustWait) rivals.add(this.client.committee, reports, Date.now()); // P5: a fast order learns nothing
    // The only attempt is sent again if it has revealed the certificate that it must carry.
    const canCarry =
      approved &&
      approved.order.attempt.round >= rivals.round &&
      rivals.certificateFor(requestIn(approved)) !== carried;
    if (this.#unanswered && !canCarry) this.approved = undefined;
    this.#unanswered = undefined;
  }

  #startEpoch() {
    const { request, sign, saved, isSaved } = this.own;
    if (request && sign && !saved && !isSaved) throw new Outdated();
    this.epoch = this.client.network.epoch;
    this.#rivals.startEpoch();
    this.#unanswered = undefined;
    this.#hasMoved = false;
  }

  /** Waits before a step is repeated. Throws if the failure will not pass. @param {NoQuorum} failure */
  async #pause(failure) {
    const { client, own } = this;
    const earlyMs = 1000 * (this.approved?.order.attempt.round ?? 0) - Date.now(); // P8
    if (failure.isOutage && earlyMs > client.timeout)
      throw new Unavailable(
        `the order was proposed with a clock that was ahead, so validators accept it only in ${Math.ceil(earlyMs / 1000)} s; ` +
          "wait until then, or correct the clock and propose it again",
      );
    const mayPass = failure.isOutage || failure.refusal?.WrongEpoch;
    if (mayPass && ++this.#outages < client.tries) return sleep(200 * 2 ** this.#outages);
    const needed = failure.refusal?.InsufficientFunds?.needed;
    if (needed === undefined || this.#elapsedMs >= fundsTimePerTimeout * client.timeout) throw failure.toError();
    // Validators apply credits and fee totals at different times, so funds that one honest validator has will reach
    // all.
    await bringCredits(client, own.account);
    const state = await client.latest(own.account);
    if (state && state.next > own.number) throw new NumberUsed();
    if (!state || state.available < needed) throw failure.toError();
    return sleep(Math.min(Math.max(this.#elapsedMs / 4, 50), 500));
  }

  /** @param {import("./next_step.js").Failure} step */
  #errorOf(step) {
    const { account, number } = this.own;
    const { lock, order, round } = this.#rivals;
    // A lock counts even if a quorum reports none: a faulty validator among them may vote for no other request.
    const held = lock ?? (this.#situation().isQuorumFree ? undefined : order);
    if (step === "fail_contended") return new Overtaken(account, round, held && requestIn(held));
    if (step === "fail_split") {
      const signers = order?.approved ? "its members have approved" : "copies of its key have signed";
      const why = this.#rivals.isBoundTwice
        ? "an earlier epoch may have certified either of two; only a wallet that has the certificate can free the account"
        : "validators have voted for each, so that none can get a quorum; the network's next epoch may free the account";
      return new Unavailable(
        `account ${account} is stuck: ${signers} several fast orders for its operation ${number}, and ${why}`,
      );
    }
    if (this.#lastFailure && !this.#lastFailure.isContended) return this.#lastFailure.toError();
    return new Unavailable(`other clients keep competing for the next operation of account ${account}; retry later`);
  }
}
