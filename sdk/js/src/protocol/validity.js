// The rules that refuse a request whatever its account holds (docs/reference/protocol.md: R1, R6 apart from funds, L1,
// L2). Pure. A faulty validator could name such a request in its standing, so the client signs none.

import { amountInMessage } from "../foundation/amounts.js";
import { encode } from "../foundation/bcs.js";
import { isUsableKey } from "../foundation/verify.js";
import { newOwnerOf, placeOfLock, sum } from "./rules.js";
import { Request } from "./types.js";
/** @import { Network } from "./network.js" */

export const paymentsMax = 256;
export const sequenceNumberMax = 2n ** 63n - 2n;
const amountMax = 2n ** 64n - 1n;
const requestBytesMax = 8192;
const memoBytesMax = 64;
const accountsMax = 16;
export const depthMax = 32;

/**
 * Why a request is malformed (R1); "" if it is not. Throws RangeError for a field that is no value of its type.
 * @param {any} request @returns {string}
 */
export function whyMalformed(request) {
  const { Transfer, OpenAccount, StartInstance } = request.operation;
  /** @type {any[] | undefined} */
  const payments = Transfer?.payments ?? StartInstance?.functionality.AtomicPayments?.legs;
  const accounts = StartInstance?.accounts.length;
  if (accounts < 2 || accounts > accountsMax)
    return `a swap or settlement needs 2 to ${accountsMax} accounts, not ${accounts}`;
  if (payments && (payments.length < 1 || payments.length > paymentsMax))
    throw new RangeError(`a request must have 1 to ${paymentsMax} payments, not ${payments.length}`);
  if (payments?.some((it) => it.memo?.length > 2 * memoBytesMax))
    return `a memo can have at most ${memoBytesMax} bytes`;
  if ((OpenAccount ?? StartInstance)?.new_id.split("/").length > depthMax)
    return `an account ${depthMax} levels deep cannot open accounts or make proposals`;
  if (request.sequence_number > sequenceNumberMax) return `the last sequence number is ${sequenceNumberMax}`;
  const { length } = encode(Request, request);
  return length > requestBytesMax
    ? `the request has ${length} bytes, but at most ${requestBytesMax} bytes are allowed; split it`
    : "";
}

/**
 * Why no honest validator votes for a request, at the limits of the request's epoch; "" if one may.
 * @param {Network} network @param {any} request @returns {string}
 */
export function whyNever(network, request) {
  const { Transfer, OpenAccount, StartInstance, LockInto } = request.operation;
  const key = newOwnerOf(request) ?? LockInto?.delegate;
  const created = (OpenAccount ?? StartInstance)?.new_id;
  const child = `${request.account}/${request.sequence_number}`;
  const least = BigInt(network.at(request.epoch).fees.min_credit);
  /** @type {{ recipient: string | undefined, amount: bigint }[]} */
  const credits =
    Transfer?.payments.map((/** @type {any} */ it) => ({ ...it, recipient: it.recipient.Account?.uid })) ??
    StartInstance?.functionality.AtomicPayments?.legs ??
    [];

  const belowMinimum = (/** @type {bigint} */ it) => `the minimum amount is ${amountInMessage(it, network.currency)}`;
  for (const { recipient, amount } of credits) {
    const leastHere = recipient === undefined ? 1n : least; // a burn leaves nothing behind
    if (BigInt(amount) < leastHere) return belowMinimum(leastHere);
  }
  const malformed = whyMalformed(request);
  if (malformed) return malformed;
  for (const { recipient } of credits)
    if (recipient !== undefined && !recipient.includes("/") && BigInt(recipient) >= network.genesis.accounts.length)
      return `account ${recipient} is not in the genesis and can never exist`;
  const funding = BigInt(OpenAccount?.funding ?? 0);
  if (funding !== 0n && funding < least) return belowMinimum(least);
  if (created !== undefined && created !== child) return `the new ID must be ${child}, not ${created}`;
  if (key !== undefined && !isUsableKey(key)) return `${key} is not a usable Ed25519 public key; check it for typos`;
  return StartInstance ? whyNoInstance(StartInstance) : "";
}

/**
 * Why these keys must not own an account or join a group, although validators allow it; "" if they may.
 * @param {Network} network @param {(string | undefined)[]} keys @returns {string}
 */
export const whyNetworkId = ({ id }, keys) =>
  keys.some((it) => it?.toLowerCase() === id)
    ? "the network’s ID is no public key, and nothing can sign for it; ask the key’s holder for the public key"
    : "";

/** A closed account burns whatever arrives later, so no wallet signs that. @param {import("../../index.js").Request} request */
export const whyNotClosing = ({ operation }) =>
  operation.CloseAccount
    ? "closing an account would destroy later payments to it; transfer its balance, and keep its key"
    : "";

/** L1. @param {any} terms a StartInstance */
function whyNoInstance(terms) {
  /** @type {{ account: string, sequence_number: bigint }[]} */
  const participants = terms.accounts;
  /** @type {{ from: string, amount: bigint }[]} */
  const legs = terms.functionality.AtomicPayments?.legs ?? [];
  const accounts = new Set(participants.map((it) => it.account));
  if (accounts.size < participants.length) return "an account is listed twice";
  if (participants.some((it) => BigInt(it.sequence_number) > sequenceNumberMax))
    return `the last sequence number is ${sequenceNumberMax}`;
  const outsider = legs.find((it) => !accounts.has(it.from));
  if (outsider) return `account ${outsider.from} pays but is not among the accounts`;
  for (const account of accounts)
    if (sum(legs.filter((it) => it.from === account).map((it) => it.amount)) > amountMax)
      return `the payments of account ${account} add up to more than ${amountMax}`;
  return "";
}

/**
 * Why an order cannot carry this start of an instance, or cannot do without one (R1, L2, E9); "" if it can.
 * @param {any} request @param {any} start the request that started the instance, or undefined @returns {string}
 */
export function whyNoLock(request, start) {
  const instance = request.operation.LockInto?.instance;
  if (instance === undefined) return start ? "only an order that locks an account carries a proof" : "";
  if (!start) return "a lock needs the proof of the request that started the instance; use Swaps.accept";
  if (start.epoch !== request.epoch) return `proposal ${instance} is from an earlier epoch; propose it again`;
  if (placeOfLock(start.operation.StartInstance, request) < 0)
    return `proposal ${instance} does not include account ${request.account} at operation ${request.sequence_number}`;
  return "";
}

/**
 * Why a shared account must not make this request, although validators allow it; "" if it may.
 * @param {any} request @param {any} [terms] of the instance that the request locks into @returns {string}
 */
export function whyNotShared({ account, operation }, terms = operation.StartInstance) {
  return terms?.functionality.AtomicSwap && terms.accounts.some((/** @type {any} */ it) => it.account === account)
    ? `shared account ${account} cannot join a swap, because a single key would receive the other account`
    : "";
}

/**
 * Why this key must not be the delegate of an account that the group owns; "" if it may. Only the delegate can free the account
 * (L3, L5), so it must be a key without which the group cannot sign.
 * @param {string} account @param {{ threshold: number, keys: string[] }} group @param {string} delegate @returns {string}
 */
export function whyNotDelegate(account, { threshold, keys }, delegate) {
  if (threshold < keys.length)
    return `account ${account} is shared ${threshold} of ${keys.length} and cannot be locked, because one absent member could then block it; pay its part to an account with one owner, and settle from there`;
  return keys.includes(delegate)
    ? ""
    : `only key ${delegate} could unlock account ${account}, and it is no owner's key`;
}
