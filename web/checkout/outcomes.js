// @ts-check
// What the checkout reports about a link (state.js). It states facts of the ledger, and leaves the order's state to the shop.

import { payeeWords } from "../addresses.js";
import { buttonLink, card, listRow } from "../components.js";
import { link as linkTo, make, more, note } from "../dom.js";
import { timeText } from "../format.js";
import { icon } from "../icons.js";
import { hint, strong } from "../layout.js";
import { money } from "../money.js";
import { writeLink } from "../wallet/links.js";
import { creditsSearched } from "./ledger.js";
import { totalOf } from "./state.js";

/**
 * @typedef {import("./view.js").Invoice} Invoice
 * @typedef {import("./state.js").Standing} Standing
 * @typedef {Omit<import("./ledger.js").Findings, "payments" | "returns"> & { equalMs: number | null }} Coverage
 * @typedef {Node | string} Part
 * @typedef {(invoice: Invoice, standing: Standing, coverage: Coverage) => Part[]} Report
 */

const rowsMax = 10;

/** @type {Report} */
export function outcome(invoice, standing, coverage) {
  const outage = note("warn", "Cannot reach the validators, so a payment or a refund may not show yet.");
  const reports = { open, pending, paid, late, refunded, expired, unclear };
  return [coverage.isReachable ? "" : outage, ...reports[standing.state](invoice, standing, coverage)];
}

/** @type {Report} */
function open({ link }, standing, { equalMs }) {
  const { paid, due } = standing;
  if (!link.isInvoice) {
    const words = `The recipient has just received ${money(paid)} with this reference. Other people may use the same link.`;
    return paid > 0n ? [card("", note("", words), transfers(standing))] : [];
  }
  if (equalMs !== null) {
    const words = `This tab began to pay an equal link on ${timeText(equalMs)}. Check your activity before you pay again.`;
    return [note("warn", strong("You may have paid this already. "), words)];
  }
  if (paid === 0n) return [];
  const words =
    due !== null
      ? [strong("Partly paid. "), `${money(paid)} paid, ${money(due)} due.`]
      : [`The recipient has received ${money(paid)} with this reference.`];
  return [card("", note("warn", ...words), transfers(standing))];
}

/** What the page cannot know about an invoice that it offers to pay. @type {Report} */
export function limits(invoice, { state, paid }, { searched }) {
  if (state !== "open" || !invoice.link.isInvoice) return [];
  const search = searchWords(invoice.memo === "" ? "none" : searched, paid);
  return [hint(search, "This page cannot see whether the order is still open. ", askTheShop(invoice, "what is due"))];
}

/** @param {Coverage["searched"]} searched @param {bigint} paid */
function searchWords(searched, paid) {
  if (searched === "none") return "Earlier payments could not be checked. ";
  if (searched === "last")
    return `Only the recipient’s last ${creditsSearched} payments were checked for this reference. `;
  return paid === 0n ? "No payment has this reference so far. " : "";
}

/** @type {Report} */
function pending(_, standing) {
  const words = "This wallet’s payment of this invoice is still pending. Do not pay it in another way.";
  return [card("", emblem("attention", "clock"), make("p", {}, words), transfers(standing))];
}

/** @type {Report} */
function paid(invoice, standing, coverage) {
  const words = `${money(standing.paid)} went to ${payeeWords(invoice.to)}. The payment is final.`;
  const { expiresMs } = invoice.link;
  const wasSeenInTime = standing.payments.every(({ byMs = Infinity }) => expiresMs === null || byMs < expiresMs);
  const isOver = expiresMs !== null && Date.now() >= expiresMs;
  return closed(
    invoice,
    standing,
    ["paid", "check"],
    [
      note("good", strong("Paid. "), words),
      excessHint(standing, coverage),
      isOver && !wasSeenInTime
        ? hint("The link has expired. Only the shop knows whether the payment was in time.")
        : "",
    ],
  );
}

/** @type {Report} */
function late(invoice, standing, coverage) {
  const words = `${money(standing.paid)} went to ${payeeWords(invoice.to)}, but the link expired on ${deadline(invoice)}.`;
  const isUntimed = standing.payments.some(({ statedMs = null, afterMs = 0 }) => statedMs === null && afterMs === 0);
  return closed(
    invoice,
    standing,
    ["attention", "clock"],
    [
      note("warn", strong(isUntimed ? "This payment may be late. " : "Late payment. "), words),
      excessHint(standing, coverage),
      hint("Do not pay again. ", askTheShop(invoice, "to accept or refund it")),
    ],
  );
}

/** @type {Report} */
function refunded(invoice, standing) {
  const { paid, kept, returns } = standing;
  const fees = returns.some((it) => it.fee > 0n) ? ", which excludes the network’s fee" : "";
  const words = `Of ${money(paid)}, the recipient has sent back ${money(totalOf(returns))}${fees}.`;
  return closed(
    invoice,
    standing,
    ["attention", "coins"],
    [
      note("warn", strong(kept > 0n ? "Partly refunded. " : "Refunded. "), words),
      hint("Do not pay this link again. ", askTheShop(invoice, "about the order")),
    ],
  );
}

/** @type {Report} */
function expired(invoice, standing) {
  const words = `This invoice expired on ${deadline(invoice)}. `;
  const part = `The recipient has received ${money(standing.paid)} with this reference. `;
  return closed(
    invoice,
    standing,
    ["expired", "clock"],
    [
      standing.paid > 0n
        ? note("bad", words, part, askTheShop(invoice, "to accept or refund it"))
        : note("bad", words, "If you have not paid it, ask the seller for a new link."),
    ],
  );
}

/** The shop's next link may be just as unclear, so a way to pay remains. @type {Report} */
function unclear(invoice, standing) {
  const { address: to, memo } = invoice;
  const words = `The recipient has received ${money(standing.paid)} with this reference, and perhaps more that this page cannot find.`;
  return closed(
    invoice,
    standing,
    ["attention", "info"],
    [
      note("warn", strong("This invoice may be paid already. "), words),
      hint(askTheShop(invoice, "what is due")),
      more("If something is still due", linkTo(writeLink({ to, memo }), "Send it with this reference")),
    ],
  );
}

/**
 * The card of a link that offers no payment.
 * @param {Invoice} invoice @param {Standing} standing @param {Parameters<typeof emblem>} sign @param {Part[]} parts
 */
function closed({ link: { returnUrl } }, standing, sign, parts) {
  const wayOn = returnUrl
    ? make("a", { href: returnUrl.href, class: "button" }, `Return to ${returnUrl.host}`)
    : buttonLink("wallet", "Open the wallet", "wallet", true);
  return [card("", emblem(...sign), ...parts, transfers(standing), wayOn)];
}

/** @param {Standing} standing @param {Coverage} coverage */
function excessHint({ excess, returns, payments }, { areReturnsKnown }) {
  const wasJustPaid = payments.every(({ byMs = 0, afterMs = byMs }) => afterMs > 0);
  const unknown = areReturnsKnown || wasJustPaid ? "" : "Only the shop knows whether it has refunded any of it.";
  if (excess === 0n) return unknown && hint(unknown);
  const sentBack = `The recipient has sent back ${returns.length > 0 ? money(totalOf(returns)) : "nothing so far"}.`;
  return hint(
    `That is ${money(excess)} more than this link asked for. `,
    (returns.length === 0 && unknown) || sentBack,
  );
}

/** The transfers behind a report, each with a link to its certificate. @param {Standing} standing */
function transfers({ payments, returns }) {
  const rows = [
    ...payments.slice(-rowsMax).map(({ id, amount, statedMs }) => {
      const time = statedMs ? `${timeText(statedMs)}, as stated by the payer` : "";
      return listRow("", linkTo(id, `Payment from account ${id.split(":")[0]}`), time, money(amount));
    }),
    ...returns.slice(-rowsMax).map(({ id, amount }) => listRow("", linkTo(id, "Sent back"), "", `−${money(amount)}`)),
  ];
  const earlier = Math.max(0, payments.length - rowsMax) + Math.max(0, returns.length - rowsMax);
  if (earlier > 0) rows.unshift(listRow("", `${earlier} earlier`));
  return rows.length > 0 ? make("ul", { class: "list transfers" }, ...rows) : "";
}

/** @param {Invoice} invoice @param {string} what */
const askTheShop = ({ link: { returnUrl } }, what) =>
  make(
    "span",
    {},
    returnUrl ? make("a", { href: returnUrl.href }, `Ask the shop ${what}`) : `Ask the seller ${what}`,
    ".",
  );

/** @param {string} tone @param {import("../icons.js").IconName} iconName */
const emblem = (tone, iconName) => make("div", { class: `emblem ${tone}` }, icon(iconName));

/** @param {Invoice} invoice */
const deadline = ({ link }) => timeText(link.expiresMs ?? 0);
