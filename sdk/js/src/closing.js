// @ts-check
// Closing an account destroys its balance, including the credits that a quorum has not applied yet.

import { amountInMessage } from "./amounts.js";
import { LostRace, NotPossible, Refused } from "./errors.js";
import { feeOf } from "./rules.js";

/**
 * What closing an account destroys, after all provable credits were delivered.
 * @param {import("./reader.js").Reader} reader @param {import("./reader.js").Latest} state of the read before signing
 * @param {bigint} fee
 * @param {boolean} [burn] true allows any loss, and false none. By default, only a balance that `state` shows may be lost
 */
export async function lossOfClosing(reader, { account, next, balance }, fee, burn) {
  const fresh = await reader.readFresh(account, "credits");
  if (fresh?.next !== next) throw new LostRace(`account ${account} has executed another request; nothing was signed`);
  const loss = fresh.available > fee ? fresh.available - fee : 0n;
  if (loss > 0n && !(burn ?? fresh.balance <= balance))
    throw new NotPossible(closingDestroys(account, loss, reader.network.currency));
  return loss;
}

/**
 * What completing a saved CloseAccount destroys now; 0 if its number is used. The order may have been sent, so the refusal
 * is not NotPossible.
 * @param {import("./reader.js").Reader} reader @param {any} request
 * @param {boolean} [burn] false allows no loss while another request can still take the number
 */
export async function lossOfResuming(reader, request, burn) {
  const { account, sequence_number } = request;
  const mayBurn = burn ?? true;
  const fresh = await reader.readFresh(account, "credits").catch((error) => (mayBurn ? null : Promise.reject(error)));
  if (!fresh || fresh.next !== sequence_number) return 0n;
  const loss = fresh.available - feeOf(reader.network, request);
  if (loss <= 0n) return 0n;
  if (mayBurn || fresh.blocked) return loss;
  const refused = new Refused({ PreviousRequestPending: { pending: request } });
  refused.message =
    `the unfinished closing of account ${account} would now destroy ${amountInMessage(loss, reader.network.currency)}, ` +
    "and may still be executed: cancel it with a Skip, or complete it with the burn option";
  throw refused;
}

/** @param {string} account @param {bigint} loss @param {import("./amounts.js").Currency | null} currency */
export const closingDestroys = (account, loss, currency) =>
  `closing account ${account} would destroy ${amountInMessage(loss, currency)}; transfer the balance first, or accept ` +
  "the loss with the burn option";
