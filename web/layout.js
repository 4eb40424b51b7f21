// @ts-check
// The containers and text styles of the design system.

import { make } from "./dom.js";

/**
 * @param {string} tag @param {Record<string, string>} attributes
 * @returns {(...parts: (Node | string)[]) => HTMLElement}
 */
function container(tag, attributes = {}) {
  return (...parts) => make(tag, attributes, ...parts);
}

export const stack = container("div", { class: "stack" });
export const narrow = container("div", { class: "narrow" });
export const cards = container("div", { class: "cards" });
export const halves = container("div", { class: "halves" });
export const cluster = container("div", { class: "cluster" });
export const emblem = container("div", { class: "emblem" });
export const actionRow = container("span", { class: "actions" });
export const entryList = container("ul", { class: "list entries" });
export const largeAmount = container("p", { class: "balance" });
export const hint = container("p", { class: "soft" });
export const strong = container("strong");
export const small = container("small");
