// @ts-check
// Watches the recipient's credits for payments of an invoice. Each is verified once, against its sender's certificate.

import { listCredits } from "../../sdk/catch_up.js";
import { creditsTo, sum } from "../../sdk/rules.js";
import { inBatches } from "../wallet/batches.js";
import { memoBytes } from "../wallet/payment_review.js";
import { watchAccount } from "../watch.js";

/**
 * `earlier` payments preceded the first read, and `recent` ones followed it.
 * @typedef {{ id: string, amount: bigint }} Arrival
 * @typedef {{ earlier: Arrival[], recent: Arrival[], isReachable: boolean }} Arrivals
 */

// The first read goes further back than later ones, so that a lagging validator cannot present an old credit as new.
const creditsKnown = 256;
const creditsWatched = 128;
const earlierVerified = 20;

/**
 * @param {import("../../sdk/client.js").Client} client @param {import("./view.js").Invoice} invoice
 * @param {import("../page.js").Stay} stay @param {(arrivals: Arrivals) => void} onRead
 */
export function watchPayments(client, { to, memo }, stay, onRead) {
  if (memo === "") return; // nothing would tell its payment from others
  /** @type {Arrivals} */
  const found = { earlier: [], recent: [], isReachable: true };
  const known = new Set();
  let isFirst = true;
  const read = async () => {
    await client.meet();
    const { hints, answered } = await listCredits(client, to, isFirst ? creditsKnown : creditsWatched);
    if (client.weigh(answered, Boolean) < client.network.quorum) return false;
    const fresh = hints
      .map((it) => ({ ...it, id: `${it.sender}:${it.number}` }))
      .filter((it) => it.backed && !known.has(it.id));
    const paid = await inBatches(isFirst ? fresh.slice(0, earlierVerified) : fresh, async ({ id, sender, number }) => {
      const payments = creditsTo((await client.certified(sender, number)).request, to);
      return { id, amount: sum(payments.filter((it) => it.memo === memoBytes(memo)).map((it) => it.amount)) };
    });
    (isFirst ? found.earlier : found.recent).push(...paid.filter((it) => it.amount > 0n));
    for (const { id } of fresh) known.add(id);
    isFirst = false;
    return true;
  };
  const update = async () => {
    found.isReachable = await read().catch(() => false);
    if (!stay.over) onRead(found);
  };
  void update().then(() => watchAccount(to, stay, update));
}
