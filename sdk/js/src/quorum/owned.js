// The accounts of public keys (QueryOwned in docs/reference/protocol.md). Validators' lists are unsigned hints: one
// validator's omission is another's entry, and each entry is verified against a quorum's signed state.

import { Unavailable } from "../foundation/errors.js";
import { mapConcurrently } from "../foundation/overlap.js";
import { readKeys } from "../protocol/checked_keys.js";
import { disputeGrace } from "./gateways.js";
/** @import { Reader } from "./reader.js" */

/**
 * `truncated`: a key has more accounts than the limit, and the poorest are missing.
 * @typedef {{ accounts: string[], truncated: boolean }} Owned
 * @typedef {{ entries: { account: string, magnitude: number }[], truncated: boolean }} Listing
 * @typedef {{ account: string, magnitude: number, listedBy: Set<number> }} Hint
 */

const accountsPerKeyDefault = 256;
const ownersPerQuery = 32;
const queriesInFlight = 8; // per validator
const entriesPerResponse = 1024;
const shardCount = 1024;
const checksInFlight = 16;
const falseHintsMax = 16; // per validator; after that, hints that only such validators give are skipped

/**
 * @param {Reader} reader @param {Iterable<string>} publicKeys @param {number} limit accounts per key and validator
 * @param {(account: string) => boolean} [isWanted] @returns {Promise<Owned>}
 */
export async function findOwned(reader, publicKeys, limit = accountsPerKeyDefault, isWanted = () => true) {
  if (typeof publicKeys === "string") throw new TypeError("expected a list of public keys, not one string");
  if (!Number.isInteger(limit) || limit < 1) throw new RangeError(`the limit must be a positive integer, not ${limit}`);
  const keys = new Set(await readKeys(publicKeys, "key"));
  const owners = [...keys];
  /** @type {string[][]} */
  const groups = [];
  for (let at = 0; at < owners.length; at += ownersPerQuery) groups.push(owners.slice(at, at + ownersPerQuery));
  const collect = () => mapConcurrently(groups, (it) => collectListings(reader, it, limit), queriesInFlight);
  /** @type {Map<string, Hint>} */
  const hints = new Map();
  let truncated = false;
  for (const listings of await reader.during(reader.meet(), collect)) {
    truncated ||= reader.weigh(listings, (it) => !!it?.truncated) > reader.committee.faulty;
    for (const [validator, listing] of listings.entries())
      for (const { account, magnitude } of listing?.entries ?? []) {
        const hint = hints.get(account) ?? { account, magnitude, listedBy: new Set() };
        hint.listedBy.add(validator);
        hints.set(account, hint);
      }
  }
  const wanted = [...hints.values()].filter((it) => isWanted(it.account));
  return { accounts: await verifyHints(reader, wanted, keys), truncated };
}

/**
 * The listings of a quorum, by validator.
 * @param {Reader} reader @param {string[]} owners @param {number} limit @returns {Promise<(Listing | null)[]>}
 */
function collectListings(reader, owners, limit) {
  return reader.again(async (attempt) => {
    const isListed = (/** @type {(Listing | null)[]} */ all) => reader.weigh(all, Boolean) >= reader.committee.quorum;
    let isOver = false; // a faulty validator's pages may never end
    const ask = (/** @type {number} */ validator) => list(reader, validator, owners, limit, () => isOver);
    const responses = await reader.survey(ask, { settled: isListed, grace: disputeGrace(attempt) });
    isOver = true;
    if (!isListed(responses)) throw new Unavailable("too few validators listed the accounts of these keys");
    return responses;
  });
}

/**
 * One validator's listing, richest accounts first; null if its pages break the protocol's rules.
 * @param {Reader} reader @param {number} validator @param {string[]} owners @param {number} limit
 * @param {() => boolean} isOver @returns {Promise<Listing | null>}
 */
async function list(reader, validator, owners, limit, isOver) {
  /** @type {Listing} */
  const listing = { entries: [], truncated: false };
  /** @type {{ owner: string, after: Listing["entries"][number] | null, count: number }[]} */
  let cursors = owners.map((owner) => ({ owner, after: null, count: 0 }));
  while (cursors.length > 0 && !isOver()) {
    const response = await reader.ask(validator, { QueryOwned: { owners: cursors } });
    const { pages, shards } = response.OwnedPages ?? {};
    if (shards !== shardCount || pages.length !== cursors.length) return null;
    const pageSize = Math.floor(entriesPerResponse / cursors.length);
    const unfinished = [];
    for (const [i, { owner, count }] of cursors.entries()) {
      const { accounts, more } = pages[i];
      if (accounts.length > pageSize || (more && accounts.length < pageSize)) return null;
      listing.entries.push(...accounts.slice(0, limit - count));
      const total = count + accounts.length;
      if (more && total < limit) unfinished.push({ owner, after: accounts.at(-1), count: total });
      else listing.truncated ||= more || total > limit;
    }
    cursors = unfinished;
  }
  return listing;
}

/**
 * The hinted accounts that belong to one of the keys, richest first.
 * @param {Reader} reader @param {Hint[]} hints @param {Set<string>} keys @returns {Promise<string[]>}
 */
async function verifyHints(reader, hints, keys) {
  const validators = [...reader.gateways.keys()];
  const falseHints = validators.map(() => 0);
  const isBacked = (/** @type {Hint} */ hint) =>
    reader.weigh(validators, (it) => hint.listedBy.has(it)) > reader.committee.faulty;
  const queue = hints.sort((a, b) => b.listedBy.size - a.listedBy.size || b.magnitude - a.magnitude).values();
  /** @type {import("./reader.js").Account[]} */
  const found = [];
  const check = async () => {
    for (const hint of queue) {
      const sources = [...hint.listedBy];
      if (!isBacked(hint) && sources.every((it) => falseHints[it] >= falseHintsMax)) continue;
      const state = await reader.account(hint.account);
      if (state?.owner && keys.has(state.owner)) found.push(state);
      else for (const validator of sources) ++falseHints[validator];
    }
  };
  await Promise.all(Array.from({ length: checksInFlight }, check));
  const byId = new Intl.Collator("en", { numeric: true }).compare;
  return found.sort((a, b) => Number(b.balance - a.balance) || byId(a.account, b.account)).map((it) => it.account);
}
