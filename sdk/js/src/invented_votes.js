// @ts-check
// Votes that validators report and cannot back with an order of the owner (S4). A client gives way to a rival's vote
// for seconds, so one faulty validator could otherwise delay every payment. Ignoring a vote is safe, because a claim
// counts it as missing (claim.js). At most f of the weight is ignored: beyond that, some of the votes are real.

import { isNextOrder } from "./bound.js";
import { within } from "./gateways.js";
import { askPending } from "./group.js";
import { hintWaitMs } from "./sources.js";
import { whyNever } from "./validity.js";

/** @typedef {Pick<import("./reader.js").Account, "account" | "owner" | "next" | "head">} Position */

const accountsMax = 1024;

export class InventedVotes {
  /** @type {Map<string, { number: bigint, epoch: bigint, validators: number[] }>} by account, oldest first */
  #found = new Map();

  /** @param {import("./gateways.js").Gateways} gateways */
  constructor(gateways) {
    this.gateways = gateways;
  }

  /** The validators whose votes for a sequence number are ignored. @param {string} account @param {bigint} number */
  at(account, number) {
    const found = this.#found.get(account);
    return found?.number === number && found.epoch === this.gateways.network.epoch ? found.validators : [];
  }

  /** @param {string} account */
  forget(account) {
    this.#found.delete(account);
  }

  /**
   * Asks validators for the orders behind their votes. Returns whether all of these votes are now ignored.
   * @param {Position} position @param {number[]} voters
   * @param {import("./keys.js").Key} key the owner's, or a member's of the group in `own`
   * @param {any} [own] the caller's order, which is no rival
   */
  async examine(position, voters, key, own) {
    const { gateways } = this;
    const { network } = gateways;
    const { account, next } = position;
    const query = await askPending(network, own?.approved?.group, key, { account, sequence_number: next });
    const ownHash = own && (await network.hashOf(own.request));
    const isInvented = async (/** @type {number} */ validator) => {
      const answer = await within(hintWaitMs, gateways.ask(validator, query)).catch(() => null);
      const order = answer?.PendingOrder?.order;
      if (!order || !(await isNextOrder(network, order, position))) return true;
      if (order.request.epoch > network.epoch) return false; // its prices are unknown yet
      return !!whyNever(network, order.request) || (await network.hashOf(order.request)) === ownHash;
    };
    const verdicts = await Promise.all(voters.map(isInvented));
    const validators = [...this.at(account, next), ...voters.filter((_, i) => verdicts[i])];
    if (gateways.weigh([...gateways.gateways.keys()], (it) => validators.includes(it)) > network.faulty) return false;
    this.#found.delete(account);
    this.#found.set(account, { number: next, epoch: network.epoch, validators });
    const [oldest] = this.#found.keys();
    if (this.#found.size > accountsMax) this.#found.delete(oldest);
    return verdicts.every(Boolean);
  }
}
