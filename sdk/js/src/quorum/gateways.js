// Questions to all validators at once, each through its gateway. None of them is trusted, and none is waited for: what
// counts is how much weight says the same.

import { Busy, isTransientStatus } from "../connection/busy.js";
import { Directory } from "../connection/directory.js";
import { GatewayLink } from "../connection/gateway_link.js";
import { decode, encode, hexOf } from "../foundation/bcs.js";
import { isTransient, Refused, Unavailable } from "../foundation/errors.js";
import { Answer, Query, Request } from "../protocol/types.js";
import { StragglerWait, stragglerWaitMs } from "./stragglers.js";

export { urlAt } from "../connection/gateway_link.js";

const patience = 500; // with one validator, before the next is asked as well

/** @type {WeakMap<object, Uint8Array<ArrayBuffer>>} */
const encodings = new WeakMap();

/** Encodes a query once for all validators. It must not change afterwards. @template {object} T @param {T} query */
export function forAll(query) {
  encodings.set(query, encode(Query, query));
  return query;
}

/** @param {number} ms */
export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/** What comes of it in this time; null: nothing. @template T @param {number} ms @param {Promise<T>} work */
export function within(ms, work) {
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
  const late = /** @type {Promise<null>} */ (new Promise((resolve) => (timer = setTimeout(resolve, ms, null))));
  return Promise.race([work, late]).finally(() => clearTimeout(timer));
}

/** A promise, and the function that resolves it. @returns {[Promise<void>, () => void]} */
function signal() {
  let fire = () => {};
  return [new Promise((resolve) => (fire = resolve)), fire];
}

export class Gateways {
  #turn = 0;
  #closed = false;
  /** @type {Map<string, GatewayLink>} by URL */
  #links = new Map();
  /** @type {Map<string, Busy>} by URL */
  #busy = new Map();
  /** @type {Set<string>} the gateways of late validators (stragglers.js) */
  late = new Set();
  /** @type {{ gateways: string[], retired: Record<number, string> }} */
  #urls;

  /**
   * @param {import("../protocol/network.js").Network} network
   * @param {string[] | Directory} gateways a directory to follow, or fixed URLs by seat; "" for a validator that has none
   * @param {import("../../index.js").ClientOptions} [options]
   */
  constructor(network, gateways, { timeout = 20_000, tries = 5, retired = {}, nodeHttp = false } = {}) {
    this.#urls = gateways instanceof Directory ? gateways : { gateways, retired };
    if (this.gateways.length < network.validators.length)
      throw new RangeError(`expected ${network.validators.length} gateway URLs, one for each validator`);
    this.network = network;
    this.timeout = timeout;
    this.tries = tries;
    this.nodeHttp = nodeHttp;
  }

  get gateways() {
    return this.#urls.gateways;
  }
  set gateways(gateways) {
    this.#urls = { gateways, retired: this.retired };
  }
  /** The gateways of replaced validators, by seat. */
  get retired() {
    return this.#urls.retired;
  }
  /** null if the URLs are fixed. */
  get directory() {
    return this.#urls instanceof Directory ? this.#urls : null;
  }

  /** Whose weights count. */
  get committee() {
    return this.network.newest;
  }

  /** The same validators as the committee of one epoch. @param {bigint} epoch @returns {Gateways} */
  in(epoch) {
    return new EpochGateways(this, epoch);
  }

  /** Whether a validator has weight and a gateway. @param {number} validator */
  isAsked(validator) {
    return !!this.gateways[validator] && !!this.committee.validators[validator]?.weight;
  }

  /**
   * Sends any query of the protocol to one validator. The response is not verified.
   * @param {number} validator @param {any} query @param {number} [timeout] @returns {Promise<any>}
   */
  async ask(validator, query, timeout = this.timeout) {
    return this.post(this.gateways[validator], validator, query, timeout);
  }

  /** @param {string} gateway @param {number} validator @param {any} query @param {number} timeout @returns {Promise<any>} */
  async post(gateway, validator, query, timeout) {
    if (this.#closed) throw closedError();
    const busy = this.busyAt(gateway);
    if (performance.now() < busy.pausedUntil) {
      busy.refused();
      throw new Unavailable(`the gateway of validator ${validator} has asked for a pause`);
    }
    const link = this.#links.get(gateway) ?? new GatewayLink(gateway, this.nodeHttp);
    this.#links.set(gateway, link);
    const reply = link.send(encodings.get(query) ?? encode(Query, query), Object.keys(query)[0], timeout);
    if (this.directory) void this.#refreshUnless(reply, gateway);
    const { status, retryAfter, body } = await reply;
    if (body) {
      const answer = decode(Answer, body);
      const why = answer.Refused?.why ?? {};
      if (isTransient(why)) busy.refused(why.Overloaded?.retry_after_ms);
      else busy.served();
      return answer;
    }
    if (isTransientStatus(status)) busy.paused(retryAfter);
    throw Object.assign(new Unavailable(`the gateway of validator ${validator} returned HTTP status ${status}`), { status });
  }

  /** A member that fails may have moved or left. @param {Promise<{ body: unknown }>} reply @param {string} gateway */
  async #refreshUnless(reply, gateway) {
    const hasResponded = await reply.then((it) => !!it.body, () => false);
    if (!hasResponded && this.gateways.includes(gateway)) await this.directory?.refresh();
  }

  /** @param {string} gateway */
  busyAt(gateway) {
    const busy = this.#busy.get(gateway) ?? new Busy();
    this.#busy.set(gateway, busy);
    return busy;
  }

  /**
   * The result of `question`, or null. It is repeated with back-off while its gateway asks for that, for at most `timeout`.
   * @template T @param {(validator: number) => Promise<T | null>} question @param {number} validator
   * @param {Promise<unknown>} ended settles when the caller no longer waits @returns {Promise<T | null>}
   */
  async #persist(question, validator, ended) {
    const busy = this.busyAt(this.gateways[validator]);
    const deadline = performance.now() + this.timeout;
    for (let attempt = 0; ; ++attempt) {
      const { refusals } = busy;
      const answer = await question(validator).catch(() => null);
      const failed = !answer || isTransient(/** @type {any} */ (answer).Refused?.why ?? {});
      const delay = failed && busy.refusals > refusals ? busy.delay(attempt, this.timeout) : null;
      if (delay === null || performance.now() + delay > deadline) return answer;
      if (await within(delay, ended.then(() => true))) return answer;
    }
  }

  get isClosed() {
    return this.#closed;
  }

  /** Cancels the queries in flight, which would keep a Node process alive, and sends no more. */
  close() {
    this.#closed = true;
    this.directory?.close();
    for (const link of this.#links.values()) link.close(closedError());
  }

  /**
   * The first answer that is any good; null: there is none. Validators are asked one after the other, and a slow one holds up
   * nobody. Each call starts with another one, so that a faulty validator cannot slow down all of them.
   * Late validators are asked last.
   * @template T @param {(validator: number) => Promise<T | null>} question
   * @param {(validator: number) => number} [costOf] cheaper validators are asked earlier @returns {Promise<T | null>}
   */
  async first(question, costOf = () => 0) {
    /** @type {Promise<T>[]} */
    const asked = [];
    const good = () => Promise.any(asked).catch(() => null);
    const start = this.#turn++;
    const rank = (/** @type {number} */ validator) => Number(this.late.has(this.gateways[validator]));
    const order = this.gateways.map((_, i) => (start + i) % this.gateways.length);
    order.sort((a, b) => rank(a) - rank(b) || costOf(a) - costOf(b));
    const [ended, end] = signal();
    try {
      for (const validator of order) {
        if (this.gateways[validator] === "") continue;
        const asking = this.#persist(question, validator, ended);
        asked.push(asking.then((it) => it ?? Promise.reject(new Unavailable("no valid response"))));
        const answer = await within(patience, good());
        if (answer !== null) return answer;
      }
      return await good();
    } finally {
      end();
    }
  }

  /**
   * What each validator says, by its number; null: nothing that counts. Ends when all have answered, when it is `enough`,
   * `grace` ms after a quorum has answered, or when no more can be expected: who lies may keep us busy for ever.
   * Once a quorum's answers are `settled`, the others are optional: they get `linger` ms instead, and late validators get
   * none. Without a `grace`, any quorum is settled.
   * @template T @param {(validator: number) => Promise<T | null>} question
   * @param {{ enough?: (answers: (T | null)[]) => boolean, grace?: number | ((answers: (T | null)[]) => number),
   *           settled?: (answers: (T | null)[]) => boolean, linger?: number }} [options]
   * @returns {Promise<(T | null)[]>}
   */
  survey(question, { enough = () => false, grace, settled = () => grace === undefined, linger = stragglerWaitMs } = {}) {
    return new Promise((resolve) => {
      /** @type {(T | null)[]} */
      const answers = this.gateways.map(() => null);
      let left = answers.length;
      let over = false;
      /** @type {ReturnType<typeof setTimeout> | undefined} */
      let timer;
      const stragglers = new StragglerWait(this, this.gateways.keys());
      const [ended, endRetries] = signal();
      const end = () => {
        over = true;
        endRetries();
        stragglers.stop();
        clearTimeout(timer);
        clearTimeout(last);
        resolve([...answers]); // a copy: late answers still come
      };
      const last = setTimeout(end, 2 * this.timeout);
      this.gateways.forEach(async (url, validator) => {
        answers[validator] = url === "" ? null : await this.#persist(question, validator, ended);
        --left;
        stragglers.finished(validator, answers[validator] !== null);
        if (over) return;
        if (left === 0 || enough(answers)) return end();
        if (this.weigh(answers, (it) => it !== null) < this.committee.quorum) return;
        if (!settled(answers)) return void (timer ??= setTimeout(end, typeof grace === "function" ? grace(answers) : grace));
        stragglers.start(linger, end);
        if (stragglers.isOver) end();
      });
    });
  }

  /**
   * The weight of the validators whose answer is such.
   * @template T @param {T[]} answers @param {(answer: T) => boolean} test
   */
  weigh(answers, test) {
    const { validators } = this.committee;
    return answers.reduce((sum, it, validator) => (test(it) ? sum + (validators[validator]?.weight ?? 0n) : sum), 0n);
  }

  /**
   * The highest value that validators of this weight reach or exceed; null if too few report one.
   * @template {bigint | number} T @param {(T | null)[]} values by validator @param {bigint} weight @returns {T | null}
   */
  highest(values, weight) {
    const isReached = (/** @type {T} */ least) => this.weigh(values, (it) => it !== null && it >= least) >= weight;
    return values.reduce((most, it) => (it !== null && (most === null || it > most) && isReached(it) ? it : most), null);
  }

  /**
   * Until a quorum has said yes (true). Throws when more than f of the weight refuses for one reason, or there is no quorum.
   * @param {(validator: number) => Promise<any>} question true, a refusal, or null: worth nothing
   * @param {number} [attempt] from 1: later ones wait longer for a slow validator that has to outvote a faulty one
   */
  async agree(question, attempt = 1) {
    const agreed = (/** @type {any[]} */ answers) => this.weigh(answers, (it) => it === true) >= this.committee.quorum;
    const enough = (/** @type {any[]} */ answers) => agreed(answers) || this.#backedRefusal(answers, wholeRefusal) !== null;
    const answers = await this.survey(question, { enough, grace: disputeGrace(attempt) });
    if (agreed(answers)) return;
    const why = this.refusal(answers);
    throw why === null ? new Unavailable("no quorum of validators responded") : new Refused(why);
  }

  /**
   * The reason for which more than f of the weight refuses; null: there is none. If they differ in the details, it has no
   * text: that could be a faulty validator's.
   * @param {any[]} answers
   */
  refusal(answers) {
    const whole = this.#backedRefusal(answers, wholeRefusal);
    const why = whole ?? this.#backedRefusal(answers, kindOfRefusal);
    if (why === null || whole !== null) return why;
    const [[kind, details]] = Object.entries(why);
    return { [kind]: details.why ? { ...details, why: "" } : details };
  }

  /** @param {any[]} answers @param {(why: any) => string} part that has to be equal @returns {Record<string, any> | null} */
  #backedRefusal(answers, part) {
    const refusals = answers.map((it) => it?.Refused?.why);
    const parts = refusals.map((why) => (why && !isTransient(why) ? part(why) : ""));
    const at = parts.findIndex((it) => it !== "" && this.weigh(parts, (other) => other === it) > this.committee.faulty);
    return refusals[at] ?? null;
  }
}

/** Milliseconds to wait beyond a quorum whose answers differ. @param {number} attempt from 1 */
export const disputeGrace = (attempt) => 1000 * 2 ** attempt;

export const closedError = () => new Unavailable("the client is closed");
const wholeRefusal = (/** @type {any} */ why) => hexOf(Answer, { Refused: { why } });
const kindOfRefusal = (/** @type {any} */ why) =>
  Object.keys(why)[0] + (why.PreviousRequestPending ? hexOf(Request, why.PreviousRequestPending.pending) : "");

/** Other gateways for the same client, whose connections and knowledge of slow validators they share. */
export class GatewaysOf extends Gateways {
  /** @param {Gateways} all @param {string[]} urls */
  constructor(all, urls) {
    super(all.network, urls, all);
    this.all = all;
    this.late = all.late;
    this.in = all.in.bind(all);
    this.busyAt = all.busyAt.bind(all);
  }
}

/** The committee of one epoch, whatever epochs are learnt later. */
class EpochGateways extends GatewaysOf {
  /** @param {Gateways} all @param {bigint} epoch */
  constructor(all, epoch) {
    const { network } = all;
    const isReplaced = (/** @type {number} */ i) =>
      network.at(epoch).validators[i]?.public_key !== network.validators[i]?.public_key;
    const length = Math.max(all.gateways.length, network.validators.length);
    super(all, Array.from({ length }, (_, i) => (isReplaced(i) && all.retired[i]) || (all.gateways[i] ?? "")));
    this.epoch = epoch;
  }

  get committee() {
    return this.network.at(this.epoch);
  }

  /** @param {number} validator @param {any} query @param {number} [timeout] */
  ask(validator, query, timeout = this.timeout) {
    const url = this.gateways[validator];
    const isRetired = url !== this.all.gateways[validator];
    return isRetired ? this.all.post(url, validator, query, timeout) : this.all.ask(validator, query, timeout);
  }
}
