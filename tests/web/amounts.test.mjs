// Forms take coins, and links take base units.
import assert from "node:assert/strict";
import { test } from "node:test";

import { fromWeb } from "./modules.mjs";

const { useCurrencyOf } = await fromWeb("money.js");
const { amountOf, fieldText } = await fromWeb("wallet/amount_field.js");
const { readLink } = await fromWeb("wallet/links.js");

const euro = { code: "EUR", decimals: 2 };
const amountIn = (text) => readLink(new URLSearchParams({ pay: "1", amount: text })).amount;

test("a form takes whole coins, with or without the code", () => {
  useCurrencyOf({ currency: euro });
  const texts = ["12", " 12,50\u00a0", "12.50 eur", "EUR 1\u202f000"];
  assert.deepEqual(texts.map(amountOf), [1200n, 1250n, 1250n, 100_000n]);
  for (const [text, reason] of Object.entries({ "1,000": "ambiguous", $5: "other_currency", 0.001: "too_precise" }))
    assert.throws(() => amountOf(text), { reason }, text);
  useCurrencyOf({ currency: null });
  assert.equal(amountOf("1,000"), 1000n);
  assert.throws(() => amountOf("1.50"), /enter a whole number of units/);
});

test("a form takes a bare decimal mark, the currency's own sign, and Persian digits", () => {
  useCurrencyOf({ currency: euro });
  const cases = {
    ".5": 50n,
    ",5 €": 50n,
    "EUR .5": 50n,
    "1.": 100n,
    "1. EUR": 100n,
    "€1": 100n,
    "€.05": 5n,
    "۱۲٫۵": 1250n,
  };
  for (const [text, units] of Object.entries(cases)) assert.equal(amountOf(text), units, text);
  for (const text of [".", "€", "1..", ".5.", "£1", "€1€", "1€5", "EUR.5", "€1,000", "-.5"])
    assert.throws(() => amountOf(text), RangeError, text);
  useCurrencyOf({ currency: null });
  assert.equal(amountOf("12."), 12n);
  for (const text of [".5", "€1"]) assert.throws(() => amountOf(text), RangeError, text);
});

test("a link's units stay the same units in a form", () => {
  for (const currency of [null, ...[0, 1, 2, 3, 6, 9].map((decimals) => ({ code: "EUR", decimals }))]) {
    useCurrencyOf({ currency });
    for (const units of [1n, 1000n, 1125n, 1_125_000n, 2n ** 64n - 1n])
      assert.equal(amountOf(fieldText(amountIn(String(units)))), units);
  }
});

test("a link cannot name coins", () => {
  useCurrencyOf({ currency: euro });
  for (const text of ["12.50", "12 EUR", "-1", "1e3"]) assert.throws(() => amountIn(text), /whole number of units/);
});
