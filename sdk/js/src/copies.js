// @ts-check
// Copies of a key, which may sign at the same moment: `zef wallet` and a browser with one recovery phrase, say. Two requests
// for one number, each with the votes of half the validators, would block their account for ever. So what others began is
// finished first, and a request goes to all only after it has claimed its number.

import { decode, hexOf } from "./bcs.js";
import { isNextOrder } from "./bound.js";
import { fromHex } from "./bytes.js";
import { teach } from "./catch_up.js";
import { tryClaim } from "./claim.js";
import { NotPossible, Refused, Unavailable } from "./errors.js";
import { yieldToSigner } from "./first_signer.js";
import { disputeGrace, sleep } from "./gateways.js";
import { askPending } from "./group.js";
import { Instance } from "./instance.js";
import { heldBy } from "./migration.js";
import { costOf, creatorOf, newOwnerOf, outcomesOfLock } from "./rules.js";
import { surveyAccount } from "./sources.js";
import { Request, RequestOrder } from "./types.js";
import { whyNever } from "./validity.js";
import { Voting } from "./votes.js";

/** @typedef {import("./client.js").Client} Client */
/** @typedef {import("./group.js").Group} Group */
/** @typedef {import("./keys.js").Key} Key */
/** @typedef {import("./reader.js").Latest} Latest */

/** @param {Client} client @param {Key} key @param {any} request @param {any} [proof] of the start, for a lock */
export async function signOrder(client, key, request, proof = null, secondLeaf = "") {
  return { request, owner: key.publicKey, signature: await client.network.sign(key, request, "Request", Request, secondLeaf), proof };
}

/** An order as callers save it. @param {any} order */
export const textOf = (order) => hexOf(RequestOrder, order);
/** @param {string} text a saved order */
export const orderOf = (text) => decode(RequestOrder, fromHex(text));

/** Refusals that time, or the end of a rival request, may lift. */
const passingRefusals = ["PreviousRequestPending", "InsufficientFunds", "InactiveAccount", "WrongEpoch"];
const freeVoterWaitMs = 5000; // for a slow validator whose vote is needed beside a rival, as in `zef wallet`

/** @param {unknown} error */
const ignoreNotPossible = (error) => (error instanceof NotPossible ? null : Promise.reject(error));

/**
 * Finishes the request that more than f of the weight has voted for: its owner has signed it, so to sign it again binds the
 * account to nothing new.
 * @param {Client} client @param {Latest} state @param {Key} key
 * @param {Group} [group] of a shared account: `key` is a member's, and the validators supply the approvals
 */
export async function finishOther(client, state, key, group) {
  const { account } = state;
  if (!(group?.keys ?? [state.owner]).includes(key.publicKey))
    throw new Unavailable(`account ${account} has a pending operation signed by another key`);
  const signAgain = (/** @type {any} */ request) => request && signOrder(client, key, request);
  const order = group
    ? (await pendingOrders(client, state, key, group))[0]
    : await signAgain(await findPending(client, state, key));
  if (!order) return; // it is finished
  const { epoch, operation } = order.request;
  const mayBeClaim = !group && operation.ChangeOwner && state.next === 0n && account.includes("/");
  if (mayBeClaim) await yieldToSigner(client, order.request);
  if (epoch < client.network.epoch && !operation.LockInto) {
    await client.move(account); // the standings may show that it was never certified
    if ((await client.readFresh(account))?.pending !== state.pending) return;
  }
  if ((await completeOrder(client, order, undefined, key).catch(ignoreNotPossible))?.lock)
    throw new NotPossible(
      `account ${account} is locked into ${operation.LockInto.instance}; confirm or abort that proposal first`,
    );
}

/**
 * Completes a transfer or skip that at most f of the weight has voted for. Any holder of two valid orders for one number can
 * freeze the account, so this avoids signing a second. Other operations may name a key that was lost with their wallet.
 * @param {Client} client @param {Latest} state @param {Key} key
 * @returns {Promise<{ request: any, proof: any, lock: any } | null>} the order that was executed
 */
export async function completeAbandoned(client, state, key) {
  const { network } = client;
  const valid = (await pendingOrders(client, state, key)).filter(
    ({ request }) =>
      (request.operation.Transfer || request.operation.Skip) &&
      request.epoch <= network.epoch &&
      !whyNever(network, request) &&
      costOf(network, request) <= state.available,
  );
  const orders = [];
  for (const order of valid) if (!(await paysClosedAccount(client, order.request))) orders.push(order);
  if (orders.some((it) => it.request.epoch < network.epoch)) await client.move(state.account);
  // Further votes for an order that cannot win could make a split permanent.
  const moved = orders.length > 0 && (await client.latest(state.account));
  const viable = [];
  for (const order of orders) if (moved && canWin(client, moved, await network.hashOf(order.request))) viable.push(order);
  for (const insist of [false, true])
    for (const order of viable)
      if ((await tryClaim(new Voting(client, { ...order, proof: null }), insist ? 4000 : 1000, insist)).claimed)
        return completeOrder(client, order, undefined, key).catch(ignoreNotPossible);
  const votable = orders.find((it) => it.request.epoch === network.epoch);
  const now = votable && (await client.latest(state.account));
  if (now?.next === state.next && now.pending === null)
    throw new Unavailable(
      whyStuck(client, votable, now) ||
        `operation ${state.next} of account ${state.account} was signed elsewhere and has no quorum yet; nothing new was signed`,
    );
  return null;
}

/**
 * Throws unless a quorum responds without a vote for an abandoned order. A request that cannot get a quorum would only split
 * the votes, and permanently so if the silent validator is lost. Without that request, the rival can still be completed.
 * @param {Client} client @param {Latest} state @param {any} request not signed yet
 */
export async function checkRivals(client, state, request) {
  const { account, next } = state;
  const own = await client.network.hashOf(request);
  const invented = client.inventedVotes.at(account, next);
  const settled = (/** @type {any[]} */ answers) => {
    const free = answers.map((it, i) => !!it && (it.next !== next || (it.pending ?? own) === own || invented.includes(i)));
    return client.weigh(free, Boolean) >= client.network.quorum;
  };
  if (settled(state.states)) return;
  // The validators that the read lacks may be slow, or may not know the account yet.
  if (settled((await surveyAccount(client, account, 0, { settled, grace: freeVoterWaitMs })).answers)) return;
  throw new Unavailable(
    whyStuck(client, { request }, state) ||
      `operation ${next} of account ${account} was signed elsewhere, and too few validators are free to vote for another; ` +
        "nothing was signed: finish it where it was started, or retry when all validators respond",
  );
}

/** Whether executing the request would burn a payment. @param {Client} client @param {any} request */
async function paysClosedAccount(client, { operation }) {
  for (const { recipient } of operation.Transfer?.payments ?? [])
    if (recipient.Account && (await client.recipient(recipient.Account.uid))?.closed) return true;
  return false;
}

/**
 * The verified orders that validators hold at the account's next number (S4), the one with the most weight first.
 * If `state.pending` names a request, only its order is returned.
 * @param {Client} client @param {Latest} state @param {Key} key the owner's, or a member's of `group`
 * @param {Group} [group] @returns {Promise<any[]>}
 */
export async function pendingOrders(client, state, key, group) {
  const { network } = client;
  const { account, next, pending, states } = state;
  const query = await askPending(network, group, key, { account, sequence_number: next });
  const ask = async (/** @type {number} */ validator) => {
    if (pending === null && (!states[validator]?.pending || client.inventedVotes.at(account, next).includes(validator)))
      return "";
    const order = (await client.ask(validator, query)).PendingOrder?.order;
    if (!order || !(await isNextOrder(network, order, state))) return "";
    const hash = await network.hashOf(order.request);
    return (pending ?? hash) === hash ? { hash, order } : "";
  };
  const enough = (/** @type {any[]} */ all) => pending !== null && all.some(Boolean);
  const held = await client.survey(ask, { enough, grace: disputeGrace(1) });
  const weightOf = (/** @type {string} */ hash) => client.weigh(held, (it) => !!it && it.hash === hash);
  const byHash = new Map(held.flatMap((it) => (it ? [[it.hash, it.order]] : [])));
  return [...byHash].sort(([a], [b]) => Number(weightOf(b) - weightOf(a))).map(([, order]) => order);
}

/**
 * The request whose hash is `state.pending`. An honest validator vouches for that hash, so any validator may supply it.
 * @param {Client} client @param {Latest} state @param {Key} key @returns {Promise<any>} null: nobody shows it
 */
async function findPending(client, { account, next, head, pending, states }, key) {
  /** @param {(validator: number) => Promise<any[]>} candidates */
  const search = async (candidates) => {
    const ask = async (/** @type {number} */ validator) => {
      if (states[validator]?.pending !== pending) return false;
      for (const request of await candidates(validator))
        if (request && (await client.network.hashOf(request)) === pending) return request;
      return false;
    };
    const found = await client.survey(ask, { enough: (it) => it.some(Boolean), grace: disputeGrace(1) });
    return found.find(Boolean) ?? null;
  };
  const { epoch } = client.network;
  const earlier = epoch > 0n && (await search((validator) => namedInStanding(client, validator, account)));
  if (earlier) return earlier;
  // Nobody can ever vote for a payment of nothing; who has voted for another request says for which.
  const operation = { Transfer: { payments: [{ recipient: { Burn: {} }, amount: 0n, memo: "" }] } };
  const order = await signOrder(client, key, { epoch, account, sequence_number: next, previous: head, operation });
  return search(async (validator) => [heldBy((await client.ask(validator, { SubmitOrder: { order } })).Refused?.why ?? {})]);
}

/**
 * The requests of earlier epochs that a validator has voted for or is bound to.
 * @param {Client} client @param {number} validator @param {string} account @returns {Promise<any[]>}
 */
async function namedInStanding(client, validator, account) {
  const ask = (/** @type {bigint} */ epoch) => client.ask(validator, { AskStanding: { account, epoch, aborted: null } });
  let answer = await ask(client.network.epoch - 1n);
  const current = answer.Refused?.why.WrongEpoch?.current;
  if (current < client.network.epoch) {
    await teach(client, validator, current);
    answer = await ask(current);
  }
  const orders = answer.SignedStanding?.standing.pending;
  return orders?.map((/** @type {any} */ it) => it.request) ?? [heldBy(answer.Refused?.why ?? {})];
}

/**
 * Completes an order that was started elsewhere. A lock stands until its swap or settlement is decided. All get to know of
 * it, so that its delegate can see to that, also if the copy that signed it is gone for ever.
 * @param {Client} client @param {any} order @param {Key} [key] @param {Key} [asker] both as for Client.finish
 * @returns {Promise<{ request: any, proof: any, lock: any }>} with a `lock` only while the account stays locked
 */
export async function completeOrder(client, order, key, asker = key) {
  const { account, operation } = order.request;
  if (!operation.LockInto) return client.finish(textOf({ ...order, proof: null }), key, { asker });
  const instance = await Instance.find(client, operation.LockInto.instance).catch(ignoreNotPossible);
  const finished = await client.finish(textOf({ ...order, proof: instance?.proof ?? null }), key, { asker });
  // Without a lock, its number is used: by what was decided, or skipped in a later epoch (E9).
  if (!finished.lock || !instance) return finished;
  await instance.showLock(finished.lock);
  const decided = instance.proofOf(instance.placeOf(account));
  if (!decided) return finished;
  await client.execute(decided);
  return { ...finished, proof: decided, lock: null };
}

/**
 * Whether an executed request is this one or, for a lock, has replaced it by a decision (L2) or in a later epoch (E9).
 * @param {Client} client @param {any} own @param {{ request: any, proof: any }} executed at the same number
 */
export async function isOutcomeOf(client, own, { request, proof }) {
  const { network } = client;
  const hash = await network.hashOf(request);
  if (!own.operation.LockInto) return hash === (await network.hashOf(own));
  const { instance, delegate } = own.operation.LockInto;
  const creator = creatorOf(instance);
  if (creator && proof.earlier.includes(request)) {
    // Only a later request's certificate is shown, so the contents must decide.
    const terms = (await client.certified(creator.account, creator.number)).request.operation.StartInstance;
    const outcomes = terms ? outcomesOfLock(terms, own, newOwnerOf(request)) : [];
    return (await Promise.all(outcomes.map((it) => network.hashOf(it)))).includes(hash);
  }
  const { Commit, Late } = proof.certificate.value.kind;
  if (Late) return Late.request.operation.LockInto?.instance === instance;
  if (Commit?.proposal.instance !== instance) return false;
  // Another copy may have locked the account for another delegate.
  return !request.operation.ChangeOwner || Commit.requests.map(newOwnerOf).includes(delegate);
}

/** Whether the votes for other requests leave a quorum for this one. @param {Client} client @param {Latest} state @param {string} hash */
function canWin(client, { next, states }, hash) {
  return client.weigh(states, (it) => it?.next === next && (it.pending ?? hash) !== hash) <= client.network.faulty;
}

/** @param {any} order */
const signedSeveral = ({ request: { account, sequence_number }, approved }) =>
  `account ${account} is stuck: ${approved ? "its members have approved" : "copies of its key have signed"} several ` +
  `requests for its operation ${sequence_number}`;

/**
 * An explanation if validators refuse the order by naming its own request, which is then one of two that bind the account
 * (E5); otherwise "".
 * @param {Client} client @param {any} order @param {any} refusal
 */
async function whyBoundTwice({ network }, order, refusal) {
  const named = refusal?.PreviousRequestPending?.pending;
  if (!named || (await network.hashOf(named)) !== (await network.hashOf(order.request))) return "";
  return (
    `${signedSeveral(order)}, and an earlier epoch may have certified either of two; ` +
    "only a wallet that has the certificate can free the account"
  );
}

/**
 * An explanation if the votes for the order's number are split so that no request can get a quorum; otherwise "".
 * @param {Client} client @param {any} order @param {Latest | null} state
 */
export function whyStuck(client, order, state) {
  if (state?.next !== order.request.sequence_number || !state?.begun) return "";
  if (state.states.some((it) => it?.next === state.next && it.pending && canWin(client, state, it.pending))) return "";
  return (
    `${signedSeveral(order)}, and validators have voted for each, so that none can get a quorum; ` +
    "retry in the network's next epoch, which may free the account"
  );
}

/**
 * Claims an order's number (claim.js), and between attempts finishes the requests that are in its way.
 * @param {Client} client @param {any} order
 * @param {{ key?: Key, asker?: Key, soleSigner?: boolean }} keys as for Client.finish. `soleSigner`: for the first attempt
 * @returns {Promise<Voting | null>} of the committee in which the claim holds; null: the number is used
 */
export async function claim(client, order, { key, asker = key, soleSigner = false }) {
  const { account, sequence_number, previous } = order.request;
  const position = { account, owner: order.owner, next: sequence_number, head: previous };
  const mayAsk = asker && (order.approved?.group.keys ?? [order.owner]).includes(asker.publicKey);
  for (let i = 1; ; ++i) {
    const voting = new Voting(client, order);
    const isSole = soleSigner && i === 1 && order.request.epoch === voting.epoch && !client.rivals.has(account);
    const { claimed, refusal, rivals } = await tryClaim(voting, 500 * 2 ** Math.min(i, client.tries), i >= client.tries, isSole);
    if (claimed) return voting;
    if (mayAsk && rivals.length > 0 && (await client.inventedVotes.examine(position, rivals, asker, order))) {
      --i; // bounded, because each such attempt ignores another validator
      continue;
    }
    await client.meet(true);
    const state = await client.latest(account);
    if (state && state.next > sequence_number) return null;
    if (voting.epoch < client.network.epoch) continue;
    if (refusal && !passingRefusals.some((kind) => kind in refusal)) throw new Refused(refusal);
    const hasRival = state?.pending && state.pending !== (await client.network.hashOf(order.request));
    if (hasRival && key && i <= client.tries)
      await finishOther(client, state, key, order.approved?.group).catch((error) => {
        // The other one has votes, which is no certificate: ours is not given up before there is one.
        throw error instanceof NotPossible ? new Unavailable(error.message) : error;
      });
    // Two abandoned orders may each hold one of the votes that ours needs.
    else if (i === client.tries && state?.blocked && key && !order.approved) await completeAbandoned(client, state, key);
    else if (i >= client.tries)
      throw refusal && !refusal.PreviousRequestPending
        ? new Refused(refusal)
        : new Unavailable(
            (i > 1 && (await whyBoundTwice(client, order, refusal))) || // the first attempt narrows the bound
              whyStuck(client, order, state) ||
              "too few validators voted for the request; finish the saved order later",
          );
    else if (i === 1 && state?.begun) {
      await supplySignature(client, order);
      await client.move(account); // all standings may narrow a bound that is in the way
    }
    await sleep(200 * 2 ** i);
  }
}

/**
 * A vote from before store format 3 lacks the owner's signature, and keeps its account in the first epoch. Sends the order to
 * the validators that hold such a vote for it.
 * @param {Client} client @param {any} order
 */
async function supplySignature(client, order) {
  const { network } = client;
  if (order.request.epoch > 0n || network.epoch === 0n) return;
  const members = client.in(0n);
  await members.survey(async (validator) => {
    const answer = await members.ask(validator, { AskStanding: { account: order.request.account, epoch: 0n, aborted: null } });
    const held = answer.Refused?.why.PreviousRequestPending?.pending;
    const isOurs = held && (await network.hashOf(held)) === (await network.hashOf(order.request));
    return isOurs ? members.ask(validator, { SubmitOrder: { order } }) : answer;
  });
}
