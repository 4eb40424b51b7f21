// @ts-check
// The checkout page. It shows the invoice at once, with or without a wallet. While the invoice is open (state.js), it
// offers to pay what is due, from this browser or from any other device.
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
import { EvidenceWatch } from "./evidence.js";
import { otherDevices } from "./other_devices.js";
import { limits, outcome } from "./outcomes.js";
import { payPanel } from "./pay_panel.js";
import { receiptSender } from "./shop_window.js";
import { standingOf } from "./state.js";
import { summary } from "./summary.js";

/**
 * A payment link whose values are validated. `to` is a payee (addresses.js). `paidBefore`: what the invoice had received
 * when the shop made this link for the rest.
 * @typedef {{ link: import("../wallet/links.js").PaymentLink, to: string, address: string, amount: bigint | null,
 *             memo: string, paidBefore: bigint }} Invoice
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
  const [address, memo] = [await payeeAddress(network, to), checkMemo(link.memo, to)];
  const paidBefore = BigInt(/^[0-9]{1,39}$/.exec(params.get("paid") ?? "")?.[0] ?? 0);
  return { link, to, address, amount: link.amount, memo, paidBefore };
}

/** @type {import("../page.js").View} */
export async function showCheckout(app, params, stay) {
  const invoice = await invoiceOf(app.network, params);
  const { link } = invoice;
  const head = summary(app, invoice);
  const sendReceipt = receiptSender(app.network);
  tabStorage.setItem(storageKey, location.hash.slice(1));

  const result = make("div", { class: "stack", role: "status" }, make("p", { class: "busy" }, "Checking the invoice…"));
  const [here, footnote, elsewhere] = [stack(), stack(), stack()];
  void head.recipientNotOpen.then(() => (elsewhere.hidden = true));
  /** @type {import("./pay_panel.js").Panel | undefined} */
  let panel;

  const show = () => {
    if (!watch.isKnown || stay.over) return;
    const { evidence } = watch;
    const standing = standingOf(invoice, evidence, Date.now());
    const { state, due } = standing;
    head.show(state);
    if (state === "open") {
      panel ??= payPanel(app, { ...invoice, amount: due }, stay, onPaid);
      if (!here.contains(panel.element)) here.replaceChildren(panel.element);
    }
    panel?.follow(standing);
    redraw(footnote, [standing, evidence.searched], () => limits(invoice, standing, evidence));
    redraw(elsewhere, [state, due], () => (state === "open" ? [otherDevices(invoice, due)] : []));
    if (state !== "open" && state !== "pending") tabStorage.removeItem(storageKey);
    const isQuiet = state === "pending" && here.hasChildNodes(); // the panel reports its own payment
    redraw(result, [standing, evidence, isQuiet, isExpired(link, Date.now())], () => [
      ...(isQuiet ? [] : outcome(invoice, standing, evidence)),
      ...(standing.paid > 0n && state !== "open" && app.wallet ? backupNotice(app.wallet) : []),
    ]);
  };
  const watch = new EvidenceWatch(app, invoice, show);

  /** @type {import("./pay_panel.js").OnPaid} */
  const onPaid = async (paid, amount) => {
    watch.addOwn(paid.request, amount);
    sendReceipt(paid);
    here.remove();
    show();
    if (!link.returnUrl || window.opener || app.wallet?.keyring.unsavedPhrase) return;
    // Leaving earlier would stop the delivery of the certificate.
    const [execution] = await Promise.allSettled([paid.executed, sleep(returnMs)]);
    if (execution.status === "fulfilled" && !stay.over) location.assign(link.returnUrl);
  };

  void watch.start(stay);
  void stay.every(tickMs, async () => show());
  const body = halves(head.element, stack(result, here, footnote, elsewhere));
  return [make("div", { class: "wallet checkout", "data-needs-keys": "" }, body)];
}
