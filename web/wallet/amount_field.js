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
  const typed = spelledOut(cleanText(text));
  if (typed === "") throw new RangeError("an amount is missing; enter it");
  return parseAmount(currency && !/[\p{L}\p{Sc}]/u.test(typed) ? `${typed} ${currency.code}` : typed, currency);
}

/** Rewrites what people type into the SDK's strict form: "€.5" becomes "EUR 0.5", "1." becomes "1". @param {string} text */
function spelledOut(text) {
  const plain = text
    .replace(/[\u0660-\u0669\u06f0-\u06f9]/g, (digit) => String(digit.charCodeAt(0) % 16)) // Arabic and Persian
    .replaceAll("\u066b", ".")
    .replace(/^(\p{Sc}?\s*|\p{L}+\s+)([.,][0-9]+\D*)$/u, (_, code, rest) => `${code}0${rest}`)
    .replace(/^(\D*[0-9]+)[.,](?=\s*[\p{L}\p{Sc}]*$)/u, "$1");
  const symbol = currency && symbolOf(currency.code);
  return currency && symbol ? plain.replace(symbol, ` ${currency.code} `) : plain;
}

/** The sign of an ISO currency, if it has one. @param {string} code */
function symbolOf(code) {
  if (code.length !== 3) return undefined;
  const format = new Intl.NumberFormat("en", { style: "currency", currency: code, currencyDisplay: "narrowSymbol" });
  return format.formatToParts(1).find((it) => it.type === "currency" && /\p{Sc}/u.test(it.value))?.value;
}

/** The text that `amountOf` reads as these base units. @param {bigint} units */
export const fieldText = (units) => money(units).replace(/[^0-9.]/g, "");
