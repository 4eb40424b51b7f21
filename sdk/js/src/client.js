// @ts-check
// Runs operations (operation.js), one at a time for each account. The caller saves an order before it can be executed.
// Finishing a saved order is idempotent.

import { readAddress } from "./address.js";
import { unitsOf } from "./amounts.js";
import { orderIn, savedOrderOf } from "./attempts.js";
import { submitProof } from "./catch_up.js";
import { readKey } from "./checked_keys.js";
import { lossOfResuming } from "./closing.js";
import { NotPossible, Unavailable } from "./errors.js";
import { acknowledges, submitWithPast } from "./execution.js";
import { memoOf } from "./memos.js";
import { moveAccount } from "./migration.js";
import { epochOf } from "./network.js";
import { openAccount, refuseUnfunded } from "./openings.js";
import { Operation } from "./operation.js";
import { checkOptions, onceOptions, signingOf, signingOptions } from "./options.js";
import { finishOrder } from "./orders.js";
import { OtherSigners } from "./other_signers.js";
import { handled } from "./overlap.js";
import { Positions } from "./positions.js";
import { proves, requestsIn } from "./proofs.js";
import { Quotes } from "./quotes.js";
import { Reader } from "./reader.js";
import { writeReceipt } from "./receipts.js";
import { referenceOf, References, referenceTag } from "./references.js";
import { paymentTo } from "./rules.js";
import { withTag } from "./tags.js";

/**
 * `save` receives the order as a string before it can be executed, and must store it until the call returns or throws
 * NotPossible. After any other outcome, resume with `finish(order)`. `dryRun`: run all checks and sign nothing.
 * `tag`: whether a transfer ends with a tag (tags.js); defaults to the client's option. `feeMax`: the highest fee to sign
 * for. `retries`: how often to sign again after another copy of the key won a saved order's sequence number; `save` then receives
 * the new order, and the previous one can never execute. `proposeTo`, in the place of `key` and `save`: the group that owns
 * the account; nothing is signed, and the result has an `order` file for the members to approve.
 * `soleSigner`: the key has no copies, so it may sign fast orders (P5); defaults to the client's option.
 * @typedef {{ key?: import("./keys.js").Key, save?: (order: string) => unknown, dryRun?: boolean, tag?: boolean,
 *             feeMax?: bigint | number, retries?: number, proposeTo?: import("./group.js").Group,
 *             soleSigner?: boolean }} Signing
 * @typedef {Signing & { account: string, operation: (number: bigint) => any, start?: any, burn?: boolean }} Run
 *
 * `check` reads other accounts before the order is saved, and throws to stop the operation. `isEarly`: return at the
 * certificate. `terms` identify a payment, for its `quote`. `sequel`: the operation that will follow, which counts towards
 * the fee and the cost. `secondLeaf` marks the signature.
 * `start`, for a lock: the proof and the terms of the instance. `recall`, for a transfer that has the tag of its reference:
 * finds the request that has made the payment already.
 * @typedef {{ check?: () => Promise<unknown>, isEarly?: boolean, terms?: string, quote?: object,
 *             sequel?: (operation: any) => any, secondLeaf?: string, start?: any,
 *             recall?: (position: { account: string, next: bigint }) => Promise<{ request: any, proof: any } | null> }} Plan
 * @typedef {import("./reader.js").Latest} Latest
 *
 * `cost`: amounts, fee and the unit of a tag. `proof`: a quorum certifies that it was executed. `lock`: the certificate
 * of a LockInto. `repeated`: an earlier call had signed it. `burned`: the balance that a CloseAccount destroys.
 * @typedef {{ request: any, fee: bigint, cost: bigint, proof: any, lock: any, order?: string, repeated?: boolean,
 *             burned?: bigint }} Done
 * @typedef {Done & { status: "final", receipt: string, executed: Promise<void> }} Final
 * @typedef {Signing & { from: string, to: string, amount: bigint | number, memo?: string, memoText?: string,
 *   newAccount?: boolean, wait?: "certificate" | "execution", quote?: object, reference?: string | null }} Payment
 */

const executedMax = 4096; // accounts whose last proof is kept

export class Client extends Reader {
  /** @type {Map<string, Promise<any>>} by account: its operations come one after the other */
  #busy = new Map();
  /** @type {Map<string, Promise<void>>} moves in progress, by epoch and account */
  #moves = new Map();
  /** @type {Map<string, { proof: any, executed: Promise<void> }>} by account: reported as final, and not executed yet */
  #reported = new Map();
  /** @type {Map<string, { next: bigint, proof: any }>} by account, oldest first: the last proof that a quorum has executed */
  #executed = new Map();
  quotes = new Quotes();
  references = new References(this);
  positions = new Positions();
  otherSigners = new OtherSigners();

  /**
   * @param {import("./network.js").Network} network
   * @param {string[]} gateways URLs, in the order of the committee; "" for a validator that has none
   * @param {import("./gateways.js").Options & { tag?: boolean, soleSigner?: boolean }} [options]
   *   `tag`: set it if a key may also sign elsewhere
   */
  constructor(network, gateways, options = {}) {
    checkOptions(options, ["timeout", "tries", "retired", "nodeHttp", "tag", "soleSigner"], ["feeMax", "dryRun"]);
    super(network, gateways, options);
    this.tag = options.tag ?? false;
    this.soleSigner = options.soleSigner ?? false;
    this.observers.push(this.otherSigners, this.positions, this.quotes);
  }

  /** @overload @param {Payment & { wait: "certificate", dryRun?: false }} payment @returns {Promise<Final>} */
  /** @overload @param {Payment} payment @returns {Promise<Done>} */
  /**
   * Pays, and returns once a quorum has executed it, or with `wait: "certificate"` once it is final.
   * @param {Payment} payment `memo`: hexadecimal. `memoText`: text, in its place. `quote`: the result of its dry run.
   *   `newAccount`: allow a recipient that is not open yet; the funds wait until it is opened. `reference`: pay only
   *   if the account has not paid with it before (references.js)
   */
  async pay(payment) {
    checkOptions(payment, [...signingOptions, "memo", "memoText", "newAccount", "reference"], ["idempotencyKey"]);
    const { from, to, amount, memo, memoText, newAccount = false, wait, quote } = payment;
    const reference = referenceOf(payment.reference);
    if (typeof wait === "string" && wait !== "certificate" && wait !== "execution")
      throw new TypeError(`option 'wait' must be "certificate" or "execution", not "${wait}"`);
    const uid = await readAddress(this.network, to);
    const payments = [paymentTo(uid, unitsOf(amount), memoOf({ memo, memoText }))];
    const isEarly = wait === "certificate";
    const check = () => this.checkRecipient(uid, newAccount);
    const terms = [uid, payments[0].amount, payments[0].memo, !!newAccount, reference].join();
    /** @type {Plan} */
    const plan = { check, isEarly, terms, quote: isEarly ? quote : undefined };
    let transfer = { Transfer: { payments } };
    if (reference !== undefined) {
      const tag = await referenceTag(this.network, await readAddress(this.network, from), reference);
      if (tag === payments[0].memo.toLowerCase())
        // no search would find this tag
        throw new NotPossible("the memo equals the tag of the reference; change either");
      transfer = withTag(transfer, tag);
      plan.recall = (state) => this.references.find(state, reference, payments[0]);
    }
    const done = await this.run({ ...signingOf(payment), account: from, operation: () => transfer }, plan);
    if (!isEarly || !done.proof) return done;
    return { executed: Promise.resolve(), ...done, status: "final", receipt: writeReceipt(this.network, done) };
  }

  /**
   * Opens a child account for a public key. The result's `account` is the new ID.
   * @param {Signing & { from: string, owner: string, funding?: bigint | number }} wish
   */
  async open(wish) {
    checkOptions(wish, [...signingOptions, "funding"], onceOptions);
    return openAccount(this, wish);
  }

  /**
   * Changes the owner of an account. Store the new owner's secret key before calling this.
   * @param {Signing & { account: string, owner: string }} wish
   */
  async changeOwner(wish) {
    checkOptions(wish, signingOptions);
    const owner = await readKey(wish.owner, "the owner");
    return this.run({
      ...signingOf(wish),
      account: wish.account,
      operation: () => ({ ChangeOwner: { new_owner: owner } }),
    });
  }

  /**
   * Refuses a closed recipient, which would burn the funds, and one that is not open and may never be.
   * @param {string} to @param {boolean} newAccount
   */
  async checkRecipient(to, newAccount = false) {
    const recipient = await this.recipient(to);
    if (recipient?.closed) throw new NotPossible(`account ${to} is closed; funds sent to it would be burned`);
    if (!recipient?.owner && !newAccount)
      throw new NotPossible(`account ${to} is not open, so funds sent to it may be lost; set newAccount to pay anyway`);
  }

  /**
   * Runs any operation. `operation` receives the sequence number that the request will have.
   * @param {Run} wish `burn`, for a CloseAccount: whether it may destroy a balance (closing.js)
   * @param {Plan} [plan]
   * @returns {Promise<Done>}
   */
  async run(wish, plan = {}) {
    checkOptions(wish, [...signingOptions, "burn"], onceOptions);
    const account = await readAddress(this.network, wish.account).catch(async (error) => {
      await plan.check?.(); // its errors come first
      throw error;
    });
    return this.inTurn(account, async () => {
      // The next request continues the payment that was reported as final.
      const reported = this.#reported.get(account);
      await reported?.executed.catch(() => this.executeLater(reported.proof));
      return new Operation(this, { ...wish, account }, plan).run();
    });
  }

  /**
   * A read of operations includes those that this client has had executed. A faulty and a lagging validator can hide the
   * last one, and no request at that number can get a quorum.
   * @param {string} account @param {import("./reader.js").Level} [level]
   * @param {import("./reader.js").Agreement} [agreement] @returns {Promise<Latest | null>}
   */
  async readFresh(account, level = "owner", agreement = "votes") {
    const last = level === "owner" ? undefined : this.#executed.get(account);
    const state = await super.readFresh(account, level, agreement);
    if (!last || (state?.next ?? 0n) >= last.next) return state;
    await this.executeVerified(last.proof);
    const later = await super.readFresh(account, level, agreement);
    if ((later?.next ?? 0n) >= last.next) return later;
    throw new Unavailable(`too few validators report operation ${last.next - 1n} of account ${account}; retry later`);
  }

  /** A request for an epoch that is over may never get votes. */
  async confirmEpoch() {
    await this.again(async () => {
      if (!(await this.meet(true))) throw new Unavailable("too few validators responded to confirm the current epoch");
    });
  }

  /**
   * Runs `work` once the account's earlier operations and approvals have ended.
   * @template T @param {string} account @param {() => Promise<T>} work @returns {Promise<T>}
   */
  async inTurn(account, work) {
    const before = this.#busy.get(account) ?? Promise.resolve();
    const done = before.catch(() => {}).then(work);
    this.#busy.set(account, done);
    try {
      return await done;
    } finally {
      if (this.#busy.get(account) === done) this.#busy.delete(account);
    }
  }

  /**
   * Moves an account into the newest epoch, or narrows its bound there. Operations do this when they need it.
   * @param {string} account @returns {Promise<void>}
   */
  async move(account) {
    account = await readAddress(this.network, account);
    const { epoch } = this.network;
    const name = `${epoch}:${account}`;
    const move = this.#moves.get(name) ?? moveAccount(this, account, epoch).finally(() => this.#moves.delete(name));
    this.#moves.set(name, move);
    return move;
  }

  /**
   * Completes a saved order. Idempotent. Throws NotPossible if the order was not executed and never will be.
   * @param {string} text the order that `save` received
   * @param {import("./keys.js").Key} [key] of the account, to sign a later round if another copy of the key has competed
   * @param {{ burn?: boolean }} [options] `burn`, for a CloseAccount: whether it may destroy a balance (closing.js)
   * @returns {Promise<import("./orders.js").Finished & { burned?: bigint }>}
   */
  async finish(text, key, options) {
    checkOptions(options ?? {}, ["burn"]);
    const saved = savedOrderOf(text);
    const order = orderIn(saved);
    const { request } = order;
    this.quotes.drop(request.account);
    this.positions.take(request.account);
    await this.meet(request.epoch > this.network.epoch);
    const burned = request.operation.CloseAccount ? await lossOfResuming(this, request, options?.burn) : 0n;
    const finished = await finishOrder(this, saved, key);
    refuseUnfunded(order);
    return burned > 0n ? { ...finished, burned } : finished;
  }

  /** Executes a payment in the background. The account's next operation waits for it, or retries it. @param {any} proof */
  executeLater(proof) {
    const executed = handled(this.executeVerified(proof).then(() => void this.#reported.delete(proof.account)));
    this.#reported.set(proof.account, { proof, executed });
    return executed;
  }

  /**
   * Verifies a proof from any source and has a quorum execute it. NotPossible: it proves nothing. Unavailable: no quorum
   * answers, or its signers have left and today's validators do not attest it (E11).
   * @param {any} proof
   */
  async execute(proof) {
    await this.confirmEpoch(); // which keys are retired depends on it
    if (!(await proves(this.network, proof))) throw new NotPossible(`invalid proof for account ${proof.account}`);
    if (!(await this.holdsToday(proof)))
      throw new Unavailable(
        `the certificate was signed by retired validators of epoch ${epochOf(proof.certificate.value)}, and too few ` +
          "current validators attest that they executed it",
      );
    await this.executeVerified(proof);
  }

  /** Has a quorum execute a proof. @param {any} proof a verified one */
  async executeVerified(proof) {
    let isOver = false; // later responses are not verified
    const submit = async (/** @type {number} */ validator) => {
      const answer = await this.#submitProof(validator, proof);
      return (!isOver && (await acknowledges(this.network, validator, proof, answer))) || answer;
    };
    await this.again((attempt) => this.agree(submit, attempt)).finally(() => this.quotes.drop(proof.account));
    isOver = true;
    const next = BigInt(requestsIn(proof).at(-1).sequence_number) + 1n;
    this.positions.dropBelow(proof.account, next);
    if (next <= (this.#executed.get(proof.account)?.next ?? 0n)) return;
    this.#executed.delete(proof.account);
    this.#executed.set(proof.account, { next, proof });
    const [oldest] = this.#executed.keys();
    if (this.#executed.size > executedMax) this.#executed.delete(oldest);
  }

  /** A validator that lacks what came before the proof is shown it. @param {number} validator @param {any} proof */
  async #submitProof(validator, proof) {
    const answer = await submitWithPast(this, validator, proof);
    if (!answer.Refused?.why.InvalidCertificate || epochOf(proof.certificate.value) >= this.network.epoch)
      return answer;
    await this.move(proof.account); // a narrower bound may admit it (E7)
    return submitProof(this, validator, proof);
  }
}
