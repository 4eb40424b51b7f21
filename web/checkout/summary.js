// @ts-check
// What a checkout is for: the claims of its link, set apart from what this browser has verified.

import { payeeIn } from "../../sdk/protocol/payees.js";
import { addressLink } from "../addresses.js";
import { avatar, badge, largeMoney, verified } from "../components.js";
import { facts, make, quoted } from "../dom.js";
import { timeText } from "../format.js";
import { icon } from "../icons.js";
import { cluster, hint, largeAmount } from "../layout.js";
import { nameOf } from "../wallet/contacts.js";
import { memoBytes } from "../wallet/payment_review.js";

/**
 * `show` updates the parts that follow the checkout's state.
 * @param {import("../page.js").App} app @param {import("./view.js").Invoice} invoice
 * @returns {{ element: HTMLElement, show: (state: import("./state.js").State) => void, recipientNotOpen: Promise<void> }}
 */
export function summary(app, { link, to, address, amount, memo }) {
  const { label, description, expiresMs, returnUrl } = link;
  let onNotOpen = () => {};
  /** @type {Promise<void>} */
  const recipientNotOpen = new Promise((resolve) => (onNotOpen = resolve));
  // A countdown would claim that the order is open, which only the shop knows.
  const clock = make("span", { hidden: "" }, badge("", `Link expires ${timeText(expiresMs ?? 0)}`, "clock"));
  const back = returnUrl && make("a", { href: returnUrl.href, class: "back" }, icon("back"), ` ${returnUrl.host}`);
  const show = (/** @type {import("./state.js").State} */ state) => {
    clock.hidden = state !== "open" || expiresMs === null;
    if (state !== "open" && state !== "pending") back?.remove(); // the outcome has a button in its place
  };
  const claims = make(
    "div",
    { class: "claims" },
    make("h2", {}, avatar(to, "receipt"), make("bdi", {}, label || "Payment request")),
    amount === null ? largeAmount("Any amount") : largeMoney(amount),
    description && make("bdi", {}, description),
    cluster(clock, badge("warn", "From the link, not verified", "alert")),
  );
  const state = make("span", {}, badge("", "Verifying…"));
  void recipientState(app, to, onNotOpen).then(
    (it) => state.replaceChildren(it),
    () => state.replaceChildren(badge("warn", "Could not be verified")),
  );
  /** @type {[string, Node | string][]} */
  const lines = [["To", make("span", {}, addressLink(address), " ", state)]];
  const { customer } = payeeIn(to);
  if (customer !== null) lines.push(["Customer", String(customer)]);
  if (memo) lines.push(["Reference", quoted(memoBytes(memo))]);
  const caution = hint(
    "Validators confirm the account and the payment, not who the seller is. A payment cannot be reversed.",
  );
  const element = make("section", { class: "stack" }, back ?? "", claims, facts(lines), caution);
  return { element, show, recipientNotOpen };
}

/** @param {import("../page.js").App} app @param {string} to @param {() => void} onNotOpen */
async function recipientState({ client, wallet }, to, onNotOpen) {
  const state = await client.recipient(payeeIn(to).account);
  if (!state?.owner || state.closed) {
    onNotOpen();
    return badge("bad", state?.closed ? "Closed: do not pay" : "Not open", "alert");
  }
  const name = nameOf((await wallet?.contacts()) ?? [], to);
  return verified(name ? `Your contact ${name}` : "Account exists");
}
