// @ts-check
// Shared accounts (`#approve`): the member key to hand out, and the review, approval and submission of an order file.

import { checkedKey, NeedsApprovals } from "../../sdk/index.js";
import { card, copyButton } from "../components.js";
import { ask, field, form, labelled, link, make, more, note, quietButton, sentence, showAgain, text } from "../dom.js";
import { counted } from "../format.js";
import { cluster, halves, hint, narrow, stack, strong } from "../layout.js";
import { newIntent } from "./journal.js";
import { attend } from "./notices.js";
import { orderSummary } from "./order_summary.js";
import { live, lostNotice, taskHead } from "./parts.js";
import { drawSharedAccounts, routeOf } from "./shared_view.js";

/**
 * @typedef {import("./wallet.js").Wallet} Wallet
 * @typedef {import("./approvals.js").Review} Review
 * @typedef {(order: string | Uint8Array, notices?: Node[]) => Promise<Node[]>} Open reviews an order, and shows it
 */

const bytesReadMax = 2 ** 20; // far above the limit of an order file, which the SDK reports
const updateMs = 5000;
const downloadMs = 60_000;

/** @type {import("./parts.js").WalletView} */
export async function showApproval({ wallet }, params, stay) {
  const box = make("div", { class: "stack", tabindex: "-1" });
  /** @type {Review | undefined} */
  let shown;
  /** @type {Open} */
  const open = async (order, notices = []) => {
    const review = await wallet.approvals.shared.review(order);
    await wallet.groups.remember(review);
    const next = card("", ...notices, ...nextStep(wallet, review, open));
    next.id = "next-step";
    const another = quietButton("Open another order", () =>
      location.hash === "#approve" ? showAgain() : (location.hash = "approve"),
    );
    box.replaceChildren(narrow(taskHead("Review an order"), ...(await orderSummary(wallet, review)), next, another));
    box.focus({ preventScroll: true });
    shown = review;
    return [];
  };
  // Another member may execute this order, or another one with its number.
  void stay.every(updateMs, async () => {
    const review = shown;
    if (review?.status !== "open") return;
    const next = (await wallet.client.account(review.account))?.next ?? 0n;
    if (next > review.request.sequence_number && review === shown && wallet.busy === 0) await open(review.order);
  });
  const listed = (await wallet.groups.known())[params.get("approve") ?? ""]?.orders?.[params.get("order") ?? ""];
  if (listed) return open(listed).then(() => [box]);
  const accounts = stack();
  const left = stack(live(stay, updateMs, () => drawSharedAccounts(accounts, wallet)).status, accounts, openCard(open));
  const [lost] = lostNotice(await wallet.accounts().catch(() => [])); // the rest of the page reports a failed read
  box.append(taskHead("Shared accounts"), halves(left, lost ?? memberCard(await checkedKey(wallet.publicKey))));
  return [box];
}

/** @param {string} publicKey in the checked form */
const memberCard = (publicKey) =>
  card(
    "Your member key",
    hint(
      "A shared account pays only when enough of its members approve. Give this public key to the person who sets it up.",
    ),
    make("code", { id: "key", class: "key" }, publicKey),
    copyButton(publicKey, "Copy key"),
    hint("Your recovery phrase restores it. Compare all members’ keys in person or by phone."),
  );

/** @param {Open} open */
function openCard(open) {
  const chooser = field("Order file", { name: "file", type: "file", required: "" });
  /** @type {HTMLInputElement} */
  const input = chooser.querySelector("input");
  const fromFile = form([chooser], "Review", async () => {
    const bytes = await input.files?.[0].slice(0, bytesReadMax).arrayBuffer();
    return open(new Uint8Array(bytes ?? []));
  });
  const area = make("textarea", { name: "order", rows: "4", spellcheck: "false", required: "" });
  const pasted = form([labelled("Order text", area)], "Review the text", (it) => open(it.order));
  return card("Approve an order", hint("Reviewing signs nothing."), fromFile, more("Paste an order instead", pasted));
}

/** @param {Wallet} wallet @param {Review} review @param {Open} open @returns {Node[]} */
function nextStep(wallet, review, open) {
  const { account, request, status, objection, missing, approvedBy, settlement } = review;
  const operation = link(`${account}:${request.sequence_number}`, "View the operation");
  if (status === "executed") return [note("good", strong("✓ Executed. "), "The result is final. ", operation)];
  if (status === "superseded")
    return [note("bad", "Another request has used this number, so this order can never execute. ", operation)];
  const party = settlement?.decided ? null : settlement?.parties.find((it) => it.account === account);
  if (party?.locked && party.delegate === request.operation.LockInto?.delegate)
    return [note("good", strong("✓ Locked. "), "The member who proposed it can now confirm or abort.")];
  if (objection)
    return [note("bad", `This order cannot be ${missing > 0 ? "approved" : "submitted"}. `, sentence(objection))];
  if (missing === 0) {
    const complete = text("This order has all its approvals. Anyone who has the file can submit it.");
    return [submitBox(wallet, review, open, complete), ...fileButtons(review)];
  }
  const members = wallet.approvals.memberKeys(review);
  if (members.length === 0) return [note("bad", "This wallet is not a member of this account, so it cannot approve.")];
  const mustRestart = review.warnings.some((it) => it.kind === "earlier-format");
  const key = members.find((it) => mustRestart || !approvedBy.includes(it));
  if (key) return [approveBox(wallet, review, key, open), ...(members.length > 1 ? fileButtons(review) : [])];
  const waiting = `The order needs ${counted(missing, "more approval")}. Send the file to another member.`;
  return [note("good", strong("✓ You have approved. "), waiting), ...fileButtons(review)];
}

/** @param {Wallet} wallet @param {Review} review @param {string} key @param {Open} open */
function approveBox(wallet, review, key, open) {
  const isLast = review.missing === 1 && !review.warnings.some((it) => it.kind === "earlier-format");
  if (isLast)
    return submitBox(wallet, review, open, text("Yours is the last approval, so the order is submitted at once."), key);
  const approve = async () => reopen((await wallet.approvals.approve(review, key)).order, [], open);
  return ask([text("An approval cannot be withdrawn.")], "Approve", approve);
}

/** @param {Wallet} wallet @param {Review} review @param {Open} open @param {Node} effect @param {string} [key] gives the last approval */
function submitBox(wallet, review, open, effect, key) {
  const { account, request, hash } = review;
  const words = `the order for operation ${request.sequence_number} of shared account ${account}`;
  const box = ask([effect], key ? "Approve and submit" : "Submit", async () => {
    const intent = newIntent({ words, route: routeOf(review) });
    const error = await attend(wallet, intent, box, () => wallet.approvals.submit(intent, review, key)).then(
      () => null,
      (/** @type {Error} */ it) => it,
    );
    if (error?.cause instanceof NeedsApprovals)
      return reopen(error.cause.order, [note("warn", sentence(error.message))], open);
    const order = (await wallet.groups.known())[account]?.orders[hash] ?? review.order;
    return reopen(order, error ? [note("bad", `Not executed: ${error.message}.`)] : [], open);
  });
  return box;
}

/**
 * Shows an order that the wallet has signed, which must not look like a failure if the validators are unreachable now.
 * @param {string} order @param {Node[]} notices @param {Open} open
 */
const reopen = (order, notices, open) =>
  open(order, notices).catch((error) => [
    ...notices,
    note("bad", `The order’s state is unknown: ${error.message}.`),
    ask([], "Try again", () => open(order)),
  ]);

/** @param {Review} review */
function fileButtons({ order, account, request }) {
  const download = quietButton("Download the file", () => {
    const href = URL.createObjectURL(new Blob([order], { type: "application/json" }));
    make("a", { href, download: `order-${account.replaceAll("/", ".")}-${request.sequence_number}.json` }).click();
    setTimeout(() => URL.revokeObjectURL(href), downloadMs);
  });
  return [cluster(download, copyButton(order, "Copy as text"))];
}
