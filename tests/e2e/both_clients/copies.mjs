// Eight copies of one wallet pay from one account at once: four are `zef wallet`, and four are JavaScript clients.
import assert from "node:assert/strict";
import { after, test } from "node:test";

import { operations, withoutTag } from "../../../sdk/js/src/index.js";
import { client, net, newAccount, newClient, signing, wallet } from "./network.mjs";

const paymentsPerCopy = 6;
const clients = [0, 1, 2, 3].map(newClient);
after(() => [client, ...clients].forEach((it) => it.close()));

test("all payments of eight copies arrive once, without an error", async () => {
  const [from, to] = [await newAccount(500_000), await newAccount(0)];
  await wallet("adopt", from);
  const files = [0, 1, 2, 3].map((i) => `${net.dir}/copy-${i}.sqlite`);
  for (const file of files) await wallet("backup", file);
  const payers = [
    ...files.map((file) => (amount) => wallet("transfer", from, to, amount, "--wallet", file)),
    ...clients.map((it) => (amount) => it.pay({ from, to, amount, ...signing })),
  ];

  // In every other wave, all copies pay the same amount.
  const expected = [];
  for (let wave = 0; wave < paymentsPerCopy; ++wave) {
    const amounts = payers.map((_, copy) => 100 * (wave + 1) + (wave % 2) * copy);
    await Promise.all(payers.map((pay, copy) => pay(amounts[copy])));
    expected.push(...amounts);
  }

  const { next } = await client.account(from);
  const paid = (await operations(client, from, 0n, next)).flatMap((it) => withoutTag(it.operation.Transfer.payments));
  assert.deepEqual(paid.map((it) => Number(it.amount)).sort(), expected.sort());
  const total = BigInt(expected.reduce((sum, it) => sum + it));
  for (let balance = 0n; balance !== total;) {
    ({ balance } = await client.account(to));
    assert.ok(balance <= total);
  }
});
