// Unit tests of the checkout page's pure modules.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as settle } from "node:timers/promises";

import { CreditChecks } from "../../web/checkout/credit_checks.js";

const from = (...senders) => senders.map((sender) => ({ sender, number: 0n }));

test("a credit that cannot be verified hides no later one, and counts as earlier once it can", async () => {
  let stuck = () => Promise.reject(new Error("no validator returned it"));
  const checks = new CreditChecks(({ sender }) => (sender === "1" ? stuck() : Promise.resolve(7n)));
  await checks.update(from("1"));
  let verify;
  stuck = () => new Promise((resolve) => (verify = resolve));
  await checks.update(from("2", "1"));
  await checks.update(from("3", "2", "1"));
  assert.deepEqual([checks.earlier, checks.recent.map((it) => it.id)], [[], ["2:0", "3:0"]]);
  verify(5n);
  await settle();
  assert.deepEqual(checks.earlier, [{ id: "1:0", amount: 5n }]);
});
