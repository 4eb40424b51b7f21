// Swaps, in which accounts change owners, and settlements, in which several accounts pay: all of it happens, or nothing.
// Somebody proposes; each owner inspects it and locks an account; then anybody who has locked leads it to its one decision.

import { amountInMessage, unitsOf } from "../foundation/amounts.js";
import { LostRace, NotPossible, Unavailable } from "../foundation/errors.js";
import { checkLimit, checkOptions, onceOptions, signingOf, signingOptions } from "../foundation/options.js";
import { handled, mapConcurrently } from "../foundation/overlap.js";
import { addressOf, readAddress } from "../protocol/address.js";
import { orderOf } from "../protocol/attempts.js";
import { creatorOf, newOwnerOf, priceOf, receivedPlace, sampleRequest, sum } from "../protocol/rules.js";
import { whyNotDelegate } from "../protocol/validity.js";
import { Instance } from "../quorum/instance.js";
import { checkRecipients, recipientsIn, unpayable, whyUnpayable } from "../quorum/recipients.js";
import { lead } from "./rounds.js";
/** @import { Signing } from "../account/client.js" */
/** @import { Key } from "../protocol/keys.js" */

/**
 * @typedef {import("../../index.js").Party} Party
 * @typedef {import("../../index.js").Report} Report
 */

/** A swap that has ended, and whose decision only retired validators had. */
export class Ended extends NotPossible {
  /** @param {string} uid */
  constructor(uid) {
    super(
      `swap ${uid} has ended, and the validators that recorded its decision have retired; the histories of its accounts ` +
        "show their new owners",
    );
  }
}

/** Why an account should not be locked now, or "". @param {Report} report @param {string} account @param {bigint} atLeast */
export function objection(report, account, atLeast = 0n) {
  checkLimit(atLeast, "atLeast");
  const { parties, decided, swap, expired, currency = null } = report;
  const shown = (/** @type {bigint} */ units) => amountInMessage(units, currency);
  if (decided) return `the proposal is already ${decided.toLowerCase()}`;
  const own = parties.find((it) => it.account === account || it.address === account.toLowerCase());
  if (!own) return `account ${account} is not among the participants (${parties.map((it) => it.account).join(", ")})`;
  if (own.locked) return `account ${account} is already locked`;
  if (expired) return "the proposal is from an earlier epoch, so no account can lock into it; propose it again";
  for (const it of parties.filter((party) => !party.locked)) {
    if (it.gone)
      return `account ${it.account} has advanced to operation ${it.next}, so the proposal can only be aborted`;
    if (!it.ready) return `account ${it.account} has not reached operation ${it.number}, so its owner could still empty it`;
    if (it.owner === null) return `account ${it.account} is closed and cannot be locked`;
    if (it.balance < it.pays) return `account ${it.account} holds ${shown(it.balance)} and would have to pay ${shown(it.pays)}`;
  }
  const unfit = whyUnpayable(report);
  if (unfit) return unfit;
  const comes = swap && parties.find((it) => it.account === own.receives);
  return comes && comes.balance < atLeast
    ? `the account to be received, ${comes.account}, holds ${shown(comes.balance)}, less than ${shown(atLeast)}`
    : "";
}

/** The recipients of a settlement, apart from its participants, which are read in any case. @param {Instance} instance */
const outsidersOf = (instance) => recipientsIn(instance.request.operation).filter((it) => instance.placeOf(it) < 0);

/** index.d.ts describes the public methods. */
export class Swaps {
  /** @param {import("../account/client.js").Client} client */
  constructor(client) {
    this.client = client;
  }

  /**
   * Proposes a swap: each account goes to the owner of the next one, the last one's to the first's owner. With `legs` a
   * settlement, among the accounts that pay. The number of it, `instance`, is all that others need to join.
   * @param {Signing & { from: string, accounts?: string[], legs?: import("../../index.js").Leg<bigint | number>[] }} proposal
   */
  async propose(proposal) {
    checkOptions(proposal, signingOptions, onceOptions);
    const { from: creator, legs: givenLegs, accounts: givenAccounts } = proposal;
    const uidOf = (/** @type {string} */ address) => readAddress(this.client.network, address);
    const from = await uidOf(creator);
    const legs =
      givenLegs &&
      (await Promise.all(
        givenLegs.map(async (it) => ({ ...it, from: await uidOf(it.from), recipient: await uidOf(it.recipient) })),
      ));
    const accounts = givenAccounts ? await Promise.all(givenAccounts.map(uidOf)) : [...new Set(legs?.map((it) => it.from))];
    const participantOf = async (/** @type {string} */ account) => {
      const state = await this.client.latest(account);
      if (!state?.owner) throw new NotPossible(`account ${account} is ${state?.closed ? "closed" : "not open"}`);
      return { account, sequence_number: state.next };
    };
    /** @type {{ account: string, sequence_number: bigint }[]} */
    let participants = [];
    const check = async () => {
      const reading = handled(mapConcurrently(accounts, participantOf));
      await checkRecipients(this.client, legs?.map((it) => it.recipient) ?? []);
      participants = await reading;
    };
    const functionality = legs
      ? { AtomicPayments: { legs: legs.map((it) => ({ ...it, amount: unitsOf(it.amount) })) } }
      : { AtomicSwap: {} };
    const operation = (/** @type {bigint} */ number) => ({
      StartInstance: {
        new_id: `${from}/${number}`,
        functionality,
        accounts: participants.map((it) => (it.account === from ? { account: from, sequence_number: number + 1n } : it)),
      },
    });
    const done = await this.client.run({ ...signingOf(proposal), account: from, operation }, { check });
    return { ...done, instance: /** @type {string} */ (done.request.operation.StartInstance.new_id) };
  }

  /** The terms of a proposal and the state of each participant. @param {string} uid @returns {Promise<Report>} */
  async inspect(uid) {
    return this.#report(await this.#fetchInstance(uid));
  }

  /** @param {string} uid @param {Key[]} [delegates] of the caller's locks */
  async #fetchInstance(uid, delegates = []) {
    uid = await readAddress(this.client.network, uid);
    const instance = await Instance.find(this.client, uid);
    const { answered } = await instance.tell("QueryInstance", {});
    await instance.recallDecision();
    if (instance.commit || answered >= instance.members.committee.quorum) return instance;
    const hasLapsed = await instance.hasLapsed();
    const { executed, terms } = instance;
    if (!hasLapsed && !executed) throw new Unavailable(`too few validators responded about ${uid}`);
    // A settlement has made all its payments. For a swap, only a lock of the caller rules out mere changes of key.
    const isDelegate = (/** @type {any} */ it) => delegates.some((key) => key.publicKey === newOwnerOf(it));
    if (executed && "AtomicSwap" in terms.functionality && !executed.some(isDelegate)) throw new Ended(uid);
    // What a minority still holds binds no account.
    instance.locks.fill(null);
    instance.precommit = null;
    return instance;
  }

  /** @param {Instance} instance @returns {Promise<Report>} */
  async #report(instance) {
    const { terms } = instance;
    // A recipient that cannot be read must not fail the report, which precedes an abort.
    const none = { closedRecipients: [], unopenedRecipients: [] };
    const recipients = instance.precommit || instance.decision ? none : unpayable(this.client, outsidersOf(instance)).catch(() => none);
    const parties = await Promise.all(instance.locks.map((_, place) => this.#party(instance, place)));
    return {
      instance: instance.uid,
      creator: creatorOf(instance.uid)?.account ?? "",
      swap: "AtomicSwap" in terms.functionality,
      legs: terms.functionality.AtomicPayments?.legs ?? [],
      parties,
      currency: this.client.network.currency,
      decided: instance.decision,
      waitsFor: instance.decision ? [] : parties.filter((it) => !it.locked).map((it) => it.account),
      expired: !instance.decision && !instance.allLocked && instance.epoch < this.client.network.epoch, // E9
      ...(await recipients),
    };
  }

  /** @param {Instance} instance @param {number} place @returns {Promise<Party>} */
  async #party({ terms, locks, decision, epoch }, place) {
    const { account, sequence_number: number } = terms.accounts[place];
    const lock = locks[place]?.value.kind.Lock.request;
    const early = lock || decision ? null : this.#headAt(account, number);
    const state = await this.client.account(account);
    const there = state !== null && state.next === number && !state.closed;
    /** @type {any[] | undefined} */
    const legs = terms.functionality.AtomicPayments?.legs;
    const total = (/** @type {string} */ side) => sum((legs ?? []).filter((it) => it[side] === account).map((it) => it.amount));
    const pays = total("from");
    return {
      account,
      address: await addressOf(this.client.network, account),
      number,
      next: state?.next ?? 0n,
      locked: !!lock,
      delegate: lock?.operation.LockInto.delegate ?? null,
      ready: !!lock || (there && state.head === ((await early) ?? (await this.#headAt(account, number)))),
      gone: !lock && !decision && !!state && (state.next > number || state.closed),
      owner: there ? state.owner : null,
      balance: there ? state.balance : 0n,
      receives: legs ? null : terms.accounts[receivedPlace(terms, place)].account,
      pays,
      gets: total("recipient"),
      fee: priceOf(this.client.network, sampleRequest(epoch, account, {}), terms).fee,
    };
  }

  /**
   * The head that the account had at that number, according to a certificate; null if there is none.
   * @param {string} account @param {bigint} number
   */
  async #headAt(account, number) {
    const before = number > 0n ? { account, number: number - 1n } : creatorOf(account);
    if (before === null) return this.client.network.id;
    const found = await this.client.executed(before.account, before.number).catch(() => null);
    return found && this.client.network.hashOf(found.request);
  }

  /**
   * @param {Omit<Signing, "save"> & { instance: string, account: string, delegate: Key, atLeast?: bigint,
   *          save?: (order: string, delegate: Key) => unknown }} acceptance
   */
  async accept(acceptance) {
    checkOptions(acceptance, [...signingOptions, "atLeast"]);
    const { instance: uid, account: address, delegate, atLeast = 0n, save, ...others } = acceptance;
    const account = await readAddress(this.client.network, address);
    const instance = await this.#fetchInstance(uid);
    const report = await this.#report(instance);
    const group = report.swap ? undefined : others.proposeTo; // the client refuses the swap of any group
    const why = (group && whyNotDelegate(account, group, delegate.publicKey)) || objection(report, account, atLeast);
    if (why) throw new NotPossible(why);
    const { number } = report.parties[instance.placeOf(account)];
    const operation = (/** @type {bigint} */ next) => {
      if (next !== number) throw new NotPossible(`account ${account} has advanced to operation ${next} and cannot join`);
      return { LockInto: { instance: instance.uid, delegate: delegate.publicKey } };
    };
    const check = () => checkRecipients(this.client, outsidersOf(instance)); // the report omits what it could not read
    const signing = { ...signingOf(others), save: save && ((/** @type {string} */ order) => save(order, delegate)) };
    const done = await this.client.run({ ...signing, account, operation }, { check, start: instance });
    if (done.lock) await instance.tell("ShowLocks", { locks: [done.lock] });
    return done;
  }

  /**
   * Needs only a quorum, whatever the other participants do. Where all know of a lock, its `account` replaces its `order`.
   * @param {{ instance: string, wish?: "confirm" | "abort", time?: number,
   *           locks: { order?: string, account?: string, delegate: Key, key?: Key }[] }} what
   */
  async decide(what) {
    checkOptions(what, ["wish", "time"], ["dryRun"]);
    const { instance: uid, locks, wish = "confirm", time = 60_000 } = what;
    if (wish && wish !== "confirm" && wish !== "abort")
      throw new RangeError(`wish must be "confirm" or "abort", not "${wish}"`);
    const instance = await this.#fetchInstance(uid, locks.map((it) => it.delegate));
    const delegates = [];
    const named = locks.map((it) => it.account ?? orderOf(it.order ?? "").request.account);
    const given = await Promise.all(named.map((it) => readAddress(this.client.network, it)));
    for (const [i, { order, delegate, key }] of locks.entries()) {
      const account = given[i];
      const place = instance.placeOf(account);
      if (order && !instance.locks[place] && instance.decision !== "Confirmed") {
        // a crash came before all knew of it
        const finished = await this.client.finish(order, key).catch((error) => {
          if (error instanceof LostRace) return; // the other locks can still abort
          // Its number was skipped or used otherwise, which is all that an abort does.
          if (!(error instanceof NotPossible) || instance.decision !== "Aborted") throw error;
        });
        if (finished?.lock) await instance.showLock(finished.lock);
        if (!finished) await instance.tell("QueryInstance", {}); // finds the lock that a copy has made in its place
      }
      // Another copy of the wallet may have been faster, with another delegate.
      const lock = instance.locks[place]?.value.kind.Lock.request.operation.LockInto;
      if (lock?.delegate === delegate.publicKey) delegates.push({ account, key: delegate });
    }
    if (!instance.decision) {
      if (delegates.length === 0) throw new NotPossible(`none of these accounts is locked into ${uid}`);
      await lead(instance, delegates, wish === "abort" ? "Aborted" : "Confirmed", performance.now() + time);
    }
    const swapped = instance.decision === "Confirmed" && "AtomicSwap" in instance.terms.functionality;
    /** @type {any[]} the changes of owner, by place */
    const changes = swapped ? (instance.executed ?? instance.commit.value.kind.Commit.requests) : [];
    // The delegate of the certified lock receives, which may be another copy's.
    const isOwn = (/** @type {any} */ it) => locks.some((lock) => lock.delegate.publicKey === newOwnerOf(it));
    /** @type {string[]} */
    const received = given
      .flatMap((it) => changes[receivedPlace(instance.terms, instance.placeOf(it))] ?? [])
      .filter(isOwn)
      .map((it) => it.account);
    // Also for those whose owners are gone; what concerns these accounts has to succeed.
    await Promise.all(
      instance.locks.map(async (_, place) => {
        const proof = instance.proofOf(place);
        const own = proof && (given.includes(proof.account) || received.includes(proof.account));
        if (proof) await this.client.execute(proof).catch((error) => own && Promise.reject(error));
      }),
    );
    return {
      decided: /** @type {import("../quorum/instance.js").Decision} */ (instance.decision),
      received,
      given: swapped ? given.filter((it) => !received.includes(it)) : [],
    };
  }
}
