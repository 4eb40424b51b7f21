// @ts-check
// Watches the recipient's credits for payments of an invoice. Each is verified once, against its sender's certificate.

import { listCredits } from "../../sdk/catch_up.js";
import { creditsTo, sum } from "../../sdk/rules.js";
import { fingerprint } from "../dom.js";
import { siteStorage, tabStorage } from "../storage.js";
import { isExpired } from "../wallet/links.js";
import { memoBytes } from "../wallet/payment_review.js";
import { watchAccount } from "../watch.js";
import { CreditChecks } from "./credit_checks.js";
import { distinct } from "./state.js";

/**
 * `earlier` payments preceded the first read, or arrived while the tab was hidden over the deadline. `punctual` and `late`
 * ones were seen before and after the link expired.
 * @typedef {import("./credit_checks.js").Arrival} Arrival
 * @typedef {import("./view.js").Invoice} Invoice
 * @typedef {{ earlier: Arrival[], punctual: Arrival[], late: Arrival[], isReachable: boolean }} Arrivals
 */

// The first read goes further back than later ones, so that a lagging validator cannot present an old credit as new.
const creditsKnown = 256;
const creditsWatched = 128;

// A hidden tab reads nothing.
let shownAgainMs = 0;
document.addEventListener("visibilitychange", () => (shownAgainMs = document.hidden ? shownAgainMs : Date.now()));

/** @param {Invoice} invoice */
const storageKey = ({ address, memo }) => `payments ${address} ${memo}`;

/** Keeps verified payments for this tab: after a reload, a busy shop's newer credits would hide them. @param {Invoice} invoice @param {Arrival[]} payments */
export function rememberPayments(invoice, payments) {
  if (invoice.memo !== "") tabStorage.setItem(storageKey(invoice), fingerprint(payments));
}

/** @param {Invoice} invoice */
const restKey = (invoice) => `${storageKey(invoice)} ${invoice.link.paid} ${invoice.amount}`;

/**
 * Keeps the payments that settled a link for the rest of an invoice. A later visit may not see the earlier part, such as
 * one with a mistyped memo, and could not tell these from it. @param {Invoice} invoice @param {Arrival[]} payments
 */
export function rememberRest(invoice, payments) {
  if (invoice.link.isInvoice && invoice.link.paid > 0n) siteStorage.setItem(restKey(invoice), fingerprint(payments));
}

/** @param {Invoice} invoice */
export const rememberedRest = (invoice) => arrivalsIn(siteStorage.getItem(restKey(invoice)));

/** @param {string | null} stored @returns {Arrival[]} */
const arrivalsIn = (stored) =>
  JSON.parse(stored ?? "[]").map((/** @type {any} */ { id, amount }) => ({ id, amount: BigInt(amount) }));

/**
 * The payments that this tab remembers, and the wallet's final ones, which the recipient may not have yet.
 * @param {import("../page.js").App} app @param {Invoice} invoice @returns {Promise<Arrival[]>}
 */
async function knownPayments({ wallet }, invoice) {
  const remembered = arrivalsIn(tabStorage.getItem(storageKey(invoice)));
  const own = (await wallet?.history.paymentsTo(invoice.to, memoBytes(invoice.memo)).catch(() => [])) ?? [];
  return [...remembered, ...own.filter((it) => !it.isPending).map(({ id, amount }) => ({ id, amount }))];
}

/**
 * Calls `onRead` after each read, also one that has failed.
 * @param {import("../page.js").App} app @param {Invoice} invoice @param {import("../page.js").Stay} stay
 * @param {(arrivals: Arrivals) => void} onRead
 */
export function watchPayments(app, invoice, stay, onRead) {
  const { client } = app;
  const { link, to, memo } = invoice;
  // Nothing would tell a payment without a memo from others.
  if (memo === "") return onRead({ earlier: [], punctual: [], late: [], isReachable: true });
  const checks = new CreditChecks(async ({ sender, number }) => {
    const payments = creditsTo((await client.certified(sender, number)).request, to);
    return sum(payments.filter((it) => it.memo === memoBytes(memo)).map((it) => it.amount));
  });
  const read = async () => {
    await client.meet();
    const { hints, answered } = await listCredits(client, to, checks.isFirst ? creditsKnown : creditsWatched);
    if (client.weigh(answered, Boolean) < client.network.quorum) return false;
    await checks.update(hints.filter((it) => it.backed));
    return true;
  };
  const known = knownPayments(app, invoice);
  let [punctualCount, untimedEnd, lastReadMs] = [0, 0, Date.now()];
  const update = async () => {
    const isReachable = await read().catch(() => false);
    if (!isExpired(link, Date.now())) punctualCount = untimedEnd = checks.recent.length;
    else if (!isExpired(link, lastReadMs) && isExpired(link, shownAgainMs)) untimedEnd = checks.recent.length;
    if (isReachable) lastReadMs = Date.now();
    const earlier = distinct(checks.earlier, checks.recent.slice(punctualCount, untimedEnd), await known);
    onRead({
      earlier,
      punctual: checks.recent.slice(0, punctualCount),
      late: checks.recent.slice(untimedEnd),
      isReachable,
    });
  };
  void update().then(() => watchAccount(to, stay, update));
}
