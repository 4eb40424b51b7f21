// @ts-check
// Closing an account destroys its balance, including the credits that a quorum has not applied yet.

import { amountInMessage } from "./amounts.js";
import { LostRace, NotPossible } from "./errors.js";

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

/** @param {string} account @param {bigint} loss @param {import("./amounts.js").Currency | null} currency */
export const closingDestroys = (account, loss, currency) =>
  `closing account ${account} would destroy ${amountInMessage(loss, currency)}; transfer the balance first, or accept ` +
  "the loss with the burn option";
