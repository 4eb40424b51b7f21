// @ts-check
// Accounts, payments and swaps of a Zefchain network, for Node and browsers: see README.md.

export { Client } from "./client.js";
export { NotPossible, Refused, Unavailable } from "./errors.js";
export { credits, operations } from "./history.js";
export { Key } from "./keys.js";
export { Network, parseExactly } from "./network.js";
export { keysOf, newPhrase, readPhrase } from "./phrase.js";
export { findAccounts } from "./recovery.js";
export { objection, Swaps } from "./swaps.js";
export { withoutTag } from "./tags.js";
export { decode, encode } from "./bcs.js";
export * as types from "./types.js";
