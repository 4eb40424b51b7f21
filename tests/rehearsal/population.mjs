// The accounts that used_accounts.cpp opens. Their keys repeat, because a million would take an hour to generate.
import { createHash } from "node:crypto";

import { Key } from "../../sdk/js/src/index.js";

const keyCount = 1000;
export const [firstParent, parentCount] = [16, 64]; // after the accounts of clients and validators
export const balance = 1_000_000_000; // at least

export const uidOf = (account) => `${firstParent + (account % parentCount)}/${Math.floor(account / parentCount)}`;
export const seedOf = (account) => sha256(`key ${account % keyCount}`);
export const keyOf = (account) => Key.fromSeed(seedOf(account));

/** Returns a seeded function that draws integers from `low` up to, but excluding, `high`. */
export function randomIntegers(seed) {
  let draws = 0;
  return (low, high) => low + (sha256(`${seed} ${draws++}`).readUInt32LE() % (high - low));
}

export const sha256 = (data) => createHash("sha256").update(data).digest();
