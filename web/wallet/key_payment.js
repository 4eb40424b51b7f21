// @ts-check
// The review of a payment to "key:KEY", which opens an account for a public key.

import { addressOf, checkedKey, NotPossible } from "../../sdk/index.js";
import { accountLink, addressLink } from "../addresses.js";
import { copyButton } from "../components.js";
import { facts, later, link, make, note, text } from "../dom.js";
import { actionRow, strong } from "../layout.js";
import { money } from "../money.js";
import { paymentIntent } from "./intents.js";
import { keyIn } from "./links.js";
import { paidNote } from "./parts.js";
import { refuseExpired } from "./payment_review.js";

/**
 * @typedef {import("./wallet.js").Wallet} Wallet
 * @typedef {import("./payment_review.js").Draft} Draft
 */

/** @param {Wallet} wallet @param {Draft} draft @param {bigint} funding @returns {import("./wallet.js").Operation} */
const opening = (wallet, draft, funding) => async (signing) =>
  wallet.client.open({ from: draft.from, owner: await keyIn(draft.to), funding, ...signing });

/** The balance less the fee. @param {Wallet} wallet @param {Draft} draft */
export async function keyAmountMax(wallet, draft) {
  const least = BigInt(wallet.client.network.newest.fees.min_credit) || 1n;
  const fee = (await wallet.check(draft.from, opening(wallet, draft, least))).cost - least;
  return ((await wallet.client.account(draft.from))?.balance ?? fee) - fee;
}

/**
 * @param {Wallet} wallet @param {Draft} draft @param {() => void} onPaid
 * @returns {Promise<import("./confirm.js").Review & { amount: bigint }>}
 */
export async function reviewKeyPayment(wallet, draft, onPaid) {
  const { client } = wallet;
  const { from } = draft;
  const key = await keyIn(draft.to);
  refuseExpired(draft.link);
  if (draft.memo !== "") throw new RangeError("a payment to a key cannot carry a memo; remove the memo");
  const amount = draft.amount === "max" ? await keyAmountMax(wallet, draft) : draft.amount;
  if (amount < 1n) throw new NotPossible(`the minimum amount is ${money(1n)}`);
  const operation = opening(wallet, draft, amount);
  const { fee, cost, request } = await wallet.check(from, operation);
  const [existing] = await client.accountsOf([key], { limit: 1 });
  const parts = [
    text(`Account ${from} opens a new account with `, strong(money(amount)), " for this public key:"),
    make("code", {}, await checkedKey(key)),
    facts([
      ["Fee", money(cost - amount)],
      ["Total", strong(money(cost))],
    ]),
    existing
      ? note(
          "warn",
          "This key already owns ",
          await accountLink(client.network, existing),
          ". You can pay that account instead.",
        )
      : "",
  ];
  const done = (/** @type {any} */ final) => {
    onPaid();
    const { OpenAccount, Transfer } = final.operation; // a transfer, if it was signed again and then resumed
    const account = OpenAccount?.new_id ?? Transfer.payments[0].recipient.Account.uid;
    return [later(addressOf(client.network, account).then((it) => [paid(amount, it)]))];
  };
  const intent = await paymentIntent(client.network, request, { to: `key:${key}`, amount, memo: "" }, draft.link);
  const sign = () =>
    wallet.sign(from, operation, { intent, feeMax: fee, guard: async () => refuseExpired(draft.link) });
  return { amount, intent, parts, label: "Sign and send", sign, done };
}

/** @param {bigint} amount @param {string} address */
const paid = (amount, address) =>
  paidNote(
    amount,
    "the new account ",
    addressLink(address),
    ". The payment is final.",
    actionRow(copyButton(address, "Copy address"), link(`contacts=${address}`, "Save as contact")),
  );
