// @ts-check
// Runs operations. A request is checked before it is signed, and saved by the caller before it is sent. Finishing a
// saved order is idempotent.

import { readAddress } from "./address.js";
import { trimKey } from "./bytes.js";
import { bring, bringCredits, submitProof } from "./catch_up.js";
import { tryClaim } from "./claim.js";
import { claim, completeAbandoned, finishOther, orderOf, signOrder, textOf, whyStuck } from "./copies.js";
import { FeeTooHigh, LostRace, NotPossible, Refused, Unavailable } from "./errors.js";
import { isFirstSigner } from "./first_signer.js";
import { awaitFunds } from "./funds.js";
import { sleep } from "./gateways.js";
import { groupKey } from "./group.js";
import { memoOf } from "./memos.js";
import { moveAccount } from "./migration.js";
import { epochOf } from "./network.js";
import { openAccount, refuseUnfunded } from "./openings.js";
import { checkOptions, signingOptions } from "./options.js";
import { writeOrder } from "./order_file.js";
import { handled } from "./overlap.js";
import { proves, requestsIn } from "./proofs.js";
import { Quotes } from "./quotes.js";
import { Reader } from "./reader.js";
import { writeReceipt } from "./receipts.js";
import { Rivals } from "./rivals.js";
import { costOf, costOfLock, feeOf, feeOfLock, paymentTo } from "./rules.js";
import { readForSigning } from "./signing_read.js";
import { withTag } from "./tags.js";
import { whyNever, whyNoLock, whyNotShared } from "./validity.js";
import { Voting } from "./votes.js";

/**
 * `save` receives the signed order as a string before it is sent, and must store it until the call returns or throws
 * NotPossible. After any other outcome, resume with `finish(order)`. `dryRun`: run all checks and sign nothing.
 * `tag`: whether a transfer ends with a tag (tags.js); defaults to the client's option. `feeMax`: the highest fee to sign
 * for. `retries`: how often to sign again after another copy of the key won the sequence number; `save` then receives
 * the new order, and the previous one can never execute. `proposeTo`, in the place of `key` and `save`: the group that owns
 * the account; nothing is signed, and the result has an `order` file for the members to approve.
 * `soleSigner`: the key has no copies, so a quorum is asked at once; defaults to the client's option.
 * @typedef {{ key?: import("./keys.js").Key, save?: (order: string) => unknown, dryRun?: boolean, tag?: boolean,
 *             feeMax?: bigint | number, retries?: number, proposeTo?: import("./group.js").Group,
 *             soleSigner?: boolean }} Signing
 * @typedef {Signing & { account: string, operation: (number: bigint) => any, start?: any }} Run
 *
 * `check` reads other accounts during the read before signing, and throws to stop the operation. `isEarly`: return at the
 * certificate. `terms` identify a payment, for its `quote`. `sequel`: the operation that will follow, which counts towards
 * the fee and the cost. `secondLeaf` marks the signature. `isExclusive`: of equal requests, only one returns (first_signer.js).
 * @typedef {{ check?: () => Promise<unknown>, isEarly?: boolean, terms?: string, quote?: object,
 *             sequel?: (operation: any) => any, secondLeaf?: string, isExclusive?: boolean }} Plan
 * @typedef {import("./reader.js").Latest} Latest
 *
 * `cost`: amounts, fee and the unit of a tag. `proof`: a quorum certifies that it was executed. `lock`: the certificate
 * of a LockInto.
 * @typedef {{ request: any, fee: bigint, cost: bigint, proof: any, lock: any, order?: string }} Done
 * @typedef {Done & { status: "final", receipt: string, executed: Promise<void> }} Final
 * @typedef {Signing & { from: string, to: string, amount: bigint | number, memo?: string, memoText?: string,
 *   newAccount?: boolean, wait?: "certificate" | "execution", quote?: object }} Payment
 */

const othersMax = 16; // requests of other copies that are finished before one of our own
const retriesDefault = 16;

export class Client extends Reader {
  /** @type {Map<string, Promise<any>>} by account: its operations come one after the other */
  #busy = new Map();
  /** @type {Map<string, Promise<void>>} moves in progress, by epoch and account */
  #moves = new Map();
  /** @type {Map<string, { proof: any, executed: Promise<void> }>} by account: reported as final, and not executed yet */
  #reported = new Map();
  #quotes = new Quotes();
  rivals = new Rivals();

  /**
   * @param {import("./network.js").Network} network
   * @param {string[]} gateways URLs, in the order of the committee; "" for a validator that has none
   * @param {import("./gateways.js").Options & { tag?: boolean, soleSigner?: boolean }} [options]
   *   `tag`: set it if a key may also sign elsewhere
   */
  constructor(network, gateways, options = {}) {
    checkOptions(options, ["timeout", "tries", "retired", "tag", "soleSigner"], ["feeMax", "dryRun"]);
    super(network, gateways, options);
    this.tag = options.tag ?? false;
    this.soleSigner = options.soleSigner ?? false;
    this.observers.push(this.rivals, this.#quotes);
  }

  /** @overload @param {Payment & { wait: "certificate", dryRun?: false }} payment @returns {Promise<Final>} */
  /** @overload @param {Payment} payment @returns {Promise<Done>} */
  /**
   * Pays, and returns once a quorum has executed it, or with `wait: "certificate"` once it is final.
   * @param {Payment} payment `memo`: hexadecimal. `memoText`: text, in its place. `quote`: the result of its dry run.
   *   `newAccount`: allow a recipient that is not open yet; the funds wait until it is opened
   */
  async pay(payment) {
    checkOptions(payment, [...signingOptions, "memo", "memoText", "newAccount"]);
    const { from, to, amount, memo, memoText, newAccount = false, wait, quote, ...signing } = payment;
    if (typeof wait === "string" && wait !== "certificate" && wait !== "execution")
      throw new TypeError(`option 'wait' must be "certificate" or "execution", not "${wait}"`);
    const uid = await readAddress(this.network, to);
    const payments = [paymentTo(uid, BigInt(amount), memoOf({ memo, memoText }))];
    const isEarly = wait === "certificate";
    const check = () => this.checkRecipient(uid, newAccount);
    const terms = [uid, payments[0].amount, payments[0].memo, !!newAccount].join();
    const wish = { account: from, operation: () => ({ Transfer: { payments } }), ...signing };
    const done = await this.run(wish, { check, isEarly, terms, quote: isEarly ? quote : undefined });
    if (!isEarly || !done.proof) return done;
    return { executed: Promise.resolve(), ...done, status: "final", receipt: writeReceipt(this.network, done) };
  }

  /**
   * Opens a child account for a public key. The result's `account` is the new ID.
   * @param {Signing & { from: string, owner: string, funding?: bigint | number }} wish
   */
  async open(wish) {
    checkOptions(wish, [...signingOptions, "funding"]);
    return openAccount(this, wish);
  }

  /**
   * Changes the owner of an account. Store the new owner's secret key before calling this.
   * @param {Signing & { account: string, owner: string }} wish
   */
  async changeOwner({ account, owner, ...signing }) {
    return this.run({ account, operation: () => ({ ChangeOwner: { new_owner: trimKey(owner) } }), ...signing });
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
   * @param {Run} wish `start`, for a lock: the proof and the terms of the instance
   * @param {Plan} [plan]
   * @returns {Promise<Done>}
   */
  async run(wish, plan = {}) {
    checkOptions(wish, signingOptions);
    const { retries = retriesDefault } = wish;
    const account = await readAddress(this.network, wish.account).catch(async (error) => {
      await plan.check?.(); // its errors come first
      throw error;
    });
    return this.inTurn(account, async () => {
      // A read could mistake a payment that was reported as final for an abandoned attempt at this one.
      const reported = this.#reported.get(account);
      await reported?.executed.catch(() => this.#executeReported(reported.proof));
      for (let lost = 0; ; ++lost) {
        try {
          return await this.#runOnce({ ...wish, account }, plan, lost > 0);
        } catch (error) {
          if (!(error instanceof LostRace && lost < retries)) throw error;
        }
      }
    });
  }

  /** Checks, signs and completes one order. @param {Run} wish @param {Plan} plan @returns {Promise<Done>} */
  async #runOnce({ account, key, operation, start = null, save, dryRun = false, feeMax, proposeTo, ...more }, plan, hasLost = false) {
    const { tag = this.tag || !!proposeTo } = more; // two members' equal payments must stay two
    const { soleSigner = this.soleSigner } = more;
    const { check = async () => {}, isEarly = false, terms } = plan;
    if (!key && !proposeTo) {
      await check();
      throw new TypeError("the key option is required, or proposeTo for a shared account");
    }
    const keepQuote = dryRun && terms ? this.#quotes.begin(account, terms) : null;
    const quoted = !dryRun && this.#quotes.take(account, plan, this.network.epoch);
    const checkOwn = async (/** @type {Latest | null} */ it) =>
      proposeTo ? this.#freeShared(account, it, proposeTo) : this.#owned(account, it, key);
    const read = await (quoted ? checkOwn(quoted) : readForSigning(this, account, check, checkOwn));
    this.rivals.watch(read);
    /** @type {Map<bigint, any>} `operation` is called once for each number */
    const made = new Map();
    const operationAt = (/** @type {bigint} */ at) => made.get(at) ?? made.set(at, operation(at)).get(at);
    const { state, completed = [] } =
      !key || proposeTo || dryRun ? { state: read } : await this.#free(read, key, operationAt);
    // Without a tag, an equal abandoned transfer is an earlier attempt at this one. But unless a quorum denies having voted
    // for it, it may have been reported as final before a restart.
    const denied = this.weigh(read.states, (it) => it?.next === read.next && it.pending === null);
    for (const done of tag ? [] : completed) {
      const own = { ...done.request, operation: await operationAt(done.request.sequence_number) };
      if ((await this.network.hashOf(own)) !== (await this.network.hashOf(done.request))) continue;
      if (isEarly && denied < this.network.quorum)
        throw new NotPossible(
          `an equal, unfinished payment is now complete as operation ${own.sequence_number} of account ${account}; ` +
            "pay again only if you want a second one",
        );
      return { ...done, fee: feeOf(this.network, own), cost: costOf(this.network, own) };
    }
    if (state !== read) await this.confirmEpoch();
    const wanted = await operationAt(state.next);
    if (wanted.Skip && (hasLost || state.next > read.next))
      throw new NotPossible(`nothing was cancelled: another order of account ${account} had been sent, and is now executed`);
    const request = {
      epoch: this.network.epoch,
      account,
      sequence_number: state.next,
      previous: state.head,
      operation: tag ? withTag(wanted) : wanted,
    };
    const never =
      whyNever(this.network, request) ||
      whyNoLock(request, start?.request) ||
      (proposeTo && whyNotShared(request, start?.terms));
    if (never) throw new NotPossible(never);
    const sequel = plan.sequel && { ...request, operation: plan.sequel(wanted) };
    const fee = feeOf(this.network, request) + (sequel ? feeOf(this.network, sequel) : 0n);
    const charged = start ? feeOfLock(this.network, start.terms, request) : fee;
    if (feeMax !== undefined && charged > BigInt(feeMax)) throw new FeeTooHigh(charged, BigInt(feeMax));
    const ownCost = start ? costOfLock(this.network, start.terms, request) : costOf(this.network, request);
    const cost = ownCost + (sequel ? costOf(this.network, sequel) : 0n);
    await awaitFunds(this, state, cost);
    const checked = { request, fee, cost, proof: null, lock: null };
    if (proposeTo) {
      const unapproved = { request, group: proposeTo, approvals: [], start: start?.proof ?? null, newGroup: null };
      return { ...checked, order: writeOrder(this.network, unapproved) };
    }
    keepQuote?.(checked, state);
    if (dryRun || !key) return checked;
    if (!save) throw new TypeError("the save option is required: an order must be stored before it is sent");
    const order = textOf(await signOrder(this, key, request, start?.proof ?? null, plan.secondLeaf));
    await save(order);
    this.rivals.expect(account, state.next, await this.network.hashOf(request));
    const how = { isEarly, isExclusive: plan.isExclusive, soleSigner: soleSigner && !tag && !this.tag };
    return { ...checked, ...(await this.#complete(orderOf(order), key, how)) };
  }

  /** A request for an epoch that is over may never get votes, and is never signed again for another one. */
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

  /** @param {string} account @param {Latest | null} state @param {import("./keys.js").Key | undefined} key */
  #owned(account, state, key) {
    if (state?.closed) throw new NotPossible(`account ${account} is closed`);
    if (!key || state?.owner !== key.publicKey) throw new NotPossible(`account ${account} is not owned by this key`);
    return state;
  }

  /**
   * The account once nothing of it is under way: what somebody began with this key is finished.
   * @param {Latest} state @param {import("./keys.js").Key} key
   * @param {Run["operation"]} operation the caller's own; a Skip cancels an abandoned order instead of completing it
   */
  async #free(state, key, operation) {
    const { account } = state;
    /** @type {string[]} hashes of the requests that were to be finished */
    const tried = [];
    /** @type {{ request: any, proof: any, lock: any }[]} abandoned orders */
    const completed = [];
    for (let waits = 0, abandonedAt = -1n; tried.length < othersMax; ) {
      if (!state.begun) return { state, completed };
      await this.meet(true);
      if (state.pending !== null) {
        if (tried.filter((it) => it === state.pending).length === this.tries)
          throw new Unavailable(`operation ${state.next} of account ${account} was started elsewhere and has no quorum yet`);
        tried.push(state.pending);
        await finishOther(this, state, key);
      } else if (++waits < 3) await sleep(100 * 2 ** waits); // another copy may be claiming the number
      else if (abandonedAt === state.next) return { state, completed }; // too few have voted for it to stand in the way
      else {
        abandonedAt = state.next;
        tried.push("");
        const done = !(await operation(state.next)).Skip && (await completeAbandoned(this, state, key));
        if (done) completed.push(done);
        else if (this.network.epoch > 0n) await this.move(account); // votes of an earlier epoch may lapse (E5)
      }
      state = this.#owned(account, await this.latest(account), key);
    }
    throw new Unavailable(`other copies of the key keep signing for account ${account}; retry later`);
  }

  /**
   * A shared account that has no request with votes. A second approved request for its number could freeze it.
   * @param {string} account @param {Latest | null} state @param {import("./group.js").Group} group
   */
  async #freeShared(account, state, group) {
    if (state?.closed) throw new NotPossible(`account ${account} is closed`);
    if (state?.owner !== (await groupKey(group)))
      throw new NotPossible(`account ${account} is not owned by this group`);
    if (state.pending !== null)
      throw new NotPossible(`operation ${state.next} of account ${account} is unfinished; a member must finish it first`);
    return state;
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
   * @param {import("./keys.js").Key} [key] of the account or of a member, to finish what a copy of the key began at this number
   * @returns {Promise<{ request: any, proof: any, lock: any }>}
   */
  async finish(text, key) {
    const order = orderOf(text);
    this.#quotes.drop(order.request.account);
    await this.meet(order.request.epoch > this.network.epoch);
    const finished = await this.#complete(order, key);
    refuseUnfunded(order);
    return finished;
  }

  /**
   * @param {any} order @param {import("./keys.js").Key} [key]
   * @param {{ isEarly?: boolean, isExclusive?: boolean, soleSigner?: boolean }} [how]
   * @returns {Promise<{ request: any, proof: any, lock: any, executed?: Promise<void> }>}
   */
  async #complete(order, key, { isEarly, isExclusive, soleSigner } = {}) {
    const { request } = order;
    const certificate = await this.#certify(order, key, soleSigner).catch(async (error) => {
      if (error instanceof Refused && error.refusal.PreviousRequestPending)
        error.message = whyStuck(this, order, await this.latest(request.account).catch(() => null)) || error.message;
      // An earlier release calls a group order malformed, and may vote for it after an upgrade.
      const isInvalid =
        error instanceof Refused &&
        ("InvalidOperation" in error.refusal || ("Malformed" in error.refusal && !order.approved));
      throw isInvalid ? new NotPossible(error.message) : error;
    });
    if (certificate?.value.kind.Lock) return { request, proof: null, lock: certificate };
    const proof = { account: request.account, earlier: [], certificate, lock: null };
    if (isExclusive && key && !(certificate && (await isFirstSigner(this, order, key)))) {
      await (certificate ? this.#execute(proof) : this.#finishUsed(request));
      throw new NotPossible(`another client has completed the same operation of account ${request.account}`);
    }
    if (certificate === null) return this.#finishUsed(request);
    if (isEarly) return { request, proof, lock: null, executed: this.#executeReported(proof) };
    await this.#execute(proof);
    if (request.operation.LockInto)
      throw new NotPossible(`proposal ${request.operation.LockInto.instance} is from an earlier epoch; propose it again`);
    return { request, proof, lock: null };
  }

  /** Executes a payment in the background. The account's next operation waits for it, or retries it. @param {any} proof */
  #executeReported(proof) {
    const executed = handled(this.#execute(proof).then(() => void this.#reported.delete(proof.account)));
    this.#reported.set(proof.account, { proof, executed });
    return executed;
  }

  /**
   * The certificate of an order; null: validators have executed something at its number, and vote no more.
   * @param {any} order @param {import("./keys.js").Key} [key] @param {boolean} [soleSigner] @returns {Promise<any>}
   */
  async #certify(order, key, soleSigner) {
    const { account, epoch, operation, sequence_number } = order.request;
    if (epoch < this.network.epoch && operation.LockInto) {
      // A lock locks in its own epoch only (E9). Its committee is asked before the account moves and ends that.
      const voting = new Voting(this, order, epoch);
      const lock = (await tryClaim(voting, 1000, true)).claimed && (await voting.certificate().catch(() => null));
      if (lock) return lock;
    }
    if (epoch < this.network.epoch) {
      if (((await this.latest(account))?.next ?? 0n) > sequence_number) return null;
      await this.move(account);
    }
    let voting = await claim(this, order, key, soleSigner);
    return this.again(async (attempt) => {
      if (voting && voting.epoch < this.network.epoch) voting = await claim(this, order, key); // a claim holds in one epoch
      if (voting === null) return null;
      return voting.certificate(attempt).catch(async (error) => {
        const state = await this.latest(account);
        return state !== null && state.next > sequence_number ? null : Promise.reject(error);
      });
    });
  }

  /** What became of a request whose number is used: perhaps it was this one. @param {any} request */
  async #finishUsed(request) {
    const { account, sequence_number } = request;
    const found = await this.certified(account, sequence_number);
    // A lock gives way to what its swap or settlement has decided.
    if (!request.operation.LockInto && (await this.network.hashOf(found.request)) !== (await this.network.hashOf(request)))
      throw new LostRace(`account ${account} executed a different request as operation ${sequence_number}`);
    await this.#execute(found.proof);
    return { request, proof: found.proof, lock: null };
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
    await this.#execute(proof);
  }

  /** @param {any} proof a verified one */
  async #execute(proof) {
    const requests = requestsIn(proof);
    const next = BigInt(requests[requests.length - 1].sequence_number) + 1n;
    const head = await this.network.hashOf(requests[requests.length - 1]);
    const submit = async (/** @type {number} */ validator) => {
      const answer = await this.askWithPast(validator, { SubmitProof: { proof } }, requests[0]);
      const said = answer.SignedAccountState;
      const done =
        said?.validator === validator &&
        said.state.account === proof.account &&
        (said.state.next > next || (said.state.next === next && said.state.head === head)) &&
        (await this.network.stated(said));
      return done || answer;
    };
    await this.again((attempt) => this.agree(submit, attempt)).finally(() => this.#quotes.drop(proof.account));
  }

  /**
   * Submits an order or a proof; a validator that lacks what came before this request is shown it.
   * @param {number} validator @param {any} query @param {any} request @param {number} [timeout] for an order
   */
  async askWithPast(validator, query, request, timeout) {
    if (query.SubmitOrder) return new Voting(this, query.SubmitOrder.order).ask(validator, timeout);
    const { proof } = query.SubmitProof;
    const answer = await submitProof(this, validator, proof);
    const why = answer.Refused?.why ?? {};
    if (why.MissingOperations || why.InactiveAccount || why.NotFound)
      await bring(this, validator, request.account, BigInt(request.sequence_number));
    else if (why.InsufficientFunds) await bringCredits(this, request.account, validator);
    else if (why.InvalidCertificate && epochOf(proof.certificate.value) < this.network.epoch)
      await this.move(request.account); // a narrower bound may admit it (E7)
    else return answer;
    return submitProof(this, validator, proof);
  }

  /**
   * The vote in an answer, if it is one of this validator for this order. Released; unused here.
   * @param {number} validator @param {any} order @param {any} answer
   */
  async voteIn(validator, order, answer) {
    return this.network.signatureOf(answer?.Voted?.vote, new Voting(this, order).value, validator);
  }
}
