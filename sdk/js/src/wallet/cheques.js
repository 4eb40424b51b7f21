// Cheques: payments to people who have no account. A cheque is a funded child account whose key travels in a link
// (cheque_links.js). Claiming and cancelling both give it to another key with its operation 0, so exactly one of them wins.
// If a holder of the link has used that operation otherwise, a cancellation recovers the leftover with a later one.

import { amountInMessage, unitsOf } from "../foundation/amounts.js";
import { FeeTooHigh, NotPossible, Unavailable } from "../foundation/errors.js";
import { checkOptions, onceOptions, signingAfter, signingOf, signingOptions } from "../foundation/options.js";
import { handled, mapConcurrently } from "../foundation/overlap.js";
import { readAddress } from "../protocol/address.js";
import { readKey } from "../protocol/checked_keys.js";
import { Key } from "../protocol/keys.js";
import { costOf, feeOf, openingOf, paymentTo, sampleRequest, zeros } from "../protocol/rules.js";
import { withTag } from "../protocol/tags.js";
import { depthMax } from "../protocol/validity.js";
import { wholePagesOf } from "../quorum/history.js";
import {
  chequeFilter,
  damagedLink,
  linkIn,
  readChequeLink,
  seedsOfCheque,
  variantCount,
  writeChequeLink,
} from "./cheque_links.js";
import { chequeWriters, hasStub, stubKeyOf } from "./stubs.js";
/** @import { Done, Signing } from "../account/client.js" */
/** @import { Chequebook } from "./cheque_links.js" */

/**
 * @typedef {import("../../index.js").Cheque} Cheque
 * @typedef {Pick<Signing, "save" | "dryRun" | "feeMax">} Using
 */

/** index.d.ts describes the public methods. */
export class Cheques {
  /** @type {Set<string>} a stub key and an account that has its stub, which validators may not list yet */
  #stubbed = new Set();

  /** @param {import("../account/client.js").Client} client */
  constructor(client) {
    this.client = client;
  }

  /** @param {Signing & { from: string, chequebook: Chequebook, amount: bigint | number, base?: string }} options */
  async write(options) {
    checkOptions(options, signingOptions, onceOptions);
    const { from, chequebook, amount, base = "" } = options;
    const signing = signingOf(options);
    const { client } = this;
    const { network } = client;
    if (signing.proposeTo)
      throw new NotPossible("a shared account cannot write cheques, because one member would hold the key");
    if (unitsOf(amount) < 1n)
      throw new NotPossible(`the minimum amount of a cheque is ${amountInMessage(1n, network.currency)}`);
    const account = await readAddress(network, from);
    const variant = crypto.getRandomValues(new Uint32Array(1))[0] % variantCount;
    const seedOf = async (/** @type {string} */ cheque) => (await seedsOfCheque(chequebook, network, cheque))(variant);
    const operation = async (/** @type {bigint} */ number) => {
      const cheque = `${account}/${number}`;
      if (cheque.split("/").length > depthMax)
        throw new NotPossible(`an account ${depthMax} levels deep cannot write cheques`);
      const { publicKey } = await Key.fromSeed(await seedOf(cheque));
      const funding = BigInt(amount) + this.#feeOf(cheque, changeOwner(zeros));
      return { OpenAccount: { new_id: cheque, new_owner: publicKey, funding } };
    };
    const stub = await this.#leaveStub(account, await stubKeyOf(chequebook), signing, operation);
    if (stub && signing.dryRun) return { ...stub, cheque: `${account}/${stub.request.sequence_number + 1n}`, link: "" };
    const fee = stub ? feeOf(network, stub.request) : 0n;
    const done = await client.run({ ...signingAfter(signing, fee), account, operation });
    const cheque = `${account}/${done.request.sequence_number}`;
    const link = done.proof ? writeChequeLink(network, cheque, await seedOf(cheque), base) : "";
    return { ...done, fee: fee + done.fee, cost: fee + done.cost, cheque, link };
  }

  /**
   * Opens a stub unless the account has one, if the funds and the fee limit also cover the cheque. Its order is not saved:
   * it pays no account, and the account's next operation completes or replaces it.
   * @param {string} account @param {string} stubKey @param {Signing} signing @param {(number: bigint) => unknown} chequeAt
   */
  #leaveStub(account, stubKey, signing, chequeAt) {
    const { client } = this;
    const name = `${stubKey} ${account}`;
    const [operation, save] = [openingOf(account, stubKey, 0n), signing.save && (() => {})];
    const wish = { ...signing, account, operation, save, soleSigner: false };
    return client.turns.run(name, async () => {
      const isMissing = !this.#stubbed.has(name) && !(await hasStub(client, stubKey, account));
      const done = isMissing ? await client.run(wish, { sequel: (number) => chequeAt(number + 1n) }) : null;
      if (!done || done.proof) this.#stubbed.add(name);
      return done;
    });
  }

  /** @param {{ chequebook: Chequebook, accounts?: string[], base?: string }} options */
  async list({ chequebook, accounts = [], base = "" }) {
    const { client } = this;
    const own = await Promise.all(accounts.map((it) => readAddress(client.network, it)));
    const found = [];
    for (const [writer, from] of await chequeWriters(client, await stubKeyOf(chequebook), own)) {
      const mayBeCheque = chequeFilter();
      for await (const page of wholePagesOf(client, writer, from, (await client.latest(writer))?.next ?? 0n))
        for (const request of page.filter(mayBeCheque)) {
          const link = await linkIn(client.network, chequebook, request, base);
          if (link) found.push({ request, link });
        }
    }
    return mapConcurrently(found, async ({ request, link }) => ({ ...(await this.#report(request)).report, link }));
  }

  /** @param {Chequebook} chequebook @param {string} cheque @param {string} [base] the URL of a web wallet */
  async linkOf(chequebook, cheque, base = "") {
    const opening = await this.client.opening(await readAddress(this.client.network, cheque));
    return opening && linkIn(this.client.network, chequebook, opening.request, base);
  }

  /** Verifies a link with the validators. Throws RangeError for a bad one. @param {string} link @returns {Promise<Cheque>} */
  async inspect(link) {
    return (await this.#read(link)).report;
  }

  /** The state of a cheque, without its key. Any opened account passes for one. @param {string} cheque @returns {Promise<Cheque>} */
  async status(cheque) {
    const uid = await readAddress(this.client.network, cheque);
    const reading = handled(this.client.latest(uid));
    const opening = await this.client.opening(uid);
    if (!opening) throw new RangeError(`cheque ${uid} does not exist`);
    return (await this.#report(opening.request, reading)).report;
  }

  /** Of concurrent claims for one owner, the first release wins. @param {Using & { link: string, owner: string }} options */
  async claim({ link, owner, ...using }) {
    const read = await this.#read(link);
    const { cheque, state, amount, fee } = read.report;
    checkUnused(read.report);
    if (using.dryRun && state === "pending") throw blocked(cheque);
    const done = await this.#use(read, 0n, () => giveAway(read.key, owner), using);
    const expected = amount + fee - done.fee;
    // The claim is final, so a failed read must not fail it.
    const after = done.proof && (await this.client.latest(cheque).catch(() => null));
    const received = after?.next === 1n && after.available > expected ? after.available : expected;
    return { ...done, cheque, account: cheque, amount: received };
  }

  /** @param {Using & { link: string, key?: Key, owner?: string, to?: string }} options */
  async cancel({ link, key, owner = key?.publicKey ?? "", to, ...using }) {
    checkOptions(using, ["feeMax", "dryRun"], ["proposeTo", "refund"]);
    const read = await this.#read(link);
    const { cheque, leftover } = read.report;
    const taker = await readKey(owner, "the owner");
    if (key && taker !== key.publicKey) throw new TypeError("give either key or owner, not both");
    /** @type {Done | undefined} */
    let taken;
    try {
      if (leftover === 0n) checkUnused(read.report);
      taken = await this.#use(read, read.next, () => giveAway(read.key, taker), using);
    } catch (error) {
      const mayContinue = error instanceof NotPossible && key && taker !== read.key.publicKey;
      if (!mayContinue || (await this.client.latest(cheque))?.owner !== taker) throw error;
    }
    const spent = taken?.fee ?? 0n;
    const move = key && (await this.#planMove(read.report, taker, to, using.dryRun ? spent : 0n));
    const signing = { ...signingAfter(signingOf(using), spent), key, soleSigner: false, from: cheque };
    const pay = (/** @type {{ to: string, amount: bigint }} */ moved) =>
      this.client.pay({ ...signing, ...moved }).catch((error) => {
        if (!taken || !(error instanceof NotPossible)) throw error; // otherwise the cancellation stands
      });
    const paid = move && (taken && using.dryRun ? move : await pay(move.moved));
    const first = taken ?? /** @type {Done | undefined} */ (paid);
    if (!first) throw new NotPossible(`cheque ${cheque} was already cancelled, and no balance can be moved now`);
    if (!move || !paid) return { ...first, moved: null };
    return { ...first, fee: spent + paid.fee, cost: spent + paid.cost, moved: move.moved };
  }

  /**
   * The transfer of a cancelled cheque's balance; undefined if it is too small, or no account is certain to stay the caller's.
   * @param {Cheque} report @param {string} owner @param {string | undefined} named @param {bigint} owed a fee that comes first
   */
  async #planMove({ cheque, writer }, owner, named, owed) {
    const { client } = this;
    const { network } = client;
    // A vote may be for a lock, or for a change of owner.
    const mayReceive = async (/** @type {string} */ account) => {
      const state = account === cheque ? null : await client.latest(account);
      return state?.owner && !state.begun && (named || state.owner === owner) ? account : undefined;
    };
    let to = await mayReceive(named ? await readAddress(network, named) : writer);
    for (const account of to || named ? [] : await client.accountsOf([owner])) to ??= await mayReceive(account);
    if (!to) return undefined;
    const request = sampleRequest(network.epoch, cheque, withTag({ Transfer: { payments: [paymentTo(to, 0n)] } }));
    const amount = ((await client.latest(cheque))?.available ?? 0n) - owed - costOf(network, request);
    if (amount <= 0n || amount < BigInt(network.newest.fees.min_credit)) return undefined;
    return { moved: { to, amount }, fee: feeOf(network, request), cost: amount + costOf(network, request) };
  }

  /**
   * Runs the operation of a cheque that has the number `at`.
   * @param {{ key: Key, opening: any, owner?: string | null, report: Cheque }} read @param {bigint} at
   * @param {() => any} operationOf @param {Using} using
   */
  async #use({ key, opening, owner, report: { cheque } }, at, operationOf, using) {
    checkOptions(using, ["feeMax", "dryRun"], ["proposeTo"]);
    const { save, dryRun, feeMax } = using;
    if (!owner) await this.#awaitOpening(cheque, opening.proof);
    const operation = (/** @type {bigint} */ number) => {
      if (number !== at) throw new NotPossible(`a holder of its link has just used cheque ${cheque}`);
      return operationOf();
    };
    try {
      const signing = { key, retries: 0, soleSigner: false }; // every holder of the link has the key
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

  /** @param {string} link */
  async #read(link) {
    const { cheque, key } = await readChequeLink(this.client.network, link);
    const reading = handled(this.client.latest(cheque));
    const opening = await this.client.opening(cheque);
    if (!opening) throw damagedLink(`there is no cheque ${cheque}`);
    if (opening.request.operation.OpenAccount.new_owner !== key.publicKey)
      throw damagedLink(`its key does not fit cheque ${cheque}`);
    return { key, opening, owner: (await reading)?.owner, ...(await this.#report(opening.request, reading)) };
  }

  /**
   * @param {any} opening the certified request @param {Promise<import("../quorum/reader.js").Latest | null>} [reading] of the cheque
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
    const first = await this.client.certified(cheque, 0n);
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
    await this.client.execute(proof);
    await this.client.again(async () => {
      const state = await this.client.latest(cheque);
      if (!state?.owner && !state?.closed) throw new Unavailable(`too few validators have opened cheque ${cheque} yet`);
    });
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
  if (state === "open" || state === "pending") return;
  throw new NotPossible(`cheque ${cheque} was already ${state === "claimed" ? "claimed or cancelled" : state}`);
}
