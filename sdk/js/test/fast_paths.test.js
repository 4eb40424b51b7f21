// What saving round trips must not cost: the claim's window, the limits of a sole signer, and distinct early payments.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { test } from "node:test";

import { fromHex } from "../src/bytes.js";
import { claimOrder, tryClaim } from "../src/claim.js";
import { signOrder } from "../src/copies.js";
import { sleep } from "../src/gateways.js";
import { Chequebook, Cheques, Client, decode, encode, types, withoutTag } from "../src/index.js";
import { Voting } from "../src/votes.js";
import { alice, Committee, payment, refuse, transfer } from "./committee.js";
import { LockStep } from "./lock_step.js";

const basic = { from: "0", key: alice, to: "1", amount: 50n, save() {} };
const early = { ...basic, wait: "certificate" };

/** `order`: the validators as account 0 claims its first number. `rival`: another copy's request for it. */
async function start(t, options) {
  const world = await LockStep.start(t);
  const client = await world.client(options);
  const rival = { epoch: 0n, account: "0", sequence_number: 0n, previous: client.network.id, operation: { Skip: {} } };
  const own = await signOrder(client, alice, { ...rival, operation: transfer(payment("1", 5n)) });
  const pay = (options) => world.run(client.pay(options));
  const order = await claimOrder(client.committee, rival);
  return { world, validators: world.validators, client, rival, own, pay, order };
}

test("a claim asks one validator, then two, and none twice", async (t) => {
  const {
    pay,
    order: [a, b, c, d],
  } = await start(t);
  assert.deepEqual((await pay(basic)).orders, [[a], [b, c], [d]]);
});

for (const fault of ["silence", "refusal", "forgery"])
  test(`a claim does not pass two validators without a vote: ${fault}`, async (t) => {
    const { world, validators, client, own, order } = await start(t);
    const voting = new Voting(client, own);
    world.drops = (validator) => fault === "silence" && order.indexOf(validator) < 2;
    for (const validator of order.slice(0, 2)) {
      const forged = { Voted: { vote: { value: voting.value, validator, signature: own.signature } } };
      validators.faults[validator] = () => (fault === "forgery" ? forged : refuse({ InvalidSignature: {} }));
    }
    const { result, orders } = await world.run(tryClaim(voting, 1000, true));
    assert.deepEqual([result.claimed, orders], [false, [[order[0]], [order[1]]]]);
  });

test("a first validator that ignores orders is asked alone for 100 ms", async (t) => {
  const { world, pay, order } = await start(t);
  world.drops = (validator, query) => validator === order[0] && query.SubmitOrder;
  assert.equal((await pay(basic)).waited, 100);
});

test("a claim that has yielded sends no more orders", async (t) => {
  const {
    world,
    validators,
    client,
    rival,
    own,
    order: [a, b, c],
  } = await start(t);
  const lacksFunds = refuse({ InsufficientFunds: { balance: 0n, needed: 1n } }); // normally retried
  validators.faults[Math.min(b, c)] = (query) => query.SubmitOrder && lacksFunds;
  validators.held[Math.max(b, c)] = rival;
  const { result, orders } = await world.run(tryClaim(new Voting(client, own), 1000, false).finally(() => sleep(5000)));
  assert.deepEqual([result.claimed, orders], [false, [[a], [b, c]]]);
});

test("a sole signer asks a quorum at once, but not with a tag, a saved order or a cheque's key", async (t) => {
  const { world, client, pay, order } = await start(t, { soleSigner: true });
  const askedFirst = async (work) => (await world.run(work)).orders[0].length;
  assert.deepEqual((await pay(basic)).orders, [order.slice(0, 3), order.slice(3)]);
  assert.equal(await askedFirst(client.pay({ ...basic, tag: true })), 1);
  const cheques = new Cheques(client);
  const { result } = await world.run(cheques.write({ ...basic, chequebook: new Chequebook(new Uint8Array(64)) }));
  assert.equal(await askedFirst(cheques.claim({ link: result.link, owner: alice.publicKey, save() {} })), 1);
  const saved = await pay({ ...basic, save: (order) => Promise.reject(order) }).catch((order) => order);
  assert.equal(await askedFirst(client.finish(saved)), 1);
  const copy = await world.client({ tag: true });
  assert.equal(await askedFirst(copy.pay({ ...basic, tag: false, soleSigner: true })), 1);
});

for (const evidence of ["an executed request", "a vote in a read", "a refusal"])
  test(`a sole signer is disabled for one account by ${evidence}`, async (t) => {
    const { validators, pay, rival, order } = await start(t, { soleSigner: true });
    const vote = () => (validators.held[order[2]] = rival);
    if (evidence === "a vote in a read") {
      vote();
      await pay({ ...basic, dryRun: true });
      validators.held = [];
    } else if (evidence === "a refusal") await pay({ ...basic, save: vote });
    else await pay(basic).then(() => validators.record("0", { Skip: {} }));
    for (const from of ["0", "0", "2"])
      assert.equal((await pay({ ...basic, from })).orders[0].length, from === "0" ? 1 : 3);
  });

test("by default, a certificate without execution is no success", async (t) => {
  const { world, pay } = await start(t, { tries: 1 });
  world.drops = (validator, query) => validator < 2 && query.SubmitProof;
  await assert.rejects(pay(basic), { name: "Unavailable" });
});

for (const restarts of [false, true])
  for (const isHidden of [false, true])
    test(`an equal payment after an early result is new: restart ${restarts}, hidden votes ${isHidden}`, async (t) => {
      const {
        world,
        validators,
        client,
        pay,
        order: [a, b, c, d],
      } = await start(t, { tries: 2 });
      let order;
      world.drops = (validator, query) => query.SubmitProof || (validator === d && query.SubmitOrder);
      const { result } = await pay({ ...early, save: (text) => (order = decode(types.RequestOrder, fromHex(text))) });
      await world.run(sleep(100_000)); // the execution fails, with no handler of ours
      assert.deepEqual([result.status, validators.proofs["0"]], ["final", undefined]);
      await assert.rejects(result.executed, { name: "Unavailable" });
      // With one voter silent and one lying, the order looks abandoned.
      world.drops = (validator) => isHidden && validator === b;
      if (isHidden) validators.held[c] = null;
      validators.faults[a] = (query) => query.AskPending && { PendingOrder: { order } };
      const payer = restarts ? await world.client() : client;
      if (restarts && isHidden) {
        // A retry of an abandoned payment looks the same, so the caller must decide.
        await world.run(assert.rejects(payer.pay(early), { name: "NotPossible", message: /complete as operation 0/ }));
        assert.equal(validators.proofs["0"].length, 1);
      }
      const again = payer.pay(restarts && isHidden ? early : basic);
      assert.equal((await world.run(again)).result.request.sequence_number, 1n);
    });

test("a quote replaces the read only once, for 10 s, for its own payment and for an early result", async (t) => {
  const { world, pay } = await start(t);
  const newQuote = async () => (await pay({ ...basic, dryRun: true })).result;
  let next = 0n;
  const tripsOf = async (options) => {
    const { result, trips } = await pay(options);
    assert.equal(result.request.sequence_number, next++);
    await world.run(result.executed);
    return trips;
  };
  const [older, quote] = [await newQuote(), await newQuote()];
  world.now += 10_000;
  assert.equal(await tripsOf({ ...early, quote }), 2);
  for (const used of [older, quote]) assert.equal(await tripsOf({ ...early, quote: used }), 3);
  assert.equal(await tripsOf({ ...early, to: "2", quote: await newQuote() }), 3);
  assert.equal(await tripsOf({ ...basic, quote: await newQuote() }), 4);
  const expired = await newQuote();
  world.now += 10_001;
  assert.equal(await tripsOf({ ...early, quote: expired }), 3);
});

test("a quoted payment whose number another copy has used is signed again", async (t) => {
  const { validators, pay } = await start(t);
  const { result: quote } = await pay({ ...basic, dryRun: true });
  await validators.record("0", { Skip: {} });
  assert.equal((await pay({ ...early, quote })).result.request.sequence_number, 1n);
});

test("the recipient's error comes first, though the payer's is known earlier", async (t) => {
  const { world, validators, pay } = await start(t);
  const closed = { closed: true, owner: null };
  validators.faults = [0, 1, 2, 3].map(
    (i) =>
      ({ QueryAccount: it }) =>
        it && validators.state(i, it.account, it.nonce, closed),
  );
  world.drops = (validator, query) => validator === 3 && query.QueryAccount?.account === "1";
  await assert.rejects(pay({ ...basic, save: assert.fail }), /account 1 is closed/);
});

test("mistakes in soleSigner and wait are refused", async () => {
  const client = await Committee.make();
  await assert.rejects(Committee.make({ sole_signer: true }), /did you mean 'soleSigner'/);
  for (const mistake of [{ soleSinger: false }, { soleSigner: "false" }, { wait: "certified" }])
    await assert.rejects(client.pay({ ...basic, ...mistake }), TypeError);
});

test("a client uses fetch unless nodeHttp is set", async (t) => {
  const fetched = t.mock.method(globalThis, "fetch");
  const server = createServer((request, response) =>
    response
      .writeHead(200, { "Content-Type": request.headers.accept })
      .end(encode(types.Answer, refuse({ NotFound: {} }))),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  const { network, gateways } = await Committee.make();
  const urls = gateways.map(() => `http://127.0.0.1:${server.address().port}`);
  for (const options of [{}, { nodeHttp: true }]) {
    assert.ok((await new Client(network, urls, options).ask(0, { QueryNetwork: {} })).Refused);
    assert.equal(fetched.mock.callCount(), 1);
  }
});

test("withoutTag strips all tags of a batch, and only the last one of any other transfer", () => {
  const [x, y] = ["01", "02"].map((byte) => ({ recipient: { Burn: {} }, amount: 1n, memo: byte.repeat(8) }));
  const paid = payment("1", 5n);
  assert.deepEqual(withoutTag([paid, x, paid, y, paid, x]), [paid, paid, paid]);
  for (const rest of [
    [paid, y, paid],
    [paid, x, x],
    [paid, { ...x, amount: 2n }, paid],
    [paid, x, paid, y],
  ])
    assert.deepEqual(withoutTag([...rest, y]), rest);
});
