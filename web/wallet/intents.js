// @ts-check
// How the journal (journal.js) describes payments, including those that a release without a journal has stored.

import { checkedKey, readPayment, textOfMemo, withoutTag } from "../../sdk/index.js";
import { orderIn, savedOrderOf } from "../../sdk/protocol/attempts.js";
import { payeeText } from "../../sdk/protocol/payees.js";
import { payeeAddress, payeeWords } from "../addresses.js";
import { money } from "../money.js";
import { proofOf, requestOf } from "./history.js";
import { newIntent } from "./journal.js";
import { isKey, writeLink } from "./links.js";

/**
 * @typedef {{ isInvoice: boolean, expiresMs: number | null, fragment?: string }} Origin the link that a payment follows
 * @typedef {import("./wallet.js").Wallet} Wallet
 */

/** A contended claim needs the key in its link. */
export const claimAdvice = "The wallet keeps trying. If this stays, open the cheque’s link again.";

/**
 * @param {{ id: string }} network @param {{ account: string, sequence_number: bigint }} request as it was quoted
 * @param {import("./journal.js").Terms} pays a key is 64 digits after "key:"
 * @param {Origin | null} [origin]
 */
export async function paymentIntent(network, { account: from, sequence_number: number }, pays, origin) {
  const key = isKey(pays.to) && pays.to.slice("key:".length);
  const to = key ? `key:${await checkedKey(key)}` : await payeeAddress(network, pays.to);
  const words = `${money(pays.amount)} to ${key ? `the key ${key.slice(0, 12)}…` : payeeWords(pays.to)}`;
  const link = writeLink({ ...pays, to, from, isInvoice: origin?.isInvoice, expiresMs: origin?.expiresMs });
  return newIntent({
    words,
    pays,
    since: { account: from, number },
    route: (origin?.isInvoice && origin.fragment) || link,
  });
}

/** Gives a record to each order and failure that an earlier release has stored. @param {Wallet} wallet */
export async function adoptOldOrders(wallet) {
  const state = await wallet.state();
  const isRecorded = (/** @type {import("./wallet.js").State} */ { journal = [] }, /** @type {string} */ order) =>
    journal.some((it) => it.order === order);
  /** @type {import("./journal.js").Payment[]} */
  const records = [];
  for (const { order, why, terms } of state.undone ?? [])
    records.push({ ...(await intentOf(wallet, order, terms)), order, status: "failed", why });
  for (const [account, order] of Object.entries(state.orders))
    if (!isRecorded(state, order) && !proofOf(state, account))
      records.push({ ...(await intentOf(wallet, order, state.terms?.[account])), order, status: "pending" });
  if (records.length === 0) return;
  await wallet.change((now) => {
    // Another tab may have been faster.
    const stored = [...Object.values(now.orders), ...(now.undone ?? []).map((it) => it.order)];
    const missing = records.filter(({ order = "" }) => stored.includes(order) && !isRecorded(now, order));
    now.journal = [...(now.journal ?? []), ...missing];
    delete now.undone;
    delete now.terms;
  });
}

/** @param {Wallet} wallet @param {string} order @param {Origin} [origin] */
async function intentOf(wallet, order, origin) {
  const saved = savedOrderOf(order);
  const { account, sequence_number: number, operation } = requestOf(order);
  const [first, ...others] = withoutTag(operation.Transfer?.payments ?? [], account).map(readPayment);
  const isPayment = first?.account && others.length === 0 && (await wallet.state()).accounts.includes(account);
  const advice = wallet.keyring.has(orderIn(saved).owner) ? undefined : claimAdvice;
  if (!isPayment) return newIntent({ words: `operation ${number} of account ${account}`, route: "wallet", advice });
  // If the opening has lost its number, the new account's ID may be another person's.
  const key = saved.transfer && orderIn(saved).request.operation.OpenAccount?.new_owner;
  const to = key ? `key:${key}` : payeeText({ account: first.account ?? "", customer: first.customer });
  const pays = { to, amount: first.amount, memo: textOfMemo(first.memo) ?? "" };
  return paymentIntent(wallet.client.network, orderIn(saved).request, pays, origin);
}
