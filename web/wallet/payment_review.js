// @ts-check
// The review of a payment: its cost, the warnings that apply, and the checks that are repeated at signing.

import { toHex, utf8 } from "../../sdk/foundation/bytes.js";
import { NotPossible } from "../../sdk/index.js";
import { payeeIn } from "../../sdk/protocol/payees.js";
import { addressText, payeeAddress, payeeWords } from "../addresses.js";
import { facts, link, make, remarks, text } from "../dom.js";
import { timeText } from "../format.js";
import { actionRow, strong } from "../layout.js";
import { money } from "../money.js";
import { Outdated } from "./confirm.js";
import { nameOf } from "./contacts.js";
import { paymentIntent } from "./intents.js";
import { rememberLabel } from "./labels.js";
import { invoiceReference, isExpired } from "./links.js";
import { paidNote } from "./parts.js";

/**
 * `to` is a payee (addresses.js), or "key:KEY" for key_payment.js. `amount` "max": all that the account can pay. `memo` is text. `link`: the link that the payment follows, if any.
 * @typedef {{ from: string, to: string, amount: bigint | "max", memo: string,
 *             link: import("./links.js").PaymentLink | null }} Draft
 * @typedef {import("./wallet.js").Wallet} Wallet
 */

/** @param {string} memo */
export const memoBytes = (memo) => toHex(utf8(memo));

/** The balance less the fee, which depends on the recipient and the memo. @param {Wallet} wallet @param {Draft} draft */
export async function amountMax(wallet, { from, to, memo }) {
  const { client } = wallet;
  await client.meet(true);
  const least = BigInt(client.network.newest.fees.min_credit) || 1n;
  const probe = { from, to: await payeeAddress(client.network, to), amount: least, memoText: memo };
  const { cost } = await wallet.check(from, (signing) => client.pay({ ...probe, ...signing }));
  const amount = ((await client.account(from))?.balance ?? 0n) - (cost - least);
  if (amount < least) throw new NotPossible(`account ${from} cannot pay the fee of ${money(cost - least)}`);
  return amount;
}

/** @param {Draft["link"]} link */
export function refuseExpired(link) {
  if (!link || !isExpired(link, Date.now())) return;
  const [what, who] = link.isInvoice ? ["invoice", "seller"] : ["payment link", "recipient"];
  throw new Outdated(`this ${what} expired on ${timeText(link.expiresMs ?? 0)}; ask the ${who} for a new link`);
}

/** Throws if the wallet has paid an invoice link, from any account. @param {Wallet} wallet @param {{ to: string, amount: bigint, memo: string }} terms */
async function refusePaid(wallet, terms) {
  const earlier = await wallet.history.invoicePayment(terms);
  if (earlier?.isPending)
    throw new Outdated("this wallet’s payment of this invoice is still pending; the wallet retries it");
  if (earlier) throw new Outdated("this wallet has already paid this invoice");
}

/**
 * @param {Wallet} wallet @param {Draft} draft @param {(paid: import("./wallet.js").Signed) => void} onPaid
 * @returns {Promise<import("./confirm.js").Review & { amount: bigint }>}
 */
export async function reviewPayment(wallet, draft, onPaid) {
  const { client } = wallet;
  const { from, to, link: origin } = draft;
  const memo = memoBytes(draft.memo);
  const amount = draft.amount === "max" ? await amountMax(wallet, draft) : draft.amount;

  // Every wallet derives the same reference from an invoice link. Only a memo tells invoices apart.
  const reference = origin?.isInvoice && memo !== "" ? invoiceReference(to, amount, draft.memo) : null;
  const [{ publicKey }] = await Promise.all([
    wallet.keyOf(from),
    reference && refusePaid(wallet, { ...draft, amount }),
  ]);
  refuseExpired(origin);
  const { account, customer } = payeeIn(to);
  const address = await payeeAddress(client.network, to);
  const payment = { from, to: address, amount, memo, reference };
  const key = () => wallet.keyring.get(publicKey); // not kept, because the wallet may lock
  const newQuote = () => client.pay({ ...payment, key: key(), dryRun: true });
  let quote = await newQuote();
  const { fee, cost } = quote;
  /** @type {import("./wallet.js").Operation} */
  const operation = (signing) => client.pay({ ...payment, ...signing, wait: "certificate", quote });

  const guard = async (/** @type {any} */ request) => {
    if (origin && isExpired(origin, Date.now())) throw new Outdated("the invoice has just expired");
    if (origin?.label) await rememberLabel(wallet, request, account, origin.label);
  };

  const name = nameOf(await wallet.contacts(), to);
  /** @type {[string, Node | string][]} */
  const costs = [
    ["Fee", money(cost - amount)],
    ["Total", strong(money(cost))],
  ];
  // The checkout page shows the recipient and the amount itself.
  const parts = origin?.isInvoice
    ? [facts([["From", `account ${from}`], ...costs])]
    : [
        text(
          `Account ${from} pays `,
          strong(money(amount)),
          " to account ",
          strong(account),
          ...remarks({ customer, memo }).flatMap((it) => [", ", it]),
          ".",
        ),
        facts([["Address", addressText(address)], ["Recipient", await recipientText(wallet, account, name)], ...costs]),
      ];
  /** @type {import("./confirm.js").Review["done"]} */
  const done = (request, paid) => {
    onPaid(paid);
    const next = [
      link(`${from}:${request.sequence_number}`, "View payment"),
      name ? "" : link(`contacts=${address}`, "Save as contact"),
    ];
    return [paidNote(amount, `${payeeWords(to)}. The payment is final.`, actionRow(...next))];
  };
  const label = origin?.isInvoice ? `Pay ${money(amount)}` : "Sign and send";
  const intent = await paymentIntent(client.network, quote.request, { to, amount, memo: draft.memo }, origin);
  const sign = async () => wallet.sign(from, operation, { intent, feeMax: fee, guard, key: key() });
  return { amount, intent, parts, label, sign, refresh: async () => (quote = await newQuote()), done };
}

/** @param {Wallet} wallet @param {string} to @param {string} name */
async function recipientText(wallet, to, name) {
  if (name) return make("span", {}, "Your contact ", make("bdi", {}, name));
  const { accounts } = await wallet.state();
  const isOwn = accounts.includes(to) && wallet.keyring.has((await wallet.client.recipient(to))?.owner);
  return isOwn ? "Your own account" : "Not in your contacts";
}
