// @ts-check
// Merging: a payment leaves one account, but each claimed cheque is an account of its own. A merge transfers whole balances
// into one of them. It can stop at any point, because the money never leaves the wallet.

import { payeeIn, paymentFor } from "../../sdk/protocol/payees.js";
import { costOf, sampleRequest, sum } from "../../sdk/protocol/rules.js";
import { withTag } from "../../sdk/protocol/tags.js";
import { ask, note, sentence, showAgain, quietButton, text } from "../dom.js";
import { counted } from "../format.js";
import { money } from "../money.js";
import { newIntent } from "./journal.js";
import { attend } from "./notices.js";

/**
 * @typedef {import("./wallet.js").Wallet} Wallet
 * @typedef {import("./wallet.js").Account} Account
 */

/** The fee of a payment, with its tag. @param {Wallet} wallet @param {string} from @param {string} to a payee @param {string} memo hexadecimal */
export function paymentFee({ client: { network } }, from, to, memo = "") {
  const operation = withTag({ Transfer: { payments: [paymentFor(payeeIn(to), 0n, memo)] } });
  return costOf(network, sampleRequest(network.epoch, from, operation));
}

/**
 * The fewest transfers that raise an account's balance to `needed`; none if the wallet cannot.
 * @param {Wallet} wallet @param {Account[]} accounts @param {Account} target @param {bigint | null} needed null: as much as possible
 */
function planMerge(wallet, accounts, target, needed) {
  const least = BigInt(wallet.client.network.newest.fees.min_credit) || 1n;
  const steps = [];
  let { balance } = target;
  for (const source of accounts.toSorted((a, b) => Number(b.balance - a.balance))) {
    if (needed !== null && balance >= needed) break;
    const fee = paymentFee(wallet, source.account, target.account);
    if (source === target || source.pending || source.balance - fee < least) continue;
    steps.push({ from: source.account, amount: source.balance - fee, fee });
    balance += source.balance - fee;
  }
  return balance >= (needed ?? 0n) ? steps : [];
}

/**
 * The offer to merge, or null if that is unnecessary or does not help.
 * @param {Wallet} wallet @param {Account[]} accounts @param {string} to @param {bigint | null} needed
 * @param {() => Promise<import("../dom.js").Outcome>} onMerged @returns {HTMLElement | null}
 */
export function mergeOffer(wallet, accounts, to, needed, onMerged) {
  const target = accounts.find((it) => it.account === to);
  // Money must not move to a key of a stolen phrase, or into an account that is locked into a swap.
  const isSafe = (/** @type {Account | null | undefined} */ it) =>
    !it?.pending && wallet.keyring.publicKeys.includes(it?.owner ?? "");
  const steps = target && isSafe(target) ? planMerge(wallet, accounts, target, needed) : [];
  if (steps.length === 0) return null;
  const guard = async () => {
    const state = await wallet.client.account(to);
    if (!state || !isSafe(state)) throw new Error(`account ${to} has changed`);
    if (!(await wallet.proposals.mayReceive(state))) throw new Error(`account ${to} has an unfinished operation`);
  };
  const merge = async () => {
    try {
      for (const { from, amount, fee } of steps) {
        const intent = newIntent({ words: `merging account ${from} into account ${to}`, route: "wallet" });
        /** @type {import("./wallet.js").Operation} */
        const transfer = (signing) => wallet.client.pay({ from, to, amount, ...signing });
        await attend(wallet, intent, offer, () => wallet.sign(from, transfer, { intent, feeMax: fee, guard }));
      }
    } catch (error) {
      const cause = sentence(/** @type {Error} */ (error).message);
      return [
        note("bad", `The merge has stopped, and the money is still in your accounts. ${cause}`),
        quietButton("Start again", showAgain),
      ];
    }
    return onMerged();
  };
  const [moved, fees] = [sum(steps.map((it) => it.amount)), sum(steps.map((it) => it.fee))];
  const words =
    `A payment comes from one account, and your balance is spread over several. Merging moves ${money(moved)} from ` +
    `${counted(steps.length, "other account")} into account ${to}, for a fee of ${money(fees)}.`;
  const offer = ask([text(words)], "Merge accounts", merge);
  return offer;
}
