// @ts-check
// Opens child accounts. An opening has no space for a tag, so equal funded openings by two copies of a key would be one
// request. A client that tags therefore opens the account empty, and then pays it with a tagged transfer.

import { readAddress } from "./address.js";
import { unitsOf } from "./amounts.js";
import { toHex, utf8 } from "./bytes.js";
import { readKey } from "./checked_keys.js";
import { NotPossible } from "./errors.js";
import { signingOf } from "./options.js";
import { feeOf, paymentTo } from "./rules.js";
import { withTag } from "./tags.js";

/** @typedef {import("./client.js").Done} Done */

/** The second leaf of such an opening's signature, by which its saved order is recognised. */
const unfundedLeaf = toHex(utf8("a transfer follows".padEnd(32)));

/**
 * @param {import("./client.js").Client} client
 * @param {import("./client.js").Signing & { from: string, owner: string, funding?: bigint | number }} options
 * @returns {Promise<Done & { account: string, payment?: Done }>}
 */
export async function openAccount(client, options) {
  const { from, funding = 0 } = options;
  const owner = await readKey(options.owner, "the owner");
  const signing = signingOf(options);
  const parent = await readAddress(client.network, from);
  const amount = unitsOf(funding);
  const isPayable = amount > 0n && amount >= BigInt(client.network.newest.fees.min_credit);
  const isSplit = isPayable && !signing.proposeTo && (signing.tag ?? client.tag);
  const operation = (/** @type {bigint} */ number) => ({
    OpenAccount: { new_id: `${parent}/${number}`, new_owner: owner, funding: isSplit ? 0n : amount },
  });
  const sequel = (/** @type {any} */ { OpenAccount }) =>
    withTag({ Transfer: { payments: [paymentTo(OpenAccount.new_id, amount)] } });
  const plan = isSplit ? { sequel, secondLeaf: unfundedLeaf } : {};
  const opened = await client.run({ ...signing, account: from, operation }, plan);
  const account = opened.request.operation.OpenAccount.new_id;
  if (!isSplit || signing.dryRun) return { ...opened, account };

  const fee = feeOf(client.network, opened.request);
  const { key, save, retries } = signing;
  const feeMax = signing.feeMax === undefined ? undefined : BigInt(signing.feeMax) - fee;
  const payment = await client.pay({
    from,
    to: account,
    amount,
    newAccount: true,
    tag: true,
    key,
    save,
    retries,
    feeMax,
  });
  return { ...opened, account, payment, fee: fee + payment.fee, cost: fee + payment.cost };
}

/** Throws NotPossible for the first half of a payment, so that resuming it does not look like the payment. @param {any} order */
export function refuseUnfunded({ request, signature }) {
  if (signature.path[0] === unfundedLeaf && request.operation.OpenAccount)
    throw new NotPossible(
      `account ${request.operation.OpenAccount.new_id} was opened, but this order pays nothing into it`,
    );
}
