// What an account has done and received, as far as quorums certify it.

import { Unavailable } from "../foundation/errors.js";
import { readAddress } from "../protocol/address.js";
import { readPayment } from "../protocol/payees.js";
import { identifiedPayments } from "../protocol/payment_ids.js";
import { requestsIn } from "../protocol/proofs.js";
import { creditsTo, sum } from "../protocol/rules.js";
import { timeOf } from "../protocol/tags.js";
import { listCredits } from "./catch_up.js";
import { establish, fetchProof } from "./hints.js";
import { hintWaitMs } from "./sources.js";
/** @import { Client } from "../account/client.js" */

/** Fewer if no validator returns more. @param {Client} client @param {string} account @param {bigint} from @param {bigint} to */
export async function operations(client, account, from, to) {
  return collect(pagesOf(client, await readAddress(client.network, account), BigInt(from), BigInt(to)));
}

/**
 * The requests that an account has executed at the numbers `from` to `to` - 1, a page at a time.
 * @param {Client} client @param {string} account @param {bigint} from @param {bigint} to @returns {AsyncGenerator<any[]>}
 */
async function* pagesOf(client, account, from, to) {
  /** @type {Map<number, number>} */
  const msPerRequest = new Map();
  for (let next = from; next < to;) {
    const { epoch } = client.network;
    const page = (await client.page(account, next, to - next < 64n ? Number(to - next) : 64, msPerRequest)).requests;
    if (page === null) await client.meet(true); // its certificates may be of a new epoch
    if (page === null && client.network.epoch > epoch) continue;
    if (!page?.length) return;
    yield page.filter((it) => it.sequence_number < to);
    next = page[page.length - 1].sequence_number + 1n;
  }
}

/**
 * As `pagesOf`, for numbers that the account is known to have used. Throws Unavailable at a gap.
 * @param {Client} client @param {string} account @param {bigint} from @param {bigint} to @returns {AsyncGenerator<any[]>}
 */
export async function* wholePagesOf(client, account, from, to) {
  for await (const page of pagesOf(client, account, from, to)) {
    from += BigInt(page.length);
    yield page;
  }
  if (from < to) throw new Unavailable(`no validator returned operation ${from} of account ${account}`);
}

/** All those requests, with retries. @param {Client} client @param {string} account @param {bigint} from @param {bigint} to */
export const wholeHistory = (client, account, from, to) =>
  client.again(() => collect(wholePagesOf(client, account, from, to)));

/** @param {AsyncGenerator<any[]>} pages */
async function collect(pages) {
  const all = [];
  for await (const page of pages) all.push(...page);
  return all;
}

/**
 * The newest credits of an account, newest first. Validators' lists only say where to look: each amount is that of the sender's
 * certificate. What one validator leaves out, another one lists; what one invents is left out here. A credit
 * that less than a quorum lists is delivered to the others.
 * @param {Client} client @param {string} account @param {number} limit
 * @returns {Promise<import("../../index.js").Credit[]>}
 */
export async function credits(client, account, limit) {
  account = await readAddress(client.network, account);
  const hints = await client.again(async () => {
    const { hints, answered } = await listCredits(client, account, limit);
    if (client.weigh(answered, (it) => it) >= client.network.quorum) return hints;
    throw new Unavailable(`too few validators listed the credits of account ${account}`);
  });
  const backed = hints.filter((it) => it.backed);
  const executed = sharingProofs(client, backed.slice(0, limit));
  const certify = async (/** @type {import("./catch_up.js").Hint} */ hint) => {
    const { sender, number, listedBy } = hint;
    const isHeld = client.weigh([...client.gateways.keys()], (it) => listedBy.has(it)) >= client.network.quorum;
    const found = (!isHeld && (await executeListed(client, account, hint))) || (hint.backed && (await executed(hint)));
    if (!found) return [];
    const payments = identifiedPayments(found.request)
      .filter((it) => it.recipient.Account?.uid === account)
      .map((it) => {
        const { customer, memo } = readPayment(it);
        return { ...it, customer, memo };
      });
    const amount = sum(payments.map((it) => it.amount));
    return amount > 0n ? [{ sender, number, amount, payments, time: timeOf(found.request) }] : [];
  };
  const all = await Promise.all([...backed.slice(0, limit), ...hints.slice(backed.length)].map(certify));
  return all.flat().slice(0, limit);
}

/**
 * Returns a function that fetches the certified request of each of these hints. One proof can vouch for 256 requests of a
 * sender. So hints that may share one are fetched oldest first, and one more at once for each proof that fell short.
 * @param {Client} client @param {import("./catch_up.js").Hint[]} hints
 */
function sharingProofs(client, hints) {
  const spanOf = (/** @type {import("./catch_up.js").Hint} */ it) => `${it.sender} ${it.number / 256n}`;
  /** @type {Map<string, bigint[]>} */
  const numbers = new Map();
  for (const hint of hints) numbers.set(spanOf(hint), [...(numbers.get(spanOf(hint)) ?? []), hint.number]);
  const fetchSpan = async (/** @type {string} */ sender, /** @type {bigint[]} */ due) => {
    /** @type {Map<bigint, { request: any }>} */
    const found = new Map();
    due.sort((a, b) => Number(a - b));
    for (let width = 1; due.length > 0; width *= 2) {
      for (const it of await Promise.all(due.splice(0, width).map((number) => client.executed(sender, number))))
        for (const request of it ? requestsIn(it.proof) : []) found.set(request.sequence_number, { request });
      due = due.filter((number) => !found.has(number));
    }
    return found;
  };
  /** @type {Map<string, ReturnType<typeof fetchSpan>>} */
  const spans = new Map();
  return async (/** @type {import("./catch_up.js").Hint} */ hint) => {
    const span = spanOf(hint);
    if (!spans.has(span)) spans.set(span, fetchSpan(hint.sender, numbers.get(span) ?? []));
    return (await spans.get(span))?.get(hint.number);
  };
}

/**
 * The request behind a credit that few validators list, once a quorum has executed it; otherwise null.
 * @param {Client} client @param {string} account @param {import("./catch_up.js").Hint} hint
 */
async function executeListed(client, account, { sender, number, listedBy }) {
  const from = async (/** @type {number} */ source) => {
    const found = await fetchProof({ sources: client, hintMs: hintWaitMs }, source, sender, number);
    const pays = found && creditsTo(found.request, account).length > 0;
    return pays && (await establish(client, client, found.proof).catch(() => false)) ? found : null;
  };
  return (await Promise.all([...listedBy].map(from))).find(Boolean) ?? null;
}
