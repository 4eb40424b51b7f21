// What reading a long history costs.
import assert from "node:assert/strict";
import { test } from "node:test";

import { credits } from "../src/index.js";
import { requestsIn } from "../src/protocol/proofs.js";
import { payment, transfer } from "./committee.js";
import { startLedgers } from "./ledgers.js";

test("credits that share a proof fetch it once", async (t) => {
  const { ledgers, asked, record, newClient, result } = await startLedgers(t);
  const proofs = [];
  for (let i = 1n; i <= 22n; ++i) proofs.push(await record("0", transfer(payment("1", i))));
  // After a checkpoint, validators keep one certificate for the first 20.
  const shared = { ...proofs[19], earlier: proofs.slice(0, 19).flatMap(requestsIn) };
  for (const ledger of ledgers)
    ledger.fault = ({ QueryExecuted: query }) => query?.from < 20n && { ExecutedPage: { proofs: [shared] } };
  const found = await result(credits(await newClient(), "1", 30));
  assert.deepEqual(
    found.map((it) => [it.number, it.amount]),
    proofs.map((_, i) => [BigInt(21 - i), BigInt(22 - i)]),
  );
  assert.deepEqual(new Set(asked.flatMap((it) => it.QueryExecuted?.from ?? [])), new Set([0n, 20n, 21n]));
});
