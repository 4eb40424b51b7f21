// Takes an order from its contest to its execution, and completes the orders of other signers that come first.

import { check, LostRace, NotPossible, Refused, Unavailable } from "../foundation/errors.js";
import { certifiedRequest, isSameRequest, memberSigning, orderIn, ownerSigning } from "../protocol/attempts.js";
import { withId } from "../protocol/payment_ids.js";
import { creatorOf, newOwnerOf, outcomesOfLock, sum } from "../protocol/rules.js";
import { readCommitments } from "../quorum/commitments.js";
import { Instance } from "../quorum/instance.js";
import { contestNumber, NumberUsed, Outdated } from "./contest.js";
import { supplySignature } from "./unsigned_votes.js";
/** @import { Certificate, Proof, Request } from "../protocol/attempts.js" */
/** @import { Signer } from "../quorum/commitments.js" */
/** @import { Client } from "./client.js" */
/** @import { Contender } from "./contest.js" */

/**
 * `proof`: a quorum has executed it, unless `executed` is still pending. `lock`: the certificate of a LockInto.
 * @typedef {{ request: Request, proof: Proof | null, lock: Certificate | null, executed?: Promise<void> }} Finished
 */

/** @param {Client} client @param {Signer} signer */
const signingOf = ({ network }, { key, group }) =>
  group ? memberSigning(network, group, key) : ownerSigning(network, key);

/** @param {Certificate} certificate @param {Request} request that it certifies @returns {Proof} */
const proofOf = (certificate, { account }) => ({ account, earlier: [], certificate, lock: null });

/** @param {Request} request */
const lostNumber = ({ account }) =>
  new LostRace(`another operation of account ${account} came first, perhaps from another device`);

/** @param {Request} lock */
export const whyLocked = ({ account, operation }) =>
  `account ${account} is locked into ${operation.LockInto?.instance}; confirm or abort that proposal first`;

/**
 * Decides a sequence number, and executes its request. Returns if that is the wallet's own. Throws LostRace if it is
 * not, Outdated, or NotPossible if the request is invalid. Any other error leaves a saved order pending.
 * @param {Client} client @param {Contender & { request: Request }} contender
 * @param {{ key?: import("../protocol/keys.js").Key, isEarly?: boolean, isRepeatable?: boolean }} [how] `key`: the
 *   owner's. `isEarly`: return at the certificate. `isRepeatable`: the request has a reference
 * @returns {Promise<Finished>}
 */
export async function decide(client, contender, { key, isEarly = false, isRepeatable = false } = {}) {
  const { request } = contender;
  // An equal request of another signer is not the wallet's own, but an order file is the same for all its holders.
  const isOwn = () => !!(contender.saved ?? contender.approved ?? contender.isSaved);
  let certificate;
  try {
    certificate = await certify(client, contender, key);
  } catch (error) {
    if (error instanceof NumberUsed && isOwn()) return finishUsed(client, request);
    if (error instanceof NumberUsed) throw lostNumber(request);
    const isInvalid = error instanceof Refused && (error.refusal.InvalidOperation || error.refusal.Malformed);
    throw isInvalid ? new NotPossible(error.message) : error;
  }
  check(certificate, "a wallet with a request gets a certificate");
  const winner = certifiedRequest(certificate);
  check(winner.account === request.account && winner.sequence_number === contender.number, "the number is certified");

  if (!isOwn() || !isSameRequest(winner, request)) {
    if ((await executeOther(client, certificate)).lock)
      throw isOwn() ? new LostRace(whyLocked(winner)) : new NotPossible(whyLocked(winner));
    throw lostNumber(request);
  }
  if (certificate.value.kind.Lock) return { request, proof: null, lock: certificate };
  const proof = proofOf(certificate, request);
  if (isEarly) return { request, proof, lock: null, executed: client.deliveries.add(proof, isRepeatable) };
  await client.executeVerified(proof);
  if (request.operation.LockInto)
    throw new NotPossible(`proposal ${request.operation.LockInto.instance} is from an earlier epoch; propose it again`);
  return { request, proof, lock: null };
}

/** @param {Client} client @param {Contender} contender @param {import("../protocol/keys.js").Key} [key] */
async function certify(client, contender, key) {
  try {
    return await contestNumber(client, contender);
  } catch (error) {
    const mayBeUnsigned =
      error instanceof Refused && (error.refusal.PreviousRequestPending || error.refusal.WrongEpoch);
    if (!mayBeUnsigned || !key || !(await supplySignature(client, contender.account, key, error.refusal))) throw error;
    if (!contender.saved) throw new Outdated(); // a new read finds the order
    return contestNumber(client, contender);
  }
}

/**
 * Completes a saved order, or the attempt of an order file. Idempotent, and throws as `decide` does.
 * @param {Client} client @param {import("../protocol/attempts.js").SavedOrder | import("../protocol/attempts.js").ApprovedAttempt} given
 * @param {import("../protocol/keys.js").Key} [key] the owner's or a member's; any other is ignored
 * @param {import("../quorum/reader.js").Latest | null} [state] a recent read of the account
 */
export async function finishOrder(client, given, key, state) {
  const { request, owner, approved, proof: start } = orderIn(given);
  const { account, sequence_number: number } = request;
  await client.meet(request.epoch > client.network.epoch);
  const isLate = request.epoch < client.network.epoch;
  if (isLate) state ??= await client.latest(account);
  if (state && state.next > number) return withId(await finishUsed(client, request));
  if (isLate && !request.operation.LockInto) await client.move(account);

  const group = approved?.group;
  const signer = key && (group?.keys ?? [owner]).includes(key.publicKey) ? { key, group } : undefined;
  // An attempt could use up the round of a lock, so a wallet that cannot sign another one looks for locks first.
  const reports =
    signer && state?.begun && state.next === number ? await readCommitments(client, state, signer) : undefined;
  const isUnreleased = "secret" in given && !("certificate" in given);
  const own = isUnreleased
    ? { approved: given }
    : {
        saved: /** @type {import("../protocol/attempts.js").SavedOrder} */ (given),
        sign: signer && signingOf(client, signer),
      };
  return withId(await decide(client, { account, number, request, start, reports, ...own }, { key: signer?.key }));
}

/**
 * Throws for a CloseAccount that an earlier release has signed, while another request can still take its number. It may have
 * been sent, so the error is not NotPossible.
 * @param {Client} client @param {Request} request @param {string} remedy
 */
export async function refuseClosing(client, request, remedy) {
  if (!request.operation.CloseAccount) return;
  const state = await client.latest(request.account);
  if (state && (state.next > request.sequence_number || state.pending === (await client.network.hashOf(request))))
    return;
  const message = `closing account ${request.account} would destroy its balance and all later payments; ${remedy}`;
  throw Object.assign(new Refused({ PreviousRequestPending: { pending: request } }), { message });
}

/**
 * Completes the order of another signer that validators are committed to, as far as nextStep() wants that.
 * null: nothing was completed here.
 * @param {Client} client @param {import("../quorum/reader.js").Latest} state @param {Signer} signer
 * @returns {Promise<Finished | null>} with a `lock` only while the account stays locked
 */
export async function finishOthers(client, state, signer) {
  let reports = await readCommitments(client, state, signer);
  const requests = reports.flatMap((it) => it.orders).map((it) => it.request);
  if (requests.some((it) => it.epoch < client.network.epoch && !it.operation.LockInto)) {
    await client.move(state.account); // E12: all standings together may show that it was never certified
    reports = await readCommitments(client, state, signer);
  }
  const contender = { account: state.account, number: state.next, sign: signingOf(client, signer), reports };
  const certificate = await contestNumber(client, contender).catch((error) =>
    error instanceof NumberUsed ? null : Promise.reject(error),
  );
  return certificate && executeOther(client, certificate);
}

/**
 * Decides the account's next number if any validator shows a commitment, because even one may be completed later, as by
 * the sweep. Throws Unavailable if the number stays undecided.
 * @param {Client} client @param {import("../quorum/reader.js").Latest} state @param {Signer} signer
 * @param {boolean} [dryRun] nothing is completed
 */
export async function decideBegun(client, state, signer, dryRun) {
  const { account, next: number } = state;
  const undecided = (/** @type {string} */ why) =>
    new Unavailable(`operation ${number} of account ${account} may still be executed: ${why}`);
  const reports = await readCommitments(client, state, signer, { fromAll: true });
  if (sum(reports.map((it) => it.weight)) < client.network.quorum) throw undecided("too few validators responded");
  if (!reports.some((it) => it.lock || it.orders.length > 0)) return;
  if (dryRun) throw undecided("it is unfinished, and a dry run cannot complete it");
  try {
    const contender = { account, number, sign: signingOf(client, signer), reports, mustDecide: true };
    const certificate = await contestNumber(client, contender);
    if (certificate) await executeOther(client, certificate);
  } catch (error) {
    if (error instanceof NotPossible || error instanceof Refused) throw undecided(error.message);
    if (!(error instanceof NumberUsed)) throw error;
  }
}

/** @param {Client} client @param {Certificate} certificate @returns {Promise<Finished>} */
async function executeOther(client, certificate) {
  const request = certifiedRequest(certificate);
  client.otherSigners.add(request.account);
  if (certificate.value.kind.Lock) return announceLock(client, certificate);
  const proof = proofOf(certificate, request);
  await client.executeVerified(proof);
  return { request, proof, lock: null };
}

/**
 * Shows a Lock certificate to its instance, so that its delegate can decide even if the signer is gone. Executes the
 * decision if there is one.
 * @param {Client} client @param {Certificate} lock @returns {Promise<Finished>}
 */
export async function announceLock(client, lock) {
  const request = certifiedRequest(lock);
  check(request.operation.LockInto, "a Lock certificate is for a LockInto");
  const instance = await Instance.find(client, request.operation.LockInto.instance);
  await instance.showLock(lock);
  const proof = instance.proofOf(instance.placeOf(request.account));
  if (!proof) return { request, proof: null, lock };
  await client.execute(proof);
  return { request, proof, lock: null };
}

/**
 * The outcome of a request whose number is used, perhaps by that request.
 * @param {Client} client @param {Request} request
 */
async function finishUsed(client, request) {
  const found = await client.certified(request.account, request.sequence_number);
  if (!(await isOutcomeOf(client, request, found))) throw lostNumber(request);
  await client.executeVerified(found.proof);
  return { request, proof: found.proof, lock: null };
}

/**
 * Whether an executed request is this one or, for a lock, has replaced it by a decision (L2) or in a later epoch (E9).
 * @param {Client} client @param {Request} own @param {{ request: Request, proof: Proof }} executed at the same number
 */
async function isOutcomeOf(client, own, { request, proof }) {
  if (!own.operation.LockInto) return isSameRequest(request, own);
  const { instance, delegate } = own.operation.LockInto;
  const creator = creatorOf(instance);
  if (creator && proof.earlier.includes(request)) {
    // Only a later request's certificate is shown, so the contents must decide.
    const terms = (await client.certified(creator.account, creator.number)).request.operation.StartInstance;
    return !!terms && outcomesOfLock(terms, own, newOwnerOf(request)).some((it) => isSameRequest(it, request));
  }
  const { Commit, Late } = proof.certificate.value.kind;
  if (Late) return Late.request.operation.LockInto?.instance === instance;
  if (Commit?.proposal.instance !== instance) return false;
  // Another copy may have locked the account for another delegate.
  return !request.operation.ChangeOwner || Commit.requests.map(newOwnerOf).includes(delegate);
}
