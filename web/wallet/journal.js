// @ts-check
// The one model of what the wallet has set out to do, and how that has ended. Pure: each function reads or changes the
// stored state (wallet.js), so a payment and its order change in one transaction.
//
//   signing ──▶ pending ──▶ done, failed or stalled ──▶ removed
//      └──────────────────▶ done or failed
//
// A record is written at the click. It is "signing" while nothing that could execute has left the browser, so one whose tab is
// gone has failed. It is "pending" while its order is saved. Only an ended record is removed, once the user has seen it.

/**
 * `words`: a noun phrase. `route`: the view that makes it again; unless it `pays`, also the view of its result. `advice`: what
 * a pending one needs. `swap`: the lock that it signs. `to` is a payee (addresses.js) or "key:KEY", and `memo` is text.
 * `since`: the paying account, and its next number at the review. `known`: the IDs of the records that the review warned of.
 * @typedef {{ to: string, amount: bigint, memo: string }} Terms
 * @typedef {{ id: string, words: string, route: string, pays?: Terms, advice?: string,
 *             swap?: { instance: string, account: string }, since?: { account: string, number: bigint },
 *             known?: string[] }} Intent
 *
 * "failed": it can never execute. "stalled": a shared account's order, which may still execute, needs its members.
 * @typedef {{ request: any, proof?: any }} Result
 * @typedef {{ status: "done", result?: Result } | { status: "failed" | "stalled", why: string }} Ending
 *
 * `order`: the wallet's saved order. `file`: a shared account's. `equal`: the ID of an operation that has made the same
 * payment in its place.
 * @typedef {Intent & { status: "signing" | "pending" | Ending["status"], order?: string, file?: string, why?: string,
 *                      result?: Result, equal?: string }} Payment
 * @typedef {import("./wallet.js").State} State
 */

const endedMax = 200;

/** The intent repeats something of which its review has not warned. */
export class Repeated extends Error {}

/** @param {Omit<Intent, "id">} what @returns {Intent} */
export const newIntent = (what) => ({ id: crypto.randomUUID(), ...what });

/** @param {Payment} payment */
export const isOpen = ({ status }) => status === "signing" || status === "pending";

/** @param {Intent} intent @param {Terms} terms */
export const isSamePayment = ({ pays }, { to, amount, memo }) =>
  pays?.to === to && pays.amount === amount && pays.memo === memo;

/** Whether the second does what the first does. @param {Intent} first @param {Intent} second */
export const repeats = (first, second) =>
  second.pays ? isSamePayment(first, second.pays) : first.words === second.words;

/** Whether an intent would do a second time what a record has done, or may still do. @param {Payment} record @param {Intent} intent */
export const wouldDouble = (record, intent) =>
  (record.status !== "failed" || !!record.equal) && repeats(record, intent);

/** The records, oldest first. That of a lock follows its proposal. @param {State} state @returns {Payment[]} */
export const paymentsIn = ({ journal = [], swaps }) =>
  journal.map((payment) => {
    const swap = payment.status === "signing" && payment.swap && swaps[payment.swap.instance];
    if (!swap) return payment;
    if (swap.decided === "Confirmed") return { ...payment, status: "done" };
    if (swap.decided) return { ...payment, status: "failed", why: "it was aborted" };
    return swap.locks.some((it) => it.account === payment.swap?.account) ? { ...payment, status: "pending" } : payment;
  });

/**
 * Records an intent, in the place of the failures that it repeats. Throws Repeated if another tab has begun the same since
 * the review.
 * @param {State} state @param {Intent} intent
 */
export function begin(state, intent) {
  const rivals = paymentsIn(state).filter((it) => isOpen(it) && repeats(it, intent));
  if (rivals.some((it) => intent.known?.includes(it.id) === false)) throw new Repeated();
  const ended = paymentsIn(state).filter((it) => !isOpen(it));
  const repeated = ended.filter((it) => it.id === intent.id || (it.status !== "done" && repeats(it, intent)));
  for (const { id } of [...repeated, ...ended.slice(0, -endedMax)]) remove(state, id);
  state.journal = [...(state.journal ?? []), { ...intent, status: "signing" }];
}

/** @param {State} state @param {string} id @param {Partial<Payment>} fields */
export function update(state, id, fields) {
  state.journal = state.journal?.map((it) => (it.id === id ? { ...it, ...fields } : it));
}

/**
 * Saves a record's order, before it is released. null: the last one has lost its number, and no other follows.
 * @param {State} state @param {string} id @param {string} account @param {string | null} order
 */
export function saveOrder(state, id, account, order) {
  if (order === null) delete state.orders[account];
  else state.orders[account] = order;
  update(state, id, { status: order === null ? "signing" : "pending", order: order ?? undefined });
}

/** Deletes an account's saved order, and ends its record. @param {State} state @param {string} account @param {Ending} ending */
export function endOrder(state, account, ending) {
  const payment = state.journal?.find(
    (it) => it.status === "pending" && it.order && it.order === state.orders[account],
  );
  if (payment) update(state, payment.id, ending);
  delete state.orders[account];
  delete state.certified?.[account];
}

/**
 * Saves the orders of pending records again. A tab of a release without a journal deletes an order, and leaves its record.
 * @param {State} state @param {(order: string) => string} accountOf
 */
export function restoreOrders(state, accountOf) {
  for (const { status, order } of state.journal ?? [])
    if (status === "pending" && order) state.orders[accountOf(order)] ??= order;
}

/** Fails a record, unless something of it can still execute. @param {State} state @param {string} id @param {string} why */
export function abandon(state, id, why) {
  if (paymentsIn(state).some((it) => it.id === id && it.status === "signing"))
    update(state, id, { status: "failed", why });
}

/** Removes a record, unless it is open. @param {State} state @param {string} id */
export function remove(state, id) {
  const payments = paymentsIn(state);
  state.journal = state.journal?.filter((it, i) => it.id !== id || isOpen(payments[i]));
}

/** What a record keeps of an SDK call's result; of a payment to a key, the transfer. @param {Result & { payment?: Result }} done @returns {Ending} */
export function doneWith(done) {
  const { request, proof } = done.payment ?? done;
  return { status: "done", result: { request, proof } };
}
