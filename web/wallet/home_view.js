// @ts-check
// The wallet's overview: the balance with Send and Receive, the accounts, and the latest activity.

import { checkedKey } from "../../sdk/index.js";
import { openingOf, sum } from "../../sdk/protocol/rules.js";
import { accountOf, addressLink, addressText } from "../addresses.js";
import { avatar, buttonLink, card, cardWith, copyButton, largeMoney, listRow, redraw } from "../components.js";
import { accountChoice, form, link, make, more, note } from "../dom.js";
import { quietButton, table, text } from "../dom.js";
import { icon } from "../icons.js";
import { actionRow, entryList, hint, largeAmount, small, stack } from "../layout.js";
import { money } from "../money.js";
import { drawEntries } from "./activity_view.js";
import { amountField, amountOf } from "./amount_field.js";
import { inBatches } from "./batches.js";
import { confirmation, reviewForm } from "./confirm.js";
import { faucetButton } from "./faucet.js";
import { newIntent } from "./journal.js";
import { addressIn } from "./links.js";
import { mergeOffer } from "./merge.js";
import { strayAccounts } from "./move.js";
import { strayWords } from "./move_view.js";
import { addressField, holdNotice, live, lostNotice, tabbedHead } from "./parts.js";
import { mayReceive } from "./protection.js";
import { forgetSection } from "./settings_view.js";
import { drawSharedAccounts } from "./shared_view.js";

/**
 * @typedef {import("./wallet.js").Wallet} Wallet
 * @typedef {Awaited<ReturnType<Wallet["accounts"]>>} Accounts
 */

const updateMs = 2000;
const discoverMs = 5000;
const recentCount = 6;

/** @type {import("./parts.js").WalletView} */
export async function showHome({ wallet, faucet }, _, stay) {
  const total = stack(largeAmount("—"), small("Not verified yet"));
  const [list, lost, another, merging, shared] = [stack(), stack(), stack(), stack(), stack()];
  const [locked, strays] = [stack(), stack()];
  const recent = stack(make("p", { class: "busy" }, "Loading…"));
  /** @type {Promise<import("./wallet.js").Account[]>} the latest reading, which the activity list follows */
  let owned = Promise.resolve([]);
  let hasSearched = false;
  const key = await checkedKey(wallet.publicKey);

  const balances = live(stay, updateMs, async () => {
    const reading = wallet.accounts();
    owned = reading.then((all) => all.flatMap(({ state, isOwn }) => (state && isOwn ? [state] : [])));
    const [accounts, own] = await Promise.all([reading, owned]);
    if (accounts.length === 0 && !hasSearched) return; // "no account" would be a guess
    redraw(total, own, () => balance(own, accounts));
    redraw(
      list,
      accounts.map(({ account, state }) => [account, state?.balance, state?.owner]),
      () => accountList(wallet, accounts, key),
    );
    redraw(
      lost,
      accounts.map((it) => !it.isOwn && it.state?.owner),
      () => lostNotice(accounts),
    );
    const ids = own.map((it) => it.account);
    redraw(another, ids, () => (ids.length > 0 ? [openAnother(wallet, ids)] : []));
    if (wallet.busy === 0) redraw(merging, own, () => mergeSection(wallet, own));
    const holds = (await inBatches(own, (it) => wallet.proposals.holdOf(it))).flatMap((it) => it ?? []);
    redraw(locked, holds, () => holds.map(holdNotice));
  });
  const search = live(stay, discoverMs, async () => {
    const before = (await wallet.state()).accounts.length;
    await wallet.discover();
    const isNews = (await wallet.state()).accounts.length !== before || (!hasSearched && before === 0);
    hasSearched = true;
    if (isNews) await balances.refresh();
    const found = await strayAccounts(wallet);
    redraw(strays, found, () =>
      found.length > 0 ? [note("bad", strayWords(found), " ", link("move", "Move it here"))] : [],
    );
  });
  wallet.written.searchOnce();
  const sharing = live(stay, discoverMs, () => drawSharedAccounts(shared, wallet));
  const activity = live(stay, updateMs, async () => {
    await balances.ready;
    const accounts = await owned;
    const { entries } = await wallet.history.activity(accounts, recentCount);
    await drawEntries(recent, wallet, entries.slice(0, recentCount), accounts);
  });
  await ((await wallet.state()).accounts.length > 0 ? balances.ready : search.ready);

  const actions = [
    buttonLink("pay", "Send", "send"),
    buttonLink("receive", "Receive", "receive"),
    buttonLink("cheques", "Cheques", "receipt"),
  ];
  const banner = make(
    "section",
    { class: "card banner" },
    make("h3", {}, "Total balance"),
    total,
    make("div", { class: "banner-actions" }, ...actions),
  );
  const accounts = card("Accounts", list, faucet ? faucetButton(faucet, wallet) : "");
  const latest = cardWith("Recent activity", link("activity", "View all"), recent);
  const tools = stack(...passwordOffer(wallet), otherTasks(), merging, another, addById(wallet), forgetSection(wallet));
  return [
    ...tabbedHead(wallet, "wallet"),
    make("div", { class: "stack first-only" }, balances.status, search.status, activity.status, sharing.status),
    ...(wallet.keyring.isMoving
      ? [note("bad", "The old phrase may still control accounts. ", link("move", "Continue the move"))]
      : []),
    strays,
    lost,
    locked,
    make("div", { class: "halves overview" }, stack(banner, accounts, shared), latest, tools),
  ];
}

/** @param {import("./wallet.js").Account[]} own @param {Accounts} accounts */
function balance(own, accounts) {
  const only = own.length === 1 && accounts.find((it) => it.isOwn);
  const where = only ? addressText(only.address) : `${own.length} accounts`;
  return [
    Object.assign(largeMoney(sum(own.map((it) => it.balance))), { id: "total" }),
    own.length > 0 ? small(icon("shield"), " ", where, ", verified in this browser") : "",
  ];
}

/** @param {Wallet} wallet @param {Accounts} accounts @param {string} key the wallet's checked key */
function accountList(wallet, accounts, key) {
  if (accounts.length === 0 && !mayReceive(wallet.keyring))
    return [text("This wallet has no account yet. Save your recovery phrase to receive money.")];
  if (accounts.length === 0)
    return [
      text(
        "This wallet has no account yet. Ask for a cheque, or send a ",
        link("receive", "payment link"),
        " for its public key. The account then appears here.",
      ),
      make("code", { id: "key", class: "key" }, key),
      copyButton(key, "Copy key"),
    ];
  const rows = accounts.map(({ account, address, state, isOwn }) => {
    const name = make("span", { class: "who" }, avatar(account), addressLink(address));
    if (!state || !isOwn) {
      const status = state?.closed ? "Closed" : state?.owner ? "Owned by another key" : "Not open yet";
      return [name, make("span", { class: "soft wraps" }, status), quietButton("Remove", () => wallet.remove(account))];
    }
    const actions = [link(`pay=&from=${account}`, "Send"), link(`receive=${account}`, "Receive")];
    return [name, money(state.balance), actionRow(...actions)];
  });
  return [table(["Account", ">Balance", ""], rows, "Accounts")];
}

/** @param {Wallet} wallet @param {import("./wallet.js").Account[]} own */
function mergeSection(wallet, own) {
  const [richest] = own.toSorted((a, b) => Number(b.balance - a.balance));
  const offer = richest && mergeOffer(wallet, own, richest.account, null, async () => "");
  return offer ? [more("Merge into one account", offer)] : [];
}

function otherTasks() {
  const rows = [
    listRow(icon("swap"), link("swaps", "Swaps and settlements"), "Exchange accounts or payments: all or nothing."),
    listRow(icon("users"), link("approve", "Shared accounts"), "Hand out your member key, and approve orders."),
  ];
  return card("", entryList(...rows));
}

/** @param {Wallet} wallet */
function passwordOffer(wallet) {
  if (wallet.keyring.hasPassword || wallet.keyring.unsavedPhrase) return [];
  return [note("", icon("unlock"), " Anyone at this browser can spend. ", link("settings", "Set a password"))];
}

/** @param {Wallet} wallet @param {string[]} accounts */
function openAnother(wallet, accounts) {
  const fields = [
    accountChoice("Paid by", "from", accounts),
    amountField({ name: "funding", value: "0" }, "Initial balance", "The new account needs funds to pay fees."),
  ];
  const checked = reviewForm(fields, async ({ from, ...values }) => {
    const funding = amountOf(values.funding);
    /** @param {string} owner @returns {import("./wallet.js").Operation} */
    const open = (owner) => (signing) =>
      wallet.client.run({ account: from, operation: openingOf(from, owner, funding), ...signing });
    const review = async () => {
      const { fee } = await wallet.check(from, open(wallet.publicKey));
      const intent = newIntent({ words: `opening an account of yours with ${money(funding)}`, route: "wallet" });
      return {
        intent,
        parts: [text(`Account ${from} opens a new account funded with ${money(funding)}. The fee is ${money(fee)}.`)],
        label: "Sign and open",
        sign: async () => wallet.sign(from, open(await wallet.newPublicKey()), { intent, feeMax: fee }),
        done: () => "",
      };
    };
    return [await confirmation(wallet, review)];
  });
  return more("Create a new account", checked);
}

/** @param {Wallet} wallet */
function addById(wallet) {
  const added = form([addressField("Address or ID", { name: "account" })], "Add", async ({ account }) => {
    const uid = await accountOf(wallet.client.network, addressIn(account));
    await (wallet.keyring.has((await wallet.client.recipient(uid))?.owner) ? wallet.add(uid) : wallet.groups.add(uid));
    return "";
  });
  return more(
    "Find an existing account",
    hint("For a shared account, or one of yours that does not appear by itself."),
    added,
  );
}
