// @ts-check
// Votes for an order, from the committee of one epoch. Validators that refuse because they lag are given what they lack.

import { bring, bringCredits, teach } from "./catch_up.js";
import { isTransient } from "./errors.js";
import { sleep, within } from "./gateways.js";
import { epochOf } from "./network.js";

const helpsMax = 4; // for one validator and one order

export class Voting {
  /** @type {(Promise<unknown> | undefined)[]} the queries of the claim, by validator */
  #claims = [];

  /** @param {import("./client.js").Client} client @param {any} order @param {bigint} [epoch] whose committee votes */
  constructor(client, order, epoch = client.network.epoch) {
    const { request } = order;
    this.client = client;
    this.order = order;
    this.epoch = epoch;
    this.members = client.in(epoch);
    /** @type {any[]} the verified votes, by validator */
    this.signatures = this.members.gateways.map(() => null);
    const inTime = request.operation.LockInto ? { Lock: { request } } : { Confirm: { request } };
    this.value = { kind: request.epoch === epoch ? inTime : { Late: { epoch, request } } };
  }

  /**
   * Asks all validators that have not voted. Throws Refused or Unavailable without a quorum.
   * @param {number} [attempt] from 1
   */
  async certificate(attempt) {
    const { members, signatures } = this;
    await members.agree(async (validator) => {
      if (!members.isAsked(validator)) return null;
      const claim = this.#claims[validator];
      if (claim) await claim;
      if (signatures[validator]) return true;
      if (claim && members.weigh(signatures, Boolean) >= members.committee.quorum) return null;
      const answer = await this.#count(validator, this.ask(validator));
      return signatures[validator] ? true : answer;
    }, attempt);
    return { value: this.value, votes: [...signatures.entries()].filter(([, signature]) => signature) };
  }

  /**
   * Asks one validator as a step of a claim. Returns its last answer, or null.
   * @param {number} validator @param {number} time for each answer @param {() => boolean} hasFailed of the claim
   * @returns {Promise<any>}
   */
  async claim(validator, time, hasFailed) {
    if (!this.members.isAsked(validator)) return null;
    const asking = this.#count(validator, this.ask(validator, time, hasFailed));
    return (this.#claims[validator] = within(2 * time, asking).catch(() => null));
  }

  /** Records the vote in an answer, and returns the answer. @param {number} validator @param {Promise<any>} asking */
  async #count(validator, asking) {
    const answer = await asking;
    const { account, sequence_number } = this.order.request;
    if (answer?.Refused?.why.PreviousRequestPending?.pending.sequence_number >= sequence_number)
      this.client.rivals.add(account);
    if (this.members.weigh(this.signatures, Boolean) >= this.members.committee.quorum) return answer;
    const signature = await this.client.network.signatureOf(answer?.Voted?.vote, this.value, validator);
    this.signatures[validator] ??= signature;
    return answer;
  }

  /**
   * One validator's last answer.
   * @param {number} validator @param {number} [timeout] for each answer
   * @param {() => boolean} [hasFailed] for a step of a claim, which sends nothing once the claim has failed
   */
  async ask(validator, timeout, hasFailed) {
    for (let helps = 0; ; ++helps) {
      const obstacle = hasFailed && !hasFailed() ? await this.#leave(validator, timeout) : null;
      if (hasFailed?.()) return null;
      const answer = obstacle ?? (await this.members.ask(validator, { SubmitOrder: { order: this.order } }, timeout));
      if (hasFailed?.()) return answer;
      if (helps === helpsMax || !(await this.#help(validator, answer, helps === 0).catch(() => false))) return answer;
      await sleep(25 * 2 ** helps); // effects take a moment
    }
  }

  /**
   * A member that the account has not left would vote in the earlier epoch, outside that epoch's claim order. Its standing
   * ends such votes (E3). Returns its refusal if it may still give one.
   * @param {number} validator @param {number} [timeout]
   */
  async #leave(validator, timeout) {
    const { request } = this.order;
    if (request.epoch >= this.epoch) return null;
    const epoch = this.epoch - 1n;
    const seat = this.client.network.at(epoch).validators[validator];
    if (!seat?.weight || seat.public_key !== this.members.committee.validators[validator].public_key) return null;
    const query = { AskStanding: { account: request.account, epoch, aborted: null } };
    const answer = await this.members.ask(validator, query, timeout);
    const why = answer.Refused?.why ?? {};
    return why.WrongEpoch || why.InactiveAccount || isTransient(why) ? answer : null;
  }

  /**
   * Whether the validator may vote when it is asked again.
   * @param {number} validator @param {any} answer @param {boolean} isFirst then a credit may have arrived by itself
   */
  async #help(validator, answer, isFirst) {
    const { account, sequence_number } = this.order.request;
    const why = answer.Refused?.why ?? {};
    // A validator repeats its vote of an earlier epoch until the account has moved.
    const votedIn = answer.Voted ? epochOf(answer.Voted.vote.value) : this.epoch;
    if (why.WrongEpoch || votedIn !== this.epoch) return this.#move(validator, why.WrongEpoch?.current ?? votedIn);
    if (why.InsufficientFunds) return (await bringCredits(this.members, account, validator)) || isFirst;
    const lags = why.InactiveAccount || why.InvalidOwner || why.UnexpectedSequenceNumber?.expected < sequence_number;
    return !!lags && bring(this.members, validator, account, sequence_number);
  }

  /** @param {number} validator @param {bigint} current the epoch that it names */
  async #move(validator, current) {
    const { client } = this;
    if (current > client.network.epoch) await client.meet(true);
    if (this.epoch < client.network.epoch || this.epoch === 0n) return false;
    await teach(this.members, validator, current);
    await client.move(this.order.request.account);
    return true;
  }
}
