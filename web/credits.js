// @ts-check
// An account's credits, for views that list many and verify each only once.

import { readPayment, timeOf, Unavailable } from "../sdk/index.js";
import { identifiedPayments } from "../sdk/protocol/payment_ids.js";
import { listCredits } from "../sdk/quorum/catch_up.js";

/**
 * `id` is that of the sender's operation, such as "3/0:4". `statedMs` is the payer's word.
 * @typedef {{ id: string, sender: string, number: bigint }} Credit
 * @typedef {{ customer: bigint | null, amount: bigint, memo: string }} Received
 * @typedef {{ payments: Received[], statedMs: number | null }} Contents
 */

/** @param {string} id of an operation @returns {Credit} */
export function creditWith(id) {
  const [sender, number] = id.split(":");
  return { id, sender, number: BigInt(number) };
}

/**
 * The last credits that an honest validator has, newest first. Throws Unavailable without a quorum.
 * @param {any} client @param {string} account @param {number} count for each validator
 */
export async function lastCredits(client, account, count) {
  await client.meet();
  const { hints, answered } = await listCredits(client, account, count);
  if (client.weigh(answered, Boolean) < client.network.quorum)
    throw new Unavailable(`too few validators listed the credits of account ${account}`);
  return hints.filter((it) => it.backed).map((it) => creditWith(`${it.sender}:${it.number}`));
}

/** What a credit pays, by its sender's certificate. @param {any} client @param {string} account @param {Credit} credit @returns {Promise<Contents>} */
export async function contentsOf(client, account, { sender, number }) {
  const { request } = await client.certified(sender, number);
  const payments = identifiedPayments(request).map(readPayment);
  const seconds = timeOf(request);
  return {
    payments: payments.filter((it) => it.account === account),
    statedMs: seconds === null ? null : 1000 * seconds,
  };
}
