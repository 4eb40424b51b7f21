// @ts-check
// Runs operations. A request is checked before it is signed, and saved by the caller before it is sent. Finishing a
// saved order is idempotent.

import { readAddress } from "./address.js";
import { unitsOf } from "./amounts.js";
import { submitProof } from "./catch_up.js";
import { readKey } from "./checked_keys.js";
import { tryClaim } from "./claim.js";
import { lossOfClosing, lossOfResuming } from "./closing.js";
import { checkRivals, claim, completeAbandoned, finishOther, isOutcomeOf, orderOf, signOrder, textOf, whyStuck } from "./copies.js";
import { FeeTooHigh, LostRace, NotPossible, Refused, Unavailable } from "./errors.js";
import { acknowledges, submitWithPast } from "./execution.js";
import { isFirstSigner } from "./first_signer.js";
import { awaitFunds } from "./funds.js";
import { sleep } from "./gateways.js";
import { groupKey } from "./group.js";
import { memoOf } from "./memos.js";
import { moveAccount } from "./migration.js";
import { epochOf } from "./network.js";
import { openAccount, refuseUnfunded } from "./openings.js";
import { checkOptions, onceOptions, signingOf, signingOptions } from "./options.js";
import { writeOrder } from "./order_file.js";
import { handled } from "./overlap.js";
import { proves, requestsIn } from "./proofs.js";
import { Quotes } from "./quotes.js";
import { Reader } from "./reader.js";
import { writeReceipt } from "./receipts.js";
import { referenceOf, References, referenceTag } from "./references.js";
import { Rivals } from "./rivals.js";
import { costOf, costOfLock, feeOf, feeOfLock, newOwnerOf, paymentTo } from "./rules.js";
import { checkUnused, readForSigning } from "./signing_read.js";
import { taggedParts, unreferencedTag, withTag } from "./tags.js";
import { whyNetworkId, whyNever, whyNoLock, whyNotShared } from "./validity.js";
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
 * @typedef {Signing & { account: string, operation: (number: bigint) => any, start?: any, burn?: boolean }} Run
 *
 * `check` reads other accounts during the read before signing, and throws to stop the operation. `isEarly`: return at the
 * certificate. `terms` identify a payment, for its `quote`. `sequel`: the operation that will follow, which counts towards
 * the fee and the cost. `secondLeaf` marks the signature. `isExclusive`: of equal requests, only one returns (first_signer.js).
 * `start`, for a lock: the proof and the terms of the instance. `recall`, for a transfer that has the tag of its reference:
 * finds the request that has made the payment already.
 * @typedef {{ check?: () => Promise<unknown>, isEarly?: boolean, terms?: string, quote?: object,
 *             sequel?: (operation: any) => any, secondLeaf?: string, isExclusive?: boolean, start?: any,
 *             recall?: (state: Latest) => Promise<{ request: any, proof: any } | null> }} Plan
 * @typedef {import("./reader.js").Latest} Latest
 *
 * `cost`: amounts, fee and the unit of a tag. `proof`: a quorum certifies that it was executed. `lock`: the certificate
 * of a LockInto. `repeated`: the reference had paid already. `burned`: the balance that a CloseAccount destroys.
 * @typedef {{ request: any, fee: bigint, cost: bigint, proof: any, lock: any, order?: string, repeated?: boolean,
 *             burned?: bigint }} Done
 * @typedef {Done & { status: "final", receipt: string, executed: Promise<void> }} Final
 * @typedef {Signing & { from: string, to: string, amount: bigint | number, memo?: string, memoText?: string,
 *   newAccount?: boolean, wait?: "certificate" | "execution", quote?: object, reference?: string | null }} Payment
 */

const othersMax = 16; // requests of other copies that are finished before one of our own
const retriesDefault = 16;
const executedMax = 4096; // accounts whose last proof is kept
const searchMaxMs = 1000; // for a reference; after a longer search, the checks are repeated

export class Client extends Reader {
  /** @type {Map<string, Promise<any>>} by account: its operations come one after the other */
  #busy = new Map();
  /** @type {Map<string, Promise<void>>} moves in progress, by epoch and account */
  #moves = new Map();
  /** @type {Map<string, { proof: any, executed: Promise<void> }>} by account: reported as final, and not executed yet */
  #reported = new Map();
  /** @type {Map<string, { next: bigint, proof: any }>} by account, oldest first: the last proof that a quorum has executed */
  #executed = new Map();
  #quotes = new Quotes();
  #references = new References(this);
  rivals = new Rivals();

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
    this.observers.push(this.rivals, this.#quotes);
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
      if (tag === payments[0].memo.toLowerCase()) // no search would find this tag
        throw new NotPossible("the memo equals the tag of the reference; change either");
      transfer = withTag(transfer, tag);
      plan.recall = (state) => this.#references.find(state, reference, payments[0]);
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
    return this.run({ ...signingOf(wish), account: wish.account, operation: () => ({ ChangeOwner: { new_owner: owner } }) });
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
          if (error instanceof LostRace && lost < retries) continue;
          // The payment itself may be why the funds are gone, and it stands though an account has closed since.
          const earlier = error instanceof NotPossible && plan.recall && (await this.#recallAnyway({ ...wish, account }, plan));
          if (earlier) return earlier;
          throw error;
        }
      }
    });
  }

  /**
   * The payment that the plan's reference has made, or null.
   * @param {Latest} state @param {Plan} plan @param {boolean} [dryRun] @returns {Promise<Done | null>}
   */
  async #recall(state, { recall }, dryRun) {
    const found = await recall?.(state);
    if (!found) return null;
    if (!dryRun) await this.#execute(found.proof);
    const { request, proof } = found;
    const [fee, cost] = [feeOf(this.network, request), costOf(this.network, request)];
    return { request, fee, cost, proof: dryRun ? null : proof, lock: null, repeated: true };
  }

  /** The same, for a payment that cannot be signed now. Its earlier order may still be unfinished. @param {Run} wish @param {Plan} plan */
  async #recallAnyway({ account, key, operation, dryRun }, plan) {
    const read = await this.latest(account);
    if (read === null) return null;
    const earlier = await this.#recall(read, plan, dryRun);
    if (earlier || dryRun || key?.publicKey !== read.owner) return earlier;
    return this.#recall((await this.#free(read, key, operation)).state, plan);
  }

  /** Checks, signs and completes one order. @param {Run} wish @param {Plan} plan @returns {Promise<Done>} */
  async #runOnce({ account, key, operation, burn, save, dryRun = false, feeMax, proposeTo, ...more }, plan, hasLost = false) {
    const { tag = this.tag || !!proposeTo } = more; // two members' equal payments must stay two
    const { soleSigner = this.soleSigner } = more;
    const { check = async () => {}, isEarly = false, terms, recall } = plan;
    const start = plan.start ?? (more.start?.proof ? more.start : null); // a record may have a `start` of its own
    if (!key && !proposeTo) {
      await check();
      throw new TypeError("the key option is required, or proposeTo for a shared account");
    }
    const keepQuote = dryRun && terms ? this.#quotes.begin(account, terms) : null;
    const quoted = !dryRun && this.#quotes.take(account, plan, this.network.epoch);
    const checkOwn = async (/** @type {Latest | null} */ it) =>
      proposeTo ? this.#freeShared(account, it, proposeTo) : this.#owned(account, it, key);
    // Votes may be invented. #free reads again if they are real.
    const agreement = proposeTo ? "votes" : "balance";
    const read = await (quoted ? checkOwn(quoted) : readForSigning(this, account, check, checkOwn, agreement));
    this.rivals.watch(read);
    const readAt = performance.now();
    const earlier = await this.#recall(read, plan, dryRun);
    if (earlier) return earlier;
    /** @type {Map<bigint, any>} `operation` is called once for each number */
    const made = new Map();
    const operationAt = (/** @type {bigint} */ at) => made.get(at) ?? made.set(at, operation(at)).get(at);
    const { state, completed = [] } =
      !key || proposeTo || dryRun ? { state: read } : await this.#free(read, key, operationAt);
    const resumed = state !== read && (await this.#recall(state, plan));
    if (resumed) return resumed;
    // Without a tag, an equal abandoned transfer is an earlier attempt at this one. But unless a quorum denies having voted
    // for it, it may have been reported as final before a restart.
    const denied = this.weigh(read.states, (it) => it?.next === read.next && it.pending === null);
    for (const done of tag || recall ? [] : completed) {
      const own = { ...done.request, operation: await operationAt(done.request.sequence_number) };
      if ((await this.network.hashOf(own)) !== (await this.network.hashOf(done.request))) continue;
      if (isEarly && denied < this.network.quorum)
        throw new NotPossible(
          `an equal, unfinished payment is now complete as operation ${own.sequence_number} of account ${account}; ` +
            "pay again only if you want a second one",
        );
      return { ...done, fee: feeOf(this.network, own), cost: costOf(this.network, own) };
    }
    // The first search of a long history can outlast the epoch, and the recipient.
    const isStale = recall && performance.now() - readAt > searchMaxMs;
    if (state !== read || isStale) await this.confirmEpoch();
    if (isStale) await check();
    const wanted = await operationAt(state.next);
    if (wanted.Skip && (hasLost || state.next > read.next))
      throw new NotPossible(`nothing was cancelled: another order of account ${account} had been sent, and is now executed`);
    const request = {
      epoch: this.network.epoch,
      account,
      sequence_number: state.next,
      previous: state.head,
      operation: tag && !recall ? withTag(wanted, proposeTo ? unreferencedTag() : undefined) : wanted,
    };
    const never =
      whyNetworkId(this.network, [newOwnerOf(request)]) ||
      whyNever(this.network, request) ||
      whyNoLock(request, start?.request) ||
      (proposeTo && whyNotShared(request, start?.terms));
    if (never) throw new NotPossible(never);
    const sequel = plan.sequel && { ...request, operation: plan.sequel(wanted) };
    const fee = feeOf(this.network, request) + (sequel ? feeOf(this.network, sequel) : 0n);
    const charged = start ? feeOfLock(this.network, start.terms, request) : fee;
    if (feeMax !== undefined && charged > BigInt(feeMax))
      throw new FeeTooHigh(charged, BigInt(feeMax), this.network.currency);
    const ownCost = start ? costOfLock(this.network, start.terms, request) : costOf(this.network, request);
    const cost = ownCost + (sequel ? costOf(this.network, sequel) : 0n);
    await awaitFunds(this, state, cost);
    /** @type {Done} */
    const checked = { request, fee, cost, proof: null, lock: null, ...(recall && { repeated: false }) };
    if (wanted.CloseAccount) checked.burned = await lossOfClosing(this, state, fee, burn);
    if (proposeTo) {
      const unapproved = { request, group: proposeTo, approvals: [], start: start?.proof ?? null, newGroup: null };
      return { ...checked, order: writeOrder(this.network, unapproved) };
    }
    keepQuote?.(checked, state);
    if (dryRun || !key) return checked;
    if (!save) throw new TypeError("the save option is required: an order must be stored before it is sent");
    if (taggedParts(request.operation).length === 0) await checkUnused(this, state);
    if (state.begun) await checkRivals(this, state, request);
    const order = textOf(await signOrder(this, key, request, start?.proof ?? null, plan.secondLeaf));
    await save(order);
    this.rivals.expect(account, state.next, await this.network.hashOf(request));
    const how = { isEarly, isExclusive: plan.isExclusive, soleSigner: soleSigner && !tag && !this.tag };
    const finished = await this.#complete(orderOf(order), key, how);
    if (!wanted.LockInto) this.#references.note(finished.request);
    return { ...checked, ...finished };
  }

  /**
   * A read of operations includes those that this client has had executed. A faulty and a lagging validator can hide the
   * last one, and an equal payment would then sign the same request again, and pay once.
   * @param {string} account @param {import("./reader.js").Level} [level]
   * @param {import("./reader.js").Agreement} [agreement] @returns {Promise<Latest | null>}
   */
  async readFresh(account, level = "owner", agreement = "votes") {
    const last = level === "owner" ? undefined : this.#executed.get(account);
    const state = await super.readFresh(account, level, agreement);
    if (!last || (state?.next ?? 0n) >= last.next) return state;
    await this.#execute(last.proof);
    const later = await super.readFresh(account, level, agreement);
    if ((later?.next ?? 0n) >= last.next) return later;
    throw new Unavailable(`too few validators report operation ${last.next - 1n} of account ${account}; retry later`);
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
    for (let waits = 0, abandonedAt = -1n, examinedAt = -1n; tried.length < othersMax; ) {
      if (!state.begun) return { state, completed };
      if (state.pending === null && examinedAt !== state.next) {
        const next = (examinedAt = state.next);
        const voters = state.states.flatMap((it, validator) => (it?.next === next && it.pending ? [validator] : []));
        this.inventedVotes.forget(account);
        if (await this.inventedVotes.examine(state, voters, key)) return { state, completed };
      }
      await this.meet(true);
      const completedBefore = completed.length;
      if (state.pending !== null) {
        if (tried.filter((it) => it === state.pending).length === this.tries)
          throw new Unavailable(`operation ${state.next} of account ${account} was started elsewhere and has no quorum yet`);
        tried.push(state.pending);
        await finishOther(this, state, key);
      } else if (++waits < 3) await sleep(100 * 2 ** waits); // another copy may be claiming the number
      else if (abandonedAt === state.next) return { state, completed }; // too few have voted for it to be finished
      else {
        abandonedAt = state.next;
        tried.push("");
        const done = !(await operation(state.next)).Skip && (await completeAbandoned(this, state, key));
        if (done) completed.push(done);
        else if (this.network.epoch > 0n) await this.move(account); // votes of an earlier epoch may lapse (E5)
      }
      // The votes for a new number are examined before a slow validator is waited for.
      const agreement = state.pending !== null || completed.length > completedBefore ? "balance" : "votes";
      state = this.#owned(account, await this.readFresh(account, "operations", agreement), key);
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
   * @param {{ burn?: boolean, asker?: import("./keys.js").Key }} [options] `burn`, for a CloseAccount: whether it may destroy
   *   a balance (closing.js). `asker`: such a key that only checks whether rival votes are real (invented_votes.js)
   * @returns {Promise<{ request: any, proof: any, lock: any, burned?: bigint }>}
   */
  async finish(text, key, options) {
    checkOptions(options ?? {}, ["burn"]);
    const { burn, asker = key } = options ?? {};
    const order = orderOf(text);
    this.#quotes.drop(order.request.account);
    await this.meet(order.request.epoch > this.network.epoch);
    const burned = order.request.operation.CloseAccount ? await lossOfResuming(this, order.request, burn) : 0n;
    const finished = await this.#complete(order, key, { asker });
    refuseUnfunded(order);
    return burned > 0n ? { ...finished, burned } : finished;
  }

  /**
   * @param {any} order @param {import("./keys.js").Key} [key]
   * @param {{ isEarly?: boolean, isExclusive?: boolean, soleSigner?: boolean, asker?: import("./keys.js").Key }} [how]
   * @returns {Promise<{ request: any, proof: any, lock: any, executed?: Promise<void> }>}
   */
  async #complete(order, key, { isEarly, isExclusive, soleSigner, asker } = {}) {
    const { request } = order;
    const certificate = await this.#certify(order, { key, asker, soleSigner }).catch(async (error) => {
      if (error instanceof Refused && error.refusal.PreviousRequestPending)
        error.message = whyStuck(this, order, await this.latest(request.account).catch(() => null)) || error.message;
      const isInvalid =
        error instanceof Refused &&
        ("InvalidOperation" in error.refusal || "Malformed" in error.refusal);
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
   * @param {any} order @param {Parameters<typeof claim>[2]} keys @returns {Promise<any>}
   */
  async #certify(order, keys) {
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
    let voting = await claim(this, order, keys);
    return this.again(async (attempt) => {
      // A claim holds in one epoch.
      if (voting && voting.epoch < this.network.epoch) voting = await claim(this, order, { ...keys, soleSigner: false });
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
    if (!(await isOutcomeOf(this, request, found)))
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
    let isOver = false; // later responses are not verified
    const submit = async (/** @type {number} */ validator) => {
      const answer = await this.askWithPast(validator, { SubmitProof: { proof } });
      return (!isOver && (await acknowledges(this.network, validator, proof, answer))) || answer;
    };
    await this.again((attempt) => this.agree(submit, attempt)).finally(() => this.#quotes.drop(proof.account));
    isOver = true;
    const next = BigInt(requestsIn(proof).at(-1).sequence_number) + 1n;
    if (next <= (this.#executed.get(proof.account)?.next ?? 0n)) return;
    this.#executed.delete(proof.account);
    this.#executed.set(proof.account, { next, proof });
    const [oldest] = this.#executed.keys();
    if (this.#executed.size > executedMax) this.#executed.delete(oldest);
  }

  /**
   * Submits an order or a proof; a validator that lacks what came before this request is shown it.
   * @param {number} validator @param {any} query @param {any} [_request] unused @param {number} [timeout] for an order
   */
  async askWithPast(validator, query, _request, timeout) {
    if (query.SubmitOrder) return new Voting(this, query.SubmitOrder.order).ask(validator, timeout);
    const { proof } = query.SubmitProof;
    const answer = await submitWithPast(this, validator, proof);
    if (!answer.Refused?.why.InvalidCertificate || epochOf(proof.certificate.value) >= this.network.epoch) return answer;
    await this.move(proof.account); // a narrower bound may admit it (E7)
    return submitProof(this, validator, proof);
  }
}
