// @ts-check
// The activity list: certified operations and credits, with their fees. A row claims only what the ledger or this browser knows.

import { card, empty, listRow, redraw } from "../components.js";
import { make, quietButton, remarks } from "../dom.js";
import { timeText } from "../format.js";
import { icon } from "../icons.js";
import { payeeText } from "../../sdk/protocol/payees.js";
import { entryList, hint, small, stack } from "../layout.js";
import { money } from "../money.js";
import { nameOf } from "./contacts.js";
import { idOf, totalOf } from "./entries.js";
import { labelOf, savedLabels } from "./labels.js";
import { accountName, live, shortTimeText, tabbedHead } from "./parts.js";

/**
 * @typedef {import("./wallet.js").Wallet} Wallet
 * @typedef {import("./entries.js").Entry & { seenMs?: number }} Entry
 * @typedef {{ contacts: import("./contacts.js").Contact[], cancelled: string[], stubKeys: string[], own: string[],
 *             labels: import("./labels.js").Labels }} Names
 */

const updateMs = 3000;
const countFirst = 20;
const countMax = 320;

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
  const list = stack(make("p", { class: "busy" }, "Loading…"));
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
    const accounts = await wallet.owned();
    const { entries, hasMore } = await wallet.history.activity(accounts, count);
    await drawEntries(list, wallet, entries, accounts);
    showMore.hidden = !hasMore || count >= countMax;
    limit.hidden = !hasMore || count < countMax;
  });
  await ready;
  const dates = hint(
    "The time of a payment is as stated by the payer. Other entries show when this browser first saw them.",
  );
  return [...tabbedHead(wallet, "activity"), status, card("", list, showMore, limit), dates];
}

/** @param {HTMLElement} box @param {Wallet} wallet @param {Entry[]} entries @param {import("./wallet.js").Account[]} accounts */
export async function drawEntries(box, wallet, entries, accounts) {
  const written = await wallet.written.list();
  const names = {
    contacts: await wallet.contacts(),
    cancelled: written.filter((it) => it.state === "cancelled").map((it) => it.cheque),
    stubKeys: await wallet.written.stubKeys(),
    own: accounts.map((it) => it.account),
    labels: await savedLabels(wallet),
  };
  redraw(box, [entries, names], () => [
    entries.length > 0
      ? entryList(...entries.map((it) => entryRow(it, names)))
      : empty("activity", "No activity yet", "Payments that you send or receive appear here."),
  ]);
}

/** @param {Entry} entry @param {Names} names */
function entryRow(entry, names) {
  const { account, kind, payments, fee, statedMs, seenMs, swap } = entry;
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
    ...(names.own.length > 1 && !swap ? [`${isCredit ? "into" : "from"} account ${account}`] : []),
    ...(entry.isBeforeSwap ? ["before the account was swapped"] : []),
    ...(ms ? [make("span", { class: "when", title: `${timeText(ms)}, ${source}` }, shortTimeText(ms))] : []),
  ];
  const total = totalOf(payments);
  const amount =
    total > 0n ? make("strong", { class: isCredit ? "good" : "" }, isCredit ? "+" : "−", money(total)) : "";
  const charged = isCredit ? "" : small(`Fee ${money(fee)}`);
  const row = listRow(
    icon(iconName),
    make("a", { href: `#${swap ? `swap=${swap.instance}` : idOf(entry)}` }, ...words),
    make("span", {}, ...details.flatMap((it, i) => (i > 0 ? [" · ", it] : [it]))),
    make("div", { class: "amounts" }, amount, charged),
  );
  row.classList.toggle("credit", isCredit);
  return row;
}

/** @param {Entry} entry @param {Names} names @returns {[import("../icons.js").IconName, (Node | string)[]]} */
function headline(entry, { contacts, cancelled, stubKeys, own, labels }) {
  const { kind, sender, payments, owner, swap } = entry;
  if (swap) return ["swap", [`Swapped account ${swap.given} for account ${sender}`]];
  if (kind === "Credit" && cancelled.includes(sender)) return ["receipt", [`Refund of cheque ${sender}`]];
  if (kind === "Claim" && cancelled.includes(sender)) return ["receipt", [`Cancelled cheque ${sender}`]];
  if (stubKeys.includes(owner ?? "")) return ["receipt", ["Made this account’s cheques recoverable"]];
  if (kind === "Cheque") return ["receipt", [`Wrote cheque ${payments[0].other}`]];
  if (kind === "Credit" && own.includes(sender)) return ["swap", [`Moved from your account ${sender}`]];
  if (kind === "Credit") return ["receive", ["Received from ", accountName(contacts, sender)]];
  if (kind === "OpenAccount") {
    const isGift = totalOf(payments) > 0n && !own.includes(payments[0].other ?? "");
    return isGift
      ? ["send", [`Sent to the new account ${payments[0].other}`]]
      : ["plus", [`Opened account ${payments[0].other}`]];
  }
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
