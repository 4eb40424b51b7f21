// @ts-check
// Cheques: payments to people who have no account. A cheque is a funded child account whose key travels in a link
// (cheque_links.js). Claiming and cancelling both sign its operation 0 and no other, so exactly one of them wins. A
// cancellation signs a later operation only to recover a leftover: money that the link still controls afterwards.

import { readAddress } from "./address.js";
import { unitsOf } from "./amounts.js";
import { readKey } from "./checked_keys.js";
import { damagedLink, readChequeLink, seedsOfCheque, variantCount, writeChequeLink } from "./cheque_links.js";
import { FeeTooHigh, NotPossible, Unavailable } from "./errors.js";
import { sleep } from "./gateways.js";
import { pagesOf } from "./history.js";
import { Key } from "./keys.js";
import { checkOptions, onceOptions, signingOf, signingOptions } from "./options.js";
import { handled } from "./overlap.js";
import { creatorOf, feeOf, paymentTo, sampleRequest, zeros } from "./rules.js";
import { depthMax } from "./validity.js";

/**
 * `amount`: what a claim leaves in the account; once the cheque is used, the amount that it was written for. `fee`: of a
 * claim, which the cheque pays. `owner`: the key that operation 0 gave the account to, if it did. `leftover`: the
 * balance that the link still controls after operation 0, if it exceeds the fee of recovering it.
 * @typedef {{ cheque: string, writer: string, state: "open" | "pending" | "claimed" | "cancelled" | "spent",
 *             amount: bigint, fee: bigint, owner: string | null, leftover: bigint }} Cheque
 * @typedef {import("./cheque_links.js").Chequebook} Chequebook
 * @typedef {import("./client.js").Signing} Signing
 * @typedef {Pick<Signing, "save" | "dryRun" | "feeMax">} Using
 */

const openingChecksMax = 50;
const openingPauseMs = 200;

export class Cheques {
  /** @param {import("./client.js").Client} client */
  constructor(client) {
    this.client = client;
  }

  /**
   * Opens a cheque that holds `amount` and the fee of claiming it. `link` is "" after a dry run.
   * @param {Signing & { from: string, chequebook: Chequebook, amount: bigint | number, base?: string }} options
   *   `base`: the URL of a web wallet
   */
  async write(options) {
    checkOptions(options, signingOptions, onceOptions);
    const { from, chequebook, amount, base = "" } = options;
    const signing = signingOf(options);
    const { client } = this;
    const { network } = client;
    if (signing.proposeTo)
      throw new NotPossible("a shared account cannot write cheques, because one member would hold the key");
    if (unitsOf(amount) < 1n) throw new NotPossible("the minimum amount of a cheque is 1");
    const account = await readAddress(network, from);
    const isCopy = signing.tag ?? client.tag;
    const variant = isCopy ? 1 + (crypto.getRandomValues(new Uint32Array(1))[0] % (variantCount - 1)) : 0;
    const seedOf = async (/** @type {string} */ cheque) => (await seedsOfCheque(chequebook, network, cheque))(variant);
    const operation = async (/** @type {bigint} */ number) => {
      const cheque = `${account}/${number}`;
      if (cheque.split("/").length > depthMax)
        throw new NotPossible(`an account ${depthMax} levels deep cannot write cheques`);
      const { publicKey } = await Key.fromSeed(await seedOf(cheque));
      const funding = BigInt(amount) + this.#feeOf(cheque, changeOwner(zeros));
      return { OpenAccount: { new_id: cheque, new_owner: publicKey, funding } };
    };
    const done = await client.run({ ...signing, account, operation });
    /** @type {string} */
    const cheque = done.request.operation.OpenAccount.new_id;
    return { ...done, cheque, link: done.proof ? writeChequeLink(network, cheque, await seedOf(cheque), base) : "" };
  }

  /**
   * The link of a cheque that was written from this chequebook on any device; null if the account is no such cheque.
   * @param {Chequebook} chequebook @param {string} cheque @param {string} [base] the URL of a web wallet
   */
  async linkOf(chequebook, cheque, base = "") {
    const { network } = this.client;
    const uid = await readAddress(network, cheque);
    const opening = (await this.#opening(uid))?.request.operation.OpenAccount;
    if (!opening) return null;
    const seedOf = await seedsOfCheque(chequebook, network, uid);
    for (let variant = 0; variant < variantCount; ++variant) {
      const seed = await seedOf(variant);
      if ((await Key.fromSeed(seed)).publicKey === opening.new_owner) return writeChequeLink(network, uid, seed, base);
    }
    return null;
  }

  /** Verifies a link with the validators. Throws RangeError for a bad one. @param {string} link @returns {Promise<Cheque>} */
  async inspect(link) {
    return (await this.#read(link)).report;
  }

  /** The state of a cheque, without its key. Any opened account passes for one. @param {string} cheque @returns {Promise<Cheque>} */
  async status(cheque) {
    const uid = await readAddress(this.client.network, cheque);
    const reading = handled(this.client.latest(uid));
    const opening = await this.#opening(uid);
    if (!opening) throw new RangeError(`cheque ${uid} does not exist`);
    return (await this.#report(opening.request, reading)).report;
  }

  /**
   * Gives the cheque's account to a public key, whose secret the caller has stored. Throws NotPossible if the cheque is
   * used, also by this key. Of concurrent claims for one `owner`, the one that releases its attempt first succeeds.
   * `amount` is the account's balance after the claim.
   * @param {Using & { link: string, owner: string }} options
   */
  async claim({ link, owner, ...using }) {
    const read = await this.#read(link);
    const { cheque, state, amount, fee } = read.report;
    checkUnused(read.report);
    if (using.dryRun && state === "pending") throw blocked(cheque);
    const done = await this.#use(read, 0n, () => giveAway(read.key, owner), using);
    const expected = amount + fee - done.fee;
    // The claim is final, so a failed read must not fail it.
    const after = done.proof && (await this.client.latest(cheque).catch(() => null));
    return {
      ...done,
      cheque,
      account: cheque,
      amount: after?.next === 1n && after.available > expected ? after.available : expected,
    };
  }

  /**
   * Pays the cheque's balance, less the fee, back to the account that wrote it. If the balance is too small for a
   * payment, or that account is not the caller's any more or has an unfinished operation, the cheque's account goes to
   * `owner` instead.
   * Does the same with the leftover of a cheque that is used.
   * @param {Using & { link: string, owner: string, refund?: boolean }} options `owner`: a stored key of the caller.
   *   `refund`: whether the writing account is and stays the caller's; the default is that of #isStillOwn
   */
  async cancel({ link, owner, refund, ...using }) {
    const { client } = this;
    const read = await this.#read(link, "credits"); // the whole balance moves
    const { cheque, writer, amount, fee, leftover } = read.report;
    if (leftover === 0n) checkUnused(read.report);
    const operation = async () => {
      const back = (/** @type {bigint} */ sum) => ({ Transfer: { payments: [paymentTo(writer, sum)] } });
      const rest = (leftover || amount + fee) - this.#feeOf(cheque, back(0n));
      const isPayable = rest > 0n && rest >= BigInt(client.network.newest.fees.min_credit);
      const mayRefund = isPayable && (refund || refund === undefined);
      const state = mayRefund ? await client.readFresh(writer, "operations", "open") : null;
      const isOwn = state?.owner && (refund || (await this.#isStillOwn(state, read.opening.request, owner)));
      if (!isOwn) return giveAway(read.key, owner);
      // Only the writer's key could tell a vote for a payment from one for a lock, a change of owner or a closure.
      const mayLeave = state.states.some((it) => it?.pending && it.next >= state.next);
      return mayLeave ? giveAway(read.key, owner ?? state.owner) : back(rest);
    };
    return this.#use(read, read.next, operation, using);
  }

  /**
   * Whether the account that wrote a cheque belongs to `owner`, or has not changed its owner since.
   * @param {import("./reader.js").Latest} writer @param {any} opening the certified request @param {string} owner
   */
  async #isStillOwn(writer, opening, owner) {
    if (owner && writer.owner === (await readKey(owner, "the owner"))) return true;
    let next = BigInt(opening.sequence_number) + 1n;
    for await (const page of pagesOf(this.client, writer.account, next, writer.next)) {
      if (page.some((it) => it.operation.ChangeOwner)) return false;
      next += BigInt(page.length);
    }
    if (next >= writer.next) return true;
    throw new Unavailable(`no validator returned operation ${next} of account ${writer.account}; retry, or set refund`);
  }

  /**
   * Runs the operation of a cheque that has the number `at`.
   * @param {{ key: Key, opening: any, isOpen: boolean, report: Cheque }} read @param {bigint} at
   * @param {() => any} operationOf @param {Using} using
   */
  async #use({ key, opening, isOpen, report: { cheque } }, at, operationOf, using) {
    checkOptions(using, ["feeMax", "dryRun"], ["proposeTo"]);
    const { save, dryRun, feeMax } = using;
    if (!isOpen) await this.#awaitOpening(cheque, opening.proof);
    const operation = (/** @type {bigint} */ number) => {
      if (number !== at) throw new NotPossible(`a holder of its link has just used cheque ${cheque}`);
      return operationOf();
    };
    try {
      const signing = { key, tag: false, retries: 0, soleSigner: false }; // every holder of the link has the key
      return await this.client.run({ ...signing, save, dryRun, feeMax, account: cheque, operation });
    } catch (error) {
      // After a lost race, the winner is a better reason than a wrong owner or number.
      if (at === 0n && error instanceof NotPossible && !(error instanceof FeeTooHigh)) {
        const now = await this.#report(opening.request).catch(() => null);
        if (now) checkUnused(now.report);
        if (now?.report.state === "pending") throw blocked(cheque, error);
      }
      throw error;
    }
  }

  /** @param {string} link @param {import("./reader.js").Level} [level] */
  async #read(link, level = "operations") {
    const { cheque, key } = await readChequeLink(this.client.network, link);
    const reading = handled(this.client.readFresh(cheque, level));
    const opening = await this.#opening(cheque);
    if (!opening) throw damagedLink(`there is no cheque ${cheque}`);
    if (opening.request.operation.OpenAccount.new_owner !== key.publicKey)
      throw damagedLink(`its key does not fit cheque ${cheque}`);
    return { key, opening, isOpen: !!(await reading)?.owner, ...(await this.#report(opening.request, reading)) };
  }

  /** The certified request that opened an account, or null. @param {string} uid */
  async #opening(uid) {
    const creator = creatorOf(uid);
    const found = creator && (await this.client.executed(creator.account, creator.number));
    return found?.request.operation.OpenAccount ? found : null;
  }

  /**
   * @param {any} opening the certified request @param {Promise<import("./reader.js").Latest | null>} [reading] of the cheque
   * @returns {Promise<{ report: Cheque, next: bigint }>}
   */
  async #report({ account: writer, epoch, operation }, reading) {
    const { new_id: cheque, new_owner: linkKey, funding } = operation.OpenAccount;
    const known = { cheque, writer, owner: null, leftover: 0n };
    const state = await (reading ?? this.client.latest(cheque));
    if (!state?.next) {
      // Nothing is spent yet, so validators that lack the certified funding only lag.
      const balance = state && state.balance > funding ? state.balance : funding;
      const fee = this.#feeOf(cheque, changeOwner(zeros));
      return { report: { ...known, state: state?.blocked ? "pending" : "open", ...split(balance, fee) }, next: 0n };
    }
    const first = await this.client.executed(cheque, 0n);
    if (!first) throw new Unavailable(`no validator returned operation 0 of cheque ${cheque}`);
    const { Transfer, ChangeOwner } = first.request.operation;
    const isRefund = Transfer?.payments.every((/** @type {any} */ it) => it.recipient.Account?.uid === writer);
    const worth = split(funding, this.#feeOf(cheque, changeOwner(zeros), epoch));
    const owner = ChangeOwner && ChangeOwner.new_owner !== linkKey ? ChangeOwner.new_owner : null;
    const isLeft =
      !state.closed && state.owner === linkKey && state.available > this.#feeOf(cheque, changeOwner(zeros));
    const end = isRefund ? "cancelled" : owner ? "claimed" : "spent";
    return {
      report: { ...known, state: end, ...worth, owner, leftover: isLeft ? state.available : 0n },
      next: state.next,
    };
  }

  /** Validators open an account shortly after they execute its parent's request. @param {string} cheque @param {any} proof */
  async #awaitOpening(cheque, proof) {
    for (let i = 0; i < openingChecksMax; ++i) {
      const state = await this.client.recipient(cheque);
      if (state?.owner || state?.closed) return;
      await (i === 0 ? this.client.execute(proof) : sleep(openingPauseMs));
    }
    throw new Unavailable(`too few validators have opened cheque ${cheque} yet; retry later`);
  }

  /** @param {string} account @param {any} operation @param {bigint} epoch */
  #feeOf(account, operation, epoch = this.client.network.epoch) {
    return feeOf(this.client.network, sampleRequest(epoch, account, operation));
  }
}

/** @param {string} owner */
const changeOwner = (owner) => ({ ChangeOwner: { new_owner: owner } });

/** A balance as the fee that it pays and the rest. @param {bigint} balance @param {bigint} fee */
const split = (balance, fee) => (balance > fee ? { amount: balance - fee, fee } : { amount: 0n, fee: balance });

/** @param {Key} key of the link @param {string} owner */
async function giveAway(key, owner) {
  const publicKey = await readKey(owner, "the owner");
  if (publicKey === key.publicKey)
    throw new RangeError("the owner must be a key of your own, not the key of the cheque’s link");
  return changeOwner(publicKey);
}

/** @param {string} cheque @param {Error} [cause] */
const blocked = (cheque, cause) =>
  new NotPossible(
    `a holder of its link has begun another operation of cheque ${cheque}, such as a lock into a swap or settlement; nothing was received`,
    { cause },
  );

/** @param {Cheque} report */
function checkUnused({ cheque, state }) {
  if (state !== "open" && state !== "pending") throw new NotPossible(`cheque ${cheque} was already ${state}`);
}
