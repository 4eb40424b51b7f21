// Reads accounts. What counts is what validators have signed: certificates, and what so many say alike that an honest one
// is among them.

import { encode } from "../foundation/bcs.js";
import { Refused, Unavailable } from "../foundation/errors.js";
import { checkOptions } from "../foundation/options.js";
import { handled } from "../foundation/overlap.js";
import { readAddress } from "../protocol/address.js";
import { areLinked, proofsIn, proves, requestsIn } from "../protocol/proofs.js";
import { creatorOf } from "../protocol/rules.js";
import { Query, Uid } from "../protocol/types.js";
import { bring, submitProof } from "./catch_up.js";
import { learnEpochs } from "./epochs.js";
import { closedError, disputeGrace, Gateways, sleep } from "./gateways.js";
import { followOperations } from "./hints.js";
import { findOwned } from "./owned.js";
import { surveyAccount } from "./sources.js";
import { testimonies } from "./testimony.js";

/**
 * @typedef {import("../../index.js").Account} Account
 * @typedef {{ request: any, proof: any }} Certified
 *
 * `available`: an honest validator has at least this balance, so the others will have it. `blocked`: more than f of the weight
 * has voted at `next`, for one request or several.
 * @typedef {Account & { available: bigint, blocked: boolean, states: (any | null)[] }} Latest
 *
 * The hints that a read follows (hints.js); each level includes those before it. "owner": a closure or a change of owner.
 * "operations": any operation, and the account's opening.
 * @typedef {"owner" | "operations"} Level
 *
 * What a quorum must agree on before a read stops waiting for a slow validator; each includes those before it.
 * @typedef {"open" | "balance" | "votes"} Agreement
 */

const refreshGap = 60_000; // ms between questions for another committee

export class Reader extends Gateways {
  #nextRefresh = 0;
  #refresh = Promise.resolve(false);
  /** @type {{ observe: (state: Latest) => void }[]} they receive the result of every account read */
  observers = [];
  /** @type {Set<string>} the gateways of the previous committee that missed a wait (sources.js) */
  absent = new Set();

  /** Goes on with the newest committee; whether a quorum has answered. @param {boolean} [now] else it asks once a minute, or until a quorum answers */
  meet(now = false) {
    if (now || performance.now() >= this.#nextRefresh) {
      this.#nextRefresh = performance.now() + refreshGap;
      this.#refresh = learnEpochs(this).then((isConfirmed) => {
        if (!isConfirmed) this.#nextRefresh = 0;
        return isConfirmed;
      });
    }
    return this.#refresh;
  }

  /**
   * Repeats a step while there is no quorum, a few times, and at once with a new committee.
   * @template T @param {(attempt: number) => Promise<T>} step @returns {Promise<T>}
   */
  async again(step) {
    for (let attempt = 1; ; ) {
      const { epoch } = this.network;
      try {
        return await step(attempt);
      } catch (error) {
        if (!(error instanceof Unavailable || error instanceof Refused)) throw error;
        await this.meet(true);
        if (this.network.epoch > epoch) continue;
        if (error instanceof Refused || attempt >= this.tries) throw error;
      }
      if (this.isClosed) throw closedError();
      await sleep(200 * 2 ** attempt++);
    }
  }

  /** Each validator's signed state of an account; null where there is no valid response. @param {string} account */
  async states(account) {
    const uid = await readAddress(this.network, account);
    return (await this.#survey(uid, "votes", 1)).answers.map((it) => (it === "unknown" ? null : it));
  }

  /** @param {string} account @param {Agreement} agreement @param {number} attempt */
  async #survey(account, agreement, attempt) {
    // A quorum that disagrees may be two honest validators and a faulty one: then the slow one is worth waiting for.
    const settled = (/** @type {any[]} */ answers) => {
      if (agreement === "open" && this.#isOpen(answers)) return true;
      const votesCount = agreement === "votes";
      const said = answers.map((it) => it && [it.next, it.head, it.owner, it.closed, it.balance, votesCount && it.pending].join());
      return said.some((it) => it && this.weigh(said, (other) => other === it) >= this.network.quorum);
    };
    return surveyAccount(this, account, { settled, grace: disputeGrace(attempt) });
  }

  /** Whether a quorum has the account open, and more than f of it at one position. @param {any[]} answers */
  #isOpen(answers) {
    const positions = answers.map((it) => it?.owner && !it.closed && [it.next, it.head, it.owner].join());
    const isBacked = (/** @type {unknown} */ it) => it && this.weigh(positions, (other) => other === it) > this.network.faulty;
    return this.weigh(positions, Boolean) >= this.network.quorum && positions.some(isBacked);
  }

  /**
   * An account's owner. It does not wait for agreement on the balance, which a busy shop's rarely has.
   * @param {string} account @returns {Promise<Pick<Account, "owner" | "closed"> | null>}
   */
  async recipient(account) {
    return this.readFresh(await readAddress(this.network, account), "owner", "open");
  }

  /**
   * Reads while `refresh` asks for epochs, and reads again if there is a new one.
   * @template T @param {Promise<unknown>} refresh @param {() => Promise<T>} read @returns {Promise<T>}
   */
  async during(refresh, read) {
    const { epoch } = this.network;
    const reading = handled(read());
    await refresh;
    return this.network.epoch === epoch ? reading : read();
  }

  /** The state on which more than f of the weight agrees. @param {string} account @returns {Promise<Account | null>} */
  async account(account) {
    const found = await this.latest(await readAddress(this.network, account));
    if (found === null) return null;
    const { available, blocked, states, ...state } = found;
    return state;
  }

  /** The open accounts of these keys, richest first. @param {Iterable<string>} publicKeys @param {{ limit?: number }} [options] */
  async accountsOf(publicKeys, options = {}) {
    checkOptions(options, ["limit"]);
    return (await findOwned(this, publicKeys, options.limit)).accounts;
  }

  /**
   * An account, for a caller that is about to act on it: a number that some validator has executed gets no quorum of votes.
   * @param {string} account @returns {Promise<Latest | null>}
   */
  latest(account) {
    return this.readFresh(account, "operations");
  }

  /**
   * The one read of an account: the states of a quorum, after it has executed every provable hint of this level.
   * @param {string} account @param {Level} [level] @param {Agreement} [agreement] @returns {Promise<Latest | null>}
   */
  async readFresh(account, level = "owner", agreement = "votes") {
    encode(Uid, account); // throws if it is none
    const refresh = this.meet();
    return this.again(async (attempt) => {
      const surveyOnce = () => this.during(refresh, () => this.#survey(account, agreement, attempt));
      const survey = await surveyOnce();
      let state = this.#stateOf(survey);
      const nexts = survey.answers.map((it) => it && (it.next ?? 0n));
      const known = state ?? { next: this.highest(nexts, this.network.quorum) ?? 0n, owner: null, closed: false };
      const reached = await followOperations(this, survey, known, level === "owner" && state !== undefined);
      if (reached !== null) state = this.#stateOf(await surveyOnce());
      if (state === undefined || (state?.next ?? 0n) < (reached ?? 0n))
        throw new Unavailable(`too few validators agree on the state of account ${account}`);
      if (state !== null) for (const observer of this.observers) observer.observe(state);
      return state;
    });
  }

  /**
   * null: the account does not exist. undefined: no state has more than f of the weight.
   * @param {import("./sources.js").Survey} survey @returns {Latest | null | undefined}
   */
  #stateOf({ account, answers }) {
    /** The most that so much weight has, of those that are at a number or beyond. @param {bigint} from @param {bigint} weight */
    const most = (from, weight) =>
      this.highest(answers.map((it) => (it === "unknown" ? 0n : it === null || it.next < from ? null : it.balance)), weight);
    const ofQuorum = most(0n, this.network.quorum);
    if (ofQuorum === null) throw new Unavailable(`too few validators responded about account ${account}`);
    const states = answers.map((it) => (it === "unknown" ? null : it));
    const backed = (/** @type {(it: any) => any} */ part) =>
      states.filter(
        (state) => state !== null && this.weigh(states, (it) => it !== null && part(it) === part(state)) > this.network.faulty,
      );
    const places = backed((it) => [it.next, it.head, it.owner, it.closed].join());
    if (places.length === 0) return this.weigh(answers, (it) => it === "unknown") > this.network.faulty ? null : undefined;
    // A validator that lags may have credits for an account, and not its opening.
    const isLater = (/** @type {any} */ a, /** @type {any} */ b) => b.next > a.next || (b.next === a.next && b.owner);
    const { next, head, owner, closed } = places.reduce((a, b) => (isLater(a, b) ? b : a));
    const available = most(next, this.network.faulty + 1n) ?? 0n;
    const balance = ofQuorum < available ? ofQuorum : available;
    const pending = backed((it) => it.next === next && it.pending).find((it) => it.next === next && it.pending)?.pending ?? null;
    const hasVoted = (/** @type {any} */ it) => it?.next === next && it.pending !== null;
    const [begun, blocked] = [states.some(hasVoted), this.weigh(states, hasVoted) > this.network.faulty];
    return { account, owner, balance, next, head, closed, pending, begun, available, blocked, states };
  }

  /**
   * What an account has executed at a number, with the proof by which a quorum certifies it; null: nothing yet.
   * @param {string} account @param {bigint | number} at @returns {Promise<Certified | null>}
   */
  async executed(account, at) {
    account = await readAddress(this.network, account);
    encode(Query, { QueryExecuted: { account, from: BigInt(at), limit: 1 } }); // throws if there can be none
    return this.again(async () => {
      const { requests, proof, empty } = await this.page(account, BigInt(at), 1);
      if (requests?.length) return { request: requests[0], proof };
      if (empty > this.network.faulty) return null;
      throw new Unavailable(`no validator returned operation ${at} of account ${account}`);
    });
  }

  /**
   * Consecutive certified requests, and the proof of the last. None: a quorum has none. null: no validator shows a valid page.
   * `empty`: the weight that has none. The validator that has been fastest per request is asked first.
   * @param {string} account @param {bigint} from @param {number} limit @param {Map<number, number>} [msPerRequest]
   * @returns {Promise<{ requests: any[] | null, proof?: any, empty: bigint }>}
   */
  async page(account, from, limit, msPerRequest = new Map()) {
    const { network } = this;
    const refresh = this.meet();
    let empty = 0n;
    const ask = async (/** @type {number} */ validator) => {
      const started = performance.now();
      msPerRequest.set(validator, Number.MAX_VALUE); // until it has shown a valid page
      const proofs = proofsIn(await this.ask(validator, { QueryExecuted: { account, from, limit } }))?.slice(0, limit);
      if (!(await refresh)) return null; // the newest committee judges the response, as retired keys may have signed it
      if (proofs?.length === 0) empty += network.validators[validator]?.weight ?? 0n;
      if (!proofs?.length) return empty >= network.quorum ? { requests: [] } : null;
      const proof = proofs.at(-1);
      const requests = proofs.flatMap(requestsIn).filter((/** @type {any} */ it) => it.sequence_number >= from);
      // Each request names the one before, so the newest certificate vouches for all.
      const fits = requests[0]?.sequence_number === from && proof.account === account && requestsIn(proof).at(-1)?.sequence_number >= from;
      if (!fits || !(await proves(network, proof)) || !(await areLinked(network, requests)) || !(await this.holdsToday(proof))) return null;
      msPerRequest.set(validator, (1 + performance.now() - started) / requests.length);
      return { requests, proof };
    };
    return { requests: null, ...(await this.first(ask, (it) => msPerRequest.get(it) ?? 0)), empty };
  }

  /** The certified request that has opened an account, or null. @param {string} uid */
  async opening(uid) {
    const creator = creatorOf(uid);
    const found = creator && (await this.executed(creator.account, creator.number));
    return found?.request.operation.OpenAccount ? found : null;
  }

  /** As `executed`, for a number that the account is known to have used. @param {string} account @param {bigint} at */
  async certified(account, at) {
    const found = await this.executed(account, at);
    if (found === null) throw new Unavailable(`no validator returned operation ${at} of account ${account}`);
    return found;
  }

  /** Of a proof whose signatures are valid: whether it can be relied on, though signers may have left. @param {any} proof */
  async holdsToday(proof) {
    if (this.network.speaksForItself(proof.certificate) || (await testimonies(this, proof))) return true;
    // Its account may not have moved yet: then today's validators take the word of those before, and say so afterwards.
    await this.survey(async (validator) => {
      await bring(this, validator, proof.account, requestsIn(proof)[0].sequence_number);
      return submitProof(this, validator, proof);
    });
    return (await testimonies(this, proof)) !== null;
  }
}
