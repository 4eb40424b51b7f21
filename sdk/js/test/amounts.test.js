// Currencies and amounts: the table that C++ also passes, and the amounts in messages.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { test } from "node:test";

import { formatAmount, InvalidAmount, Network, parseAmount } from "../src/index.js";
import { alice, Committee } from "./committee.js";

const cases = JSON.parse(await readFile(new URL("../../../src/core/protocol/text_cases.json", import.meta.url)));
const currencyIn = (text) => text && { code: text.split(":")[0], decimals: Number(text.split(":")[1]) };
const { network } = await Committee.make();
const named = (name) => new Network({ ...network.genesis, network_name: name }, network.idBytes);

test("the end of a network's name is its currency", () => {
  for (const { name, currency } of cases.names) assert.deepEqual(named(name).currency, currencyIn(currency), name);
});

test("amounts are printed as in the table", () => {
  for (const { currency, units, text } of cases.printed) assert.equal(formatAmount(units, currencyIn(currency)), text);
});

test("amounts are read or refused as in the table", () => {
  for (const { currency, text, units, error } of cases.amounts) {
    const read = () => parseAmount(text, currencyIn(currency));
    if (error) assert.throws(read, { constructor: InvalidAmount, reason: error }, `${text} in ${currency}`);
    else assert.equal(read(), BigInt(units), `${text} in ${currency}`);
  }
});

test("every printed amount reads back as itself", () => {
  const seed = process.env.SEED ?? "1";
  const currencies = [null, ...Array.from({ length: 10 }, (_, decimals) => ({ code: "COIN", decimals }))];
  for (let i = 0; i < 2000; ++i) {
    // Any length, and any number of trailing zeros.
    const random = createHash("sha256").update(`${seed}:${i}`).digest();
    const step = 10n ** BigInt(random[9] % 10);
    const units = ((random.readBigUInt64LE() >> BigInt(random[8] % 64)) / step) * step;
    for (const currency of currencies) {
      const text = formatAmount(units, currency);
      assert.equal(parseAmount(text, currency), units, `SEED=${seed}: ${text}`);
    }
  }
});

test("an ambiguous amount is refused with both readings", () => {
  const read = (text) => () => parseAmount(text, { code: "EUR", decimals: 2 });
  assert.throws(read("1,500 EUR"), /write 1500 EUR or 1\.5 EUR$/);
  assert.throws(read("10.000 EUR"), /write 10000 EUR or 10 EUR$/);
});

test("refusals show amounts in the currency", async () => {
  const { gateways } = await Committee.make();
  const client = new Committee(named("test [EUR:2]"), gateways, { tries: 2 });
  const pay = (more) => client.pay({ from: "0", to: "1", key: alice, dryRun: true, ...more });
  await assert.rejects(pay({ amount: 1n }), /minimum amount is 0\.02 EUR$/);
  await assert.rejects(pay({ amount: 5n, feeMax: 7n }), /is now [\d.]+ EUR, above the limit of 0\.07 EUR;/);
  await assert.rejects(pay({ amount: 10n ** 9n }), /has [\d,.]+ EUR and needs 10,000,00[\d.]+ EUR$/);
});
