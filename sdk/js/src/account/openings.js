// Opens child accounts. An opening has no space for a tag or a time, so a payment to another key is two requests: an empty
// opening, and a transfer at the next number. They are saved together, as the opening's release and the transfer's attempt
// with its secret. That attempt names the opening as its predecessor, so it pays no other account.

import { unitsOf } from "../foundation/amounts.js";
import { toHex, utf8 } from "../foundation/bytes.js";
import { check, LostRace, NotPossible } from "../foundation/errors.js";
import { signingAfter, signingOf } from "../foundation/options.js";
import { readAddress } from "../protocol/address.js";
import { newSecret, orderIn, ownerSigning, savedOrderOf, signAttempt, textOf } from "../protocol/attempts.js";
import { readKey } from "../protocol/checked_keys.js";
import { withId } from "../protocol/payment_ids.js";
import { feeOf, openingOf, paymentTo } from "../protocol/rules.js";
import { withTag } from "../protocol/tags.js";
import { Overtaken } from "./contest.js";
import { decide, finishOrder } from "./orders.js";
/** @import { ApprovedAttempt } from "../protocol/attempts.js" */
/** @import { Key } from "../protocol/keys.js" */
/** @import { Client } from "./client.js" */

/** Release 0.5.0 saved such an opening alone, with this second leaf in its signature. */
const unfundedLeaf = toHex(utf8("a transfer follows".padEnd(32)));

/** @param {Client} client @param {import("./client.js").Signing & { from: string, owner: string, funding?: bigint | number }} options */
export async function openAccount(client, options) {
  const { network } = client;
  const [owner, from] = [await readKey(options.owner, "the owner"), await readAddress(network, options.from)];
  const amount = unitsOf(options.funding ?? 0);
  const signing = signingOf(options);
  const { key, save } = signing;
  const isPayable = amount > 0n && amount >= BigInt(network.newest.fees.min_credit);
  const isPayment = isPayable && !signing.proposeTo && key && key.publicKey !== owner;
  const operation = openingOf(from, owner, isPayment ? 0n : amount);
  if (!isPayment) {
    const opened = await client.run({ ...signing, account: from, operation });
    return { ...opened, account: `${from}/${opened.request.sequence_number}` };
  }

  const funding = (/** @type {bigint} */ number) => ({
    Transfer: { payments: [paymentTo(`${from}/${number}`, amount)] },
  });
  const sequel = (/** @type {bigint} */ number) => withTag(funding(number));
  /** @type {ApprovedAttempt | undefined} */
  let transfer;
  const saveBoth = async (/** @type {string} */ text) => {
    const release = savedOrderOf(text);
    const { epoch, sequence_number: number } = orderIn(release).request;
    const previous = await network.hashOf(orderIn(release).request);
    const request = { epoch, account: from, sequence_number: number + 1n, previous, operation: sequel(number) };
    transfer = await signAttempt(network, ownerSigning(network, key), request, 0, newSecret());
    await save?.(textOf({ ...release, transfer }));
  };
  /** @type {import("./orders.js").Finished | undefined} */
  let paid;
  const andThen = async () => {
    check(transfer, "an executed opening was saved");
    client.otherSigners.expect(from, orderIn(transfer).request.sequence_number, transfer.order.attempt.request);
    paid = await finishTransfer(client, transfer, key).catch((error) =>
      error instanceof LostRace && signing.retries !== 0 ? undefined : Promise.reject(error),
    );
  };
  const wish = { ...signing, account: from, operation, soleSigner: false, save: save && saveBoth };
  const opened = await client.run(wish, { sequel, andThen });
  const { sequence_number: number } = opened.request;
  const account = `${from}/${number}`;
  if (signing.dryRun) return { ...opened, account };
  const fee = feeOf(network, opened.request);
  const payment = paid
    ? { ...paid, fee: opened.fee - fee, cost: opened.cost - fee }
    : await client.run(
        { ...signingAfter(signing, fee), account: from, operation: () => funding(number) },
        { lost: number + 1n },
      );
  return { ...opened, account, payment, fee: fee + payment.fee, cost: fee + payment.cost };
}

/**
 * Completes the transfer that was saved with an executed opening. Without the key, it can only send the saved attempt.
 * @param {Client} client @param {ApprovedAttempt} transfer @param {Key} [key]
 */
export async function finishTransfer(client, transfer, key) {
  const { request, owner } = orderIn(transfer);
  const { account, sequence_number: number } = request;
  const sign = key?.publicKey === owner ? ownerSigning(client.network, key) : undefined;
  try {
    return await finishOrder(client, transfer, key).catch((error) => {
      if (!(error instanceof Overtaken) || !sign) throw error;
      return decide(client, { account, number, request, sign, isSaved: true }, { key }).then(withId);
    });
  } catch (error) {
    if (!(error instanceof LostRace)) throw error;
    throw new LostRace(`account ${account}/${number - 1n} was opened, but nothing was paid into it: ${error.message}`);
  }
}

/** Throws NotPossible for half a payment, so that resuming it does not look like one. @param {import("../protocol/attempts.js").RequestOrder} order */
export function refuseUnfunded({ request: { operation }, signature }) {
  if (signature.path[0] === unfundedLeaf && operation.OpenAccount)
    throw new NotPossible(`account ${operation.OpenAccount.new_id} was opened, but this order pays nothing into it`);
}
