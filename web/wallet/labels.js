// @ts-check
// The sellers' names in the links that this browser has paid. Anyone can write a link, so a name belongs to one payment
// and never to the account.

/** @typedef {Record<string, string>} Labels by the payment's ID and its recipient */

const labelsMax = 2000;

/** A request that loses a race leaves its ID to another one, so the recipient is part of the key. @param {string} id @param {string} to */
const keyOf = (id, to) => `${id}>${to}`;

/** @param {import("./wallet.js").Wallet} wallet @param {any} request @param {string} to @param {string} label */
export async function rememberLabel({ store }, { account, sequence_number }, to, label) {
  await store.change("labels", (/** @type {Labels} */ before = {}) => {
    const all = Object.entries({ ...before, [keyOf(`${account}:${sequence_number}`, to)]: label });
    return Object.fromEntries(all.slice(-labelsMax));
  });
}

/** @param {import("./wallet.js").Wallet} wallet @returns {Promise<Labels>} */
export const savedLabels = async ({ store }) => (await store.get("labels")) ?? {};

/** "" if the payment followed no link with a name. @param {Labels} labels @param {string} id @param {string} to */
export const labelOf = (labels, id, to) => labels[keyOf(id, to)] ?? "";
