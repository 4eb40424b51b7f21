// The JavaScript clients: honest payers that each use a random account, and a dishonest owner.
//
//   node payers.mjs SETTINGS    JSON: { seed, names, gateways, accounts, shop, earlierSdk }
//
// The honest payers use the earlier release's SDK until a line arrives on stdin.
// SIGTERM lets each payment finish. Every account whose payment was interrupted then pays once more.
import { Buffer } from "node:buffer";
import { readFileSync } from "node:fs";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";

import * as currentSdk from "../../sdk/js/src/index.js";
import { newSecret, ownerSigning, signAttempt, signFastOrder } from "../../sdk/js/src/protocol/attempts.js";
import { record } from "./history.mjs";
import { balance, randomIntegers, seedOf, uidOf } from "./population.mjs";

const payerCount = 4;
const periodMs = 2000;
const { seed, names, gateways, accounts, shop, earlierSdk } = JSON.parse(process.argv[2]);
const firstDishonest = Math.floor(accounts * 0.9);
const [earlier, current] = await Promise.all([await import(earlierSdk), currentSdk].map(connect));
const { client, network } = current;
let release = earlier;
const interrupted = new Set();
let payments = 0;
let stopping = false;

async function connect(sdk) {
  const network = await sdk.Network.fromBytes(new Uint8Array(readFileSync("genesis.bcs")));
  return { ...sdk, network, client: new sdk.Client(network, gateways) };
}

/**
 * Follows the SDK's manual: after any error but NotPossible, a saved order is finished. A call that could not read its
 * account for a minute has signed nothing, and is repeated.
 */
async function pay(from, to, amount) {
  const id = `js-${payments++}`;
  const { client, Key, NotPossible, Refused, Unavailable } = release;
  const key = await Key.fromSeed(seedOf(from));
  const payment = { from: uidOf(from), to, amount };
  let saved;
  const save = (order) => void (saved = order);
  record("begin", { id, client: "JavaScript", ...payment });
  for (;;) {
    const calledAt = Date.now();
    try {
      if (saved) await client.finish(saved, key);
      else {
        const { executed } = await client.pay({ ...payment, key, memoText: id, wait: "certificate", save });
        record("told", { id, outcome: "final" });
        await executed;
      }
      return record("told", { id, outcome: "done" });
    } catch (error) {
      const wasUnread = !saved && Date.now() - calledAt > 60_000 && /could not be read within/.test(error.message);
      if (error instanceof NotPossible && !wasUnread)
        return record("told", { id, outcome: "failed", detail: String(error) });
      if (!(wasUnread || error instanceof Unavailable || error instanceof Refused)) throw error;
      record("told", { id, outcome: "unknown", detail: String(error) });
      interrupted.add(from);
      await sleep(1000);
    }
  }
}

async function keepPaying(payer) {
  const draw = randomIntegers(`${seed} payer ${payer}`);
  const share = Math.floor(firstDishonest / payerCount);
  while (!stopping) {
    const from = payer * share + draw(0, share);
    const to = draw(0, 4) ? uidOf(draw(from + 1, accounts)) : shop;
    const amount = draw(0, 50) ? draw(1, 1000) : 10 * balance;
    await Promise.all([pay(from, to, amount), sleep(draw(periodMs / 2, periodMs * 1.5))]);
  }
}

/** Gets one validator's vote for a request, and keeps asking it to vote for a conflicting one. */
async function keepCheating(validator) {
  const draw = randomIntegers(`${seed} cheat ${validator}`);
  const ask = (query) => client.ask(validator, query).catch(() => null);
  const rivals = [];
  for (let account = firstDishonest + validator; !stopping; await sleep(2 * periodMs)) {
    if (validator >= network.validators.length) continue;
    for (const rival of rivals.length ? [rivals.at(-1), rivals[draw(0, rivals.length)]] : []) {
      const why = (await ask(rival))?.Refused?.why;
      if (why?.PreviousRequestPending) record("refusal", { validator: names[validator] });
      if (why?.Contended) record("contention", { validator: names[validator] });
    }
    const read = await ask({ QueryAccount: { account: uidOf(account), nonce: "00".repeat(16) } });
    if (!read?.SignedAccountState) continue;
    const key = await current.Key.fromSeed(seedOf(account));
    const sign = (amount) => signOrder(read.SignedAccountState.state, key, amount, draw(0, 2) === 0);
    const [order, rival] = await Promise.all([1, 2].map(sign));
    const response = await ask(order);
    if (response?.Voted || response?.SignedRoundVote) rivals.push(rival);
    account += gateways.length;
  }
}

/** Returns the query that submits a fast order, or an attempt in round 0. */
async function signOrder({ account, next, head }, key, amount, isFast) {
  const id = `cheat-${payments++}`;
  const payment = { recipient: { Account: { uid: uidOf(0) } }, amount, memo: Buffer.from(id).toString("hex") };
  const operation = { Transfer: { payments: [payment] } };
  const request = { epoch: network.epoch, account, sequence_number: next, previous: head, operation };
  record("begin", { id, client: "dishonest", from: account, to: uidOf(0), amount });
  if (isFast) return { SubmitOrder: { order: await signFastOrder(network, key, request) } };
  const { order } = await signAttempt(network, ownerSigning(network, key), request, 0, newSecret());
  return { SubmitAttempt: { order, carried: null } };
}

process.stdin.once("data", () => (release = current)).unref();
process.on("SIGTERM", () => (stopping = true));
console.log(JSON.stringify({ ready: true }));
await Promise.all([
  ...Array.from({ length: payerCount }, (_, payer) => keepPaying(payer)),
  ...gateways.map((_, validator) => keepCheating(validator)),
]);
await Promise.all([...interrupted].map((account) => pay(account, shop, 1)));
for (const it of [earlier, current]) it.client.close();
