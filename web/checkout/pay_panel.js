// @ts-check
// The part of the checkout that pays from this browser. It always offers the next step: to create, unlock or fund the
// wallet, to merge its accounts, or to pay.

import { sleep } from "../../sdk/quorum/gateways.js";
import { buttonLink, card } from "../components.js";
import { ask, fingerprint, form, link, make, text } from "../dom.js";
import { cluster, hint, stack, strong } from "../layout.js";
import { money } from "../money.js";
import { amountField, amountOf } from "../wallet/amount_field.js";
import { createUnseenWallet, newWalletCard } from "../wallet/begin_view.js";
import { confirmation } from "../wallet/confirm.js";
import { faucetButton } from "../wallet/faucet.js";
import { mergeOffer, paymentFee } from "../wallet/merge.js";
import { backupNotice, live, payerChoice } from "../wallet/parts.js";
import { memoBytes, reviewPayment } from "../wallet/payment_review.js";
import { requiresProtection } from "../wallet/protection.js";
import { unlockForm } from "../wallet/unlock_view.js";

/**
 * @typedef {import("../wallet/wallet.js").Wallet} Wallet
 * @typedef {import("../wallet/wallet.js").Account} Account
 * @typedef {import("./view.js").Invoice} Invoice
 * @typedef {import("../page.js").Stay} Stay
 * @typedef {(paid: import("../wallet/wallet.js").Signed, amount: bigint) => void} OnPaid
 * @typedef {{ element: HTMLElement, follow: (standing: import("./state.js").Standing) => void }} Panel
 */

const updateMs = 3000;
const armMs = 600; // so that the second half of a double click in the shop cannot pay

/**
 * `follow` changes the offer to what is due, or ends it. If the user has pressed the button that pays, that attempt's
 * outcome stays in sight.
 * @param {import("../page.js").App} app @param {Invoice} invoice @param {Stay} stay @param {OnPaid} onPaid @returns {Panel}
 */
export function payPanel(app, invoice, stay, onPaid) {
  const { wallet } = app;
  if (wallet && !wallet.keyring.isLocked) return walletPanel(wallet, app.faucet, invoice, stay, onPaid);
  const element = wallet
    ? card("Unlock your wallet to pay", unlockForm(wallet), hint(link("wallet", "Forgot your password?")))
    : newcomerCard(app);
  return { element, follow: ({ state }) => void (state === "open" || element.remove()) };
}

/** @param {Wallet} wallet @param {string} faucet @param {Invoice} invoice @param {Stay} stay @param {OnPaid} onPaid @returns {Panel} */
function walletPanel(wallet, faucet, invoice, stay, onPaid) {
  let [shown, isReady, isPaying, wasPressed, isWithdrawn] = ["", false, false, false, false];

  /** @param {string} from @param {bigint} amount */
  const confirm = (from, amount) => {
    const draft = { from, to: invoice.to, amount, memo: invoice.memo, link: invoice.link };
    const review = async () => {
      const reviewed = await reviewPayment(wallet, draft, (paid) => onPaid(paid, amount));
      if (isWithdrawn) throw new Error("this invoice is no longer open");
      const sign = () => {
        isPaying = wasPressed = true;
        return reviewed.sign().finally(() => (isPaying = false));
      };
      return { ...reviewed, sign };
    };
    return confirmation(wallet, review, { scrolls: false });
  };
  const reading = () => make("p", { class: "busy" }, "Reading your balance…");
  const box = stack(reading());
  let armed = sleep(armMs);
  const { status, refresh } = live(stay, updateMs, async () => {
    if (isReady || isPaying || isWithdrawn || wallet.busy > 0) return;
    const wanted = invoice;
    await wallet.discover(); // another device may have paid the invoice from an account that is not listed here
    const accounts = await wallet.owned();
    const now = fingerprint(accounts.map((it) => [it.account, it.balance]));
    if (now === shown) return;
    const able = accounts.filter((it) => it.balance >= costFrom(wallet, wanted, it.account));
    const parts =
      able.length > 0
        ? await payParts(wallet, wanted, able, stay, confirm)
        : fundingParts(wallet, faucet, wanted, accounts);
    await armed;
    if (isPaying || wanted !== invoice) return;
    [shown, isReady] = [now, able.length > 0];
    box.replaceChildren(...parts);
  });
  const element = card("Pay with this browser’s wallet", status, box);

  /** @type {Panel["follow"]} */
  const follow = ({ state, due }) => {
    isWithdrawn = state !== "open" && !(state === "pending" && wasPressed);
    if (isWithdrawn) {
      for (const part of wasPressed ? element.querySelectorAll("button, form, label") : [element]) part.remove();
    } else if (state === "open" && due !== invoice.amount && !isPaying) {
      [invoice, armed] = [{ ...invoice, amount: due }, sleep(armMs)];
      [shown, isReady, wasPressed] = ["", false, false];
      box.replaceChildren(reading());
      void refresh();
    }
  };
  return { element, follow };
}

/** @param {Wallet} wallet @param {Invoice} invoice @param {string} from */
const costFrom = (wallet, { to, amount, memo }, from) => (amount ?? 1n) + paymentFee(wallet, from, to, memoBytes(memo));

/** @param {import("../page.js").App} app */
function newcomerCard(app) {
  const funds = app.faucet ? "free test money" : "a cheque or a payment";
  const create = async () => {
    if (!requiresProtection()) return createUnseenWallet(app).then(() => "");
    box.replaceChildren(await newWalletCard(app));
    return [];
  };
  const box = stack(
    card(
      "This browser has no wallet yet",
      hint(`Create one, and then fund it with ${funds}.`),
      ask([], "Create a wallet", create),
      hint("If you know and trust this site, you can also ", link("wallet", "restore your wallet"), "."),
    ),
  );
  return box;
}

/**
 * @param {Wallet} wallet @param {Invoice} invoice @param {Account[]} able @param {Stay} stay
 * @param {(from: string, amount: bigint) => Promise<HTMLElement>} confirm
 */
async function payParts(wallet, { amount, link: { from } }, able, stay, confirm) {
  const { account } = able.find((it) => it.account === from.split("-")[0]) ?? able[0];
  const payer = payerChoice(wallet, able, stay, account).element;
  if (amount === null) {
    return [
      form([payer, amountField()], "Review", async (values) => [await confirm(values.from, amountOf(values.amount))]),
    ];
  }
  // The choice becomes part of the link, so that no review outlives it.
  payer.addEventListener("change", ({ target }) => {
    const params = new URLSearchParams(location.hash.slice(1));
    params.set("from", /** @type {HTMLSelectElement} */ (target).value);
    location.replace(`#${params}`);
  });
  return [able.length > 1 ? payer : "", await confirm(account, amount)];
}

/** For a wallet in which no single account can pay. @param {Wallet} wallet @param {string} faucet @param {Invoice} invoice @param {Account[]} accounts */
function fundingParts(wallet, faucet, invoice, accounts) {
  const [richest] = accounts.toSorted((a, b) => Number(b.balance - a.balance));
  const offer =
    richest &&
    mergeOffer(wallet, accounts, richest.account, costFrom(wallet, invoice, richest.account), async () => "");
  if (offer) return [offer];
  const sources = [
    buttonLink("cheques", "Claim a cheque", "receipt", true),
    buttonLink("receive", "Receive", "receive", true),
  ];
  return [
    text(...shortfall(wallet, invoice, richest, accounts.length)),
    faucet && faucetButton(faucet, wallet),
    cluster(...sources),
    ...backupNotice(wallet),
  ];
}

/** What is missing, with the fee. @param {Wallet} wallet @param {Invoice} invoice @param {Account | undefined} richest @param {number} count of accounts */
function shortfall(wallet, invoice, richest, count) {
  if (!richest || richest.balance === 0n) {
    const needed = invoice.amount === null ? "money" : `${money(invoice.amount)} and the fee`;
    return [`Your wallet is empty. Add ${needed} to pay.`];
  }
  const { account, balance } = richest;
  const cost = costFrom(wallet, invoice, account);
  return [
    strong(`You need ${money(cost - balance)} more. `),
    `With the fee, this payment costs ${money(cost)}, and `,
    count > 1 ? `your largest account, ${account}, has ${money(balance)}.` : `you have ${money(balance)}.`,
  ];
}
