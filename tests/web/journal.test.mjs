// The states of the wallet's payments: none is lost, and none fails while it can execute.
import assert from "node:assert/strict";
import { test } from "node:test";

import { abandon, begin, endOrder, newIntent, paymentsIn, remove, saveOrder } from "../../web/wallet/journal.js";
import { Repeated, restoreOrders, wouldDouble } from "../../web/wallet/journal.js";

const paying = (amount) => newIntent({ words: "", route: "", pays: { to: "1", amount, memo: "" } });
const statuses = (state) => paymentsIn(state).map((it) => it.status);
function stateWith(...intents) {
  const state = { orders: {}, swaps: {} };
  for (const it of intents) begin(state, it);
  return state;
}

test("a payment with a saved order neither fails with its tab nor can be dismissed", () => {
  const intent = paying(5n);
  const state = stateWith(intent);
  saveOrder(state, intent.id, "3", "order");
  abandon(state, intent.id, "closed");
  remove(state, intent.id);
  assert.deepEqual(statuses(state), ["pending"]);
  endOrder(state, "3", { status: "done" });
  assert.deepEqual([statuses(state), state.orders], [["done"], {}]);
  remove(state, intent.id);
  assert.deepEqual(statuses(state), []);
});

test("an order ends only its own record", () => {
  const [first, second] = [paying(5n), paying(6n)];
  const state = stateWith(first, second);
  saveOrder(state, first.id, "3", "order");
  endOrder(state, "4", { status: "done" });
  endOrder(state, "3", { status: "failed", why: "lost" });
  assert.deepEqual(statuses(state), ["failed", "signing"]);
});

test("a repetition replaces a failure, but no payment that is made or open", () => {
  const [failed, made, open] = [paying(5n), paying(5n), paying(5n)];
  const state = stateWith(failed, made, open);
  abandon(state, failed.id, "closed");
  saveOrder(state, made.id, "3", "order");
  endOrder(state, "3", { status: "done" });
  begin(state, paying(6n));
  assert.deepEqual(statuses(state), ["failed", "done", "signing", "signing"]);
  begin(state, paying(5n));
  assert.deepEqual(statuses(state), ["done", "signing", "signing", "signing"]);
});

test("a review's intent begins only beside the equal payments of which it has warned", () => {
  const first = paying(5n);
  const state = stateWith(first);
  assert.throws(() => begin(state, { ...paying(5n), known: [] }), Repeated);
  begin(state, { ...paying(6n), known: [] });
  begin(state, { ...paying(5n), known: [first.id] });
  assert.equal(statuses(state).length, 3);
});

test("a failure is doubled only if an equal payment was made in its place", () => {
  const failed = { ...paying(5n), status: "failed" };
  assert.deepEqual(
    [failed, { ...failed, equal: "3:0" }].map((it) => wouldDouble(it, paying(5n))),
    [false, true],
  );
});

test("a pending record gets back the order that another release has deleted, after the account's newer one", () => {
  const intent = paying(5n);
  const state = stateWith(intent);
  saveOrder(state, intent.id, "3", "order");
  state.orders[3] = "newer";
  for (const saved of ["newer", "order", undefined]) {
    restoreOrders(state, () => "3");
    assert.equal(state.orders[3], saved);
    endOrder(state, "3", { status: "done" });
  }
  assert.deepEqual(statuses(state), ["done"]);
});

test("the record of a lock follows its proposal", () => {
  const intent = newIntent({ words: "", route: "", swap: { instance: "2/0", account: "3" } });
  const state = stateWith(intent);
  const locks = [{ account: "3" }];
  const cases = {
    signing: { locks: [] },
    pending: { locks },
    done: { decided: "Confirmed" },
    failed: { decided: "Aborted" },
  };
  for (const [status, swap] of Object.entries(cases))
    assert.deepEqual(statuses({ ...state, swaps: { "2/0": swap } }), [status]);
});
