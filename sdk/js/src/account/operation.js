// One call that signs: it finds the account's position, builds and checks the request, and has it decided (orders.js).
// If another signer takes the sequence number, it starts again at the next one. A payment without a reference never goes
// past a Skip that follows its first position, known or read. It fails if it gets that position late, because it could not
// tell a Skip that was meant for it from an older one.
//
// A payment from a known position (positions.js) sends its first attempt together with the read of the recipient and
// so is final after two round trips. If both have references, it also takes the previous payment's certificate along
// (deliveries.js). Any other operation reads first. So does a sole signer, because a fast order cannot be abandoned. A
// quote replaces the read of the account, and for a fast order that of the recipient too.

import { insufficientFunds } from "../foundation/amounts.js";
import { decode, encode } from "../foundation/bcs.js";
import { ageOf, clocksNow } from "../foundation/clocks.js";
import { check, FeeTooHigh, LostRace, NotPossible, Refused, Unavailable } from "../foundation/errors.js";
import { handled } from "../foundation/overlap.js";
import { ownerSigning, signFastOrder, textOf } from "../protocol/attempts.js";
import { groupKey } from "../protocol/group.js";
import { withId } from "../protocol/payment_ids.js";
import { costOf, creatorOf, newOwnerOf, priceOf } from "../protocol/rules.js";
import { unreferencedTag, withTag } from "../protocol/tags.js";
import { Request } from "../protocol/types.js";
import { whyNetworkId, whyNever, whyNoLock, whyNotClosing, whyNotShared } from "../protocol/validity.js";
import { bringCredits } from "../quorum/catch_up.js";
import { sleep } from "../quorum/gateways.js";
import { wholeHistory } from "../quorum/history.js";
import { checkRecipients, recipientsIn } from "../quorum/recipients.js";
import { Outdated } from "./contest.js";
import { newDraft, writeOrder } from "./order_file.js";
import { decide, decideBegun, finishOthers, whyLocked } from "./orders.js";
import { silenceMaxMs } from "./turns.js";
/** @import { Key } from "../protocol/keys.js" */
/** @import { Latest } from "../quorum/reader.js" */
/** @import { Client, Done } from "./client.js" */
/** @import { Position } from "./positions.js" */

/** @import { Clocks } from "../foundation/clocks.js" */

/** @typedef {{ terms: string, state: Latest, epoch: bigint } & Clocks} Quote a dry run's read */

/**
 * What a call adds to its operation.
 * @typedef {object} Plan
 * @property {() => Promise<unknown>} [check] reads other accounts beside the first round trip, and throws to stop the
 *   operation. Without it, the recipients are checked once the request is built
 * @property {boolean} [isEarly] return at the certificate
 * @property {string} [terms] identify a payment, for its `quote`
 * @property {object} [quote]
 * @property {string | null} [tag] of a transfer; by default a random one. null: neither a tag nor a stamp
 * @property {(at: Position) => Promise<import("../quorum/reader.js").Certified | null>} [recall] finds a request with that tag
 * @property {(number: bigint) => unknown} [sequel] the operation after the one at this number; it counts towards the cost
 * @property {bigint} [lost] a sequence number at which this payment was saved before
 * @property {() => Promise<void>} [andThen] runs after the execution, and before the account's next operation
 * @property {import("../quorum/instance.js").Instance} [start] for a lock
 */

const retriesDefault = 16;
const quoteAgeMaxMs = 10_000;
const startsMax = 256; // sequence numbers that other signers may take first
const searchMaxMs = 1000; // for a reference; after a longer search, the checks are repeated
const epochLeadMaxMs = 1000; // E8: an account that is read much later than the epochs may be in a newer epoch
const unprovenReadsMax = 8; // while at most f of the weight reports the funds

export class Operation {
  /** Whether an order was saved for the current sequence number. */
  #isSaved = false;
  /** @type {bigint | undefined} the sequence number of the last read */
  #readNumber;
  /** @type {bigint | undefined} the first such number that another order has taken */
  #lostNumber;
  /** @type {bigint | undefined} a Skip from this number on cancels a payment without a reference */
  #unsearched;
  #since;
  #isFirstPositionLate = false;
  #mustRead = false;

  /**
   * @param {Client} client @param {import("./client.js").Run} wish @param {Plan} plan
   * @param {import("../foundation/clocks.js").Clocks} since the client may have missed a Skip from then on
   */
  constructor(client, wish, plan, since) {
    this.#since = since;
    this.client = client;
    this.wish = wish;
    this.plan = plan;
    this.#unsearched = plan.lost;
    this.isSoleSigner = wish.soleSigner ?? client.soleSigner;
  }

  /** @returns {Promise<Done>} */
  async run() {
    let { retries = retriesDefault } = this.wish;
    for (let starts = 1; starts <= startsMax; ++starts) {
      this.#isSaved = false;
      try {
        return await this.#runOnce();
      } catch (error) {
        if (error instanceof LostRace) this.#lostNumber ??= this.#readNumber;
        this.#mustRead = error instanceof Outdated;
        check(!this.#mustRead || !this.#isSaved, "a saved request is never built anew");
        if (error instanceof Outdated || (error instanceof LostRace && (!this.#isSaved || retries-- > 0))) continue;
        // The payment itself may be why the funds are gone, and it stands though an account has closed since.
        const earlier = error instanceof NotPossible && this.plan.recall && (await this.#recallAnyway());
        if (earlier) return earlier;
        throw error;
      }
    }
    const earlier = this.plan.recall && (await this.#recallAnyway());
    if (earlier) return earlier;
    throw new NotPossible(`other clients keep signing for account ${this.wish.account}; nothing was paid, retry later`);
  }

  async #runOnce() {
    const { client, wish, plan } = this;
    const { account, key, proposeTo, dryRun } = wish;
    if (!key && !proposeTo) {
      await plan.check?.();
      throw new TypeError("the key option is required, or proposeTo for a shared account");
    }
    // The previous caller may discard this order in the place of its own, or lose its own under this one. Only a payment
    // with a reference can be repeated without its order.
    if (!plan.tag || !client.deliveries.isRepeatable(account)) await client.deliveries.finish(account);
    const clocks = clocksNow();
    const known = client.positions.take(account);
    const quoted = known && !dryRun ? this.#takeQuote(known) : undefined;
    const mayGuess = plan.terms && !dryRun && !proposeTo && !this.isSoleSigner && !this.#mustRead;
    if (key && known && mayGuess && !quoted) return this.#payAt(known, key);

    await client.deliveries.finish(account);
    const read = await this.#checkAuthority(quoted ?? (await this.#read()));
    const readAt = performance.now();
    this.#readNumber = read.next;
    this.#searchFrom(read);
    client.otherSigners.watch(read);
    client.otherSigners.observe(read);
    const earlier = await this.#recall(read);
    if (earlier) return earlier;
    if (key && !proposeTo && !dryRun) await this.#yieldToPending(read, key);
    // The first search of a long history can outlast the epoch, and the recipient.
    if (plan.recall && performance.now() - readAt > searchMaxMs) await this.#checkOthers();

    const draft = await this.#build(read);
    const skipped = draft.request.operation.Skip && (await this.#earlierSkip(read.next));
    if (skipped) return skipped;
    const { request } = draft;
    if (!plan.check) await checkRecipients(client, recipientsIn(request.operation));
    const state = await this.#awaitFunds(read, draft.cost);
    if (proposeTo) {
      const order = { request, group: proposeTo, approvals: [], start: plan.start?.proof ?? null, newGroup: null };
      return { ...draft, order: writeOrder(client.network, { ...order, attempt: newDraft() }) };
    }
    if (dryRun && plan.terms && !state.begun)
      client.quotes.set(draft, { terms: plan.terms, state, epoch: request.epoch, ...clocks });
    if (dryRun || !key) return draft;
    const isFast = this.#mayBeFast(state, draft.cost);
    const beside = quoted && !isFast ? () => this.#checkBeside(request.epoch) : undefined;
    return this.#sign(draft, state, key, { isFast, check: beside });
  }

  /**
   * Pays from a position that may be out of date. Only a read may refuse the payment.
   * @param {Position} known @param {Key} key
   */
  async #payAt(known, key) {
    if (known.owner !== key.publicKey) throw new Outdated();
    this.#searchFrom(known);
    this.client.otherSigners.watch(known);
    const earlier = await this.#recall(known);
    if (earlier) return earlier;
    const draft = await this.#build(known).catch((error) =>
      error instanceof NotPossible ? null : Promise.reject(error),
    );
    if (!draft || draft.cost > known.available) throw new Outdated();
    const check = () => this.#checkBeside(draft.request.epoch);
    const followsProof = this.client.deliveries.has(known.account);
    return this.#sign(draft, known, key, { check, followsProof }).catch((error) => {
      throw error instanceof Refused && !this.#isSaved ? new Outdated() : error;
    });
  }

  /**
   * What must succeed beside an attempt from a known position. It asks for no epochs, because validators that know a later
   * one refuse the attempt (H10). A recipient that seems not to be open may be so in that epoch.
   * @param {bigint} epoch of the request
   */
  async #checkBeside(epoch) {
    const { client, plan } = this;
    const executing = handled(client.deliveries.finish(this.wish.account));
    await plan.check?.().catch((error) => Promise.reject(error instanceof NotPossible ? new Outdated() : error));
    await executing;
    if (client.network.epoch !== epoch) throw new Outdated();
  }

  // ---- reads

  /** Uses up the plan's quote, and returns its read if the account is still known to be there. @param {Position} known */
  #takeQuote({ head }) {
    const { client, plan } = this;
    const read = plan.quote && client.quotes.get(plan.quote);
    if (!plan.quote || !read || read.terms !== plan.terms) return undefined;
    client.quotes.delete(plan.quote);
    const isFresh = ageOf(read) <= quoteAgeMaxMs;
    const isThere = read.state.account === this.wish.account && read.state.head === head;
    return isFresh && isThere && read.epoch === client.network.epoch ? read.state : undefined;
  }

  /** Runs the plan's check, such as that of a recipient, with the committee of the confirmed epoch. */
  async #checkOthers() {
    const { client, plan } = this;
    const { epoch } = client.network;
    const confirming = handled(client.confirmEpoch());
    await plan.check?.();
    await confirming;
    if (client.network.epoch !== epoch) await plan.check?.();
  }

  /**
   * Reads the epochs, the account and the other accounts in one round trip. Errors take precedence in this order: the
   * other accounts, the signer's authority, the epoch.
   */
  async #read() {
    const { client, wish, plan } = this;
    /** @template T @param {Promise<T>} step */
    const stamped = (step) =>
      handled(step.then((value) => ({ value, epoch: client.network.epoch, at: performance.now() })));
    for (;;) {
      const epochs = stamped(client.confirmEpoch());
      const checking = stamped(Promise.resolve(plan.check?.()));
      const reading = stamped(client.readFresh(wish.account, "operations", wish.proposeTo ? "votes" : "balance"));
      const [others, own] = [await checking, await reading];
      await this.#checkAuthority(own.value);
      if (own.at - (await epochs).at > epochLeadMaxMs) await client.confirmEpoch();
      if (others.epoch === client.network.epoch && own.epoch === client.network.epoch) return own.value;
    }
  }

  /** Returns the state if the caller may sign or propose for it. @param {Latest | null} state */
  async #checkAuthority(state) {
    const { account, key, proposeTo } = this.wish;
    if (state?.closed) throw new NotPossible(`account ${account} is closed`);
    if (!state || state.owner !== (proposeTo ? await groupKey(proposeTo) : key?.publicKey))
      throw new NotPossible(`account ${account} is not owned by this ${proposeTo ? "group" : "key"}`);
    if (proposeTo && state.pending !== null)
      throw new NotPossible(
        `operation ${state.next} of account ${account} is unfinished; a member must finish it first`,
      );
    return state;
  }

  /** Completes the request that more than f holds, and then throws LostRace. @param {Latest} state @param {Key} key */
  async #yieldToPending(state, key) {
    const other = state.pending !== null && (await finishOthers(this.client, state, { key }));
    if (!other) return;
    if (other.lock) throw new NotPossible(whyLocked(other.request));
    throw new LostRace(`account ${state.account} has executed an earlier order as operation ${state.next}`);
  }

  /**
   * The state once an honest validator has the funds, to which the missing credits are delivered. Throws NotPossible.
   * @param {Latest} state @param {bigint} cost
   */
  async #awaitFunds(state, cost) {
    const { account, next } = state;
    for (let reads = 0; state.available < cost; ++reads) {
      // A credit that some validator has applied may be on its way in the others.
      const isOnItsWay = state.states.some((it) => it?.next >= next && it.balance >= cost);
      if (reads === unprovenReadsMax || (reads > 0 && !isOnItsWay))
        throw new NotPossible(insufficientFunds(account, state.available, cost, this.client.network.currency));
      await (reads === 0 ? bringCredits(this.client, account) : sleep(100));
      state = (await this.client.latest(account)) ?? state;
      if (state.next > next) throw new LostRace(`account ${account} has executed another request; nothing was signed`);
    }
    return state;
  }

  // ---- earlier requests

  /** The payment that the plan's reference has made, or null. @param {Position} position */
  async #recall(position) {
    const found = await this.plan.recall?.(position);
    return found ? this.#repeated(found) : null;
  }

  /** Records the call's first position. @param {Position} position */
  #searchFrom({ next }) {
    if (this.#unsearched !== undefined) return;
    this.#unsearched = next;
    this.#isFirstPositionLate = !this.wish.dryRun && ageOf(this.#since) > silenceMaxMs;
  }

  /** Throws NotPossible if the owner may have skipped a number since this call began. @param {bigint} next of the account */
  async #refuseSkipped(next) {
    const [{ client }, { account }] = [this, this.wish];
    check(this.#unsearched !== undefined, "a request is built at a position");
    if (this.#isFirstPositionLate)
      throw new NotPossible(`the payment was not made: account ${account} could not be read within a minute`);
    if (this.#unsearched >= next) return;
    for (const { operation, sequence_number: number } of await wholeHistory(client, account, this.#unsearched, next)) {
      if (!operation.Skip) continue;
      const { request, proof } = await client.certified(account, number);
      const { Confirm, Late } = proof.certificate.value.kind;
      // Any other Skip stands for a lock.
      if (proof.earlier.includes(request) || (Confirm ?? Late)?.request.operation.Skip)
        throw new NotPossible(
          `the payment was not made: a skip has cancelled it, as operation ${number} of account ${account}`,
        );
    }
    this.#unsearched = next;
  }

  /**
   * The outcome of a Skip that has lost its number. The winner may be an interrupted Skip, which has cancelled too. An empty
   * opening for another key may begin a payment to it (openings.js), so the following number counts in its place.
   * @param {bigint} next of the account @returns {Promise<Done | null>} null: the Skip is still to be signed
   */
  async #earlierSkip(next) {
    const [{ account }, number] = [this.wish, this.#lostNumber];
    if (number === undefined) return null;
    const found = await this.client.certified(account, number);
    if (found.request.operation.Skip) return this.#repeated(found);
    const opening = found.request.operation.OpenAccount;
    if (opening?.funding === 0n && opening.new_owner !== this.wish.key?.publicKey) {
      this.#lostNumber = next > number + 1n ? number + 1n : undefined;
      return this.#earlierSkip(next);
    }
    const advice = opening?.funding === 0n ? "; a second skip cancels a transfer that may follow it" : "";
    throw new NotPossible(
      `nothing was cancelled: another order of account ${account} had been sent, and is now executed${advice}`,
    );
  }

  /** An earlier request as the result of this call. @param {import("../quorum/reader.js").Certified & { id?: string }} found @returns {Promise<Done>} */
  async #repeated({ request, proof, id }) {
    const { client, wish } = this;
    if (!wish.dryRun) await client.executeVerified(proof);
    return {
      request,
      ...priceOf(client.network, request),
      proof: wish.dryRun ? null : proof,
      lock: null,
      repeated: true,
      ...(id && { id }),
    };
  }

  /** As #recall, for a payment that cannot be signed now. Its earlier order may still be unfinished. */
  async #recallAnyway() {
    const { client } = this;
    const { account, key, dryRun } = this.wish;
    const state = await client.during(client.confirmEpoch(), () => client.latest(account));
    if (state === null) return null;
    const earlier = await this.#recall(state);
    if (earlier || key?.publicKey !== state.owner) return earlier;
    await decideBegun(client, state, { key }, dryRun);
    return this.#recall((await client.latest(account)) ?? state);
  }

  // ---- the request

  /** The request at a position, with its fee and cost. @param {Position} position @returns {Promise<Done>} */
  async #build({ account, next, head }) {
    const { wish, plan } = this;
    const { start } = plan;
    const { network } = this.client;
    const wanted = await wish.operation(next);
    const tag = plan.tag ?? (wish.proposeTo && unreferencedTag());
    const operation = plan.tag === null ? wanted : withTag(wanted, tag || undefined);
    const request = { epoch: network.epoch, account, sequence_number: next, previous: head, operation };
    const never =
      whyNotClosing(request) ||
      whyNetworkId(network, [newOwnerOf(request)]) ||
      whyNever(network, request) ||
      whyNoLock(request, start?.request) ||
      (wish.proposeTo && whyNotShared(request, start?.terms));
    if (never) throw new NotPossible(never);
    if ((operation.Transfer || plan.sequel) && !plan.recall) await this.#refuseSkipped(next);

    const sequel = plan.sequel && { ...request, operation: await plan.sequel(next) };
    const [own, more] = [priceOf(network, request, start?.terms), sequel && priceOf(network, sequel)];
    const [fee, cost] = [own.fee + (more?.fee ?? 0n), own.cost + (more?.cost ?? 0n)];
    if (wish.feeMax !== undefined && fee > BigInt(wish.feeMax))
      throw new FeeTooHigh(fee, BigInt(wish.feeMax), network.currency);
    // A lock itself is free: the request that takes its place pays.
    return { request, fee: start ? 0n : fee, cost, proof: null, lock: null, ...(plan.recall && { repeated: false }) };
  }

  /**
   * P5: whether the caller is a sole signer, and a quorum is ready to vote.
   * @param {Latest} state @param {bigint} cost
   */
  #mayBeFast({ account, next, states }, cost) {
    const { client } = this;
    // E8: validators refuse the first request of a new account if it is of an earlier epoch than the opening.
    const isFirst = next === 0n && creatorOf(account) !== null;
    const ready = client.weigh(states, (it) => it?.next === next && it.pending === null && it.balance >= cost);
    return (
      this.isSoleSigner &&
      !isFirst &&
      ready >= client.network.quorum &&
      client.otherSigners.allowsFastOrder(account, next)
    );
  }

  /**
   * @param {Done} draft @param {Position} position @param {Key} key
   * @param {{ isFast?: boolean } & Pick<import("./contest.js").Contender, "check" | "followsProof">} how
   * @returns {Promise<Done>}
   */
  async #sign(draft, position, key, { isFast, ...beside }) {
    const { client, wish, plan } = this;
    const { network } = client;
    const { account, next: number } = position;
    const store = wish.save;
    if (!store) throw new TypeError("the save option is required: an order must be stored before it is sent");
    /** @type {import("../protocol/attempts.js").Request} in its canonical form */
    const request = decode(Request, encode(Request, draft.request));
    const [head, start] = [await network.hashOf(request), plan.start?.proof ?? null];
    const save = async (/** @type {import("../protocol/attempts.js").SavedOrder} */ order) => {
      client.otherSigners.expect(account, number, head);
      this.#isSaved = true; // even if `save` throws, the order may be stored
      await store(textOf(order));
    };
    const saved = isFast ? { ...(await signFastOrder(network, key, request)), proof: start } : undefined;
    if (saved) await save(saved);
    const sign = ownerSigning(network, key);
    const contender = { account, number, request, start, saved, isFresh: true, sign, save, ...beside };
    const finished = await decide(client, contender, { key, isEarly: plan.isEarly, isRepeatable: !!plan.tag }).catch(
      (error) => {
        throw this.#isSaved ? error : this.#explain(error, draft.cost);
      },
    );
    if (!request.operation.LockInto) {
      client.references.note(request);
      const owner = request.operation.ChangeOwner?.new_owner ?? key.publicKey;
      const available = position.available - costOf(network, request);
      client.positions.observe({ account, owner, next: number + 1n, head, available });
    }
    return withId({ ...draft, ...finished });
  }

  /** The error for a request that was never released. @param {unknown} error @param {bigint} cost */
  #explain(error, cost) {
    const { account } = this.wish;
    if (!(error instanceof Refused)) return error;
    if (error.refusal.WrongEpoch)
      return new Unavailable(`too few validators can move account ${account} into the newest epoch; retry later`);
    if (!error.refusal.InsufficientFunds) return error;
    const { balance } = error.refusal.InsufficientFunds;
    return new NotPossible(insufficientFunds(account, balance, cost, this.client.network.currency));
  }
}
