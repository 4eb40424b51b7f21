// @ts-check
// The checkout page. It shows the invoice at once, with or without a wallet, and then waits for a payment from this
// browser or from any other device.
//
// Once its own payment is executed, the page returns to the shop. It only offers a button if another device paid, the
// shop opened it in a new window, or the wallet's phrase is not saved yet.

import { sleep } from "../../sdk/gateways.js";
import { addressOf } from "../../sdk/index.js";
import { sum } from "../../sdk/rules.js";
import { accountOf } from "../addresses.js";
import { buttonLink, card, copyButton, redraw } from "../components.js";
import { amountOf, grouped, link as linkTo, make, note } from "../dom.js";
import { icon } from "../icons.js";
import { actionRow, cluster, halves, hint, stack, strong } from "../layout.js";
import { checkMemo, isExpired, payCommand, readLink } from "../wallet/links.js";
import { backupNotice } from "../wallet/parts.js";
import { qrPicture } from "../wallet/qr.js";
import { watchPayments } from "./arrivals.js";
import { payPanel } from "./pay_panel.js";
import { receiptSender } from "./shop_window.js";
import { summary } from "./summary.js";

/**
 * A payment link whose values are validated.
 * @typedef {{ link: import("../wallet/links.js").PaymentLink, to: string, address: string, amount: bigint | null,
 *             memo: string }} Invoice
 * @typedef {import("./arrivals.js").Arrival} Arrival
 */

const returnMs = 2500;
const qrLengthMax = 2300; // the capacity of a QR code
const storageKey = "checkout";

/** The way back for a customer who has left an unpaid checkout to set up or fund the wallet. */
export function checkoutReminder() {
  const route = sessionStorage.getItem(storageKey);
  return route ? [note("", icon("receipt"), " ", linkTo(route, "Back to the checkout"))] : [];
}

/** @type {import("../page.js").View} */
export async function showCheckout(app, params, stay) {
  const link = readLink(params);
  const to = await accountOf(app.network, link.to);
  const amount = link.amount === "" ? null : amountOf(link.amount);
  if (amount === 0n) throw new RangeError("the link asks for an amount of 0; ask the seller for a new link");
  const invoice = { link, to, address: await addressOf(app.network, to), amount, memo: checkMemo(link.memo) };
  const head = summary(app, invoice, stay);
  const sendReceipt = receiptSender(app.network);
  sessionStorage.setItem(storageKey, location.hash.slice(1));

  const [result, notices] = [make("div", { class: "stack", role: "status" }), stack()];
  let [isPaid, isPaidHere] = [false, false];
  /** @param {Arrival[]} payments */
  const showPaid = (payments) => {
    isPaid = true;
    sessionStorage.removeItem(storageKey);
    for (const part of [head.unpaid, notices, others].flat()) part.remove();
    if (isPaidHere || !panel.isPaying()) panel.element.remove(); // a second payment's outcome must stay in sight
    result.replaceChildren(paidCard(invoice, payments), ...(app.wallet ? backupNotice(app.wallet) : []));
  };
  const panel = payPanel(app, invoice, stay, async (paid, sent) => {
    isPaidHere = true;
    sendReceipt(paid);
    showPaid([{ id: `${paid.request.account}:${paid.request.sequence_number}`, amount: sent }]);
    if (!link.returnUrl || window.opener || app.wallet?.keyring.unsavedPhrase) return;
    // Leaving earlier would stop the delivery of the certificate.
    const [execution] = await Promise.allSettled([paid.executed, sleep(returnMs)]);
    if (execution.status === "fulfilled" && !stay.over) location.assign(link.returnUrl);
  });
  const others = otherDevices(invoice);
  void head.unpayable.then(() => others.remove());

  watchPayments(app.client, invoice, stay, ({ earlier, recent, isReachable }) => {
    if (isPaid) return;
    const whole = recent.filter((it) => amount !== null && it.amount >= amount);
    if (whole.length > 0 && !isExpired(link, Date.now())) return showPaid(whole);
    if (amount !== null && sum([...recent, ...earlier].map((it) => it.amount)) >= amount) panel.markReceived();
    redraw(notices, [earlier, recent, isReachable], () => [
      ...(isReachable ? [] : [note("warn", "Cannot reach the validators, so a payment may not show yet.")]),
      ...arrivalNotice(invoice, [...recent, ...earlier]),
    ]);
  });
  const body = halves(head.element, stack(result, notices, panel.element, others));
  return [make("div", { class: "wallet checkout", "data-needs-keys": "" }, body)];
}

/** Only the shop knows whether these settle the invoice: they may be partial, late or refunded. @param {Invoice} invoice @param {Arrival[]} payments */
function arrivalNotice({ link }, payments) {
  if (payments.length === 0) return [];
  const total = grouped(sum(payments.map((it) => it.amount)));
  const back = link.returnUrl ? make("a", { href: link.returnUrl.href }, "Ask the shop what is due") : "";
  const actions = actionRow(linkTo(payments[0].id, "View payment"), back);
  return [note("warn", `The recipient has already received ${total} with this reference.`, actions)];
}

/** @param {Invoice} invoice @param {Arrival[]} payments */
function paidCard({ link: { returnUrl }, to }, payments) {
  const total = grouped(sum(payments.map((it) => it.amount)));
  const next = returnUrl
    ? make("a", { href: returnUrl.href, class: "button" }, `Return to ${returnUrl.host}`)
    : buttonLink("wallet", "Open the wallet", "wallet", true);
  return card(
    "",
    make("div", { class: "emblem paid" }, icon("check")),
    note(
      "good",
      strong("Paid. "),
      `${total} went to account ${to}. The payment is final. `,
      linkTo(payments[0].id, "View payment"),
    ),
    next,
  );
}

/** @param {Invoice} invoice */
function otherDevices(invoice) {
  const command = payCommand(invoice);
  return card(
    "Pay from another device",
    location.href.length <= qrLengthMax ? qrPicture(location.href, "This payment link") : "",
    hint(
      "Scan the code, or paste the link into the search box of your own wallet’s site.",
      command && " In a terminal:",
    ),
    command && make("code", { class: "key", id: "command" }, command),
    cluster(copyButton(location.href, "Copy link"), command && copyButton(command, "Copy command")),
    invoice.memo && make("p", { class: "waiting" }, "Waiting for the payment"),
  );
}
