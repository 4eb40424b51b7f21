// @ts-check
// The input for an amount. It takes whole coins, while links and the SDK take base units.

import { parseAmount } from "../../sdk/index.js";
import { cleanText, labelled, make } from "../dom.js";
import { currency, money } from "../money.js";

/** @param {Record<string, string>} [attributes] of the input @param {string} [label] @param {string} [help] */
export function amountField(attributes = { required: "" }, label = "Amount", help = "") {
  const inputmode = currency?.decimals ? "decimal" : "numeric";
  const input = make("input", { name: "amount", inputmode, autocomplete: "off", ...attributes });
  const code = currency ? make("span", { class: "code" }, currency.code) : "";
  return labelled(label, make("span", { class: "amount-input" }, input, code), help);
}

/** The base units in a field's text, in which the code is optional. Throws RangeError. @param {string} text */
export function amountOf(text) {
  const typed = cleanText(text);
  if (typed === "") throw new RangeError("an amount is missing; enter it");
  return parseAmount(currency && !/[\p{L}\p{Sc}]/u.test(typed) ? `${typed} ${currency.code}` : typed, currency);
}

/** The text that `amountOf` reads as these base units. @param {bigint} units */
export const fieldText = (units) => money(units).replace(/[^0-9.]/g, "");
