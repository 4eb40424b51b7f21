// Proposals whose committee has retired, and whose accounts' proofs lack the Commit certificate.
import assert from "node:assert/strict";
import { test } from "node:test";

import { Swaps } from "../src/index.js";
import { confirmedRequests } from "../src/protocol/rules.js";
import { keys } from "./committee.js";
import { startLedgers } from "./ledgers.js";

const instance = "2/0";

/** Account i has executed what a confirmation would, after a lock with `keys[i]` as delegate. */
async function start(t, functionality) {
  const { world, ledgers, record, replace, newClient, result } = await startLedgers(t);
  const accounts = ["0", "1"].map((account) => ({ account, sequence_number: 0n }));
  const terms = { new_id: instance, functionality, accounts };
  const proofs = [await record("2", { StartInstance: terms })];
  const locks = accounts.map((it, i) => ({
    ...it,
    operation: { LockInto: { instance, delegate: keys[i].publicKey } },
  }));
  for (const it of confirmedRequests(terms, locks)) proofs.push(await record(it.account, it.operation));
  await replace([3], proofs);
  for (const ledger of ledgers.slice(0, 4))
    ledger.fault = (query) => query.QueryBehind && { Behind: { accounts: [], more: false } };
  world.drops = (_, query) => query.QueryInstance;
  const swaps = new Swaps(await newClient());
  return (name, given) => result(swaps[name](given));
}

test("a settlement is confirmed if all its payments were made", async (t) => {
  const legs = [
    { from: "0", recipient: "1", amount: 5n },
    { from: "1", recipient: "0", amount: 7n },
  ];
  const call = await start(t, { AtomicPayments: { legs } });
  const { decided, expired, waitsFor } = await call("inspect", instance);
  assert.deepEqual([decided, expired, waitsFor], ["Confirmed", false, []]);
});

test("a swap is confirmed only for a caller that has locked into it", async (t) => {
  const call = await start(t, { AtomicSwap: {} });
  await assert.rejects(call("inspect", instance), { name: "NotPossible", message: /has ended/ });
  const decided = await call("decide", { instance, locks: [{ account: "0", delegate: keys[0] }] });
  assert.deepEqual(decided, { decided: "Confirmed", received: ["1"], given: ["0"] });
});
