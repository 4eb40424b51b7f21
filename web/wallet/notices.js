// @ts-check
// Shows the journal (journal.js). Each record has a notice above every view, unless the part of the page in which the user
// has started it is still there, and shows it.

import { memoOf } from "../../sdk/protocol/memos.js";
import { sleep } from "../../sdk/quorum/gateways.js";
import { redraw } from "../components.js";
import { link, make, place, quietButton, remarks, sentence, showAgain, slowMs } from "../dom.js";
import { icon } from "../icons.js";
import { actionRow, strong } from "../layout.js";
import { isOpen } from "./journal.js";

/**
 * @typedef {import("./journal.js").Payment} Payment
 * @typedef {import("./wallet.js").Wallet} Wallet
 */

const readingMs = 1500;

export const equalWords = "An equal payment was made from another device or tab.";

/** @type {Map<string, Element>} by the ID of the record that the element shows */
const shownBy = new Map();

/** @param {Element} [element] */
const isInSight = (element) => !!element?.isConnected && !element.closest("[hidden], details:not([open])");

/** Keeps the notices above the views up to date, until the tab is closed. @param {Wallet} wallet */
export function showNotices(wallet) {
  const box = make("aside", { id: "payments", "aria-label": "Your payments", "aria-live": "polite" });
  place("main").before(box);
  /** @type {Payment[]} */
  let payments = [];
  const draw = () => {
    const due = payments.filter((it) => !isInSight(shownBy.get(it.id)));
    const states = due.map((it) => [it.id, isOpen(it) || it.status, it.equal]);
    redraw(box, states, () => due.toReversed().map((it) => notice(wallet, it)));
  };
  wallet.payments.watch((now) => {
    payments = now;
    draw();
  });
  new MutationObserver(() => {
    for (const [id, element] of shownBy) if (!element.isConnected) shownBy.delete(id);
    draw();
  }).observe(place("main"), { childList: true, subtree: true, attributeFilter: ["hidden", "open"] });
}

/**
 * Waits for a payment whose outcome the caller shows in `element`. If it is slow, its notice replaces "Working…" there. Only
 * a prompt outcome counts as seen: the user may have stopped looking at a slow one.
 * @template T @param {Wallet} wallet @param {import("./journal.js").Intent} intent @param {Element} element
 * @param {() => Promise<T>} sign @returns {Promise<T>}
 */
export async function attend(wallet, intent, element, sign) {
  shownBy.set(intent.id, element);
  /** @type {HTMLElement | undefined} */
  let pending;
  const timer = setTimeout(() => {
    pending = notice(wallet, { ...intent, status: "pending" });
    (element.querySelector(".busy") ?? element).after(pending);
    shownBy.set(intent.id, pending);
    pending.scrollIntoView({ block: "nearest" });
  }, slowMs);
  let needsReads = false; // a payment's outcome and a failure are shown at once; any other view must first read the ledger
  try {
    const done = await sign();
    needsReads = !intent.pays;
    return done;
  } finally {
    clearTimeout(timer);
    pending?.remove();
    const isShown = () => !needsReads || !document.querySelector("main[aria-busy=true], main :is(.busy, .note.bad)");
    const isPrompt = !pending && element.isConnected && !document.hidden;
    if (isPrompt) void wallet.payments.acknowledge(intent.id, sleep(readingMs).then(isShown));
    if (needsReads) shownBy.delete(intent.id);
    else shownBy.set(intent.id, element);
  }
}

/** @param {Wallet} wallet @param {Payment} payment @returns {HTMLElement} */
function notice(wallet, payment) {
  const { id, words, pays } = payment;
  const [tone, iconName, heading, detail, next] = wordingOf(payment);
  const memo = remarks({ memo: memoOf({ memoText: pays?.memo }) }).flatMap((it) => [", ", it]);
  const dismiss = isOpen(payment) ? "" : quietButton("Dismiss", () => wallet.payments.acknowledge(id));
  if (next) next.addEventListener("click", () => next.href === location.href && showAgain());
  return make(
    "div",
    { class: `notice ${tone}`, "data-id": id },
    icon(iconName),
    make("p", {}, strong(`${heading}: `), words, ...memo, ". ", make("span", {}, detail)),
    next || dismiss ? actionRow(next, dismiss) : "",
  );
}

/**
 * The tone, icon, heading and explanation of a notice, and its link.
 * @param {Payment} payment @returns {[string, import("../icons.js").IconName, string, string, HTMLAnchorElement | ""]}
 */
function wordingOf({ status, pays, route, advice, why = "", result, equal }) {
  if (status === "done") {
    const operation = `${result?.request.account}:${result?.request.sequence_number}`;
    return ["good", "check", pays ? "Paid" : "Done", "It is final.", link(pays ? operation : route, "View")];
  }
  if (status === "stalled") return ["warn", "alert", "Not finished", sentence(why), link(route, "Review the order")];
  if (status === "failed" && equal)
    return ["warn", "alert", "Not sent from here", equalWords, link(equal, "View that payment")];
  if (status === "failed")
    return [
      "bad",
      "alert",
      pays ? "Not sent" : "Not done",
      sentence(why),
      link(route, pays ? "Send again" : "Try again"),
    ];
  const patience = `The wallet keeps trying, so do not ${pays ? "send" : "start"} it again.`;
  return ["warn", "clock", "Pending", advice ?? patience, pays ? "" : link(route, "View")];
}
