// @ts-check
// The checkout page. It shows the invoice at once, with or without a wallet. While the invoice is open (state.js), it
// offers a payment from this browser or from any other device.
//
// Once its own payment is executed, the page returns to the shop. It only offers a button if another device paid, the
// shop opened it in a new window, or the wallet's phrase is not saved yet.

import { sleep } from "../../sdk/quorum/gateways.js";
import { payeeAddress, payeeOf } from "../addresses.js";
import { redraw } from "../components.js";
import { link as linkTo, make, note } from "../dom.js";
import { icon } from "../icons.js";
import { halves, stack } from "../layout.js";
import { tabStorage } from "../storage.js";
import { checkMemo, isExpired, readLink } from "../wallet/links.js";
import { backupNotice } from "../wallet/parts.js";
import { rememberPayments, watchPayments } from "./arrivals.js";
import { otherDevices } from "./other_devices.js";
import { arrivalNotice, expiredCard, paidCard, shopHint } from "./outcomes.js";
import { payPanel } from "./pay_panel.js";
import { receiptSender } from "./shop_window.js";
import { distinct, stateOf } from "./state.js";
import { summary } from "./summary.js";

/**
 * A payment link whose values are validated. `to` is a payee (addresses.js).
 * @typedef {{ link: import("../wallet/links.js").PaymentLink, to: string, address: string, amount: bigint | null,
 *             memo: string }} Invoice
 */

const returnMs = 2500;
const tickMs = 1000;
const storageKey = "checkout";

/** The way back for a customer who has left an open checkout to set up or fund the wallet. */
export function checkoutReminder() {
  const route = tabStorage.getItem(storageKey);
  return route ? [note("", icon("receipt"), " ", linkTo(route, "Back to the checkout"))] : [];
}

/** @param {{ id: string }} network @param {URLSearchParams} params @returns {Promise<Invoice>} */
async function invoiceOf(network, params) {
  const link = readLink(params);
  const to = await payeeOf(network, link.to);
  if (link.amount === 0n) throw new RangeError("the link asks for an amount of 0; ask the seller for a new link");
  return { link, to, address: await payeeAddress(network, to), amount: link.amount, memo: checkMemo(link.memo, to) };
}

/** @type {import("../page.js").View} */
export async function showCheckout(app, params, stay) {
  const invoice = await invoiceOf(app.network, params);
  const { link } = invoice;
  const head = summary(app, invoice);
  const sendReceipt = receiptSender(app.network);
  tabStorage.setItem(storageKey, location.hash.slice(1));

  const result = make("div", { class: "stack", role: "status" }, make("p", { class: "busy" }, "Checking the invoice…"));
  const [notices, offers] = [stack(), stack()];
  const others = otherDevices(invoice);
  void head.recipientNotOpen.then(() => (others.hidden = true));
  /** @type {import("./arrivals.js").Arrivals} */
  let seen = { own: [], untimed: [], punctual: [], late: [], isReachable: true };
  /** @type {import("./state.js").Arrival[]} */
  let paidHere = [];
  /** @type {ReturnType<typeof payPanel> | undefined} */
  let panel;
  let isKnown = !link.isInvoice; // an invoice may be paid already

  const show = () => {
    if (!isKnown || stay.over) return;
    const own = distinct(paidHere, seen.own);
    const state = stateOf(link, { ...seen, own }, Date.now());
    const payments = distinct(own, seen.late, seen.punctual, seen.untimed);
    head.show(state);
    if (state === "open" && !panel) offers.append((panel = payPanel(app, invoice, stay, onPaid)).element, others);
    if (state !== "open") {
      tabStorage.removeItem(storageKey);
      others.remove();
      panel?.withdraw();
    }
    redraw(result, [state, state === "paid" && payments], () => {
      if (state !== "paid") return state === "expired" ? [expiredCard(invoice)] : [];
      rememberPayments(invoice, payments);
      const mayBeLate = isExpired(link, Date.now()) && paidHere.length === 0 && seen.punctual.length === 0;
      return [paidCard(invoice, payments, mayBeLate), ...(app.wallet ? backupNotice(app.wallet) : [])];
    });
    redraw(notices, [state, payments, seen.isReachable], () => {
      if (state === "paid") return [];
      const outage = note("warn", "Cannot reach the validators, so a payment may not show yet.");
      return [...(seen.isReachable ? [] : [outage]), ...arrivalNotice(invoice, payments), ...shopHint(invoice)];
    });
  };

  /** @type {import("./pay_panel.js").OnPaid} */
  const onPaid = async (paid, amount) => {
    paidHere = [{ id: `${paid.request.account}:${paid.request.sequence_number}`, amount }];
    sendReceipt(paid);
    offers.remove();
    show();
    if (!link.returnUrl || window.opener || app.wallet?.keyring.unsavedPhrase) return;
    // Leaving earlier would stop the delivery of the certificate.
    const [execution] = await Promise.allSettled([paid.executed, sleep(returnMs)]);
    if (execution.status === "fulfilled" && !stay.over) location.assign(link.returnUrl);
  };

  show();
  watchPayments(app, invoice, stay, (arrivals) => {
    [seen, isKnown] = [arrivals, true];
    show();
  });
  void stay.every(tickMs, async () => show());
  const body = halves(head.element, stack(result, notices, offers));
  return [make("div", { class: "wallet checkout", "data-needs-keys": "" }, body)];
}
