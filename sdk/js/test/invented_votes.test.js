// One validator's invented votes must not delay a payment by seconds, while real ones are still given way to.
import assert from "node:assert/strict";
import { test } from "node:test";

import { claimOrder } from "../src/claim.js";
import { signOrder } from "../src/copies.js";
import { alice, payment, refuse, transfer } from "./committee.js";
import { startLedgers } from "./ledgers.js";

const basic = { from: "0", key: alice, to: "1", amount: 50n, save() {} };
const junk = "5a".repeat(32);

/** `order`: the validators as account 0 claims its first number. `abandon` leaves a real vote at one of them. */
async function start(t) {
  const parts = await startLedgers(t);
  const client = await parts.newClient();
  const first = { epoch: 0n, sequence_number: 0n, previous: client.network.id, operation: transfer(payment("2", 7n)) };
  const abandon = async (account, validator, operation = first.operation) =>
    (parts.ledgers[validator].orders[account] = await signOrder(client, alice, { ...first, account, operation }));
  return { ...parts, abandon, order: await claimOrder(client.committee, { ...first, account: "0" }) };
}

// A liar that refuses to vote makes a slow validator's vote necessary, so those two are not combined.
const lies = [
  { account: "0", refuses: true },
  { account: "0", refuses: true, isHidden: true },
  { account: "0", refuses: true, stalls: true, msMax: 1000 },
  { account: "0", refuses: true, beside: true, msMax: 600 },
  { account: "0", isSlow: true, msMax: 300 },
  { account: "0", isSlow: true, beside: true, msMax: 900 },
  { account: "1", isSlow: true, msMax: 150 },
  { account: "1", isSlow: true, beside: true, msMax: 150 },
];
for (const { account, refuses, isHidden, stalls, beside, isSlow, msMax = 0 } of lies) {
  const name = JSON.stringify({ account, refuses, isHidden, stalls, beside, isSlow });
  test(`an invented vote delays a payment by at most ${msMax} ms: ${name}`, async (t) => {
    const { world, ledgers, newClient, abandon, order } = await start(t);
    const [liar, honest, , slow] = order;
    if (beside) await abandon(account, honest);
    ledgers[liar].fault = ({ QueryAccount: asked, SubmitOrder: submitted }) => {
      if (asked?.account === account && !isHidden) return ledgers[liar].state(account, asked.nonce, { pending: junk });
      const pending = refuses && submitted && { ...submitted.order.request, operation: { Skip: {} } };
      return pending && refuse({ PreviousRequestPending: { pending } });
    };
    world.drops = (validator, query) => stalls && validator === liar && query.AskPending;
    const client = await newClient({ delays: { [slow]: isSlow && 10_000 } });
    const { result, waited } = await world.run(client.pay(basic));
    assert.ok(waited <= msMax, `${waited} ms`);
    assert.equal(result.request.sequence_number, beside && account === "0" ? 1n : 0n);
  });
}

test("a claim still gives way to a vote that has the owner's order", async (t) => {
  const { world, newClient, abandon, order } = await start(t);
  const save = () => abandon("0", order[0], { Skip: {} });
  const { orders } = await world.run((await newClient()).pay({ ...basic, save }));
  assert.deepEqual(orders.slice(0, 4), Array(4).fill([order[0]]));
});

test("votes of more than f of the weight are never ignored, though their orders are not shown", async (t) => {
  const { world, ledgers, newClient, abandon, order } = await start(t);
  const save = () => Promise.all([abandon("0", order[0], { Skip: {} }), abandon("0", order[1])]);
  for (const ledger of ledgers) ledger.fault = (query) => query.AskPending && refuse({ Malformed: { why: "" } });
  await assert.rejects(world.run((await newClient()).pay({ ...basic, save })), { name: "Unavailable" });
  assert.deepEqual([ledgers[order[2]].orders, ledgers[order[3]].orders], [{}, {}]);
});
