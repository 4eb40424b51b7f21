// @ts-check
// What the checkout reports: that it is paid or has expired, and payments that do not settle it.

import { payeeWords } from "../addresses.js";
import { buttonLink, card } from "../components.js";
import { link as linkTo, make, note } from "../dom.js";
import { timeText } from "../format.js";
import { icon } from "../icons.js";
import { actionRow, hint, strong } from "../layout.js";
import { money } from "../money.js";
import { totalOf } from "./state.js";

/**
 * @typedef {import("./view.js").Invoice} Invoice
 * @typedef {import("./credit_checks.js").Arrival} Arrival
 */

/** @param {Invoice} invoice @param {Arrival[]} payments @param {boolean} mayBeLate */
export function paidCard(invoice, payments, mayBeLate) {
  const { link, amount } = invoice;
  const words = `${money(totalOf(payments))} went to ${payeeWords(invoice.to)}. The payment is final. `;
  const excess = link.isInvoice && amount ? totalOf(payments) - amount : 0n;
  const advice = "more than this link asked for. Only the shop knows what it has sent back.";
  return card(
    "",
    make("div", { class: "emblem paid" }, icon("check")),
    note("good", strong("Paid. "), words, linkTo(payments[0].id, "View payment")),
    excess > 0n ? hint(`That is ${money(excess)} ${advice}`) : "",
    mayBeLate ? hint("The invoice’s deadline has passed. Only the shop knows whether the payment was in time.") : "",
    wayOn(invoice),
  );
}

/** @param {Invoice} invoice */
export function expiredCard(invoice) {
  const words = `This invoice expired on ${timeText(invoice.link.expiresMs ?? 0)}. `;
  return card(
    "",
    make("div", { class: "emblem expired" }, icon("clock")),
    note("bad", words, "If you have not paid it, ask the seller for a new link."),
    wayOn(invoice),
  );
}

/** Only the recipient knows what these payments mean: they may be partial, late, or another person's. @param {Invoice} invoice @param {Arrival[]} payments */
export function arrivalNotice({ link }, payments) {
  if (payments.length === 0) return [];
  const words = `The recipient has just received ${money(totalOf(payments))} with this reference.`;
  const view = linkTo(payments[0].id, "View payment");
  return [
    link.isInvoice
      ? note("warn", words, actionRow(view))
      : note("", words, " Other people may use the same link.", actionRow(view)),
  ];
}

/** The page cannot know of an earlier payment from elsewhere, a refund or a cancellation. @param {Invoice} invoice */
export function shopHint({ link: { isInvoice, returnUrl } }) {
  const ask = returnUrl
    ? make("a", { href: returnUrl.href }, "Ask the shop what is due")
    : "Ask the seller what is due";
  return isInvoice ? [hint("Paid from another wallet already? ", ask, ".")] : [];
}

/** @param {Invoice} invoice */
const wayOn = ({ link: { returnUrl } }) =>
  returnUrl
    ? make("a", { href: returnUrl.href, class: "button" }, `Return to ${returnUrl.host}`)
    : buttonLink("wallet", "Open the wallet", "wallet", true);
