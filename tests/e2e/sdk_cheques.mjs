// The SDK's cheques in a real network. Called by page.py.
import assert from "node:assert/strict";
import { after, test } from "node:test";

import {
  Chequebook,
  Cheques,
  FeeTooHigh,
  makeGroup,
  NotPossible,
  readChequeLink,
  Swaps,
} from "../../sdk/js/src/index.js";
import { balanceOf, client, newClient, newUser, operationsOf, reaches } from "./page_steps.mjs";

const raceCount = 6;
const save = () => {};
const never = () => assert.fail("an order was signed");
const otherClient = newClient();
const [cheques, elsewhere] = [new Cheques(client), new Cheques(otherClient)];
after(() => [client, otherClient].forEach((it) => it.close()));

const { phrase, keys, account } = await newUser(10_000_000);
const [owner, recipient] = [keys[1].publicKey, keys[2].publicKey];
const chequebook = await Chequebook.fromPhrase(phrase);
const write = (amount, by = cheques) => by.write({ from: account, key: keys[0], chequebook, amount, save });

test("an empty cheque and one of a shared account are refused", async () => {
  await assert.rejects(write(0), /minimum amount/);
  const proposeTo = await makeGroup({ members: [owner, recipient], threshold: 2 });
  await assert.rejects(cheques.write({ from: account, chequebook, amount: 5, proposeTo }), /cannot write cheques/);
});

test("a claim leaves exactly the amount, once", async () => {
  const { cheque, link } = await write(70_000);
  const { state, amount, writer, fee } = await elsewhere.inspect(link);
  assert.deepEqual([state, amount, writer], ["open", 70_000n, account]);
  const forged = link.replace(/key=\w{4}/, (it) => (it.endsWith("0000") ? "key=1111" : "key=0000"));
  await assert.rejects(elsewhere.claim({ link: forged, owner, save: never }), /key does not fit/);
  await assert.rejects(elsewhere.claim({ link: link.replace("&", "/9&"), owner, save: never }), /there is no cheque/);
  await assert.rejects(elsewhere.claim({ link, owner, save: never, feeMax: fee - 1n }), FeeTooHigh);

  await elsewhere.claim({ link, owner: recipient, save });
  assert.deepEqual([await balanceOf(cheque), (await cheques.status(cheque)).owner], [70_000n, recipient]);
  await assert.rejects(elsewhere.claim({ link, owner: recipient, save: never }), /already claimed/);
  await assert.rejects(cheques.cancel({ link, owner, save: never }), /already claimed/);
});

test("the phrase alone finds a link and cancels", async () => {
  const { cheque, link } = await write(70_000);
  const before = await balanceOf(account);
  assert.equal(await elsewhere.linkOf(await Chequebook.fromPhrase(phrase), cheque), link);
  assert.equal(await elsewhere.linkOf(chequebook, account), null);
  const { request } = await elsewhere.cancel({ link, owner, save });
  await reaches(account, before + request.operation.Transfer.payments[0].amount);
  assert.equal(await balanceOf(cheque), 0n);
  await assert.rejects(cheques.claim({ link, owner: recipient, save: never }), /already cancelled/);
});

const payInto = (to, amount) => client.pay({ from: account, key: keys[0], to, amount, save });

test("concurrent claims for one owner name one cheque, and report what arrived", async () => {
  const { cheque, link, request, fee } = await write(70_000);
  await reaches(cheque, request.operation.OpenAccount.funding);
  await payInto(cheque, fee);
  await reaches(cheque, request.operation.OpenAccount.funding + fee);
  const claims = [cheques, cheques, elsewhere].map((it) => it.claim({ link, owner: recipient, save }));
  const [first, second, other] = (await Promise.allSettled(claims)).map((it) => it.value);
  assert.ok(!(first && second), "one client succeeds at most once");
  const payments = new Map([first, second, other].filter(Boolean).map((it) => [it.cheque, it.amount]));
  assert.deepEqual([...payments], [[cheque, 70_000n + fee]]);
});

test("money paid into a cancelled cheque is shown and recovered", async () => {
  const { cheque, link } = await write(70_000);
  await cheques.cancel({ link, owner, save });
  await payInto(cheque, 9999);
  await reaches(cheque, 9999n);
  assert.equal((await cheques.status(cheque)).leftover, 9999n);
  await assert.rejects(cheques.claim({ link, owner: recipient, save: never }), /already cancelled/);
  const { request, fee } = await cheques.cancel({ link, owner, save });
  assert.equal(request.operation.Transfer.payments[0].amount + fee, 9999n);
  await assert.rejects(cheques.cancel({ link, owner, save: never }), /already cancelled/);
});

test("a cheque that is locked or spent is not open", async () => {
  const [locked, skipped] = [await write(70_000), await write(70_000)];
  for (const it of [locked, skipped]) await reaches(it.cheque, it.request.operation.OpenAccount.funding);
  const keyOf = async ({ link }) => (await readChequeLink(client.network, link)).key;
  const swaps = new Swaps(client);
  const legs = [
    { from: locked.cheque, recipient: account, amount: 45_000n },
    { from: account, recipient: "0", amount: 1000n },
  ];
  const { instance } = await swaps.propose({ from: account, key: keys[0], legs, save });
  await swaps.accept({ instance, account: locked.cheque, key: await keyOf(locked), delegate: keys[1], save });
  assert.equal((await cheques.inspect(locked.link)).state, "pending");
  for (const dryRun of [true, false])
    await assert.rejects(cheques.claim({ link: locked.link, owner, dryRun, save: never }), /a holder of its link/);

  const { cheque, link } = skipped;
  const key = await keyOf(skipped);
  await assert.rejects(cheques.claim({ link, owner: key.publicKey, save: never }), /key of your own/);
  await client.run({ account: cheque, key, operation: () => ({ Skip: {} }), save });
  await assert.rejects(cheques.claim({ link, owner, save: never }), /already spent/);
  await cheques.cancel({ link, owner, save });
  assert.equal(await balanceOf(cheque), 0n);
});

test("a cheque that cannot be refunded becomes the writer's account", async () => {
  for (const [amount, refund] of [
    [1, true],
    [70_000, false],
  ]) {
    const { cheque, link } = await write(amount);
    await cheques.cancel({ link, owner, refund, save });
    assert.equal((await client.account(cheque)).owner, owner);
    const status = await cheques.status(cheque);
    assert.deepEqual([status.state, status.owner], ["claimed", owner]);
  }
});

test("exactly one of a claim and a cancellation wins, and the loser is told which", async () => {
  const race = async () => {
    const { cheque, link } = await write(70_000);
    // Neither order is sent before both are signed.
    let [signed, release] = [0, null];
    const both = new Promise((resolve) => (release = resolve));
    const together = () => (++signed === 2 && release(), both);
    const outcomes = await Promise.allSettled([
      elsewhere.claim({ link, owner: recipient, save: together }),
      cheques.cancel({ link, owner, save: together }),
    ]);
    // A cancellation keeps the cheque if it sees another race's write in flight. That also reads as "claimed".
    const { state, owner: holder } = await cheques.status(cheque);
    assert.ok(state === "claimed" ? [recipient, owner].includes(holder) : state === "cancelled", state);
    const [winner, loser] = holder === recipient ? outcomes : outcomes.reverse();
    assert.deepEqual([winner.status, loser.reason?.message], ["fulfilled", `cheque ${cheque} was already ${state}`]);
    assert.ok(loser.reason instanceof NotPossible);
    assert.equal(await operationsOf(cheque), 1n);
  };
  await Promise.all(Array.from({ length: raceCount }, race));
});
