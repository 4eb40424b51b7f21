// Runs operations (operation.js), one at a time for each account. The caller saves an order before it can be executed.
// Finishing a saved order is idempotent.

import { Directory } from "../connection/directory.js";
import { unitsOf } from "../foundation/amounts.js";
import { NotPossible, Unavailable } from "../foundation/errors.js";
import { checkOptions, onceOptions, signingOf, signingOptions } from "../foundation/options.js";
import { handled } from "../foundation/overlap.js";
import { readAddress, readPayee } from "../protocol/address.js";
import { orderIn, savedOrderOf } from "../protocol/attempts.js";
import { readKey } from "../protocol/checked_keys.js";
import { memoOf } from "../protocol/memos.js";
import { epochOf } from "../protocol/network.js";
import { paymentFor } from "../protocol/payees.js";
import { proves, requestsIn } from "../protocol/proofs.js";
import { writeReceipt } from "../protocol/receipts.js";
import { submitProof } from "../quorum/catch_up.js";
import { confirmCommittee } from "../quorum/connect.js";
import { acknowledgementOf, submitWithPast } from "../quorum/execution.js";
import { forAll } from "../quorum/gateways.js";
import { moveAccount } from "../quorum/migration.js";
import { Reader } from "../quorum/reader.js";
import { checkRecipients } from "../quorum/recipients.js";
import { Deliveries } from "./deliveries.js";
import { finishTransfer, openAccount, refuseUnfunded } from "./openings.js";
import { Operation } from "./operation.js";
import { finishOrder, refuseClosing } from "./orders.js";
import { OtherSigners } from "./other_signers.js";
import { Positions } from "./positions.js";
import { referenceOf, References, referenceTag } from "./references.js";
import { Turns } from "./turns.js";
/** @import { ClientOptions, Final } from "../../index.js" */

/**
 * index.d.ts describes the public methods, with their options and results.
 * @typedef {Partial<import("../../index.js").SigningOptions & import("../../index.js").Proposing> &
 *           { key?: import("../protocol/keys.js").Key, save?: import("../../index.js").Save, dryRun?: boolean }} Signing
 * @typedef {Signing & { account: string, operation: (number: bigint) => any }} Run
 * @typedef {Signing & import("../../index.js").PaymentOptions} Payment
 * @typedef {Omit<import("../../index.js").Done, "request"> & { request: any, executed?: Promise<void> }} Done
 */

const ignore = () => {};

export class Client extends Reader {
  turns = new Turns();
  /** Settles once the earlier calls of `pay` have their plans, so that no later call overtakes them. */
  #planned = Promise.resolve();
  /** @type {Map<string, Promise<void>>} moves in progress, by epoch and account */
  #moves = new Map();
  /** @type {WeakMap<object, import("./operation.js").Quote>} by the result of a dry run, until it is used */
  quotes = new WeakMap();
  references = new References(this);
  deliveries = new Deliveries(this);
  positions = new Positions();
  otherSigners = new OtherSigners();

  /** @param {string | URL} url @param {string} id @param {ClientOptions} [options] */
  static async connect(url, id, options = {}) {
    const directory = await Directory.open(url, id, options.timeout);
    const client = new this(directory.network, directory, options);
    await confirmCommittee(client, directory).catch((error) => {
      client.close();
      throw error;
    });
    return client;
  }

  /**
   * @param {import("../protocol/network.js").Network} network @param {string[] | Directory} gateways
   * @param {ClientOptions} [options]
   */
  constructor(network, gateways, options = {}) {
    checkOptions(options, ["timeout", "tries", "retired", "nodeHttp", "soleSigner"], ["feeMax", "dryRun"]);
    super(network, gateways, options);
    this.soleSigner = options.soleSigner ?? false;
    this.observers.push(this.otherSigners, this.positions);
  }

  /** @overload @param {Payment & { wait: "certificate", dryRun?: false }} payment @returns {Promise<Final>} */
  /** @overload @param {Payment} payment @returns {Promise<Done>} */
  /** Pays, and returns once a quorum has executed it, or once it is final. @param {Payment} payment */
  async pay(payment) {
    const planning = handled(this.#plan(payment));
    const inOrder = this.#planned.then(() => planning);
    this.#planned = inOrder.then(ignore, ignore);
    const { wish, plan, isEarly } = await inOrder;
    const done = await this.#run(wish, plan);
    if (!done.proof) return done;
    // The account's turn has ended at the certificate, so that its next payment can take that along.
    const { executed = Promise.resolve(), ...paid } = done;
    if (isEarly) return { ...paid, executed, status: "final", receipt: writeReceipt(this.network, done) };
    await executed;
    return paid;
  }

  /** Checks a payment's options, without the network. @param {Payment} payment */
  async #plan(payment) {
    checkOptions(payment, [...signingOptions, "memo", "memoText", "reference"], ["idempotencyKey", "customer"]);
    const { from, to, amount, memo, memoText, wait, quote } = payment;
    const reference = referenceOf(payment.reference);
    if (typeof wait === "string" && wait !== "certificate" && wait !== "execution")
      throw new TypeError(`option 'wait' must be "certificate" or "execution", not "${wait}"`);
    const payee = await readPayee(this.network, to);
    const uid = payee.account;
    const payments = [paymentFor(payee, unitsOf(amount), memoOf({ memo, memoText }))];
    const isEarly = wait === "certificate";
    const check = () => checkRecipients(this, [uid]);
    const terms = [uid, payments[0].amount, payments[0].memo, reference].join();
    /** @type {import("./operation.js").Plan} */
    const plan = { check, isEarly: true, terms, quote: isEarly ? quote : undefined };
    if (reference !== undefined) {
      const tag = await referenceTag(this.network, await readAddress(this.network, from), reference);
      if (tag === payments[0].memo.toLowerCase())
        throw new NotPossible("the memo equals the tag of the reference, which no search would find; change either");
      plan.tag = tag;
      plan.recall = (state) => this.references.find(state, reference, payments[0]);
    }
    const operation = () => ({ Transfer: { payments } });
    const wish = { ...signingOf(payment), account: from, operation };
    // `#run` reports an invalid address. It reads a bare ID at once, so that no later payment overtakes this one.
    wish.account = await readAddress(this.network, from).catch(() => from);
    return { wish, plan, isEarly };
  }

  /** @param {Signing & { from: string, owner: string, funding?: bigint | number }} wish */
  async open(wish) {
    checkOptions(wish, [...signingOptions, "funding"], onceOptions);
    return openAccount(this, wish);
  }

  /** @param {Signing & { account: string, owner: string }} wish */
  async changeOwner(wish) {
    checkOptions(wish, signingOptions);
    const owner = await readKey(wish.owner, "the owner");
    const operation = () => ({ ChangeOwner: { new_owner: owner } });
    return this.run({ ...signingOf(wish), account: wish.account, operation });
  }

  /** @param {Run} wish @param {import("./operation.js").Plan} [plan] @returns {Promise<Done>} */
  async run(wish, plan = {}) {
    await this.#planned;
    return this.#run(wish, plan);
  }

  /** @param {Run} wish @param {import("./operation.js").Plan} plan @returns {Promise<Done>} */
  async #run(wish, plan) {
    checkOptions(wish, signingOptions, onceOptions);
    const account = await readAddress(this.network, wish.account).catch(async (error) => {
      await plan.check?.(); // its errors come first
      throw error;
    });
    return this.turns.run(account, async (since) => {
      const done = await new Operation(this, { ...wish, account }, plan, since).run();
      if (done.proof) await plan.andThen?.();
      return done;
    });
  }

  /** A request for an epoch that is over may never get votes. */
  async confirmEpoch() {
    await this.again(async () => {
      if (!(await this.meet(true))) throw new Unavailable("too few validators responded to confirm the current epoch");
    });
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

  /** @param {string} text @param {import("../protocol/keys.js").Key} [key] @param {{ burn?: boolean }} [options] */
  async finish(text, key, options) {
    checkOptions(options ?? {}, ["burn"]);
    const saved = savedOrderOf(text);
    const order = orderIn(saved);
    const { request } = order;
    this.positions.take(request.account);
    await this.meet(request.epoch > this.network.epoch);
    if (!options?.burn)
      await refuseClosing(this, request, "cancel the order with a Skip, or finish it with burn: true");
    const finished = await finishOrder(this, saved, key);
    refuseUnfunded(order);
    return saved.transfer ? { ...finished, payment: await finishTransfer(this, saved.transfer, key) } : finished;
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
    const [query, acknowledges] = [forAll({ SubmitProof: { proof } }), acknowledgementOf(this.network, proof)];
    const submit = async (/** @type {number} */ validator) => {
      const answer = await this.#submitProof(validator, proof, query);
      return (!isOver && (await acknowledges(validator, answer))) || answer;
    };
    await this.again((attempt) => this.agree(submit, attempt));
    isOver = true;
    this.positions.dropBelow(proof.account, BigInt(requestsIn(proof).at(-1).sequence_number) + 1n);
  }

  /**
   * A validator that lacks what came before the proof is shown it.
   * @param {number} validator @param {any} proof @param {object} query that submits it
   */
  async #submitProof(validator, proof, query) {
    const answer = await submitWithPast(this, validator, proof, query);
    if (!answer.Refused?.why.InvalidCertificate || epochOf(proof.certificate.value) >= this.network.epoch)
      return answer;
    await this.move(proof.account); // a narrower bound may admit it (E7)
    return submitProof(this, validator, proof);
  }
}
