// @ts-check
// Decides which of several clients that signed the same request reports it, for a request that has no space for a tag: the
// claim of a cheque. Each signs a batch with a random second leaf, so their signatures differ. A validator keeps the first
// order that it votes for (S4), and the client whose signature has the most weight wins.
//
// src/clients/client/first_signer.cpp follows the same rule.

import { disputeGrace, sleep } from "./gateways.js";
import { askPending } from "./group.js";

/** @typedef {import("./client.js").Client} Client */

const yieldMs = 5000;
const pollMs = 100;

/**
 * For an order that is certified, and that the caller has not executed. Execution erases the evidence, so a client that has
 * lost gives the winner time before it returns, and one that finds the request executed has lost.
 * @param {Client} client @param {any} order @param {import("./keys.js").Key} key
 */
export async function isFirstSigner(client, order, key) {
  const { network } = client;
  const { account, sequence_number } = order.request;
  const query = await askPending(network, undefined, key, { account, sequence_number });
  const signatureAt = async (/** @type {number} */ validator) => {
    let response = await client.ask(validator, query);
    if (!response.PendingOrder) {
      await client.ask(validator, { SubmitOrder: { order } }); // all clients must count the same votes
      response = await client.ask(validator, query);
    }
    // A client that only completes the request signs it without a second leaf.
    const signature = response.PendingOrder?.order.signature;
    return signature?.size > 1 && (await network.ordered({ ...order, signature })) ? signature.signature : "";
  };
  const enough = (/** @type {(string | null)[]} */ held) => leaderOf(client, held).weight >= network.quorum;
  const { signature, weight } = leaderOf(client, await client.survey(signatureAt, { enough, grace: disputeGrace(1) }));
  if (signature === "" || signature === order.signature.signature)
    return weight >= network.quorum || !(await isExecuted(client, order.request));
  await yieldToSigner(client, order.request);
  return false;
}

/** Gives the client that signed a request time to execute it. @param {Client} client @param {any} request */
export async function yieldToSigner(client, request) {
  const end = performance.now() + yieldMs;
  while (performance.now() < end && !(await isExecuted(client, request))) await sleep(pollMs);
}

/** @param {Client} client @param {any} request */
const isExecuted = async (client, { account, sequence_number }) =>
  (await client.states(account)).some((it) => it?.next > sequence_number) &&
  ((await client.latest(account))?.next ?? 0n) > sequence_number;

/** Of equal weights, the lowest signature. @param {Client} client @param {(string | null)[]} held by validator */
function leaderOf(client, held) {
  let leader = { signature: "", weight: 0n };
  for (const signature of [...held].sort()) {
    const weight = client.weigh(held, (it) => it === signature);
    if (signature && weight > leader.weight) leader = { signature, weight };
  }
  return leader;
}
