// No provable hint of an operation is ignored, and an unprovable one costs little. Credits are delivered when they are needed.
import assert from "node:assert/strict";
import { test } from "node:test";

import { savedOrderOf } from "../src/protocol/attempts.js";
import { bringCredits } from "../src/quorum/catch_up.js";
import { credits } from "../src/index.js";
import { alice, payment, refuse, transfer } from "./committee.js";
import { initialBalance, startLedgers } from "./ledgers.js";
import { savedRaw } from "./raw.js";

const basic = { from: "0", key: alice, to: "1", amount: 50n, save() {} };
const unsigned = { save: () => assert.fail("it was saved") };
const close = { CloseAccount: {} };
const gift = (amount) => transfer(payment("1", amount));
const refusing = (account) => (query) =>
  query.SubmitProof?.proof.account === account && refuse({ InvalidCertificate: { why: "" } });

/** `executed`: the first committee's members that have the request. `silent` and `delays` are by ledger. */
const changes = {
  "three replaced members": { seats: [1, 2, 3], executed: [1, 2, 3] },
  "one replaced member, one that missed it and one that is silent": { seats: [3], executed: [0, 1, 3], silent: [0] },
  "a replaced member as the only witness": { seats: [3], executed: [0, 3], silent: [0], delays: { 7: 200 } },
  "a staying member that is late": { seats: [1, 2, 3], executed: [0, 1, 2], silent: [5, 6], delays: { 0: 300 } },
};
for (const [name, { seats, executed, silent = [], delays }] of Object.entries(changes)) {
  const start = async (t, account, operation) => {
    const parts = await startLedgers(t);
    await parts.record(account, operation, executed);
    await parts.replace(seats);
    parts.world.drops = (ledger) => silent.includes(ledger);
    return { ...parts, client: await parts.newClient({ delays }) };
  };
  test(`before the sweep, a closed account is not paid: ${name}`, async (t) => {
    const { client, result } = await start(t, "1", close);
    await assert.rejects(result(client.pay({ ...basic, ...unsigned })), /account 1 is closed/);
  });
}

test("no closing is signed, whatever the options", async (t) => {
  const { newClient, result } = await startLedgers(t);
  for (const burn of [undefined, true]) {
    const closing = (await newClient()).run({ account: "1", key: alice, operation: () => close, burn, ...unsigned });
    await assert.rejects(result(closing), { name: "NotPossible", message: /would destroy later payments/ });
  }
});

for (const [voters, burn] of [
  [[0], true],
  [[0, 1], undefined],
])
  test(`a closing that an earlier release saved needs burn: true, or too many votes to be cancelled: ${voters}`, async (t) => {
    const { ledgers, newClient, result } = await startLedgers(t);
    const client = await newClient();
    const order = await result(savedRaw(client, "1", alice, close));
    await assert.rejects(result(client.finish(order, alice)), {
      name: "Refused",
      message: /would destroy its balance/,
    });
    assert.equal((await result(client.account("1"))).begun, false);
    for (const voter of voters) ledgers[voter].voter.hold(savedOrderOf(order));
    assert.ok((await result(client.finish(order, alice, { burn }))).proof);
    assert.ok((await result(client.finish(order, alice))).proof);
  });

test("no call pays an account that is closed or not open", async (t) => {
  const { record, newClient, result } = await startLedgers(t);
  await record("1", close);
  const client = await newClient();
  for (const [to, message] of [
    ["1", /account 1 is closed/],
    ["1/0", /account 1\/0 is not open/],
    ["2/0", /account 2\/0 is not open/],
  ]) {
    const operation = () => transfer(payment("2", 5n), payment(to, 5n));
    await assert.rejects(result(client.pay({ ...basic, ...unsigned, to })), message);
    await assert.rejects(result(client.run({ account: "0", key: alice, operation, ...unsigned })), message);
  }
});

test("an account is paid as soon as its opening is certified", async (t) => {
  const { ledgers, record, newClient, result } = await startLedgers(t);
  for (const ledger of ledgers) ledger.effectMs = 60_000;
  await record("2", { OpenAccount: { new_id: "2/0", new_owner: alice.publicKey, funding: 0n } });
  assert.ok((await result((await newClient()).pay({ ...basic, to: "2/0" }))).proof);
});

for (const holders of [[0], [0, 1]]) {
  test(`a read compares no credits, and a payment delivers the one that ${holders.length} validators have`, async (t) => {
    const { asked, record, newClient, result } = await startLedgers(t);
    await record("2", gift(5000n), holders);
    const client = await newClient();
    assert.equal((await result(client.account("1"))).balance, initialBalance);
    assert.ok(!asked.some((it) => it.QueryReceived));
    assert.ok((await result(client.pay({ ...basic, from: "1", to: "0", amount: initialBalance }))).proof);
  });

  test(`listing the credits delivers the one that ${holders.length} validators have`, async (t) => {
    const { record, newClient, result } = await startLedgers(t);
    await record("0", gift(7n)); // fills the list
    await record("2", gift(5000n), holders);
    const client = await newClient();
    assert.equal((await result(credits(client, "1", 1))).length, 1);
    assert.equal((await result(client.account("1"))).balance, initialBalance + 5007n);
  });
}

test("an account and a history that only replaced members know are brought to the new committee", async (t) => {
  const { record, replace, newClient, result } = await startLedgers(t);
  await record("0", { OpenAccount: { new_id: "0/0", new_owner: alice.publicKey, funding: 900n } }, [1, 2, 3]);
  for (let i = 0; i < 3; ++i) await record("2", { Skip: {} }, [1, 2, 3]);
  await replace([1, 2, 3]);
  const client = await newClient();
  assert.equal((await result(client.recipient("2"))).next, 0n);
  assert.equal((await result(client.latest("2"))).next, 3n);
  assert.equal((await result(client.latest("0/0"))).balance, 900n);
});

test("a payment in a swept epoch takes four round trips, though the retired address is silent", async (t) => {
  const { world, replace, newClient } = await startLedgers(t);
  await replace([3]);
  world.drops = (ledger) => ledger === 7;
  const { trips, waited } = await world.run((await newClient()).pay(basic));
  assert.deepEqual([trips, waited], [4, 0]);
});

test("silent replaced members are waited for once, and again once they have responded", async (t) => {
  const { world, replace, newClient } = await startLedgers(t);
  await replace([1, 2, 3]);
  const client = await newClient();
  const waitOf = async (work) => (await world.run(work)).waited;
  const waits = async () => [await waitOf(client.recipient("1")), await waitOf(client.account("1"))];
  world.drops = (ledger) => ledger > 3;
  assert.deepEqual([...(await waits()), ...(await waits())], [250, 0, 0, 0]);
  world.drops = () => false;
  await waits();
  await world.run(new Promise((resolve) => setTimeout(resolve, 1)));
  world.drops = (ledger) => ledger > 3;
  assert.deepEqual(await waits(), [250, 0]);
});

test("a false closure costs a payment nothing if a quorum denies it, and otherwise one second", async (t) => {
  const { world, ledgers, authority, newClient } = await startLedgers(t);
  ledgers[3].fault = ({ QueryAccount: it }) =>
    it?.account === "1" && ledgers[3].state("1", it.nonce, { next: 1n, closed: true, owner: null });
  world.drops = (ledger, query) => ledger === 3 && query.QueryExecuted;
  const client = await newClient();
  const { trips, waited } = await world.run(client.pay(basic));
  assert.deepEqual([trips, waited], [4, 0]);
  ledgers[0].voter.hold((await authority.prove("1", close)).certificate.value.kind.Confirm);
  world.now += 10_001; // the recipient is read again
  assert.equal((await world.run(client.pay(basic))).waited, 1000);
});

test("a proven closure that no quorum executes is not taken for an open account", async (t) => {
  const { world, record, replace, newClient, result } = await startLedgers(t);
  await record("1", close, [1, 2, 3]);
  await replace([1, 2, 3]);
  world.drops = (ledger, query) => ledger < 2 && query.SubmitProof;
  const paying = (await newClient({ tries: 1 })).pay({ ...basic, ...unsigned });
  await assert.rejects(result(paying), { name: "Unavailable" });
});

/** Validator 0 lists a credit that the others refuse for good, between two credits that they only lack. */
async function withStuckCredit(t) {
  const parts = await startLedgers(t);
  for (const [sender, amount] of Object.entries({ 2: 20n, 3: 7n, 4: 500n })) {
    const { certificate } = await parts.record(sender, gift(amount), [0]);
    for (const ledger of parts.ledgers.slice(1)) ledger.voter.hold(certificate.value.kind.Confirm);
  }
  for (const ledger of parts.ledgers.slice(1)) ledger.fault = refusing("3");
  return { ...parts, client: await parts.newClient() };
}

test("a credit that the quorum refuses keeps no other from a validator that lags", async (t) => {
  const { client, ledgers, result } = await withStuckCredit(t);
  await result(bringCredits(client, "1", 1));
  assert.deepEqual(ledgers[1].credits["1"].map((it) => it.sender).sort(), ["2", "4"]);
});

test("a credit that one validator lists is reported only once a quorum has executed it", async (t) => {
  const { client, ledgers, result } = await withStuckCredit(t);
  const found = await result(credits(client, "1", 10));
  assert.deepEqual(
    found.map((it) => it.amount),
    [500n, 20n],
  );
  assert.ok(ledgers.filter((it) => it.proofs["4"]).length >= 3);
});

test("invented credits change no balance, and are not waited for", async (t) => {
  const { world, ledgers, record, newClient } = await startLedgers(t);
  await record("2", transfer(payment("0", 5n))); // real, but to another account
  const invented = (_, i) => ({ sender: "2", sequence_number: BigInt(2999 - i), amount: 5n });
  ledgers[3].credits["1"] = Array.from({ length: 3000 }, invented);
  const { result, trips, waited } = await world.run((await newClient()).account("1"));
  assert.deepEqual([result.balance, waited], [initialBalance, 0]);
  assert.ok(trips <= 4, `${trips} round trips`);
});

test("an equal payment is a second one, though a faulty and a lagging validator hide the first", async (t) => {
  const { world, ledgers, newClient, result } = await startLedgers(t);
  const client = await newClient();
  world.drops = (ledger) => ledger === 3;
  await result(client.pay(basic));
  const before = { next: 0n, head: client.network.id, balance: initialBalance };
  ledgers[2].fault = ({ QueryAccount: it }) => it?.account === "0" && ledgers[2].state("0", it.nonce, before);
  world.drops = (ledger, query) => ledger === 1 || (ledger === 0 && query.QueryExecuted);
  assert.equal((await result(client.pay(basic))).request.sequence_number, 1n);
});

test("a restarted client does not take a hidden payment for its own equal one", async (t) => {
  const { world, ledgers, record, newClient, result } = await startLedgers(t);
  await record("0", gift(50n), [0, 1, 2]);
  const client = await newClient();
  const before = { next: 0n, head: client.network.id, balance: initialBalance };
  ledgers[2].fault = ({ QueryAccount: it }) => it?.account === "0" && ledgers[2].state("0", it.nonce, before);
  world.drops = (ledger, query) => ledger === 1 || (ledger === 0 && query.QueryExecuted);
  await assert.rejects(result(client.pay({ ...basic, ...unsigned })), { name: "Unavailable" });
  world.drops = () => false;
  assert.equal((await result(client.pay(basic))).request.sequence_number, 1n);
});

test("a validator that only claims a further operation delays a payment, and does not stop it", async (t) => {
  const { ledgers, newClient, result } = await startLedgers(t);
  ledgers[2].fault = ({ QueryAccount: it }) => it?.account === "0" && ledgers[2].state("0", it.nonce, { next: 1n });
  const client = await newClient({ delays: { 1: 3000 } });
  assert.equal((await result(client.pay(basic))).request.sequence_number, 0n);
});
