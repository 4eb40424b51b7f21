// @ts-check
// What a checkout is for: the claims of its link, set apart from what this browser has verified.

import { addressLink } from "../addresses.js";
import { avatar, badge, verified } from "../components.js";
import { facts, grouped, make, quoted } from "../dom.js";
import { icon } from "../icons.js";
import { cluster, hint, largeAmount } from "../layout.js";
import { nameOf } from "../wallet/contacts.js";
import { timeLeft } from "../wallet/links.js";
import { timeText } from "../wallet/parts.js";
import { memoBytes } from "../wallet/payment_review.js";

/**
 * `unpaid`: the parts that no longer apply after the payment. `unpayable` resolves once the link has expired, or its
 * recipient is known not to be open.
 * @param {import("../page.js").App} app @param {import("./view.js").Invoice} invoice @param {import("../page.js").Stay} stay
 * @returns {{ element: HTMLElement, unpaid: HTMLElement[], unpayable: Promise<void> }}
 */
export function summary(app, { link, to, address, amount, memo }, stay) {
  const { label, description, expiresMs, returnUrl } = link;
  let onUnpayable = () => {};
  /** @type {Promise<void>} */
  const unpayable = new Promise((resolve) => (onUnpayable = resolve));
  const clock = expiresMs === null ? [] : [countdown(expiresMs, stay, onUnpayable)];
  const back = returnUrl
    ? [make("a", { href: returnUrl.href, class: "back" }, icon("back"), ` ${returnUrl.host}`)]
    : [];
  const claims = make(
    "div",
    { class: "claims" },
    make("h2", {}, avatar(to, "receipt"), make("bdi", {}, label || "Payment request")),
    largeAmount(amount === null ? "Any amount" : grouped(amount)),
    description && make("bdi", {}, description),
    cluster(...clock, badge("warn", "From the link, not verified", "alert")),
  );
  const state = make("span", {}, badge("", "Verifying…"));
  void recipientState(app, to, onUnpayable).then(
    (it) => state.replaceChildren(it),
    () => state.replaceChildren(badge("warn", "Could not be verified")),
  );
  /** @type {[string, Node | string][]} */
  const lines = [["To", make("span", {}, addressLink(address), " ", state)]];
  if (memo) lines.push(["Reference", quoted(memoBytes(memo))]);
  const caution = hint(
    "Validators confirm the account and the payment, not who the seller is. A payment cannot be reversed.",
  );
  return {
    element: make("section", { class: "stack" }, ...back, claims, facts(lines), caution),
    unpaid: [...clock, ...back],
    unpayable,
  };
}

/** @param {number} expiresMs @param {import("../page.js").Stay} stay @param {() => void} onExpired */
function countdown(expiresMs, stay, onExpired) {
  const clock = make("span", { role: "timer", title: timeText(expiresMs) });
  const tick = async () => {
    const leftMs = expiresMs - Date.now();
    if (leftMs <= 0) onExpired();
    clock.replaceChildren(badge(leftMs > 0 ? "accent" : "bad", timeLeft(leftMs), "clock"));
  };
  void tick();
  void stay.every(1000, tick);
  return clock;
}

/** @param {import("../page.js").App} app @param {string} to @param {() => void} onNotOpen */
async function recipientState({ client, wallet }, to, onNotOpen) {
  const state = await client.recipient(to);
  if (!state?.owner || state.closed) {
    onNotOpen();
    return badge("bad", state?.closed ? "Closed: do not pay" : "Not open", "alert");
  }
  const name = nameOf((await wallet?.contacts()) ?? [], to);
  return verified(name ? `Your contact ${name}` : "Account exists");
}
