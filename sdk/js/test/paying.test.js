// The options of a payment: memos, the fee limit, retries of lost races, and closing the client.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { test } from "node:test";

import { Client, FeeTooHigh, NotPossible, textOfMemo } from "../src/index.js";
import { alice, Committee, payment, transfer } from "./committee.js";

const basic = { from: "0", key: alice, to: "1", amount: 50n };

test("memoText is paid as UTF-8, and memo as hexadecimal", async () => {
  const client = await Committee.make();
  const paid = async (memo) =>
    (await client.pay({ ...basic, ...memo, dryRun: true })).request.operation.Transfer.payments[0].memo;
  assert.equal(await paid({ memoText: "100234" }), "313030323334");
  assert.equal(await paid({ memo: "100234" }), "100234");
  for (const memoText of ["\ufeff café 🙂 ", ""]) assert.equal(textOfMemo(await paid({ memoText })), memoText);
  assert.equal(textOfMemo("ff"), null);
  await assert.rejects(paid({ memo: "order 7" }), /use memoText/);
  await assert.rejects(paid({ memo: 100234 }), /use memoText/);
  await assert.rejects(paid({ memoText: 100234 }), /must be a string/);
  await assert.rejects(paid({ memo: "00", memoText: "a" }), /not both/);
  await assert.rejects(paid({ memoText: "🙂".slice(0, 1) }), /middle of a character/);
  await assert.rejects(paid({ memoText: "é".repeat(33) }), /at most 64 bytes/);
});

/** A client whose first `losses` orders each lose their sequence number to another copy of the key. */
async function racing(losses, afterLoss = async () => {}) {
  const client = await Committee.make();
  const saved = [];
  const save = async (order) => {
    if (saved.push(order) > losses) return;
    await client.record("0", transfer(payment("2", 7n)));
    await afterLoss(client);
  };
  return { client, saved, save };
}

test("a payment that loses a race is signed again, and the lost orders stay dead", async () => {
  const { client, saved, save } = await racing(2);
  const { request } = await client.pay({ ...basic, save });
  assert.equal(request.sequence_number, 2n);
  assert.equal(saved.length, 3);
  await assert.rejects(client.finish(saved[0]), { name: "NotPossible" });
  await client.finish(saved[2]);
  assert.equal(client.proofs["0"].length, 3);
});

test("a skip cancels a running payment, also if another payment has taken its number", async () => {
  const { client, saved, save } = await racing(1, (client) => client.record("0", { Skip: {} }));
  await assert.rejects(client.pay({ ...basic, save }), { name: "NotPossible", message: /a skip has cancelled it/ });
  assert.equal(saved.length, 1);
  assert.equal((await client.pay({ ...basic, save })).request.sequence_number, 2n);
});

test("a skip cancels a payment from a known position that has saved nothing", async () => {
  const client = await Committee.make();
  await client.latest("0");
  await client.record("0", { Skip: {} });
  const payment = { ...basic, save: () => assert.fail("it was saved") };
  await assert.rejects(client.pay(payment), { name: "NotPossible", message: /a skip has cancelled it/ });
  assert.equal((await client.pay({ ...basic, save() {} })).request.sequence_number, 1n);
});

test("a payment without a reference fails if the device sleeps before its first read", async (t) => {
  let now = Date.now();
  t.mock.method(Date, "now", () => now);
  const payAfter = async (sleepMs, options) => {
    const client = await Committee.make();
    const wakesAt = now + sleepMs;
    client.faults = client.voters.map(() => () => void (now = wakesAt));
    return client.pay({ ...basic, save() {}, ...options });
  };
  await assert.rejects(payAfter(61_000), { name: "NotPossible", message: /could not be read within a minute/ });
  assert.ok((await payAfter(59_000)).proof);
  assert.ok((await payAfter(61_000, { reference: "rent" })).proof);
});

test("a queued payment without a reference fails after a long silence, but not behind slow progress", async (t) => {
  let now = Date.now();
  t.mock.method(Date, "now", () => now);
  const payBehind = async (...turnsMs) => {
    const client = await Committee.make();
    const earlier = turnsMs.map((ms, i) => client.pay({ ...basic, reference: `r${i}`, save: () => void (now += ms) }));
    const last = client.pay({ ...basic, save() {} });
    await Promise.all([...earlier, last.catch(() => {})]);
    return last;
  };
  await assert.rejects(payBehind(61_000, 0), { name: "NotPossible", message: /could not be read within a minute/ });
  assert.ok((await payBehind(40_000, 40_000, 40_000)).proof);
});

test("retries are bounded", async () => {
  for (const retries of [0, 2]) {
    const { client, saved, save } = await racing(9);
    await assert.rejects(client.pay({ ...basic, save, retries }), NotPossible);
    assert.equal(saved.length, retries + 1);
  }
});

test("the fee limit also holds for a retry at new prices", async () => {
  const { client, saved, save } = await racing(1, async ({ network }) => {
    network.newest.fees = { ...network.newest.fees, base: 1000n };
  });
  const { fee } = await client.pay({ ...basic, dryRun: true });
  const error = await client.pay({ ...basic, save, feeMax: fee }).catch((it) => it);
  assert.ok(error instanceof FeeTooHigh && error instanceof NotPossible);
  assert.equal(error.fee, fee + 4n * 999n);
  assert.equal(saved.length, 1);
});

test("close() cancels a query to a gateway that hangs below a path", async (t) => {
  const server = createServer().listen(0, "127.0.0.1");
  t.after(() => server.close().closeAllConnections());
  await once(server, "listening");
  const url = `http://127.0.0.1:${server.address().port}/zef`;
  const client = new Client((await Committee.make()).network, [url, "", "", ""], { timeout: 3_600_000 });
  const asked = client.ask(0, { QueryNetwork: {} });
  const [request] = await once(server, "request");
  assert.equal(request.url, "/zef/v1/queries");
  client.close();
  await assert.rejects(asked, { name: "Unavailable", message: "the client is closed" });
  await assert.rejects(client.account("0"), /the client is closed/);
});
