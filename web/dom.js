// @ts-check
// What all views are made of. Texts of others stay text: nothing here takes HTML.

import { readPayment, textOfMemo, withoutTag } from "../sdk/index.js";
import { currency, money } from "./money.js";
import { withoutHidden } from "./plain_text.js";

/**
 * What comes of an action: what to show for it, or the address of the view that it leads to; "": the same one anew.
 * @typedef {(Node | string)[] | string} Outcome
 */

/** After this time, the page says what it is waiting for. */
export const slowMs = 3000;

/** @param {string} name @param {Record<string, string>} attributes @param {...(Node | string)} children @returns {any} */
export function make(name, attributes, ...children) {
  const element = document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, value);
  element.append(...(name === "p" || name === "strong" ? children.flatMap(withWholeAmounts) : children));
  return element;
}

/** Keeps each amount in a text on one line with its currency code. @param {Node | string} part @returns {(Node | string)[]} */
function withWholeAmounts(part) {
  if (typeof part !== "string" || !currency) return [part];
  const pieces = part.split(new RegExp(`(?<![\\d,.])(\\d[\\d,.]{0,20} ${currency.code})`));
  return pieces.map((it, i) => (i % 2 ? make("data", { value: it }, it) : it));
}

export const place = (/** @type {string} */ id) => /** @type {HTMLElement} */ (document.getElementById(id));
/** The absolute URL of a path or a "#route" of this site, which may be below a proxy's sub-path. @param {string} path */
export const siteUrl = (path) => new URL(path, new URL(".", location.href)).href;
export const link = (/** @type {string} */ wanted, text = wanted) => make("a", { href: `#${wanted}` }, text);
/** @param {string} kind "good", "bad" or "" @param {...(Node | string)} parts */
export const note = (kind, ...parts) =>
  make("p", { class: `note ${kind}`, ...(kind === "bad" ? { role: "alert" } : {}) }, ...parts);
/** @param {any} error */
export const errorNote = (error) => note("bad", sentence(error.message));
/** @param {...(Node | string)} parts */
export const text = (...parts) => make("p", {}, ...parts);
export const title = (/** @type {string} */ text) => make("h2", {}, text);

/** A secondary button. @param {string} label @param {() => unknown} action */
export function quietButton(label, action) {
  const button = make("button", { type: "button", class: "quiet" }, label);
  button.addEventListener("click", action);
  return button;
}

/** @param {string[]} titles those with ">" are numbers @param {(Node | string)[][]} lines @param {string} [label] */
export function table(titles, lines, label = titles.join(", ").replaceAll(">", "")) {
  const kind = (/** @type {number} */ i) => ({ class: titles[i].startsWith(">") ? "number" : "" });
  const name = (/** @type {string} */ text) => text.replace(">", "") || make("span", { class: "sr-only" }, "Actions");
  const head = make("tr", {}, ...titles.map((text, i) => make("th", { scope: "col", ...kind(i) }, name(text))));
  const rows = lines.map((line) =>
    make(
      "tr",
      {},
      ...line.map((cell, i) => make("td", { ...kind(i), "data-label": titles[i].replace(">", "") }, cell)),
    ),
  );
  const whole = make("table", {}, make("thead", {}, head), make("tbody", {}, ...rows));
  return make("div", { class: "scroll", tabindex: "0", role: "group", "aria-label": label }, whole);
}

/** Terms and what they are. @param {[string, Node | string][]} lines */
export const facts = (lines) =>
  make("dl", {}, ...lines.flatMap(([term, what]) => [make("dt", {}, term), make("dd", {}, what)]));

/** More that few people need. @param {string} summary @param {...(Node | string)} parts */
export const more = (summary, ...parts) => make("details", {}, make("summary", {}, summary), ...parts);

/** @param {string} label @param {Node} control @param {Node | string} [hint] */
export const labelled = (label, control, hint = "") =>
  make("label", {}, make("span", {}, label), control, ...(hint ? [make("small", {}, hint)] : []));

/**
 * @param {string} label @param {Record<string, string>} attributes of the input; `name` is what its form calls it
 * @param {Node | string} [hint]
 */
export const field = (label, attributes, hint) =>
  labelled(label, make("input", { autocomplete: "off", ...attributes }), hint);

/**
 * @template T @param {string} label @param {string} name @param {T[]} values
 * @param {(value: T, i: number) => string} textOf
 */
export function choice(label, name, values, textOf, chosen = "") {
  const all = values.map((it, i) =>
    make("option", { value: `${it}`, ...(`${it}` === chosen ? { selected: "" } : {}) }, textOf(it, i)),
  );
  return labelled(label, make("select", { name }, ...all));
}
/** @param {string} label @param {string} name @param {string[]} accounts @param {string} [chosen] */
export const accountChoice = (label, name, accounts, chosen) =>
  choice(label, name, accounts, (it) => `account ${it}`, chosen);

/** Equal for equal data, so that a view is redrawn only when its data have changed. @param {unknown} data */
export const fingerprint = (data) =>
  JSON.stringify(data, (_, value) => (typeof value === "bigint" ? String(value) : value));

/** The view as it is now, from the beginning. */
export const showAgain = () => void dispatchEvent(new Event("hashchange"));

/** What takes longer, or may fail, comes when it is there. @param {Promise<Node[]>} parts */
export function later(parts) {
  const box = make("div", {});
  parts.then(
    (nodes) => box.replaceChildren(...nodes),
    (error) => box.replaceChildren(errorNote(error)),
  );
  return box;
}

/**
 * Does it, and shows below what came of it, or what went wrong.
 * @param {HTMLElement} below @param {HTMLButtonElement} button @param {() => Promise<Outcome>} action
 * @param {string} [slowText] replaces "Working…" after a while
 */
async function run(below, button, action, slowText) {
  const busy = make("p", { class: "busy" }, "Working…");
  below.replaceChildren(busy);
  if (document.activeElement === button) below.focus({ preventScroll: true }); // a disabled button loses the focus
  button.disabled = true;
  if (slowText) setTimeout(() => (busy.textContent = slowText), slowMs);
  const outcome = await action().catch((error) => [errorNote(error)]);
  button.disabled = false;
  below.replaceChildren(...(typeof outcome === "string" ? [] : outcome));
  if (typeof outcome !== "string" || !below.isConnected) return; // or people have gone elsewhere meanwhile
  if (outcome === "") showAgain();
  else location.hash = outcome;
}
/** As people begin and end one. */
export const sentence = (/** @type {string} */ text) =>
  text.charAt(0).toUpperCase() + text.slice(1) + (/[.!?]$/.test(text) ? "" : ".");

/**
 * Fields with a button.
 * @param {Node[]} fields @param {string} label @param {(values: Record<string, string>) => Promise<Outcome>} action
 * @param {string} [slowText] shown while the action is slow
 */
export function form(fields, label, action, slowText) {
  const below = make("div", { role: "status", tabindex: "-1" });
  const button = make("button", {}, label);
  const element = make("form", {}, ...fields, button);
  // What stands below was about something else. But nobody may lose sight of what is being done.
  const isBusy = () => below.querySelector(".busy") !== null;
  let edits = 0;
  element.addEventListener("input", () => {
    ++edits;
    if (!isBusy()) below.replaceChildren();
  });
  element.addEventListener("submit", (/** @type {Event} */ event) => {
    event.preventDefault();
    if (isBusy()) return below.focus();
    const values = /** @type {Record<string, string>} */ (Object.fromEntries(new FormData(element).entries()));
    const before = edits;
    const submit = async () => {
      const outcome = await action(values);
      const isOld = edits !== before && typeof outcome !== "string";
      return isOld ? [note("", "The form has changed. Please submit it again.")] : outcome;
    };
    void run(below, button, submit, slowText);
  });
  return make("div", {}, element, below);
}

/**
 * A description of an action, and the button that runs it. The outcome replaces both, so that the action runs once.
 * @param {(Node | string)[]} parts @param {string} label @param {() => Promise<Outcome>} action
 */
export function ask(parts, label, action) {
  const below = make("div", { role: "status", tabindex: "-1" });
  const button = make("button", { type: "button" }, label);
  const box = make("div", { class: "ask" }, ...parts, button, below);
  button.addEventListener("click", () =>
    run(below, button, async () => {
      const outcome = await action();
      if (typeof outcome === "string") return outcome;
      box.replaceChildren(...outcome);
      return [];
    }),
  );
  return box;
}

// ---- texts

/** "2, 3 and 4" @param {string[]} names */
export const listOf = (names) =>
  [names.slice(0, -1).join(", "), names[names.length - 1]].filter((it) => it).join(" and ");

/** A count. For an amount, see money.js. */
export const grouped = (/** @type {bigint | number} */ value) => value.toLocaleString("en");

/** Pasted text without surrounding or zero-width spaces, and with plain spaces inside. @param {string} text */
export const cleanText = (text) =>
  text
    .replace(/[\u200b\u200e\u200f\u202a-\u202e\u2060\u2066-\u2069\ufeff]/g, "")
    .replace(/\p{Zs}/gu, " ")
    .trim();

/** A memo: as text if it is one. @param {string} hex */
export function memoText(hex) {
  const text = textOfMemo(hex)?.replace(/^\ufeff/, "");
  return text === undefined || withoutHidden(text) !== text ? `0x${hex}` : text;
}
/** Apart from what stands around it, whatever it says and in whatever direction. @param {string} hex */
export const quoted = (hex) => make("bdi", { class: "memo" }, `“${memoText(hex).replace(/[“”\\]/g, "\\$&")}”`);

/** A payment's customer and memo, as far as it has them. @param {{ customer?: bigint | null, memo: string }} payment */
export const remarks = ({ customer = null, memo }) => [
  ...(customer === null ? [] : [`for customer ${customer}`]),
  ...(memo ? [quoted(memo)] : []),
];

/** What a request does, in words and links. @param {any} request @returns {(Node | string)[]} */
export function describe({ account, operation }) {
  const [kind] = Object.keys(operation);
  const it = operation[kind];
  if (kind === "Transfer") {
    return withoutTag(it.payments, account).flatMap((/** @type {any} */ payment, /** @type {number} */ i) => [
      i > 0 ? ", " : "pays ",
      money(payment.amount),
      " to ",
      payment.recipient.Account ? link(payment.recipient.Account.uid) : "the burn address",
      ...remarks(readPayment(payment)).flatMap((remark) => [", ", remark]),
    ]);
  }
  if (kind === "OpenAccount") return ["opens ", link(it.new_id), " with ", money(it.funding)];
  if (kind === "ChangeOwner") return ["changes the account’s owner"];
  if (kind === "CloseAccount") return ["closes the account"];
  if (kind === "StartInstance") return ["proposes ", link(`swap=${it.new_id}`, `swap or settlement ${it.new_id}`)];
  if (kind === "LockInto") return ["locks the account into ", link(`swap=${it.instance}`, it.instance)];
  return ["skips this sequence number"];
}
