// @ts-check
// Swaps, in which accounts change owners, and settlements, in which several accounts pay: all of it happens, or nothing.
// Somebody proposes; each owner inspects it and locks an account; then anybody who has locked leads it to its one decision.

import { addressOf, readAddress } from "./address.js";
import { amountInMessage, unitsOf } from "./amounts.js";
import { orderOf } from "./attempts.js";
import { LostRace, NotPossible, Unavailable } from "./errors.js";
import { Instance } from "./instance.js";
import { checkLimit, checkOptions, onceOptions, signingOf, signingOptions } from "./options.js";
import { handled, mapConcurrently } from "./overlap.js";
import { lead } from "./rounds.js";
import { creatorOf, feeOfLock, newOwnerOf, receivedPlace, sampleRequest, sum } from "./rules.js";
import { sequenceNumberMax } from "./validity.js";

/**
 * An account that takes part at its operation `number`. `ready`: nothing can happen to it any more before it locks, so its
 * owner and balance are certain. `gone`: it is beyond that number and can never lock. If it is confirmed, its owner pays and
 * gets so much, or `receives` another account in its place.
 * @typedef {{ account: string, address: string, number: bigint, next: bigint, locked: boolean, delegate: string | null, ready: boolean, gone: boolean,
 *             owner: string | null, balance: bigint, receives: string | null, pays: bigint, gets: bigint, fee: bigint }} Party
 * @typedef {{ instance: string, creator: string, swap: boolean, legs: { from: string, recipient: string, amount: bigint }[],
 *             parties: Party[], decided: import("./instance.js").Decision | null, waitsFor: string[],
 *             expired?: boolean, closedRecipients?: string[], unopenedRecipients?: { account: string, canOpen: boolean }[],
 *             currency?: import("./amounts.js").Currency | null }} Report
 * @typedef {import("./client.js").Signing} Signing
 */

/**
 * The reason why an account should not be locked now, or "" if locking is safe.
 * @param {Report} report @param {string} account
 * @param {bigint} atLeast minimum balance of the account received, before it pays its fee for the swap
 */
export function objection(report, account, atLeast = 0n) {
  checkLimit(atLeast, "atLeast");
  const { parties, decided, swap, expired, closedRecipients = [], currency = null } = report;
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
  if (closedRecipients.length > 0) return whyClosed(closedRecipients[0]);
  const lost = whyLost(report, own.account);
  if (lost) return lost;
  const comes = swap && parties.find((it) => it.account === own.receives);
  return comes && comes.balance < atLeast
    ? `the account to be received, ${comes.account}, holds ${shown(comes.balance)}, less than ${shown(atLeast)}`
    : "";
}

/** @param {string} recipient */
const whyClosed = (recipient) =>
  `account ${recipient} is closed, and funds sent to it would be burned, so the proposal can only be aborted`;

/** @param {string} recipient */
const whyNeverOpen = (recipient) => `account ${recipient} can never be opened, so funds sent to it would be lost`;

/**
 * The recipients that one participant pays and that are not open.
 * @param {Pick<Report, "legs" | "unopenedRecipients">} report @param {string} payer
 */
export const unopenedPaidBy = ({ legs, unopenedRecipients = [] }, payer) =>
  unopenedRecipients.filter(({ account }) => legs.some((it) => it.from === payer && it.recipient === account));

/**
 * Names a recipient of this participant that can never open; "" if there is none.
 * @param {Report} report @param {string} payer
 */
export function whyLost(report, payer) {
  const lost = unopenedPaidBy(report, payer).find((it) => !it.canOpen);
  return lost ? whyNeverOpen(lost.account) : "";
}

export class Swaps {
  /** @param {import("./client.js").Client} client */
  constructor(client) {
    this.client = client;
  }

  /**
   * Proposes a swap: each account goes to the owner of the next one, the last one's to the first's owner. With `legs` a
   * settlement, among the accounts that pay. The number of it, `instance`, is all that others need to join.
   * @param {Signing & { from: string, accounts?: string[], legs?: { from: string, recipient: string, amount: bigint | number
   *   }[],
   *                     newAccount?: boolean }} proposal `from` pays for the proposal
   */
  async propose(proposal) {
    checkOptions(proposal, [...signingOptions, "newAccount"], onceOptions);
    const { from: creator, legs: givenLegs, accounts: givenAccounts, newAccount = false } = proposal;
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
      await mapConcurrently(new Set(legs?.map((it) => it.recipient)), async (it) => {
        await this.client.checkRecipient(it, newAccount);
        if (newAccount && !(await this.#canOpen(it, []))) throw new NotPossible(whyNeverOpen(it));
      });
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

  /** @param {string} uid */
  async #fetchInstance(uid) {
    uid = await readAddress(this.client.network, uid);
    const instance = await Instance.find(this.client, uid);
    const { answered } = await instance.tell("QueryInstance", {});
    await instance.recallDecision();
    if (instance.commit || answered >= instance.members.committee.quorum) return instance;
    if (!(await instance.hasLapsed())) throw new Unavailable(`too few validators responded about ${uid}`);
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
    const recipients = instance.precommit || instance.commit ? none : this.#recipients(instance).catch(() => none);
    const parties = await Promise.all(instance.locks.map((_, place) => this.#party(instance, place)));
    return {
      instance: instance.uid,
      creator: creatorOf(instance.uid)?.account ?? "",
      swap: "AtomicSwap" in terms.functionality,
      legs: terms.functionality.AtomicPayments?.legs ?? [],
      parties,
      currency: this.client.network.currency,
      decided: instance.decision,
      waitsFor: instance.commit ? [] : parties.filter((it) => !it.locked).map((it) => it.account),
      expired: !instance.commit && !instance.allLocked && instance.epoch < this.client.network.epoch, // E9
      ...(await recipients),
    };
  }

  /**
   * The accounts that a settlement pays and that are closed or not open. Payers are not read, because a locked account cannot close.
   * @param {Instance} instance @param {boolean} [isClosedOnly]
   */
  async #recipients({ terms }, isClosedOnly = false) {
    /** @type {{ from: string, recipient: string }[]} */
    const legs = terms.functionality.AtomicPayments?.legs ?? [];
    const uids = [...new Set(legs.map((it) => it.recipient))].filter((uid) => !legs.some((it) => it.from === uid));
    const states = await mapConcurrently(uids, (it) => this.client.recipient(it));
    const unopened = uids.filter((_, i) => !isClosedOnly && !states[i]?.closed && !states[i]?.owner);
    // An unreadable parent must not hide a closed recipient.
    const canOpen = await mapConcurrently(unopened, (it) => this.#canOpen(it, terms.accounts).catch(() => true));
    return {
      closedRecipients: uids.filter((_, i) => states[i]?.closed),
      unopenedRecipients: unopened.map((account, i) => ({ account, canOpen: canOpen[i] })),
    };
  }

  /**
   * Whether an account was opened or still can be. Only its parent's operation with the last number of its ID opens it.
   * @param {string} uid @param {{ account: string, sequence_number: bigint }[]} participants their numbers open nothing
   * @returns {Promise<boolean>}
   */
  async #canOpen(uid, participants) {
    const creator = creatorOf(uid);
    if (creator === null) return !!(await this.client.recipient(uid))?.owner;
    const { account, number } = creator;
    if (number > sequenceNumberMax) return false;
    if (participants.some((it) => it.account === account && it.sequence_number === number)) return false;
    const parent = await this.client.latest(account);
    if (parent && parent.next > number)
      return "OpenAccount" in (await this.client.certified(account, number)).request.operation;
    return !parent?.closed && (!!parent?.owner || this.#canOpen(account, participants));
  }

  /** @param {Instance} instance @param {number} place @returns {Promise<Party>} */
  async #party({ terms, locks, commit, epoch }, place) {
    const { account, sequence_number: number } = terms.accounts[place];
    const lock = locks[place]?.value.kind.Lock.request;
    const early = lock || commit ? null : this.#headAt(account, number);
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
      gone: !lock && !commit && !!state && (state.next > number || state.closed),
      owner: there ? state.owner : null,
      balance: there ? state.balance : 0n,
      receives: legs ? null : terms.accounts[receivedPlace(terms, place)].account,
      pays,
      gets: total("recipient"),
      fee: feeOfLock(this.client.network, terms, sampleRequest(epoch, account, {})),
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
   * Locks an account, whose `key` signs. From then on `delegate` acts for it, and owns what a swap gives for it: `save` gets
   * both the order and the delegate to keep. NotPossible, before anything is signed, if there is an objection().
   * @param {Omit<Signing, "save"> & { instance: string, account: string, delegate: import("./keys.js").Key, atLeast?:
   *   bigint,
   *          save?: (order: string, delegate: import("./keys.js").Key) => unknown }} acceptance
   */
  async accept(acceptance) {
    checkOptions(acceptance, [...signingOptions, "atLeast"]);
    const { instance: uid, account: address, delegate, atLeast = 0n, save, ...others } = acceptance;
    const account = await readAddress(this.client.network, address);
    const instance = await this.#fetchInstance(uid);
    const report = await this.#report(instance);
    const why = objection(report, account, atLeast);
    if (why) throw new NotPossible(why);
    const { number } = report.parties[instance.placeOf(account)];
    const operation = (/** @type {bigint} */ next) => {
      if (next !== number) throw new NotPossible(`account ${account} has advanced to operation ${next} and cannot join`);
      return { LockInto: { instance: instance.uid, delegate: delegate.publicKey } };
    };
    const check = async () => {
      const recipients = await this.#recipients(instance); // the report omits those that it could not read
      const [closed] = recipients.closedRecipients;
      if (closed) throw new NotPossible(whyClosed(closed));
      await mapConcurrently(unopenedPaidBy({ ...report, ...recipients }, account), async (it) => {
        if (!(await this.#canOpen(it.account, instance.terms.accounts))) throw new NotPossible(whyNeverOpen(it.account));
      });
    };
    const signing = { ...signingOf(others), save: save && ((/** @type {string} */ order) => save(order, delegate)) };
    const done = await this.client.run({ ...signing, account, operation }, { check, start: instance });
    if (done.lock) await instance.tell("ShowLocks", { locks: [done.lock] });
    return done;
  }

  /**
   * Confirms (once all accounts are locked) or aborts, then executes the decision. Needs only a quorum, whatever the other
   * participants do; Unavailable names what is missing. Idempotent, also after a crash. An abort may come too late.
   * A settlement that pays a closed account is aborted, unless it may be confirmed already.
   * @param {{ instance: string, wish?: "confirm" | "abort", time?: number,
   *           locks: { order?: string, account?: string, delegate: import("./keys.js").Key,
   *                    key?: import("./keys.js").Key }[] }} what `locks`: what `save` of accept() got. Where all know of the
   *   lock, the `account` will do in the place of the order. `key`: the account's, as for Client.finish
   */
  async decide(what) {
    checkOptions(what, ["wish", "time"], ["dryRun"]);
    const { instance: uid, locks, wish = "confirm", time = 60_000 } = what;
    if (wish && wish !== "confirm" && wish !== "abort")
      throw new RangeError(`wish must be "confirm" or "abort", not "${wish}"`);
    const instance = await this.#fetchInstance(uid);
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
    if (!instance.commit) {
      if (delegates.length === 0) throw new NotPossible(`none of these accounts is locked into ${uid}`);
      const burns = async () => (await this.#recipients(instance, true)).closedRecipients.length > 0;
      await lead(instance, delegates, wish === "abort" ? "Aborted" : "Confirmed", performance.now() + time, burns);
    }
    const swapped = instance.decision === "Confirmed" && "AtomicSwap" in instance.terms.functionality;
    /** @type {any[]} the changes of owner, by place */
    const changes = swapped ? instance.commit.value.kind.Commit.requests : [];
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
      decided: /** @type {import("./instance.js").Decision} */ (instance.decision),
      received,
      given: swapped ? given.filter((it) => !received.includes(it)) : [],
    };
  }
}
