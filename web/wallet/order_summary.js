// @ts-check
// What an order of a shared account does. Everything here is decoded from the request that an approval signs, or verified
// with the validators: an order file has no text of its own.

import { readPayment, timeOf } from "../../sdk/index.js";
import { payeeText } from "../../sdk/protocol/payees.js";
import { sum } from "../../sdk/protocol/rules.js";
import { accountLink } from "../addresses.js";
import { badge, cardWith, listRow, verified } from "../components.js";
import { facts, grouped, link, make, note, quoted, sentence, text } from "../dom.js";
import { statedTime } from "../format.js";
import { icon } from "../icons.js";
import { strong } from "../layout.js";
import { money } from "../money.js";
import { nameOf } from "./contacts.js";

/**
 * @typedef {import("./approvals.js").Review} Review
 * @typedef {import("./wallet.js").Wallet} Wallet
 * @typedef {{ threshold: number, keys: string[] }} Group
 */

/** @param {Wallet} wallet @param {Review} review @returns {Promise<Node[]>} */
export async function orderSummary(wallet, review) {
  const { account, request, group, approvedBy, status, fee, cost, balance, warnings } = review;
  /** @type {[string, Node | string][]} */
  const lines = [
    ["Shared account", await accountLink(wallet.client.network, account)],
    ["Operation number", grouped(request.sequence_number)],
    ...statedTime("Drafted", timeOf(request)),
    ["Fee", money(request.operation.Transfer ? cost - sum(review.payments.map((it) => it.amount)) : fee)],
  ];
  lines.push(["Total", strong(money(cost))]);
  if (status === "open") lines.push(["Balance now", money(balance)]);
  const state = (/** @type {string} */ key) => (approvedBy.includes(key) ? badge("good", "Approved", "check") : "");
  const count = badge("accent", `${approvedBy.length} of ${group.threshold} approvals`);
  return [
    cardWith(
      status === "executed" ? "What this order did" : "What this order would do",
      status === "executed" || !review.objection ? verified() : "",
      ...(await effects(wallet, review)),
      facts(lines),
      ...warnings.map((it) => note("warn", sentence(it.text))),
    ),
    // Once the number is used, nothing shows that the file's group owned the account.
    ...(status === "open"
      ? [cardWith("Members", count, keyList(wallet, group.keys, state, await wallet.groups.names()))]
      : []),
  ];
}

/** @param {Wallet} wallet @param {Review} review @returns {Promise<Node[]>} */
async function effects(wallet, { request, payments, describes, newOwner, settlement }) {
  const { Transfer, OpenAccount, ChangeOwner, CloseAccount, StartInstance, LockInto } = request.operation;
  const address = (/** @type {string} */ uid) => accountLink(wallet.client.network, uid);
  const owner = newOwner?.group ? groupParts(wallet, newOwner.group) : []; // a single key gets a warning
  if (Transfer) {
    const record = describes
      ? [text("Records a group in the account’s history."), ...groupParts(wallet, describes)]
      : [];
    return [...(payments.length > 0 ? [await paymentList(wallet, payments)] : []), ...record];
  }
  if (OpenAccount) {
    const funding = strong(money(OpenAccount.funding));
    return [text("Opens account ", await address(OpenAccount.new_id), " with ", funding, "."), ...owner];
  }
  if (ChangeOwner) return [text(strong("Gives the account and its whole balance to a new owner.")), ...owner];
  if (CloseAccount) return [text(strong("Closes the account permanently."))];
  if (StartInstance) {
    const accounts = await Promise.all(StartInstance.accounts.map((/** @type {any} */ it) => address(it.account)));
    const legs = StartInstance.functionality.AtomicPayments?.legs;
    const list = accounts.flatMap((it, i) => (i > 0 ? [", ", it] : [it]));
    const proposal = text(`Proposes a ${legs ? "settlement" : "swap"} among `, ...list, ". It locks no account.");
    return [proposal, ...(legs ? [await legList(wallet, legs)] : [])];
  }
  if (LockInto)
    return [
      text("Locks the account into ", link(`swap=${LockInto.instance}`, `proposal ${LockInto.instance}`), "."),
      ...(settlement && !settlement.swap
        ? [text("All these payments are made, or none:"), await legList(wallet, settlement.legs)]
        : []),
    ];
  return [text("Uses up this operation number, and pays nothing but the fee.")];
}

/** @param {Wallet} wallet @param {Review["payments"]} payments */
async function paymentList(wallet, payments) {
  const contacts = await wallet.contacts();
  const rows = payments.map(readPayment).map(async ({ account, customer, amount, memo }) => {
    const payee = account && payeeText({ account, customer });
    const name = payee && nameOf(contacts, payee);
    const to = payee
      ? [customer === null ? "To " : `To customer ${customer}, `, await accountLink(wallet.client.network, payee)]
      : ["Burned"];
    const heading = make("span", {}, ...to, name ? make("bdi", {}, ` (${name})`) : "");
    return listRow(icon("send"), heading, memo ? quoted(memo) : "", strong(money(amount)));
  });
  return make("ul", { class: "list" }, ...(await Promise.all(rows)));
}

/** @param {Wallet} wallet @param {{ from: string, recipient: string, amount: bigint }[]} legs */
async function legList(wallet, legs) {
  const rows = legs.map(async ({ from, recipient, amount }) => {
    const [payer, payee] = await Promise.all([from, recipient].map((it) => accountLink(wallet.client.network, it)));
    return listRow(icon("arrow"), make("span", {}, payer, " pays ", payee), "", strong(money(amount)));
  });
  return make("ul", { class: "list" }, ...(await Promise.all(rows)));
}

/** @param {Wallet} wallet @param {Group} group */
const groupParts = (wallet, { threshold, keys }) => [
  text("In the new group, ", strong(`${threshold} of these ${keys.length} keys`), " must approve:"),
  keyList(wallet, keys),
];

/**
 * Keys in full, because members compare them outside the wallet.
 * @param {Wallet} wallet @param {string[]} keys @param {(key: string) => Node | string} [stateOf]
 * @param {Record<string, string>} [names] by key
 */
export function keyList(wallet, keys, stateOf = () => "", names = {}) {
  const rows = keys.map((key) => {
    const marks = make(
      "span",
      { class: "cluster" },
      wallet.keyring.has(key) ? badge("accent", "Your key") : "",
      stateOf(key),
    );
    return listRow(
      icon("key"),
      make("span", {}, names[key] ? strong(make("bdi", {}, names[key])) : "", make("code", {}, key)),
      marks,
    );
  });
  return make("ul", { class: "list members" }, ...rows);
}
