// A swap or settlement while it is being decided (docs/reference/protocol.md, section 6). No validator is trusted: only
// the certificates in their responses count. The rounds and votes that they report only choose the next step.

import { encode, hexOf } from "../foundation/bcs.js";
import { isTransient, NotPossible } from "../foundation/errors.js";
import { sha256 } from "../protocol/network.js";
import { confirmedRequests, creatorOf, placeOfLock, zeros } from "../protocol/rules.js";
import { Request, Uid } from "../protocol/types.js";
import { bring } from "./catch_up.js";
import { sleep } from "./gateways.js";

/** @typedef {"Confirmed" | "Aborted"} Decision */
const bytesOf = (/** @type {any} */ request) => hexOf(Request, request);
const graceDefault = 250;
const startWaitsMax = 5; // for the effect that creates the instance at a validator that has caught up

/** @param {string} account */
async function shardOf(account) {
  const hash = await sha256(encode(Uid, account));
  return hash[0] * 4 + (hash[1] >> 6);
}

/**
 * By validator, the account's state if it is closed there, or in an epoch after `past` that has today's seats; otherwise
 * null. Idle accounts skip later epochs (H11). The state is read first, because a listing also omits accounts that the
 * validator lacks, and again afterwards, because the account may have executed a decision in between. After a sweep, the
 * listing is empty.
 * @param {import("../account/client.js").Client} client @param {string} account @param {bigint} past
 * @returns {Promise<any[]>}
 */
async function migratedStates(client, account, past) {
  const { epoch } = client.network;
  const seatsIn = (/** @type {bigint} */ number) =>
    client.network.at(number).validators.map((it) => `${it.public_key} ${it.weight}`).join();
  let since = epoch;
  while (since > past + 1n && seatsIn(since - 1n) === seatsIn(epoch)) --since;
  const query = { QueryBehind: { shard: await shardOf(account), epoch: since, after: null } };
  const before = await client.states(account);
  const hasMigrated = async (/** @type {number} */ validator) => {
    if (!before[validator]?.owner) return before[validator]?.closed === true;
    const { Behind } = await client.ask(validator, query);
    return !!Behind && !Behind.more && !Behind.accounts.includes(account);
  };
  const migrated = await Promise.all(before.map((_, validator) => hasMigrated(validator).catch(() => false)));
  const after = await client.states(account);
  return after.map((state, validator) => (migrated[validator] && client.network.epoch === epoch ? state : null));
}

export class Instance {
  /** @param {import("../account/client.js").Client} client @param {any} proof of the request that started it @param {any} request */
  constructor(client, proof, request) {
    this.client = client;
    this.proof = proof;
    this.request = request;
    /** The committee of its epoch decides it (E9). */
    this.members = client.in(BigInt(request.epoch));
    this.terms = request.operation.StartInstance;
    /** @type {string} */
    this.uid = this.terms.new_id;
    /** @type {any[]} Lock certificates, by place; null: not seen */
    this.locks = this.terms.accounts.map(() => null);
    /** @type {any} the PreCommit certificate of the highest round */
    this.precommit = null;
    /** @type {any} the Commit certificate: the end */
    this.commit = null;
    /** @type {({ round: number, voted: string | null } | null)[]} what each validator told last */
    this.positions = this.members.gateways.map(() => null);
  }

  /** @param {import("../account/client.js").Client} client @param {string} uid */
  static async find(client, uid) {
    const creator = creatorOf(uid);
    const found = creator && (await client.executed(creator.account, creator.number));
    if (found?.request.operation.StartInstance?.new_id !== uid)
      throw new NotPossible(`swap or settlement ${uid} was not found; check the ID, or retry if it was just proposed`);
    // Requests before the start are of no use here.
    const earlier = found.proof.earlier.filter(
      (/** @type {any} */ it) => it.sequence_number >= found.request.sequence_number,
    );
    return new Instance(client, { ...found.proof, earlier }, found.request);
  }

  /** Whose committee decides. @returns {bigint} */
  get epoch() {
    return this.request.epoch;
  }
  /**
   * By place, if its committee has retired with the Commit certificate, and every account has executed a request that a
   * confirmation can have. Owners who change their keys leave the same trace as a swap. @type {any[] | null}
   */
  executed = null;

  /** @returns {Decision | null} */
  get decision() {
    if (this.executed) return "Confirmed";
    return this.commit && /** @type {Decision} */ (Object.keys(this.commit.value.kind.Commit.proposal.decision)[0]);
  }
  get allLocked() {
    return this.locks.every((it) => it !== null);
  }
  /** @param {string} account */
  placeOf(account) {
    return this.terms.accounts.findIndex((/** @type {any} */ it) => it.account === account);
  }
  /** The proof of what was decided for an account; null: there is none here. @param {number} place */
  proofOf(place) {
    const lock = this.decision === "Aborted" ? this.locks[place] : null;
    if (!this.commit || (this.decision === "Aborted" && lock === null)) return null;
    return { account: this.terms.accounts[place].account, earlier: [], certificate: this.commit, lock };
  }

  /**
   * The weight of the validators that told such a thing.
   * @param {(position: { round: number, voted: string | null }) => boolean} test
   */
  told(test) {
    return this.members.weigh(this.positions, (it) => it !== null && test(it));
  }
  /** The highest round that so much weight has reached. @param {bigint} weight */
  reachedBy(weight) {
    const rounds = this.positions.map((it) => it?.round ?? null);
    return this.members.highest(rounds, weight) ?? 0;
  }

  /**
   * A message to all validators, with the start for those that do not know the instance.
   * @param {string} kind @param {any} message
   * @param {{ value?: any, grace?: number }} [options] `value`: votes for it are asked for
   * @returns {Promise<{ answered: bigint, certificate: any, retryAfter: number }>} `certificate`: a quorum has voted
   */
  async tell(kind, message, { value = null, grace = graceDefault } = {}) {
    const { members } = this;
    let over = false;
    // A late validator is worth waiting for if its vote is needed, or if the caller allows extra time (L5).
    const settled = () => value === null && grace <= graceDefault;
    const answers = await members.survey(
      async (validator) => {
        let start = null;
        let startWaits = 0;
        for (let pause = 50; ; pause = Math.min(2 * pause, 1000)) {
          const answer = await members.ask(validator, { [kind]: { instance: this.uid, ...message, start } });
          const why = answer.Refused?.why;
          if (why?.NotFound && start === null && kind !== "QueryInstance") {
            start = this.proof;
            continue;
          }
          if (answer.Voted) return this.#vote(validator, value, answer.Voted.vote);
          let awaitsStart = !!why?.NotFound && start !== null && startWaits < startWaitsMax;
          if (awaitsStart && startWaits++ === 0) awaitsStart = await this.#executeStart(validator);
          if (!why || !(awaitsStart || isTransient(why))) return answer;
          if (over) return null;
          await sleep(Math.min(Math.max(pause, why.Overloaded?.retry_after_ms ?? 0), 5000));
        }
      },
      { enough: (it) => members.weigh(it, (answer) => !!answer?.signature) >= members.committee.quorum, grace, settled },
    );
    over = true;
    for (const [validator, answer] of answers.entries()) await this.#take(validator, answer);
    const votes = answers.flatMap((it, validator) => (it?.signature ? [[validator, it.signature]] : []));
    const voted = members.weigh(answers, (it) => !!it?.signature) >= members.committee.quorum;
    return {
      answered: members.weigh(answers, (it) => it !== null),
      certificate: voted ? { value, votes } : null,
      retryAfter: Math.max(0, ...answers.map((it) => it?.Refused?.why.InstanceRefused?.retry_after_ms ?? 0)),
    };
  }

  /**
   * E9: a validator that knows a later epoch ignores a shown start. Whether it has now executed the creator's request.
   * @param {number} validator
   */
  #executeStart(validator) {
    const { account, sequence_number } = this.request;
    return bring(this.members, validator, account, sequence_number + 1n).catch(() => false);
  }

  /**
   * The highest valid Timeout certificate that a validator holds, of round `from` or later; otherwise null.
   * @param {number} from @param {number} grace @returns {Promise<any>}
   */
  async lastTimeout(from, grace) {
    const query = { QueryTimeout: { instance: this.uid } };
    let highest = null;
    for (const answer of await this.members.survey((validator) => this.members.ask(validator, query), { grace })) {
      const certificate = answer?.LastTimeout?.certificate;
      const timeout = certificate?.value.kind.Timeout;
      const fits = timeout?.instance === this.uid && timeout.epoch === this.epoch && timeout.round >= from;
      if (fits && (await this.client.network.certifies(certificate))) [highest, from] = [certificate, timeout.round + 1];
    }
    return highest;
  }

  /** @param {number} validator @param {any} value @param {any} vote */
  async #vote(validator, value, vote) {
    const signature = await this.client.network.signatureOf(vote, value, validator);
    return signature && { signature };
  }

  /** @param {number} validator @param {any} answer */
  async #take(validator, answer) {
    if (answer?.Refused?.why.NotFound) this.positions[validator] = { round: 0, voted: null };
    const state = answer?.InstanceState ?? answer?.Refused?.why.InstanceRefused?.state;
    if (!state || bytesOf(state.start) !== bytesOf(this.request)) return; // it speaks of something else
    this.positions[validator] = { round: state.round, voted: state.voted && Object.keys(state.voted)[0] };
    if (state.locks.length <= this.locks.length) await this.addLocks(state.locks);
    const { network } = this.client;
    const seen = state.lock?.value.kind.PreCommit?.proposal;
    const newer =
      this.#isOurs(state.lock?.value.kind.PreCommit) &&
      (!this.precommit || seen.round > this.precommit.value.kind.PreCommit.proposal.round);
    if (newer && (await network.certifies(state.lock))) this.precommit = state.lock;
    const ours = this.#isOurs(state.decided?.value.kind.Commit);
    if (ours && !this.commit && (await network.certifies(state.decided))) {
      const decided = await this.#asOfToday(state.decided).catch(() => null);
      this.commit ??= decided;
    }
  }

  /** Looks for the decision among what the accounts have executed, since its committee may have stopped after the sweep. */
  async recallDecision() {
    if (this.commit || this.epoch >= this.client.network.epoch) return;
    const decided = await this.#asOfToday(null).catch(() => null);
    this.commit ??= decided;
  }

  /**
   * Whether today's validators show that it can never be confirmed (E9). A locked account migrates only after the decision,
   * and a confirmation is executed in the instance's epoch. So it is enough that all accounts have migrated, and that one
   * has not used its number for a confirmation in that epoch. If all have, it sets `executed`.
   */
  async hasLapsed() {
    const { client } = this;
    if (this.epoch >= client.network.epoch) return false;
    /** @type {{ account: string, sequence_number: bigint }[]} */
    const accounts = this.terms.accounts;
    const migrated = await Promise.all(accounts.map((it) => migratedStates(client, it.account, this.epoch)));
    const { quorum } = client.network;
    if (migrated.some((states) => client.weigh(states, Boolean) < quorum)) return false;
    const requests = [];
    for (const [place, { account, sequence_number }] of accounts.entries()) {
      if (client.weigh(migrated[place], (it) => it !== null && it.next <= sequence_number) >= quorum) return true;
      const found = await client.executed(account, sequence_number).catch(() => null);
      if (found && !this.#mayConfirm(found.request)) return true;
      if (found) requests.push(found.request);
    }
    if (requests.length === accounts.length) this.executed = requests;
    return false;
  }

  /** Whether a confirmation can have this request of a participant. @param {any} request */
  #mayConfirm(request) {
    const delegate = request.operation.ChangeOwner?.new_owner ?? zeros;
    const lock = { ...request, epoch: this.epoch, operation: { LockInto: { instance: this.uid, delegate } } };
    return bytesOf(confirmedRequests(this.terms, [lock])[0]) === bytesOf(request);
  }

  /** No other committee has a say than that of its start. @param {any} value a PreCommit or Commit */
  #isOurs(value) {
    return value?.proposal.instance === this.uid && value.epoch === this.request.epoch;
  }

  /**
   * The decision that counts, when a valid one was shown; null: that is not certain. If its signers have left, anybody may have
   * their keys, and what counts is what today's validators have executed for the accounts.
   * @param {any} shown null if none was
   */
  async #asOfToday(shown) {
    if (shown && this.client.network.speaksForItself(shown)) return shown;
    const executed = await Promise.all(
      this.terms.accounts.map((/** @type {any} */ it) => this.client.executed(it.account, it.sequence_number)),
    );
    const all = [...executed.map((it) => it?.proof.certificate), shown].filter((it) => this.#isOurs(it?.value.kind.Commit));
    for (const certificate of all) if (await this.#isConfirmed(certificate)) return certificate;
    return all.find((it) => "Aborted" in it.value.kind.Commit.proposal.decision) ?? null;
  }

  /** Every account has executed what the terms say. @param {any} certificate */
  async #isConfirmed(certificate) {
    const { proposal, requests } = certificate.value.kind.Commit;
    const { accounts } = this.terms;
    if (!("Confirmed" in proposal.decision) || requests.length !== accounts.length) return false;
    const locks = accounts.map((/** @type {any} */ it, /** @type {number} */ place) => {
      const delegate = requests.at(place - 1).operation.ChangeOwner?.new_owner ?? zeros;
      return { ...requests[place], ...it, operation: { LockInto: { instance: this.uid, delegate } } };
    });
    for (const [place, wanted] of confirmedRequests(this.terms, locks).entries()) {
      const proof = { account: wanted.account, earlier: [], certificate, lock: null };
      if (bytesOf(wanted) !== bytesOf(requests[place]) || !(await this.client.holdsToday(proof))) return false;
    }
    return true;
  }

  /** Records a new Lock certificate and sends it to all validators. @param {any} lock */
  async showLock(lock) {
    await this.addLocks([lock]);
    await this.tell("ShowLocks", { locks: [lock] });
  }

  /** @param {any[]} certificates */
  async addLocks(certificates) {
    for (const certificate of certificates) {
      const request = certificate.value.kind.Lock?.request;
      const place = request?.epoch === this.request.epoch ? placeOfLock(this.terms, request) : -1;
      if (place >= 0 && !this.locks[place] && (await this.client.network.certifies(certificate)))
        this.locks[place] = certificate;
    }
  }
}
