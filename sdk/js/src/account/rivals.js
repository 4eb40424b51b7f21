// What a wallet has learnt about the orders that compete for one sequence number. Pure.

import { check } from "../foundation/errors.js";
import { compareRanks, isRelease, isSameRequest, requestIn } from "../protocol/attempts.js";
import { sum } from "../protocol/rules.js";
/** @import { Release, Request, RequestOrder } from "../protocol/attempts.js" */
/** @import { Committee } from "../protocol/network.js" */
/** @import { Commitment } from "../quorum/commitments.js" */

/** @param {Request[]} requests @param {Request} request */
const contains = (requests, request) => requests.some((it) => isSameRequest(it, request));

/** @param {{ weight: bigint }[]} members */
const weightOf = (members) => sum(members.map((it) => it.weight));

/** The weight whose fast vote or bound excludes this request. @param {Request} request @param {Commitment[]} reports */
const weightAgainst = (request, reports) =>
  weightOf(
    reports.filter(({ orders }) => orders.length > 1 || orders.some((it) => !isSameRequest(it.request, request))),
  );

/**
 * P8 forbids rounds above the Unix time. A faulty validator may report one, but the wallet's clock may be wrong too.
 * @param {Committee} committee @param {Commitment[]} reports @param {number} nowMs
 */
function highestCredibleRound(committee, reports, nowMs) {
  let atOrAbove = 0n;
  for (const { round, weight } of [...reports].sort((a, b) => b.round - a.round)) {
    atOrAbove += weight;
    if (round <= nowMs / 1000 || atOrAbove > committee.faulty) return round;
  }
  return -1;
}

/** The reports of a quorum with the lowest rounds. @param {Committee} committee @param {Commitment[]} reports */
function lowestRounds({ quorum }, reports) {
  const sorted = [...reports].sort((a, b) => a.round - b.round);
  return sorted.filter((_, i) => weightOf(sorted.slice(0, i)) < quorum);
}

export class Rivals {
  /** @type {Release | undefined} the highest */
  lock;
  /** @type {RequestOrder | undefined} the fast order that the most validators can vote for */
  order;
  /** The highest round that is used in this epoch; -1 if none is. */
  round = -1;
  /** Whether more than f of the weight has last reported a bound of two requests (E5). */
  isBoundTwice = false;

  /** @type {Request | undefined} */
  #own;
  /** @type {Release | undefined} */
  #ownRelease;
  #lockWasSent = false;
  /** @type {Request[]} as fast orders */
  #sent = [];
  /** @type {Request[]} by dropOrder() */
  #dropped = [];
  #avoidsOrder = false;
  #hasDoubted = false;
  #isQuorumFree = false;
  #isSplit = false;

  /** Records the wallet's own saved order. @param {import("../protocol/attempts.js").SavedOrder} saved */
  addOwn(saved) {
    this.#own = requestIn(saved);
    if (isRelease(saved)) return this.addLock(saved);
    this.order = saved;
    this.use(0);
  }

  /** Records a verified release. @param {Release} lock */
  addLock(lock) {
    const outranks = (/** @type {Release | undefined} */ other) => !other || compareRanks(lock, other) > 0;
    if (this.isOwn(requestIn(lock)) && outranks(this.#ownRelease)) this.#ownRelease = lock;
    if (!outranks(this.lock)) return;
    this.lock = lock;
    this.#lockWasSent = this.#isSplit = false;
  }

  /**
   * Records the reports of a poll that has failed.
   * @param {Committee} committee @param {Commitment[]} reports @param {number} nowMs Unix time
   */
  add(committee, reports, nowMs) {
    for (const { lock } of reports) if (lock) this.addLock(lock);
    this.#isQuorumFree = weightOf(reports.filter((it) => !it.lock && it.orders.length === 0)) >= committee.quorum;
    this.#chooseOrder(committee, reports);
    this.isBoundTwice = weightOf(reports.filter((it) => it.orders.length > 1)) > committee.faulty;
    // A wallet whose clock is ahead would follow a faulty validator into a round that the others refuse (P8). So it
    // first tries a round that suffices for a quorum. The next poll believes all reports, in case that quorum was not
    // honest.
    this.use(highestCredibleRound(committee, this.#hasDoubted ? reports : lowestRounds(committee, reports), nowMs));
    this.#hasDoubted = true;
  }

  /** @param {Committee} committee @param {Commitment[]} reports */
  #chooseOrder({ validators, quorum }, reports) {
    /** @type {bigint | undefined} */
    let least;
    // A closing destroys its account's balance, so another's is completed only if no quorum can be free of it.
    const bound = weightOf(reports.filter((it) => it.lock || it.orders.length > 0));
    const mayBeFree = weightOf(validators) - bound >= quorum;
    for (const order of reports.flatMap((it) => it.orders)) {
      const against = weightAgainst(order.request, reports);
      if (contains(this.#dropped, order.request) || (least !== undefined && against >= least)) continue;
      if (order.request.operation.CloseAccount && mayBeFree && !this.isOwn(order.request)) continue;
      [least, this.order] = [against, order];
    }
    this.#isSplit = !this.lock && least !== undefined && weightOf(validators) - least < quorum;
  }

  /** Records a round that is used. @param {number} round */
  use(round) {
    this.round = Math.max(this.round, round);
  }

  /** The last poll has failed for another reason than a rival, so everything may be sent again. */
  repeat() {
    this.#sent = [];
    this.#lockWasSent = false;
  }

  /** Rounds restart in a new epoch, and its committee has not seen what the wallet has sent. */
  startEpoch() {
    this.repeat();
    this.round = -1;
    this.#isQuorumFree = this.#isSplit = false;
  }

  markLockSent() {
    this.#lockWasSent = true;
  }

  markOrderSent() {
    check(this.order, "a fast order is known");
    this.#sent.push(this.order.request);
  }

  /** The fast order counts as sent from now on. */
  avoidOrder() {
    this.#avoidsOrder = true;
  }

  /** Validators refuse this request for what it is, so its fast order cannot have a certificate. */
  dropOrder() {
    check(this.order && !this.isOwn(this.order.request), "only another signer's order is dropped");
    this.#dropped.push(this.order.request);
    this.order = undefined;
  }

  /** @param {Request} request */
  isOwn(request) {
    return isSameRequest(this.#own, request);
  }

  /**
   * Whether another signer has made this request certifiable, so that the wallet can only help.
   * @param {Request} request
   */
  isAnothers(request) {
    return !this.isOwn(request) && [this.lock, this.order].some((it) => it && isSameRequest(requestIn(it), request));
  }

  /** The highest certificate for this request, which an attempt must carry. @param {Request} request */
  certificateFor(request) {
    return [this.lock, this.#ownRelease].find((it) => it && isSameRequest(requestIn(it), request))?.certificate ?? null;
  }

  /** The part of the situation that concerns the rivals. @param {bigint} epoch */
  describe(epoch) {
    const { lock, order } = this;
    return {
      lock: lock && {
        isOwn: this.isOwn(requestIn(lock)),
        isOpen: lock.certificate.vote.epoch < epoch || lock.order.attempt.round >= this.round,
        wasSent: this.#lockWasSent,
      },
      order: order && {
        isOwn: this.isOwn(order.request),
        wasSent: this.#avoidsOrder || contains(this.#sent, order.request),
      },
      isQuorumFree: this.#isQuorumFree,
      isSplit: this.#isSplit,
    };
  }
}
