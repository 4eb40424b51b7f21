// @ts-check
// Watches the recipient's credits for payments of an invoice. Each is verified once, against its sender's certificate.

import { listCredits } from "../../sdk/catch_up.js";
import { creditsTo, sum } from "../../sdk/rules.js";
import { memoBytes } from "../wallet/payment_review.js";
import { watchAccount } from "../watch.js";
import { CreditChecks } from "./credit_checks.js";

/**
 * @typedef {import("./credit_checks.js").Arrival} Arrival
 * @typedef {{ earlier: Arrival[], recent: Arrival[], isReachable: boolean }} Arrivals
 */

// The first read goes further back than later ones, so that a lagging validator cannot present an old credit as new.
const creditsKnown = 256;
const creditsWatched = 128;

/**
 * @param {import("../../sdk/client.js").Client} client @param {import("./view.js").Invoice} invoice
 * @param {import("../page.js").Stay} stay @param {(arrivals: Arrivals) => void} onRead
 */
export function watchPayments(client, { to, memo }, stay, onRead) {
  if (memo === "") return; // nothing would tell its payment from others
  const checks = new CreditChecks(async ({ sender, number }) => {
    const payments = creditsTo((await client.certified(sender, number)).request, to);
    return sum(payments.filter((it) => it.memo === memoBytes(memo)).map((it) => it.amount));
  });
  /** @type {Arrivals} */
  const found = { earlier: checks.earlier, recent: checks.recent, isReachable: true };
  const read = async () => {
    await client.meet();
    const { hints, answered } = await listCredits(client, to, checks.isFirst ? creditsKnown : creditsWatched);
    if (client.weigh(answered, Boolean) < client.network.quorum) return false;
    await checks.update(hints.filter((it) => it.backed));
    return true;
  };
  const update = async () => {
    found.isReachable = await read().catch(() => false);
    if (!stay.over) onRead(found);
  };
  void update().then(() => watchAccount(to, stay, update));
}
