// @ts-check
// The payment form. A link fills in the form and never signs.

import { NotPossible } from "../../sdk/index.js";
import { payeeIn } from "../../sdk/protocol/payees.js";
import { accountOf, payeeAddress, payeeOf } from "../addresses.js";
import { avatar, buttonLink, card, empty } from "../components.js";
import { cleanText, errorNote, field, link as linkTo, make, note, quietButton, sentence, showAgain } from "../dom.js";
import { narrow, stack } from "../layout.js";
import { amountField, amountOf, fieldText } from "./amount_field.js";
import { confirmation, reviewForm } from "./confirm.js";
import { contactNamed } from "./contacts.js";
import { keyAmountMax, reviewKeyPayment } from "./key_payment.js";
import { checkMemo, isKey, keyIn, linkIn, readLink } from "./links.js";
import { mergeOffer, paymentFee } from "./merge.js";
import { addressField, lostNotice, payerChoice, taskHead } from "./parts.js";
import { amountMax, memoBytes, refuseExpired, reviewPayment } from "./payment_review.js";

/**
 * @typedef {import("./wallet.js").Wallet} Wallet
 * @typedef {import("./links.js").PaymentLink} PaymentLink
 * @typedef {import("./payment_review.js").Draft} Draft
 * @typedef {import("./contacts.js").Contact} Contact
 * @typedef {import("./wallet.js").Signed} Signed
 */

const shortcutsMax = 6;

/** @type {{ hash: string, amount: string, memo: string } | undefined} what the user typed before pasting the link `hash` */
let typedBefore;

/** @type {import("./parts.js").WalletView} */
export async function showSend({ wallet }, params, stay) {
  const link = readLink(params);
  refuseExpired(link);
  const head = taskHead("Send");
  let accounts = await wallet.owned();
  if (accounts.length === 0) {
    await wallet.discover();
    accounts = await wallet.owned();
  }
  if (accounts.length === 0) {
    const none = card("", empty("wallet", "This wallet has no account yet", buttonLink("wallet", "Add one")));
    return [narrow(head, lostNotice(await wallet.accounts())[0] ?? none)];
  }
  const from = link.from && (await accountOf(wallet.client.network, link.from));
  const chosen = accounts.find((it) => it.account === from) ?? accounts.find((it) => it.balance > (link.amount ?? 0n));
  const payer = payerChoice(wallet, accounts, stay, chosen?.account);
  return [narrow(head, card("", await sendForm(wallet, link, payer)))];
}

/** @param {Wallet} wallet @param {PaymentLink} link @param {ReturnType<typeof payerChoice>} payer */
async function sendForm(wallet, link, payer) {
  const contacts = await wallet.contacts();
  const { network } = wallet.client;
  const placeholder = contacts.length > 0 ? "Address, contact or payment link" : "Address or payment link";
  const noAccount = make(
    "span",
    {},
    "For a person without an account, enter “key:” and their public key, or ",
    linkTo("cheques", "write a cheque"),
    ".",
  );
  const fields = {
    to: addressField(
      "To account",
      { name: "to", value: link.to, placeholder, list: "contact-names", autocapitalize: "none", spellcheck: "false" },
      noAccount,
    ),
    amount: amountField({ value: link.amount === null ? "" : fieldText(link.amount), placeholder: "0", required: "" }),
    memo: field(
      "Memo",
      { name: "memo", value: link.memo },
      /[>)"”.,;:!?]$/.test(link.memo)
        ? "Public. The link’s memo ends in punctuation. Remove any that belongs to the sentence around the link."
        : "Optional and public. Up to 64 bytes, or 52 for a deposit address.",
    ),
  };
  /** @type {HTMLInputElement[]} */
  const [to, amount, memo] = Object.values(fields).map((it) => it.querySelector("input"));
  const linkMemo = memo.value; // an input drops line breaks
  const linkAmount = amount.value;
  if (typedBefore?.hash === location.hash) {
    amount.value ||= typedBefore.amount;
    memo.value ||= typedBefore.memo;
  }
  typedBefore = undefined;

  /** Whether the amount follows the balance, so that it stays exact when the recipient or the memo changes the fee. */
  let isMax = false;
  amount.addEventListener("input", () => (isMax = false));

  /** A payee, or the text of a valid key. @param {string} text */
  const recipientOf = async (text) => {
    const clean = cleanText(text);
    if (isKey(clean)) return keyIn(clean).then(() => clean);
    return contactNamed(contacts, clean)?.account ?? payeeOf(network, text);
  };
  const problem = stack();
  const report = (/** @type {Error} */ error) => problem.replaceChildren(errorNote(error));
  const linkRecipient = link.to && (await recipientOf(link.to).catch(report));
  to.addEventListener("input", () => problem.replaceChildren());
  followPastedLinks(to, payer.element, link.from !== "", () => ({
    amount: amount.value === linkAmount || isMax ? "" : amount.value,
    memo: memo.value === linkMemo ? "" : memo.value,
  }));

  /** @param {string} recipient @param {Draft["amount"]} sum @returns {Promise<Draft>} */
  const draftOf = async (recipient, sum) => {
    const account = await recipientOf(recipient);
    // The recipient matches a link's memo byte for byte. Stray spaces in a pasted one are accidents.
    const text = checkMemo(memo.value === linkMemo ? link.memo : cleanText(memo.value), account);
    const followsLink = account === linkRecipient && text === link.memo;
    return { from: fromOf(payer.element), to: account, amount: sum, memo: text, link: followsLink ? link : null };
  };

  const max = quietButton("Max", async () => {
    problem.replaceChildren();
    max.disabled = true;
    try {
      const draft = await draftOf(to.value || fromOf(payer.element), "max");
      enter(amount, fieldText(await (isKey(draft.to) ? keyAmountMax : amountMax)(wallet, draft)));
      isMax = true;
    } catch (error) {
      report(/** @type {Error} */ (error));
    }
    max.disabled = false;
  });
  const amountRow = make("div", { class: "amount-field" }, fields.amount, max);
  const all = [payer.element, fields.to, ...(await shortcuts(network, contacts, to)), amountRow, problem, fields.memo];
  return reviewForm(all, async () => {
    problem.replaceChildren();
    const draft = await draftOf(to.value, isMax ? "max" : amountOf(amount.value));
    const review = async () => {
      /** @param {Signed} [paid] */
      const onPaid = (paid) => {
        isMax = false;
        void Promise.allSettled([paid?.executed]).then(payer.update);
      };
      const reviewed = await (isKey(draft.to) ? reviewKeyPayment : reviewPayment)(wallet, draft, onPaid);
      if (isMax) amount.value = fieldText(reviewed.amount);
      return reviewed;
    };
    const confirm = async () => [await confirmation(wallet, review)];
    return confirm().catch(async (error) => {
      if (!(error instanceof NotPossible) || draft.amount === "max" || isKey(draft.to)) throw error;
      const needed = draft.amount + paymentFee(wallet, draft.from, draft.to, memoBytes(draft.memo));
      const others = (await wallet.owned()).filter((it) => it.account !== payeeIn(draft.to).account);
      const offer = mergeOffer(wallet, others, draft.from, needed, () => payer.update().then(confirm));
      return offer ? [note("warn", sentence(error.message)), offer] : Promise.reject(error);
    });
  });
}

/** @param {HTMLElement} payer */
const fromOf = (payer) => /** @type {HTMLSelectElement} */ (payer.querySelector("select")).value;

/**
 * Opens a payment link that is entered as the recipient, so that an invoice gets the checks of its checkout.
 * @param {HTMLInputElement} to @param {HTMLElement} payer @param {boolean} isPayerChosen
 * @param {() => { amount: string, memo: string }} typed fills the fields that the link leaves empty
 */
function followPastedLinks(to, payer, isPayerChosen, typed) {
  payer.addEventListener("change", () => (isPayerChosen = true));
  let followed = "";
  const follow = () => {
    const fragment = linkIn(cleanText(to.value));
    if (!fragment || fragment === followed) return;
    followed = fragment;
    const keepsPayer = isPayerChosen && !new URLSearchParams(fragment).has("from");
    const before = location.hash;
    location.hash = keepsPayer ? `${fragment}&from=${fromOf(payer)}` : fragment;
    typedBefore = { hash: location.hash, ...typed() };
    if (location.hash === before) showAgain();
  };
  // A link that is typed is complete only when the user leaves the field.
  const isTyped = (/** @type {InputEvent} */ it) => it.data?.length === 1 || it.inputType?.startsWith("delete");
  to.addEventListener("input", (event) => isTyped(/** @type {InputEvent} */ (event)) || follow());
  to.addEventListener("change", follow);
}

/** Fills an input as typing would, which withdraws a review of the old value. @param {HTMLInputElement} input @param {string} value */
function enter(input, value) {
  input.value = value;
  input.dispatchEvent(new Event("input", { bubbles: true }));
}

/** Completions and buttons for the user's contacts. @param {{ id: string }} network @param {Contact[]} contacts @param {HTMLInputElement} to */
async function shortcuts(network, contacts, to) {
  const addresses = await Promise.all(contacts.map((it) => payeeAddress(network, it.account)));
  const names = make(
    "datalist",
    { id: "contact-names" },
    ...contacts.map((it, i) => make("option", { value: it.name }, addresses[i])),
  );
  const buttons = contacts.slice(0, shortcutsMax).map(({ name, account }, i) => {
    const button = quietButton("", () => enter(to, addresses[i]));
    button.append(avatar(account), make("bdi", {}, name));
    return button;
  });
  return buttons.length > 0 ? [names, make("div", { class: "cluster chips" }, ...buttons)] : [names];
}
