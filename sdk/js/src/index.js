// Accounts, payments and swaps of a Zefchain network, for Node and browsers: see README.md. Each directory imports only
// those before it: foundation, protocol (no I/O), connection (one gateway), quorum (one committee), account (one
// account's requests), and wallet (cheques, swaps and shared accounts).

export { addressOf, InvalidAddress, readAddress } from "./protocol/address.js";
export { formatAmount, InvalidAmount, parseAmount } from "./foundation/amounts.js";
export { checkedKey, InvalidKey, readKey } from "./protocol/checked_keys.js";
export { Chequebook, readChequeLink } from "./wallet/cheque_links.js";
export { Cheques } from "./wallet/cheques.js";
export { Client } from "./account/client.js";
export { AlreadyApproved, FeeTooHigh, InvalidOrder, NeedsApprovals, NotPossible, Refused, Unavailable } from "./foundation/errors.js";
export { InvalidNetwork } from "./connection/directory.js";
export { groupKey, makeGroup } from "./protocol/group.js";
export { credits, operations } from "./quorum/history.js";
export { Key } from "./protocol/keys.js";
export { textOfMemo } from "./protocol/memos.js";
export { Network, parseExactly } from "./protocol/network.js";
export { mergeOrders, readOrder } from "./account/order_file.js";
export { keysOf, newPhrase, readPhrase } from "./protocol/phrase.js";
export { findAccounts } from "./wallet/recovery.js";
export { SharedAccounts } from "./wallet/shared_accounts.js";
export { objection, Swaps } from "./wallet/swaps.js";
export { timeOf, withoutTag } from "./protocol/tags.js";
export { decode, encode } from "./foundation/bcs.js";
export * as types from "./protocol/types.js";
export { depositAddress, readPayee } from "./protocol/address.js";
export { readPayment } from "./protocol/payees.js";
export { readPaymentId } from "./protocol/payment_ids.js";
