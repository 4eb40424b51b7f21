// @ts-check
// What an account has done and received, as far as quorums certify it.

import { listCredits } from "./catch_up.js";
import { areLinked, proves, requestsIn } from "./proofs.js";
import { creditsTo, sum } from "./rules.js";

/** @typedef {import("./client.js").Client} Client */

/**
 * The requests that an account has executed at the numbers `from` to `to` - 1, ascending; fewer if nobody who answers shows
 * more.
 * @param {Client} client @param {string} account @param {bigint} from @param {bigint} to @returns {Promise<any[]>}
 */
export async function operations(client, account, from, to) {
  const all = [];
  for (let next = from; next < to;) {
    const page = await pageOf(client, account, next, to);
    if (page.length === 0) break;
    all.push(...page);
    next = page[page.length - 1].sequence_number + 1n;
  }
  return all;
}

/** @param {Client} client @param {string} account @param {bigint} from @param {bigint} to */
async function pageOf(client, account, from, to) {
  const limit = to - from < 64n ? Number(to - from) : 64;
  const page = await client.first(async (validator) => {
    const answer = await client.ask(validator, { QueryExecuted: { account, from, limit } });
    const proofs = answer.ExecutedPage?.proofs ?? [];
    const requests = proofs.flatMap(requestsIn).filter((/** @type {any} */ it) => it.sequence_number >= from);
    // Each request names the one before, so the newest certificate vouches for all.
    const good =
      requests[0]?.sequence_number === from &&
      proofs.at(-1).account === account &&
      (await proves(client.network, proofs.at(-1))) &&
      (await areLinked(client.network, requests)) &&
      (await client.holdsToday(proofs.at(-1)));
    return good ? requests.filter((/** @type {any} */ it) => it.sequence_number < to) : null;
  });
  return page ?? [];
}

/**
 * The newest credits of an account, newest first, each certified by its sender's operation. What one validator leaves out,
 * another one lists; what one invents is left out here.
 * @param {Client} client @param {string} account @param {number} limit
 * @returns {Promise<{ sender: string, number: bigint, amount: bigint, payments: { amount: bigint, memo: string }[] }[]>}
 */
export async function credits(client, account, limit) {
  const lists = await listCredits(client, account, limit);
  const listed = new Map();
  for (let i = 0; i < limit; ++i)
    for (const it of lists.flatMap((list) => list?.[i] ?? [])) listed.set(`${it.sender}:${it.sequence_number}`, it);
  const all = await Promise.all(
    [...listed.values()].map(async ({ sender, sequence_number: number, amount }) => {
      const request = (await client.executed(sender, number).catch(() => null))?.request;
      const payments = request ? creditsTo(request, account) : [];
      return { sender, number, amount, payments, certified: sum(payments.map((it) => it.amount)) === amount };
    }),
  );
  return all
    .filter((it) => it.certified && it.payments.length > 0)
    .slice(0, limit)
    .map(({ certified, ...credit }) => credit);
}
