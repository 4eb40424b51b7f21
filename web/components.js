// @ts-check
// The components of the design system (style.css), made of the elements of dom.js.

import { fingerprint, make } from "./dom.js";
import { withFocusKept } from "./focus.js";
import { icon } from "./icons.js";
import { cluster, largeAmount, small, strong } from "./layout.js";
import { money } from "./money.js";

/**
 * @typedef {Node | string} Part
 * @typedef {import("./icons.js").IconName} IconName
 * @typedef {"good" | "bad" | "warn" | "accent" | ""} Tone
 */

const copiedMs = 2000;

/** The title of a view. @param {string} title @param {Part} [subtitle] @param {...Part} actions */
export function pageHead(title, subtitle = "", ...actions) {
  const titles = make("div", {}, make("h2", {}, title), ...(subtitle ? [make("p", {}, subtitle)] : []));
  return make("div", { class: "page-head" }, titles, cluster(...actions));
}

/** @param {string} heading "" for none @param {...Part} parts @returns {HTMLElement} */
export const card = (heading, ...parts) =>
  make("section", { class: "card" }, ...(heading ? [make("h3", {}, heading)] : []), ...parts);

/** A card with a badge or a button next to its heading. @param {string} heading @param {Part} aside @param {...Part} parts */
export const cardWith = (heading, aside, ...parts) =>
  card("", make("div", { class: "card-head" }, make("h3", {}, heading), aside), ...parts);

/** One metric, for a `.stats` grid. @param {string} label @param {Part} value @param {Part} [detail] @param {Part} [aside] */
export function stat(label, value, detail = "", aside = "") {
  const head = make("div", { class: "card-head" }, make("span", {}, label), aside);
  return make("div", { class: "stat" }, head, strong(value), small(detail));
}

/** An amount as a view's main figure, with a smaller code. @param {bigint} units @returns {HTMLElement} */
export function largeMoney(units) {
  const [number, code] = money(units).split(" ");
  return largeAmount(number, ...(code ? [" ", make("span", { class: "code" }, code)] : []));
}

/** @param {Tone} tone @param {string} text @param {IconName} [iconName] @returns {HTMLElement} */
export const badge = (tone, text, iconName) =>
  make("span", { class: `badge ${tone}` }, ...(iconName ? [icon(iconName)] : []), text);

/** Marks data whose signatures this browser has checked. */
export const verified = (text = "Verified") => badge("good", text, "shield");
/** Marks data that validators report without a signature. */
export const claimed = (text = "Reported") => badge("", text, "info");

/** The placeholder of a list or a view with no content. @param {IconName} iconName @param {string} heading @param {...Part} parts */
export const empty = (iconName, heading, ...parts) =>
  make("div", { class: "empty" }, icon(iconName), strong(heading), make("div", {}, ...parts));

/** A link that looks like a button. @param {string} route without "#" @param {string} label @param {IconName} [iconName] */
export function buttonLink(route, label, iconName, quiet = false) {
  const attributes = { href: `#${route}`, class: quiet ? "button quiet" : "button" };
  return make("a", attributes, ...(iconName ? [icon(iconName)] : []), label);
}

/** @param {string} text @param {string} [label] @param {boolean} [bare] shows the icon only */
export function copyButton(text, label = "Copy", bare = false) {
  const button = make("button", { type: "button", class: bare ? "bare" : "quiet", title: label });
  const show = (/** @type {IconName} */ name, /** @type {string} */ words) =>
    button.replaceChildren(icon(name), bare ? make("span", { class: "sr-only" }, words) : words);
  button.addEventListener("click", async () => {
    await navigator.clipboard.writeText(text).then(
      () => show("check", "Copied"),
      () => show("alert", "The browser refused to copy"),
    );
    setTimeout(show, copiedMs, "copy", label);
  });
  show("copy", label);
  return button;
}

/** A key or a hash, shortened, with a button that copies all of it. @param {string} text */
export function hex(text) {
  const short = make("code", { title: text }, `${text.slice(0, 8)}…${text.slice(-6)}`);
  return make("span", { class: "hex" }, short, copyButton(text, "Copy", true));
}

/** A disc whose colour follows from a name or an ID. @param {string} seed @param {IconName} [iconName] */
export function avatar(seed, iconName) {
  const disc = make("span", { class: "avatar" }, ...(iconName ? [icon(iconName)] : []));
  const hue = [...seed].reduce((sum, it) => (sum * 31 + it.charCodeAt(0) * 67) % 360, 0);
  disc.style.setProperty("--hue", String(hue));
  return disc;
}

/** An item of a `ul.list`. @param {Part} lead @param {Part} title @param {Part} [detail] @param {Part} [trailing] */
export function listRow(lead, title, detail = "", trailing = "") {
  const text = make("div", { class: "list-text" }, make("span", {}, title), small(detail));
  return make("li", {}, lead, text, make("div", { class: "list-end" }, trailing));
}

/** @type {WeakMap<Element, string>} */
const drawn = new WeakMap();

/**
 * Replaces the content of `box` if `data` has changed since the last call. Live views use it so that an update keeps
 * the keyboard focus and the scroll position of tables.
 * @param {Element} box @param {unknown} data @param {() => Part[]} draw
 */
export function redraw(box, data, draw) {
  const now = fingerprint(data);
  if (drawn.get(box) === now) return;
  drawn.set(box, now);
  const scrolled = [...box.querySelectorAll(".scroll")].map((it) => it.scrollLeft);
  withFocusKept(box, () => box.replaceChildren(...draw()));
  box.querySelectorAll(".scroll").forEach((it, i) => (it.scrollLeft = scrolled[i] ?? 0));
}
