// @ts-check
// The confirmation before the wallet signs. The user agrees to exactly what a review shows: if the fee or another fact
// has changed by the time of signing, nothing is sent and the review is shown again.

import { sleep } from "../../sdk/quorum/gateways.js";
import { FeeTooHigh } from "../../sdk/index.js";
import { ask, errorNote, form, note, sentence } from "../dom.js";
import { stack, strong } from "../layout.js";
import { Repeated } from "./journal.js";
import { attend, equalWords } from "./notices.js";
import { Failed } from "./payments.js";

/**
 * `label` is the button's. `sign` makes the `intent`. `done` gets the final request. `refresh` renews the quote that the
 * review holds.
 * @typedef {{ parts: (Node | string)[], label: string, intent: import("./journal.js").Intent, sign: () => Promise<Signed>,
 *             refresh?: () => Promise<unknown>, done: (request: any, signed: Signed) => import("../dom.js").Outcome }} Review
 * @typedef {import("./wallet.js").Signed} Signed
 * @typedef {import("./wallet.js").Wallet} Wallet
 */

const refreshMs = 6000; // a quote lasts 10 s
const refreshesMax = 20;

/** A fact that the review showed no longer holds. */
export class Outdated extends Error {}

/** A form whose button signs nothing. @param {Node[]} fields @param {Parameters<typeof form>[2]} action */
export const reviewForm = (fields, action) =>
  form(fields, "Review", action, "Not sent yet. The review is waiting for the validators…");

/** @param {Wallet} wallet @param {() => Promise<Review>} review checks the operation and describes it */
export async function confirmation(wallet, review, { scrolls = true } = {}) {
  const box = stack();
  const doubles = wallet.payments.doubles();

  /** @param {Node[]} notices */
  const show = async (notices) => {
    const reviewed = await review();
    const { intent } = reviewed;
    await wallet.payments.findEquals(intent);
    const earlier = await doubles(intent);
    const known = (intent.known = earlier.map((it) => it.id));
    const shown = withRepetition(reviewed, earlier[0]);
    let isSigned = false;
    const sign = async () => {
      if ((await doubles(intent)).some((it) => !known.includes(it.id))) throw new Repeated();
      return shown.sign();
    };
    const action = () => {
      isSigned = true;
      return attend(wallet, intent, box, sign).then((signed) => shown.done(signed.request, signed), recover);
    };
    void keepFresh(shown, () => box.isConnected && !isSigned);
    box.replaceChildren(ask([...notices, ...shown.parts], shown.label, action));
    if (scrolls) requestAnimationFrame(() => box.scrollIntoView({ block: "nearest" }));
  };

  /** @param {Error} error @returns {Promise<Node[]>} */
  const recover = async (error) => {
    const { cause } = error instanceof Failed ? error : { cause: error };
    const what = changeOf(cause);
    if (!what) throw new Error(`${sentence(error.message)} Nothing was sent`);
    const notice = note("bad", `${what} Nothing was sent.`);
    return show([notice]).then(
      () => [],
      (error) => [notice, errorNote(error)],
    );
  };

  await show([]);
  return box;
}

/** What has changed since the review; "" for any other cause of a failure. @param {unknown} cause */
function changeOf(cause) {
  if (cause instanceof FeeTooHigh) return "The fee has changed.";
  if (cause instanceof Repeated) return "This would have been a repetition.";
  return cause instanceof Outdated ? sentence(cause.message) : "";
}

/** Marks a review that repeats a payment. @param {Review} review @param {import("./journal.js").Payment} [earlier] @returns {Review} */
function withRepetition(review, earlier) {
  if (!earlier) return review;
  const { intent, parts } = review;
  const own = earlier.status === "done" ? "The earlier one is final." : "The earlier one may still be made.";
  const state = earlier.equal ? equalWords : own;
  const warning = note("bad", strong(`You have already ${intent.pays ? "sent this payment" : "done this"}. `), state);
  return { ...review, parts: [...parts, warning], label: intent.pays ? "Pay a second time" : "Do it a second time" };
}

/** Renews a review's quote for a bounded time. @param {Review} review @param {() => boolean} isOpen */
async function keepFresh({ refresh }, isOpen) {
  for (let i = 0; refresh && i < refreshesMax; ++i) {
    await sleep(refreshMs);
    if (!isOpen()) return;
    if (!document.hidden) await refresh().catch(() => {}); // signing then reads again, and reports the error
  }
}
