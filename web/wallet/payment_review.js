// @ts-check
// The review of a payment: its cost, the warnings that apply, and the checks that are repeated at signing.

import { toHex, utf8 } from "../../sdk/bytes.js";
import { addressOf, NotPossible } from "../../sdk/index.js";
import { sum } from "../../sdk/rules.js";
import { addressText } from "../addresses.js";
import { facts, link, make, note, quoted, text } from "../dom.js";
import { actionRow, strong } from "../layout.js";
import { money } from "../money.js";
import { Outdated } from "./confirm.js";
import { nameOf } from "./contacts.js";
import { proofOf } from "./history.js";
import { rememberLabel } from "./labels.js";
import { invoiceReference, isCovered, isExpired } from "./links.js";
import { describeOrder, paidNote, timeText } from "./parts.js";

/**
 * `to` is an account, or "key:KEY" for key_payment.js. `amount` "max": all that the account can pay. `memo` is text. `link`: the link that the payment follows, if any.
 * @typedef {{ from: string, to: string, amount: bigint | "max", memo: string,
 *             link: import("./links.js").PaymentLink | null }} Draft
 * @typedef {{ id: string, amount: bigint, isPending: boolean }} Earlier
 * @typedef {import("./wallet.js").Wallet} Wallet
 */

/** @param {string} memo */
export const memoBytes = (memo) => toHex(utf8(memo));

/** The balance less the fee, which depends on the recipient and the memo. @param {Wallet} wallet @param {Draft} draft */
export async function amountMax(wallet, { from, to, memo }) {
  const { client } = wallet;
  await client.meet(true);
  const least = BigInt(client.network.newest.fees.min_credit) || 1n;
  const probe = { from, to, amount: least, memoText: memo, newAccount: true };
  const { cost } = await wallet.check(from, (signing) => client.pay({ ...probe, ...signing }));
  const amount = ((await client.account(from))?.balance ?? 0n) - (cost - least);
  if (amount < least) throw new NotPossible(`account ${from} cannot pay the fee of ${money(cost - least)}`);
  return amount;
}

/** @param {Earlier} earlier */
export const earlierNotice = ({ id, amount, isPending }) =>
  isPending
    ? note(
        "bad",
        `A payment of ${money(amount)} to this account with this memo is still pending. The wallet retries it.`,
      )
    : note("bad", `You already paid ${money(amount)} to this account with this memo. `, link(id, "View payment"));

/** @param {Draft["link"]} link */
export function refuseExpired(link) {
  if (link && isExpired(link, Date.now()))
    throw new Outdated(`this invoice expired on ${timeText(link.expiresMs ?? 0)}; ask the seller for a new link`);
}

/**
 * A link is outdated once the payer alone has paid more than it counts. `zef wallet` has the same rule.
 * @param {import("./links.js").PaymentLink} link @param {bigint} paid
 */
function refuseOutdated(link, paid) {
  if (isCovered(link, paid)) throw new Outdated("this wallet has already paid this invoice");
  if (paid > link.paid)
    throw new Outdated(
      `this wallet has already paid ${money(paid)} of this invoice; if more is due, ask the seller for a new link`,
    );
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

  // A link's memo identifies an order, which is paid once. A link that is no invoice may be reused for other amounts.
  const findEarlier = async (/** @type {any} */ signed = undefined) => {
    if (!origin || memo === "") return [];
    const all = await wallet.history.paymentsTo(to, memo, signed);
    return all.filter((it) => origin.isInvoice || it.amount === amount);
  };
  const [recipient, earlier, { publicKey }] = await Promise.all([
    client.recipient(to),
    findEarlier(),
    wallet.keyOf(from),
  ]);
  const isPriced = !!origin?.isInvoice && !!origin.amount;
  if (origin && isPriced) refuseOutdated(origin, sum(earlier.filter((it) => !it.isPending).map((it) => it.amount)));
  if (isPriced && earlier.some((it) => it.isPending))
    throw new Outdated("this wallet’s payment of this invoice is still pending; the wallet retries it");
  refuseExpired(origin);
  const isOpen = !!recipient?.owner;
  // `zef wallet` finds the payment by its reference. Only a memo tells invoices apart.
  const reference = origin?.isInvoice && memo !== "" ? invoiceReference(to, amount, draft.memo) : null;
  const payment = { from, to, amount, memo, reference, newAccount: !isOpen };
  const key = () => wallet.keyring.get(publicKey); // not kept, because the wallet may lock
  const newQuote = () => client.pay({ ...payment, key: key(), dryRun: true });
  let quote = await newQuote();
  const isUsed = !!quote.repeated;
  if (isUsed) {
    if (!earlier.some((it) => it.amount === amount)) throw new Outdated("this wallet has already paid this invoice");
    payment.reference = null; // a refund may have made the same amount due again
    quote = await newQuote();
  }
  const { fee, cost } = quote;
  /** @type {import("./wallet.js").Operation} */
  const operation = (signing) => client.pay({ ...payment, ...signing, wait: "certificate", quote });

  const guard = async (/** @type {any} */ request) => {
    if (origin && isExpired(origin, Date.now())) throw new Outdated("the invoice has just expired");
    if ((await findEarlier(request)).some(({ id }) => !earlier.some((it) => it.id === id)))
      throw new Outdated("another tab or device has just made this payment");
    if (origin?.label) await rememberLabel(wallet, request, to, origin.label);
  };

  const state = await wallet.state();
  const pending = !proofOf(state, from) && state.orders[from];
  const name = nameOf(await wallet.contacts(), to);
  const address = await addressOf(client.network, to);
  /** @type {[string, Node | string][]} */
  const costs = [
    ["Fee", money(cost - amount)],
    ["Total", strong(money(cost))],
  ];
  // The checkout page shows the recipient and the amount itself.
  const terms = origin?.isInvoice
    ? [facts([["From", `account ${from}`], ...costs])]
    : [
        text(
          `Account ${from} pays `,
          strong(money(amount)),
          " to account ",
          strong(to),
          ...(memo ? [", ", quoted(memo)] : []),
          ".",
        ),
        facts([["Address", addressText(address)], ["Recipient", await recipientText(wallet, to, name)], ...costs]),
      ];
  const parts = [
    ...terms,
    ...earlier.map(earlierNotice),
    ...(pending ? [note("bad", "An earlier operation is still pending: ", ...describeOrder(pending), ".")] : []),
    ...(isOpen
      ? []
      : [note("bad", `Account ${to} is not open. If it is never opened, the funds are lost. Check the account ID.`)]),
  ];
  /** @type {import("./confirm.js").Review["done"]} */
  const done = (request, paid) => {
    onPaid(paid);
    const next = [
      link(`${from}:${request.sequence_number}`, "View payment"),
      name ? "" : link(`contacts=${address}`, "Save as contact"),
    ];
    return [paidNote(amount, `account ${to}. The payment is final.`, actionRow(...next))];
  };
  const usual = origin?.isInvoice ? `Pay ${money(amount)}` : "Sign and send";
  const isRepeat = isPriced ? isUsed : earlier.length > 0; // the link has counted an invoice's other payments
  const label = isRepeat ? "Pay again" : isOpen ? usual : "Send anyway";
  const sign = async () => wallet.sign(from, operation, { feeMax: fee, guard, key: key() });
  return { amount, parts, label, sign, refresh: async () => (quote = await newQuote()), done };
}

/** @param {Wallet} wallet @param {string} to @param {string} name */
async function recipientText(wallet, to, name) {
  if (name) return make("span", {}, "Your contact ", make("bdi", {}, name));
  const { accounts } = await wallet.state();
  const isOwn = accounts.includes(to) && wallet.keyring.has((await wallet.client.recipient(to))?.owner);
  return isOwn ? "Your own account" : "Not in your contacts";
}
