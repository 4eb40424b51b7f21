// @ts-check
// The activity list: certified operations and credits with their fees, and orders that are pending or have failed.

import { card, empty, listRow, redraw } from "../components.js";
import { link, make, note, quietButton, remarks } from "../dom.js";
import { timeText } from "../format.js";
import { icon } from "../icons.js";
import { orderOf } from "../../sdk/protocol/attempts.js";
import { checkedKey, depositAddress, textOfMemo } from "../../sdk/index.js";
import { payeeText } from "../../sdk/protocol/payees.js";
import { actionRow, entryList, hint, small, stack } from "../layout.js";
import { money } from "../money.js";
import { nameOf } from "./contacts.js";
import { idOf, repeatOf, totalOf } from "./entries.js";
import { keyPaidBy, proofOf, requestOf } from "./history.js";
import { labelOf, savedLabels } from "./labels.js";
import { writeLink } from "./links.js";
import { accountName, describeOrder, live, shortTimeText, tabbedHead } from "./parts.js";

/**
 * @typedef {import("./wallet.js").Wallet} Wallet
 * @typedef {import("./entries.js").Entry & { seenMs?: number }} Entry
 * @typedef {import("./wallet.js").Undone & { key?: string, to: string }} Failure `key`: the recipient of a payment to a key. `to`: that of another payment
 * @typedef {{ contacts: import("./contacts.js").Contact[], cheques: string[], cancelled: string[], stubKeys: string[], own: string[],
 *             labels: import("./labels.js").Labels }} Names `cheques`: those that the wallet wrote
 */

const updateMs = 3000;
const countFirst = 20;
const countMax = 320;
const repeatsSearched = 64;

/** @type {Record<string, [import("../icons.js").IconName, string]>} operations that pay no account */
const others = {
  Claim: ["receipt", "Cheque claimed"],
  ChangeOwner: ["key", "Key changed"],
  CloseAccount: ["close", "Closed"],
  StartInstance: ["swap", "Proposed a swap or settlement"],
  Skip: ["swap", "Released from a swap or settlement"],
};

/** @type {import("./parts.js").WalletView} */
export async function showActivity({ wallet }, _, stay) {
  const [orders, list] = [stack(), stack(make("p", { class: "busy" }, "Loading…"))];
  let count = countFirst;
  const showMore = quietButton("Show more", async () => {
    count *= 2;
    showMore.disabled = true;
    await refresh();
    showMore.disabled = false;
  });
  showMore.hidden = true;
  const limit = hint(`Only the last ${countMax} operations and credits of each account are listed.`);
  limit.hidden = true;
  wallet.written.searchOnce();
  const { status, ready, refresh } = live(stay, updateMs, async () => {
    await drawOrders(orders, wallet);
    const accounts = await wallet.owned();
    const { entries, hasMore } = await wallet.history.activity(accounts, count);
    await drawEntries(list, wallet, entries, accounts.length > 1);
    showMore.hidden = !hasMore || count >= countMax;
    limit.hidden = !hasMore || count < countMax;
  });
  await ready;
  const dates = hint(
    "The time of a payment is as stated by the payer. Other entries show when this browser first saw them.",
  );
  return [...tabbedHead(wallet, "activity"), status, orders, card("", list, showMore, limit), dates];
}

/** @param {HTMLElement} box @param {Wallet} wallet @param {Entry[]} entries @param {boolean} hasSeveralAccounts */
export async function drawEntries(box, wallet, entries, hasSeveralAccounts) {
  // A transfer within the wallet is one row.
  const isSingle = (/** @type {Entry} */ it) => it.kind === "Transfer" && it.payments.length === 1;
  const sent = new Set(entries.filter(isSingle).map(idOf));
  const rows = entries.filter((it) => it.kind !== "Credit" || !sent.has(idOf(it)));
  const own = [...new Set(entries.map((it) => it.account))];
  const written = await wallet.written.list();
  const names = {
    contacts: await wallet.contacts(),
    cheques: written.map((it) => it.cheque),
    cancelled: written.filter((it) => it.state === "cancelled").map((it) => it.cheque),
    stubKeys: await wallet.written.stubKeys(),
    own,
    labels: await savedLabels(wallet),
  };
  redraw(box, [entries, names, hasSeveralAccounts], () => [
    entries.length > 0
      ? entryList(...rows.map((it) => entryRow(it, names, hasSeveralAccounts)))
      : empty("activity", "No activity yet", "Payments that you send or receive appear here."),
  ]);
}

/** @param {Entry} entry @param {Names} names @param {boolean} namesAccount */
function entryRow(entry, names, namesAccount) {
  const { account, kind, payments, fee, statedMs, seenMs } = entry;
  const ms = statedMs ?? seenMs;
  const source = statedMs === undefined ? "when this browser first saw it" : "as stated by the payer";
  const isCredit = kind === "Credit" || kind === "Claim";
  const [iconName, words] = headline(entry, names);
  const details = [
    ...payments
      .map(remarks)
      .filter((it) => it.length > 0)
      .slice(0, 3)
      .flat(),
    ...(namesAccount ? [`${isCredit ? "into" : "from"} account ${account}`] : []),
    ...(ms ? [make("span", { class: "when", title: `${timeText(ms)}, ${source}` }, shortTimeText(ms))] : []),
  ];
  const total = totalOf(payments);
  const isMove = kind === "Transfer" && payments.length === 1 && names.own.includes(payments[0].other ?? "");
  const amount =
    total > 0n
      ? make("strong", { class: isCredit ? "good" : "" }, isCredit ? "+" : isMove ? "" : "−", money(total))
      : "";
  const charged = isCredit ? "" : small(`Fee ${money(fee)}`);
  const row = listRow(
    icon(iconName),
    make("a", { href: `#${idOf(entry)}` }, ...words),
    make("span", {}, ...details.flatMap((it, i) => (i > 0 ? [" · ", it] : [it]))),
    make("div", { class: "amounts" }, amount, charged),
  );
  row.classList.toggle("credit", isCredit);
  return row;
}

/** @param {Entry} entry @param {Names} names @returns {[import("../icons.js").IconName, (Node | string)[]]} */
function headline(entry, { contacts, cheques, cancelled, stubKeys, own, labels }) {
  const { kind, sender, payments, owner } = entry;
  if (kind === "Credit" && cancelled.includes(sender)) return ["receipt", [`Refund of cheque ${sender}`]];
  if (kind === "Claim" && cancelled.includes(sender)) return ["receipt", [`Cancelled cheque ${sender}`]];
  if (stubKeys.includes(owner ?? "")) return ["receipt", ["Made this account’s cheques recoverable"]];
  if (kind === "OpenAccount" && cheques.includes(payments[0].other ?? ""))
    return ["receipt", [`Wrote cheque ${payments[0].other}`]];
  if (kind === "Credit") return ["receive", ["Received from ", accountName(contacts, sender)]];
  if (kind === "OpenAccount") return ["plus", [`Opened account ${payments[0].other}`]];
  if (kind !== "Transfer") return [others[kind][0], [others[kind][1]]];
  const [first, ...rest] = new Set(payments.map((it) => it.other));
  if (rest.length > 0) return ["send", [`Sent to ${rest.length + 1} recipients`]];
  if (first !== null && own.includes(first)) return ["swap", [`Moved to your account ${first}`]];
  if (first === null) return ["send", ["Burned"]];
  const customer = payments.length === 1 ? (payments[0].customer ?? null) : null;
  const label = nameOf(contacts, payeeText({ account: first, customer })) ? "" : labelOf(labels, idOf(entry), first);
  if (!label) return ["send", ["Sent to ", accountName(contacts, first, customer)]];
  const claim = make("bdi", { title: "The name in the payment link, not verified" }, `“${label}”`);
  return ["receipt", ["Paid ", claim, ` (account\u00a0${first})`]];
}

/** Shows the orders that are pending or have failed. Needs the network only for failed ones. @param {HTMLElement} box @param {Wallet} wallet */
export async function drawOrders(box, wallet) {
  const state = await wallet.state();
  const { accounts, undone = [] } = state;
  const orders = Object.entries(state.orders).map(([account, order]) => ({
    order,
    isFinal: !!proofOf(state, account),
  }));
  /** @type {Failure[]} */
  const failed = [];
  for (const { order, why, terms } of undone) {
    const entry = wallet.history.entryOf(requestOf(order));
    const next = (await wallet.client.latest(entry.account))?.next ?? 0n;
    const repeat = repeatOf(entry, await wallet.history.operations(entry.account, next, repeatsSearched));
    const key = keyPaidBy(order);
    if (repeat)
      await wallet.dismiss(order); // the payment has been made since
    else failed.push({ order, why, terms, key: key && (await checkedKey(key)), to: await recipientIn(wallet, entry) });
  }
  redraw(box, [orders, failed], () => [
    ...orders.map(({ order, isFinal }) =>
      isFinal
        ? note("good", "Final: ", ...describeOrder(order), ". The balances will follow.")
        : note("warn", "Pending: ", ...describeOrder(order), ". ", adviceOn(wallet, order)),
    ),
    ...failed.map((it) => failure(wallet, it, accounts)),
  ]);
}

/** The account or deposit address that an entry pays first, or "". @param {Wallet} wallet @param {Entry} entry */
async function recipientIn({ client }, { payments }) {
  const { other = null, customer = null } = payments.at(0) ?? {};
  return other === null || customer === null ? (other ?? "") : depositAddress(client.network, other, customer);
}

/** What completes a pending order. Only a cheque's is signed with another key. @param {Wallet} wallet @param {string} order */
const adviceOn = (wallet, order) =>
  wallet.keyring.has(orderOf(order).owner)
    ? "The wallet retries automatically."
    : "If it stays pending, open the cheque’s link again. The wallet may need the key in that link to finish.";

/** @param {Wallet} wallet @param {Failure} failed @param {string[]} own */
function failure(wallet, { order, why, key, terms, to }, own) {
  const dismiss = quietButton("Dismiss", async () => {
    await wallet.dismiss(order);
    notice.remove();
  });
  const { account, kind, payments } = wallet.history.entryOf(requestOf(order));
  const [{ other = null, amount = 0n, memo = "" } = {}] = payments;
  const isPayment = kind === "Transfer" && other !== null && own.includes(account); // not the refund of a cheque
  const payment = { to: key ? `key:${key}` : to, amount, memo: textOfMemo(memo) ?? "", from: account };
  const again = link(writeLink({ ...payment, ...terms }), "Send again");
  if (key) again.addEventListener("click", () => wallet.dismiss(order)); // its repetition pays another account
  const words = ["Failed and will not be retried: ", ...describeOrder(order), `. Reason: ${why}.`];
  const notice = note("bad", ...words, actionRow(isPayment ? again : "", dismiss));
  return notice;
}
