// @ts-check
// Watches the recipient's credits for payments of an invoice. Each is verified once, against its sender's certificate.

import { listCredits } from "../../sdk/quorum/catch_up.js";
import { payeeIn, paymentFor } from "../../sdk/protocol/payees.js";
import { creditsTo, sum } from "../../sdk/protocol/rules.js";
import { fingerprint } from "../dom.js";
import { tabStorage } from "../storage.js";
import { isExpired } from "../wallet/links.js";
import { memoBytes } from "../wallet/payment_review.js";
import { watchAccount } from "../watch.js";
import { CreditChecks } from "./credit_checks.js";

/**
 * `punctual` and `late` payments were seen before and after the link expired. `untimed` ones were seen before a reload, or
 * arrived while the tab was hidden over the deadline. `own`: this wallet's, which the recipient may not have yet.
 * @typedef {import("./credit_checks.js").Arrival} Arrival
 * @typedef {import("./view.js").Invoice} Invoice
 * @typedef {{ own: Arrival[], untimed: Arrival[], punctual: Arrival[], late: Arrival[], isReachable: boolean }} Arrivals
 */

// The first read goes further back than later ones, so that a lagging validator cannot present an old credit as new.
const creditsKnown = 256;
const creditsWatched = 128;

// A hidden tab reads nothing.
let shownAgainMs = 0;
document.addEventListener("visibilitychange", () => (shownAgainMs = document.hidden ? shownAgainMs : Date.now()));

/** @param {Invoice} invoice */
const storageKey = ({ address, amount, memo }) => `payments ${address} ${amount} ${memo}`;

/** Keeps the payments that have settled a link, for a reload of this tab. @param {Invoice} invoice @param {Arrival[]} payments */
export function rememberPayments(invoice, payments) {
  if (invoice.memo !== "") tabStorage.setItem(storageKey(invoice), fingerprint(payments));
}

/** @param {Invoice} invoice @returns {Arrival[]} */
function rememberedPayments(invoice) {
  /** @type {{ id: string, amount: string }[]} */
  const stored = JSON.parse(tabStorage.getItem(storageKey(invoice)) ?? "[]");
  return stored.map(({ id, amount }) => ({ id, amount: BigInt(amount) }));
}

/** The wallet's final payment with the link's reference. @param {import("../page.js").App} app @param {Invoice} invoice */
async function ownPayments({ wallet }, { link, to, amount, memo }) {
  if (!link.isInvoice || amount === null) return [];
  const own = await wallet?.history.invoicePayment({ to, amount, memo }).catch(() => null);
  return own && !own.isPending ? [{ id: own.id, amount }] : [];
}

/**
 * Calls `onRead` after each read, also one that has failed.
 * @param {import("../page.js").App} app @param {Invoice} invoice @param {import("../page.js").Stay} stay
 * @param {(arrivals: Arrivals) => void} onRead
 */
export function watchPayments(app, invoice, stay, onRead) {
  const { client } = app;
  const { link, memo } = invoice;
  const payee = payeeIn(invoice.to);
  const [to, field] = [payee.account, paymentFor(payee, 0n, memoBytes(memo)).memo];
  // Nothing would tell a payment without a memo from others.
  if (memo === "") return onRead({ own: [], untimed: [], punctual: [], late: [], isReachable: true });
  const checks = new CreditChecks(async ({ sender, number }) => {
    const payments = creditsTo((await client.certified(sender, number)).request, to);
    return sum(payments.filter((it) => it.memo === field).map((it) => it.amount));
  });
  const read = async () => {
    await client.meet();
    const { hints, answered } = await listCredits(client, to, checks.isFirst ? creditsKnown : creditsWatched);
    if (client.weigh(answered, Boolean) < client.network.quorum) return false;
    await checks.update(hints.filter((it) => it.backed));
    return true;
  };
  const [own, remembered] = [ownPayments(app, invoice), rememberedPayments(invoice)];
  let [punctualCount, untimedEnd, lastReadMs] = [0, 0, Date.now()];
  const update = async () => {
    const isReachable = await read().catch(() => false);
    if (!isExpired(link, Date.now())) punctualCount = untimedEnd = checks.recent.length;
    else if (!isExpired(link, lastReadMs) && isExpired(link, shownAgainMs)) untimedEnd = checks.recent.length;
    if (isReachable) lastReadMs = Date.now();
    onRead({
      own: await own,
      untimed: [...remembered, ...checks.recent.slice(punctualCount, untimedEnd)],
      punctual: checks.recent.slice(0, punctualCount),
      late: checks.recent.slice(untimedEnd),
      isReachable,
    });
  };
  void update().then(() => watchAccount(to, stay, update));
}
