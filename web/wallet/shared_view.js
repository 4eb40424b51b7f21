// @ts-check
// A shared account (`#shared=UID`): its balance, its orders, its members, and the form that proposes a payment.

import { InvalidOrder, NeedsApprovals, NotPossible } from "../../sdk/index.js";
import { accountOf, addressText, payeeAddress, payeeOf } from "../addresses.js";
import { avatar, badge, card, cardWith, empty, largeMoney, listRow, redraw } from "../components.js";
import { ask, cleanText, describe, field, form, link, make, more, note, sentence } from "../dom.js";
import { icon } from "../icons.js";
import { entryList, halves, hint, small, stack, strong } from "../layout.js";
import { money } from "../money.js";
import { amountField, amountOf } from "./amount_field.js";
import { inBatches } from "./batches.js";
import { reviewForm } from "./confirm.js";
import { contactNamed, nameLengthMax } from "./contacts.js";
import { checkMemo } from "./links.js";
import { keyList } from "./order_summary.js";
import { addressField, live, taskHead } from "./parts.js";

/**
 * @typedef {import("./wallet.js").Wallet} Wallet
 * @typedef {Awaited<ReturnType<Wallet["groups"]["current"]>>[number]} Shared
 * @typedef {import("./approvals.js").Review} Review
 */

const updateMs = 5000;

/** @param {Review} review */
export const routeOf = ({ account, hash }) => `approve=${account}&order=${hash}`;

/** Draws the list of the wallet's shared accounts, if it has any. @param {HTMLElement} box @param {Wallet} wallet */
export async function drawSharedAccounts(box, wallet) {
  const [accounts, names] = await Promise.all([wallet.groups.current(), wallet.groups.names()]);
  const row = (/** @type {Shared} */ { account, address, balance, isUnfinished, group: { threshold, keys } }) => {
    const members = keys.map((it) => (wallet.keyring.has(it) ? "you" : names[it] || `${it.slice(0, 6)}…`));
    const title = make("a", { href: `#shared=${account}` }, addressText(address));
    return listRow(
      avatar(account, "users"),
      title,
      `${threshold} of ${keys.length}: ${members.join(", ")}${isUnfinished ? ". An order is unfinished" : ""}`,
      strong(money(balance)),
    );
  };
  redraw(box, [accounts, names], () =>
    accounts.length === 0
      ? []
      : [cardWith("Shared with you", badge("", "Not in your total"), entryList(...accounts.map(row)))],
  );
}

/** @type {import("./parts.js").WalletView} */
export async function showShared({ wallet }, params, stay) {
  const account = await accountOf(wallet.client.network, params.get("shared") ?? "");
  const read = async () => {
    const found = (await wallet.groups.current()).find((it) => it.account === account);
    if (!found)
      throw new RangeError(`account ${account} is not among this wallet’s shared accounts; add it in the overview`);
    return found;
  };
  const shared = await read();
  const [balance, orders, unfinished] = [stack(largeMoney(shared.balance)), stack(), stack()];
  const finished = make("div", { class: "stack", role: "status" }); // outlasts the offer
  const finishing = async () => {
    const outcome = await finish(wallet, shared).catch((error) =>
      error instanceof NotPossible
        ? [note("warn", `This wallet did not finish the order: ${error.message}.`)]
        : Promise.reject(error),
    );
    finished.replaceChildren(...(outcome.length > 0 ? outcome : [note("", "No order is unfinished any more.")]));
    return [];
  };
  /** @type {Map<string, Review>} the orders whose number is used */
  const ended = new Map();
  const { status, ready } = live(stay, updateMs, async () => {
    const now = await read();
    const reviews = await inBatches(Object.values(now.orders).reverse(), async (order) => {
      const review = ended.get(order) ?? (await wallet.approvals.shared.review(order).catch(unlessInvalid));
      if (review && review.status !== "open") ended.set(order, review);
      return review ? [review] : [];
    });
    redraw(balance, now.balance, () => [largeMoney(now.balance)]);
    redraw(unfinished, now.isUnfinished, () => {
      const state = note("warn", "An approved order is unfinished. The account takes no other until it ends.");
      return now.isUnfinished ? [ask([state], "Finish the order", finishing)] : [];
    });
    redraw(orders, reviews, () => [orderList(reviews.flat())]);
  });
  await ready;
  const rule = `, ${shared.group.threshold} of ${shared.group.keys.length} members must approve`;
  const banner = card("Balance", balance, small(addressText(shared.address), rule));
  banner.classList.add("banner");
  const left = stack(banner, cardWith("Orders", link("approve", "Open an order file"), orders));
  const right = stack(proposalCard(wallet, shared), await membersCard(wallet, shared));
  return [taskHead("Shared account"), status, unfinished, finished, halves(left, right)];
}

/**
 * Completes an unfinished order, and describes it.
 * @param {Wallet} wallet @param {Pick<Shared, "account" | "group">} shared
 */
async function finish(wallet, shared) {
  const done = await wallet.approvals
    .finish(shared)
    .catch((error) => (error instanceof NeedsApprovals ? error : Promise.reject(error)));
  if (done instanceof NeedsApprovals) {
    const review = await wallet.approvals.shared.review(done.order);
    await wallet.groups.remember(review);
    return [note("warn", sentence(done.message), " ", link(routeOf(review), "Review the order"))];
  }
  if (!done) return [];
  const { request } = done;
  const { account, sequence_number, operation } = request;
  if (done.lock && operation.LockInto) {
    const proposal = link(`swap=${operation.LockInto.instance}`, operation.LockInto.instance);
    return [note("warn", "The account is locked into ", proposal, ", which must be confirmed or aborted first.")];
  }
  const view = link(`${account}:${sequence_number}`, "View the operation");
  return [note("good", strong("✓ Finished an earlier order. "), "The account ", ...describe(request), ". ", view)];
}

/** An order for a later number becomes invalid if the account takes another course. @param {Error} error */
const unlessInvalid = (error) => (error instanceof InvalidOrder ? null : Promise.reject(error));

/** @param {Review[]} reviews */
function orderList(reviews) {
  if (reviews.length === 0) return empty("receipt", "No orders yet", "Orders that you propose or open appear here.");
  const rows = reviews.map((review) => {
    const { request, status, approvedBy, group, objection, describes } = review;
    const words = describes ? "records a group" : make("span", {}, ...describe(request)).textContent;
    const open = objection ? badge("warn", "Blocked") : badge("accent", `${approvedBy.length} of ${group.threshold}`);
    const state = { open, executed: badge("good", "Executed"), superseded: badge("", "Void") }[status];
    return listRow(
      icon("receipt"),
      link(routeOf(review), sentence(words)),
      `Operation ${request.sequence_number}`,
      state,
    );
  });
  return entryList(...rows);
}

/** @param {Wallet} wallet @param {Shared} shared */
async function membersCard(wallet, { group: { keys } }) {
  const names = await wallet.groups.names();
  const fields = keys
    .filter((it) => !wallet.keyring.has(it))
    .map((it) => field(`Key ${it.slice(0, 12)}…`, { name: it, value: names[it] ?? "", maxlength: `${nameLengthMax}` }));
  const naming = form(fields, "Save names", async (values) => {
    await wallet.groups.rename(Object.fromEntries(Object.entries(values).map(([key, name]) => [key, cleanText(name)])));
    return "";
  });
  const advice = hint("Compare each whole key with its holder first. Names stay in this browser.");
  return card("Members", keyList(wallet, keys, undefined, names), more("Name the members", advice, naming));
}

/** @param {Wallet} wallet @param {Shared} shared */
function proposalCard(wallet, { account, group }) {
  const fields = [
    addressField("To account", { name: "to" }),
    amountField(),
    field("Memo", { name: "memo" }, "Optional and public. Up to 64 bytes, or 52 for a deposit address."),
  ];
  const proposing = reviewForm(fields, async (values) => {
    const { client } = wallet;
    const to =
      contactNamed(await wallet.contacts(), cleanText(values.to))?.account ??
      (await payeeOf(client.network, values.to));
    const payment = {
      from: account,
      to: await payeeAddress(client.network, to),
      amount: amountOf(values.amount),
      memoText: checkMemo(cleanText(values.memo), to),
    };
    // An earlier order may be this very payment. One that can never execute is no obstacle.
    const earlier = await finish(wallet, { account, group }).catch((error) =>
      error instanceof NotPossible ? [] : Promise.reject(error),
    );
    if (earlier.length > 0) return [...earlier, hint("Nothing new was proposed. If this is still due, review again.")];
    const { order = "" } = await client.pay({ ...payment, proposeTo: group });
    const review = await wallet.approvals.shared.review(order);
    await wallet.groups.remember(review);
    return routeOf(review);
  });
  return card(
    "Propose a payment",
    hint(
      "You review and approve it first, then send its file to another member. Finish each order before the next: executing one voids the other open ones.",
    ),
    proposing,
  );
}
