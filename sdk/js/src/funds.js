// @ts-check
// Waits for a quorum to have the funds for a request. Validators apply credits and fee totals at different times, and a
// signed order cannot be withdrawn.

import { insufficientFunds } from "./amounts.js";
import { bringBriefly, bringCredits } from "./catch_up.js";
import { NotPossible, Unavailable } from "./errors.js";
import { sleep, within } from "./gateways.js";

const unprovenReadsMax = 8; // while at most f of the weight reports the funds
const waitPerTimeout = 1.5; // 30 s with the default timeout

/**
 * Returns once a quorum reports `needed` at the account's next number, or that number is used.
 * @param {import("./client.js").Client} client @param {import("./reader.js").Latest} state @param {bigint} needed
 */
export async function awaitFunds(client, state, needed) {
  const { account, next } = state;
  const deadline = performance.now() + waitPerTimeout * client.timeout;
  const hasFunds = (/** @type {any} */ it) => it?.next > next || (it?.next === next && it.balance >= needed);
  for (let reads = 0; client.weigh(state.states, hasFunds) < client.network.quorum; ++reads) {
    const { states } = state;
    if (client.weigh(states, hasFunds) <= client.network.faulty) {
      if (reads >= unprovenReadsMax || (reads > 0 && !states.some(hasFunds)))
        throw new NotPossible(insufficientFunds(account, state.available, needed, client.network.currency));
    } else if (performance.now() > deadline) {
      const message = `the funds of account ${account} have not reached a quorum of validators yet; nothing was signed`;
      const lacking = client.weigh(states, (it) => it?.next === next && !hasFunds(it));
      throw lacking > client.network.faulty
        ? new NotPossible(`insufficient funds: ${message}`)
        : new Unavailable(message);
    }
    const lags = (/** @type {any} */ it) => reads > 0 && !(it?.owner && it.next >= next);
    await Promise.all(states.map((it, i) => client.isAsked(i) && lags(it) && bringBriefly(client, i, account, next)));
    if (reads % 4 === 3) await within(client.timeout, bringCredits(client, account));
    await sleep(reads < unprovenReadsMax ? 100 : 500);
    // The first of these reads precedes any report of insufficient funds.
    state = (await client.readFresh(account, reads === 0 ? "credits" : "operations")) ?? state;
  }
}
