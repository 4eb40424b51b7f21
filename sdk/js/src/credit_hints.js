// @ts-check
// Credits that some validator lists and a quorum lacks (hints.js). Lists are unsigned and ordered differently, so they
// are compared as sets, newest entries first. Older entries are read only while a state has more than its list explains.

import { Unavailable } from "./errors.js";
import { sleep, within } from "./gateways.js";
import { establish, fetchProof, isDenied } from "./hints.js";
import { creditsTo, sum } from "./rules.js";
import { formerWaitMs, surveyAccount } from "./sources.js";
import { sequenceNumberMax } from "./validity.js";

/**
 * @typedef {import("./reader.js").Reader} Reader
 * @typedef {import("./sources.js").Claim} Claim
 * @typedef {import("./sources.js").Survey} Survey
 * @typedef {{ id: string, sender: string, number: bigint, amount: bigint, position: bigint }} Entry
 * @typedef {"delivered" | "held" | "refused" | "denied" | "unproven"} Outcome `held`: a quorum had it already
 */

const depths = [32n, 256n, 2048n, 16_384n]; // newest entries of each list
const pageSize = 256n;
const queriesPerPage = 4; // honest pages are short where account IDs are long
const batchSize = 16;
const failedBatchesMax = 2; // then the rest of a list counts as invented
const heldMax = 4096;
const pollMaxMs = 500;

/** The end of one source's list. */
class CreditList {
  /** @type {Map<string, Entry>} */
  entries = new Map();

  /**
   * @param {Survey} survey @param {number} source @param {bigint} received the count in its state
   * @param {bigint} depth twice as many entries are read, because other lists may have an entry earlier
   */
  constructor(survey, source, received, depth) {
    this.survey = survey;
    this.source = source;
    this.received = received;
    this.from = received > 2n * depth ? received - 2n * depth : 0n;
    this.end = this.from;
  }

  /** Reads the entries that the state counts. The last page also has those that have arrived since. */
  async fill() {
    const pages = [];
    for (let start = this.from; start < this.received; start += pageSize) pages.push(this.#fillPage(start));
    await within(this.survey.hintMs, Promise.allSettled(pages));
  }

  /** @param {bigint} start */
  async #fillPage(start) {
    for (let at = start, i = 0; i < queriesPerPage && at < start + pageSize && at < this.received; ++i)
      at += await this.read(at);
  }

  /** Reads one page, and returns its length. @param {bigint} from */
  async read(from) {
    const { account, sources } = this.survey;
    const { ReceivedPage } = await sources.ask(this.source, {
      QueryReceived: { account, from, limit: Number(pageSize) },
    });
    let position = from;
    for (const { sender, sequence_number: number, amount } of ReceivedPage?.credits.slice(0, Number(pageSize)) ?? []) {
      const id = `${sender}:${number}`;
      this.entries.set(id, { id, sender, number, amount, position: position++ });
    }
    if (position > this.end) this.end = position;
    return position - from;
  }

  /** Whether the state counts this credit. @param {string} id */
  counts(id) {
    return (this.entries.get(id)?.position ?? this.received) < this.received;
  }
}

/** The credits of one read. */
class CreditSearch {
  hasChanged = false;
  /** @type {CreditList[]} by source */
  #lists = [];
  /** @type {Map<string, Promise<Survey>>} */
  #senders = new Map();
  /** @type {Map<number, Promise<unknown>>} the polls in flight, by source */
  #polls = new Map();

  /** @param {Reader} reader @param {Survey} survey */
  constructor(reader, survey) {
    this.reader = reader;
    this.survey = survey;
    this.received = this.#ofQuorum((it) => it.received) ?? 0n;
  }

  async run() {
    const { answers, claims, sources } = this.survey;
    let open = claims.filter((it) => it.state.received > 0n);
    for (const depth of depths) {
      if (open.length === 0) return;
      this.#lists = sources.gateways.map((_, source) => {
        const claim = claims.find((it) => it.source === source);
        const received = claim?.state.received ?? (answers[source] === "unknown" ? 0n : this.received);
        return new CreditList(this.survey, source, received, depth);
      });
      await Promise.all(claims.map((it) => this.#lists[it.source].fill()));
      const isUnexplained = await Promise.all(open.map((it) => this.#follow(it, depth)));
      open = open.filter((_, i) => isUnexplained[i]);
    }
  }

  /** The highest value that a quorum's states reach. @param {(state: any) => bigint | null} valueOf */
  #ofQuorum(valueOf) {
    const { answers, sources } = this.survey;
    const values = answers.map((it) => (it === "unknown" ? 0n : it && valueOf(it)));
    return sources.highest(values, sources.committee.quorum);
  }

  /** @param {(list: CreditList) => boolean} test */
  #isQuorum(test) {
    const { claims, sources } = this.survey;
    const isMember = (/** @type {number} */ source) => !claims.some((it) => it.source === source && it.isReplaced);
    return sources.weigh(this.#lists, (it) => isMember(it.source) && test(it)) >= sources.committee.quorum;
  }

  /**
   * Follows the newest entries of one list. Returns whether older entries must explain the state.
   * @param {Claim} claim @param {bigint} depth
   */
  async #follow({ source, state, isReplaced }, depth) {
    const list = this.#lists[source];
    const extra = [...list.entries.values()].filter(
      ({ id, position }) =>
        position >= state.received - depth && list.counts(id) && !this.#isQuorum((it) => it.counts(id)),
    );
    const lacking = extra.filter(({ id }) => !this.#isQuorum((it) => it.entries.has(id)));
    this.hasChanged ||= lacking.length < extra.length; // they have arrived since the states were signed
    for (let at = 0, failed = 0; at < lacking.length; at += batchSize) {
      const outcomes = await Promise.all(lacking.slice(at, at + batchSize).map((it) => this.#settle(source, it)));
      const hasFailed = outcomes.includes("unproven") || outcomes.every((it) => it === "denied");
      if (hasFailed && ++failed === failedBatchesMax) return false;
    }
    if (state.received <= depth || list.end < state.received) return false;
    const balance = this.#ofQuorum((it) => (it.next === state.next ? it.balance : null));
    // Each committee has credits that the other lacks, and their sums may be equal.
    if (isReplaced) return true;
    if (balance === null) return !this.#isBehind(state);
    // Later credits that only the quorum has could make up for an older one that it lacks.
    const surplus = this.#surplusOver(list, depth);
    const total = (/** @type {Entry[]} */ entries) => sum(entries.map((it) => it.amount));
    return (
      surplus.length >= depth ||
      state.received - this.received > extra.length - surplus.length ||
      state.balance - balance > total(extra) - total(surplus)
    );
  }

  /** Whether a quorum has more credits, or as many and more operations. @param {any} state */
  #isBehind({ received, next }) {
    const { answers, sources } = this.survey;
    const isAhead = (/** @type {any} */ it) => it?.received > received || (it?.received === received && it.next > next);
    return sources.weigh(answers, isAhead) >= sources.committee.quorum;
  }

  /** The newest credits that a quorum's states count, and that of `list` does not. @param {CreditList} list @param {bigint} depth */
  #surplusOver(list, depth) {
    /** @type {Map<string, Entry>} */
    const surplus = new Map();
    for (const other of this.#lists)
      for (const entry of other.entries.values())
        if (entry.position >= other.received - depth && !list.counts(entry.id)) surplus.set(entry.id, entry);
    return [...surplus.values()].filter(({ id }) => this.#isQuorum((it) => it.counts(id)));
  }

  /** @param {number} source @param {Entry} entry @returns {Promise<Outcome>} */
  async #settle(source, { id, sender, number }) {
    const { reader, survey } = this;
    const name = `${survey.account} ${id}`;
    if (sender === survey.account || reader.heldCredits.has(name)) return "held";
    if (number > sequenceNumberMax) return "denied";
    const reading = this.#senders.get(sender) ?? surveyAccount(reader, sender, formerWaitMs);
    this.#senders.set(sender, reading);
    const ofSender = await reading;
    // A validator that has executed the request may list it before the entries that were read.
    const holds = (/** @type {CreditList} */ it) =>
      it.entries.has(id) || (it.from > 0n && ofSender.answers[it.source]?.next > number);
    if (this.#isQuorum(holds)) {
      reader.heldCredits.add(name);
      if (reader.heldCredits.size > heldMax) reader.heldCredits.delete(reader.heldCredits.values().next().value ?? "");
      return "held";
    }
    if (isDenied(ofSender, number)) return "denied";
    const found = await fetchProof(survey, source, sender, number);
    if (!found || !creditsTo(found.request, survey.account).some((it) => it.amount > 0n)) return "unproven";
    this.hasChanged = true;
    return this.#deliver(found.proof, holds);
  }

  /**
   * Has a quorum execute a sender's request, and waits until it has applied the credit.
   * @param {any} proof @param {(list: CreditList) => boolean} holds @returns {Promise<Outcome>}
   */
  async #deliver(proof, holds) {
    const { account, sources } = this.survey;
    if (!(await establish(this.reader, sources, proof))) return "refused";
    const deadline = performance.now() + sources.timeout;
    for (let pause = 25; !this.#isQuorum(holds); pause = Math.min(2 * pause, pollMaxMs)) {
      if (performance.now() > deadline)
        throw new Unavailable(`a credit to account ${account} has not reached a quorum of validators yet`);
      const poll = (/** @type {number} */ source) =>
        sources.isAsked(source) ? this.#poll(source) : Promise.resolve(null);
      await sources.survey(poll, { enough: () => this.#isQuorum(holds) });
      if (!this.#isQuorum(holds)) await sleep(pause);
    }
    return "delivered";
  }

  /** Reads a member's next page, once for all deliveries that wait for it. @param {number} source */
  #poll(source) {
    const list = this.#lists[source];
    const poll = this.#polls.get(source) ?? list.read(list.end).finally(() => this.#polls.delete(source));
    this.#polls.set(source, poll);
    return poll;
  }
}

/**
 * Delivers the credits that a quorum lacks. Returns whether the balance may have changed since the survey.
 * @param {Reader} reader @param {Survey} survey
 */
export async function followCredits(reader, survey) {
  const totals = survey.answers.flatMap((it) => (it ? [`${it.received ?? 0n} ${it.balance ?? 0n}`] : []));
  // Equal counts do not imply equal sets, and a replaced member's balance is out of date in any case.
  if (new Set(totals).size < 2 && !survey.claims.some((it) => it.isReplaced && it.state.received > 0n)) return false;
  const search = new CreditSearch(reader, survey);
  await search.run();
  return search.hasChanged;
}
