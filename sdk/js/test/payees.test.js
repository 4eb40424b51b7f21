// Deposit addresses and payment IDs: the table that the C++ library passes too.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";

import { depositAddress, readAddress, readPayee, readPayment, readPaymentId } from "../src/index.js";
import { paymentFor } from "../src/protocol/payees.js";
import { identifiedPayments } from "../src/protocol/payment_ids.js";
import { paymentTo } from "../src/protocol/rules.js";

const cases = JSON.parse(await readFile(new URL("../../../src/core/protocol/text_cases.json", import.meta.url)));
const network = { id: "01".repeat(32) };
const customerIn = (row) => (row.customer === null ? null : BigInt(row.customer));

test("payees are read as in C++, and readAddress refuses a deposit address", async () => {
  for (const row of cases.payees) {
    if (row.error) {
      const reason = row.error === "mistyped" ? "typo" : row.error;
      await assert.rejects(readPayee(network, row.text), { reason }, row.text);
      continue;
    }
    const customer = customerIn(row);
    assert.deepEqual(await readPayee(network, row.text), { account: row.account, customer });
    if (customer === null) continue;
    assert.equal(await depositAddress(network, row.account, customer), row.text.toLowerCase());
    await assert.rejects(readAddress(network, row.text), { reason: "deposit" });
  }
});

test("only a whole number of 64 bits is a customer's", async () => {
  assert.equal(await depositAddress(network, "3/0/17-k45a", 42), "3/0/17.42-5zz7");
  for (const wrong of [-1, 2n ** 64n]) await assert.rejects(depositAddress(network, "1", wrong), RangeError);
  for (const wrong of [undefined, null, "", "42", 1.5, 2 ** 53])
    await assert.rejects(depositAddress(network, "1", wrong), TypeError);
});

test("the memo field holds the customer beside the memo, and no memo imitates one", () => {
  for (const row of cases.memo_fields) {
    const payee = { account: "1", customer: customerIn(row) };
    if (row.field === null) {
      for (const memo of [row.memo, row.memo.toUpperCase()])
        assert.throws(() => paymentFor(payee, 5n, memo), RangeError);
      continue;
    }
    const payment = paymentFor(payee, 5n, row.memo);
    assert.equal(payment.memo, row.field);
    assert.deepEqual(readPayment(payment), { ...payee, amount: 5n, memo: row.memo });
    assert.equal(readPayment({ ...payment, recipient: { Burn: {} } }).customer, null);
  }
});

test("a payment's ID has one spelling", () => {
  for (const { text, account, number, index } of cases.payment_ids)
    assert.deepEqual(readPaymentId(text), account ? { account, number: BigInt(number), index } : null, text);
});

test("an ID counts the tags of a batch, and the carrier has none", () => {
  const burn = (memo) => ({ recipient: { Burn: {} }, amount: 1n, memo });
  const idsOf = (operation) => identifiedPayments({ account: "2", sequence_number: 7n, operation }).map((it) => it.id);
  const rows = [paymentTo("1", 5n), burn("aa".repeat(8)), paymentTo("1", 5n), burn("bb".repeat(8))];
  const payments = [...rows, paymentTo("2", 1n), burn("0000010000000001")];
  assert.deepEqual(idsOf({ Transfer: { payments } }), ["pay_2_7_0", "pay_2_7_2"]);
  assert.deepEqual(idsOf({ OpenAccount: { new_id: "2/7", funding: 9n } }), ["pay_2_7_0"]);
  assert.deepEqual(idsOf({ OpenAccount: { new_id: "2/7", funding: 0n } }), []);
  assert.deepEqual(idsOf({ Skip: {} }), []);
});
