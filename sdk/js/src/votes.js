// @ts-check
// Votes for an order, from the committee of one epoch. Validators that refuse because they lag are given what they lack.

import { bring, bringCredits, teach } from "./catch_up.js";
import { isTransient } from "./errors.js";
import { sleep } from "./gateways.js";
import { epochOf } from "./network.js";

const helpsMax = 4; // for one validator and one order

export class Voting {
  /** @param {import("./client.js").Client} client @param {any} order @param {bigint} [epoch] whose committee votes */
  constructor(client, order, epoch = client.network.epoch) {
    const { request } = order;
    this.client = client;
    this.order = order;
    this.epoch = epoch;
    this.members = client.in(epoch);
    const inTime = request.operation.LockInto ? { Lock: { request } } : { Confirm: { request } };
    this.value = { kind: request.epoch === epoch ? inTime : { Late: { epoch, request } } };
  }

  /** Asks all validators. Throws Refused or Unavailable without a quorum. @param {number} [attempt] from 1 */
  async certificate(attempt) {
    /** @type {[number, any][]} */
    const votes = [];
    await this.members.agree(async (validator) => {
      if (!this.members.isAsked(validator)) return null;
      const answer = await this.ask(validator);
      const signature = await this.signatureIn(validator, answer);
      return signature ? votes.push([validator, signature]) > 0 : answer;
    }, attempt);
    return { value: this.value, votes: [...votes].sort((a, b) => a[0] - b[0]) }; // a copy: late votes still come
  }

  /**
   * One validator's last answer.
   * @param {number} validator @param {number} [timeout] for each answer @param {boolean} [claims] it is a step of a claim
   */
  async ask(validator, timeout, claims = false) {
    for (let helps = 0; ; ++helps) {
      const obstacle = claims ? await this.#leave(validator, timeout) : null;
      const answer = obstacle ?? (await this.members.ask(validator, { SubmitOrder: { order: this.order } }, timeout));
      if (helps === helpsMax || !(await this.#help(validator, answer, helps === 0).catch(() => false))) return answer;
      await sleep(25 * 2 ** helps); // effects take a moment
    }
  }

  /**
   * The signature in an answer, if it is this validator's vote for the value; else null.
   * @param {number} validator @param {any} answer
   */
  async signatureIn(validator, answer) {
    return this.client.network.signatureOf(answer?.Voted?.vote, this.value, validator);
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
