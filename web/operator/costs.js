// @ts-check
// The card that sets a validator's costs against its fees.

import { badge, cardWith, empty, redraw } from "../components.js";
import { cleanText, facts, field, make } from "../dom.js";
import { dollars, isNumber, number, percent } from "../format.js";
import { small, stack, strong } from "../layout.js";
import { currency, moneyWithUnit } from "../money.js";
import { economics } from "./status.js";

/** What a price in dollars is quoted for. */
const priced = () =>
  currency ? { units: 10 ** currency.decimals, words: `1 ${currency.code}` } : { units: 1e6, words: "a million units" };

export class CostCard {
  /** @type {import("./status.js").Costs | undefined} */
  #costs;
  #verdict = make("div", {});
  #body = stack();
  #price = field(
    `Value of ${priced().words}, in dollars`,
    { inputmode: "decimal", placeholder: "0.50" },
    "Used for an estimate on this page only. Start the controller with --unit-price to set it permanently.",
  );
  element = cardWith("Costs and fees", this.#verdict, this.#body, this.#price);

  constructor() {
    this.#price.addEventListener("input", () => this.update(this.#costs));
  }

  /** @param {import("./status.js").Costs | undefined} costs */
  update(costs) {
    this.#costs = costs;
    this.#price.hidden = !costs || isNumber(costs.income_an_hour);
    const input = this.#price.querySelector("input");
    const typed = cleanText(input.value).replace(/^\$/, "");
    const valid = /^([0-9]{1,9}(\.[0-9]*)?|\.[0-9]+)$/.test(typed);
    input.setAttribute("aria-invalid", String(typed !== "" && !valid));
    const result = costs && economics(costs, valid ? Number(typed) : null, priced().units);
    redraw(this.#verdict, result ?? null, () => (result ? verdict(result) : []));
    const cold = costs ? coldReads(costs) : [];
    redraw(this.#body, [result, cold], () =>
      result
        ? details(result, cold)
        : [empty("coins", "No data yet", "The controller updates costs every few minutes.")],
    );
  }
}

/** @typedef {ReturnType<typeof economics>} Economics */

/** @param {Economics} result */
function verdict({ cost, revenue }) {
  if (revenue === null) return [];
  if (revenue >= cost) return [badge("good", "Fees cover the bill", "check")];
  return [badge("warn", `Fees cover ${percent(revenue, cost)} of the bill`, "alert")];
}

/** @param {import("./status.js").Costs} costs @returns {[string, string][]} */
function coldReads({ cold_reads_an_hour: reads = 0, cache_hit_rate: rate }) {
  if (!isNumber(rate)) return [];
  return [
    ["Cold account reads per hour", number(reads)],
    ["Cache hit rate", percent(rate, 1)],
  ];
}

/** @param {Economics} result @param {[string, string][]} cold */
function details({ cost, fees, revenue, margin, costPerMillion, breakEvenPrice }, cold) {
  const bar = (/** @type {string} */ label, /** @type {number | null} */ value, /** @type {string} */ colour) => {
    const filled = make("span", {});
    filled.style.width = `${(100 * (value ?? 0)) / (Math.max(cost, revenue ?? 0) || 1)}%`;
    filled.style.background = `var(${colour})`;
    const amount = value === null ? make("span", { class: "soft" }, "Needs a unit price") : strong(dollars(value));
    return make("div", {}, make("div", { class: "card-head" }, label, amount), make("div", { class: "meter" }, filled));
  };
  const idle = "Too little traffic";
  return [
    bar("Cost per hour", cost, "--series-2"),
    bar("Revenue per hour", revenue, "--series-1"),
    facts([
      ["Fees per hour", isNumber(fees) ? moneyWithUnit(BigInt(Math.round(fees))) : number(null)],
      ["Margin per hour", make("span", { class: (margin ?? 0) < 0 ? "bad" : "" }, dollars(margin))],
      ["Cost per million operations", costPerMillion === null ? idle : dollars(costPerMillion)],
      [`Break-even value of ${priced().words}`, breakEvenPrice === null ? idle : dollars(breakEvenPrice)],
      ...cold,
    ]),
    small("Averages over this hour and the last, priced with the controller’s price sheet."),
  ];
}
