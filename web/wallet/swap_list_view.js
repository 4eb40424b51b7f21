// @ts-check
// Swaps and settlements that this wallet has seen, and how to propose new ones.

import { accountOf } from "../addresses.js";
import { badge, card, empty, pageHead } from "../components.js";
import { accountChoice, cleanText, field, form, link, listOf } from "../dom.js";
import { make, more, note, quietButton, table, text } from "../dom.js";
import { halves, stack } from "../layout.js";
import { money } from "../money.js";
import { amountField, amountOf } from "./amount_field.js";
import { confirmation, reviewForm } from "./confirm.js";
import { newIntent } from "./journal.js";
import { addressIn } from "./links.js";

/** @typedef {import("./wallet.js").Wallet} Wallet */

/** @type {import("./parts.js").WalletView} */
export async function showSwaps({ wallet }) {
  const { swaps } = await wallet.state();
  const own = (await wallet.owned()).map((it) => it.account);
  const rows = Object.entries(swaps).map(([uid, it]) => [link(`swap=${uid}`, uid), stateOf(it)]);
  const list =
    rows.length > 0
      ? table(["ID", "State"], rows.reverse(), "Your proposals")
      : empty("swap", "No proposals yet", "Proposals that you make or accept appear here.");
  const invitation = form(
    [field("Link or ID of a swap or settlement", { name: "uid", placeholder: "3/7", required: "" })],
    "View",
    async ({ uid }) => `swap=${await accountOf(wallet.client.network, addressIn(uid))}`,
  );
  const proposing =
    own.length > 0
      ? [more("Propose a swap", proposeSwap(wallet, own)), more("Propose a settlement", proposeSettlement(wallet, own))]
      : [note("", "You need an account to make a proposal. ", link("wallet", "Get an account"))];
  const explanation =
    "A swap exchanges accounts. A settlement combines several accounts’ payments. Both are all or nothing.";
  return [
    pageHead("Swaps and settlements", explanation),
    halves(stack(...proposing, card("Open an invitation", invitation)), card("Your proposals", list)),
  ];
}

/** @param {import("./proposals.js").Swap} swap */
function stateOf({ decided, locks }) {
  if (decided) return badge(decided === "Confirmed" ? "good" : "", decided.toLowerCase());
  return badge(
    "accent",
    locks.length > 0 ? `open; you locked account ${listOf(locks.map((it) => it.account))}` : "open",
  );
}

/** @param {Wallet} wallet @param {string[]} own */
function proposeSwap(wallet, own) {
  const hint = "If you list several (5 7), each account goes to the owner of the next, and you receive the last.";
  const fields = [
    accountChoice("You give", "mine", own),
    field("You receive account", { name: "others", placeholder: "5", required: "" }, hint),
  ];
  return reviewForm(fields, async ({ mine, others }) => {
    const listed = (others.match(/[^\s,]+/g) ?? []).map((it) => accountOf(wallet.client.network, it));
    const accounts = [mine, ...(await Promise.all(listed))];
    const meaning = text(
      `If the owners of accounts ${listOf(accounts)} accept, you give account ${mine} `,
      `and receive account ${accounts[accounts.length - 1]}. Each account keeps its balance, less a fee.`,
    );
    return proposal(wallet, { from: mine, accounts }, [meaning], `a swap of accounts ${listOf(accounts)}`);
  });
}

/** @param {Wallet} wallet @param {string[]} own */
function proposeSettlement(wallet, own) {
  const payments = make("div", {});
  let count = 0;
  const add = () => {
    const row = make(
      "div",
      { class: "row" },
      field("From", { name: `from${count}`, value: count === 0 ? (own[0] ?? "") : "" }),
      field("To", { name: `to${count}` }),
      amountField({ name: `amount${count}` }),
    );
    payments.append(make("fieldset", {}, make("legend", {}, `Payment ${++count}`), row));
  };
  add();
  add();
  const another = quietButton("Add a payment", add);
  const payer = accountChoice("Proposal fee paid by", "payer", own);
  return reviewForm([payments, another, payer], async (values) => {
    const legs = [];
    for (let i = 0; i < count; ++i) {
      const [from, to, amount] = ["from", "to", "amount"].map((name) => cleanText(values[name + i]));
      if (!from && !to && !amount) continue;
      const [payer, recipient] = await Promise.all([from, to].map((it) => accountOf(wallet.client.network, it)));
      legs.push({ from: payer, recipient, amount: amountOf(amount) });
    }
    const payers = [...new Set(legs.map((it) => it.from))];
    if (payers.length < 2) throw new RangeError("a settlement needs at least two paying accounts; use “Send” for one");
    const lines = legs.map((it) =>
      make("li", {}, `account ${it.from} pays ${money(it.amount)} to account ${it.recipient}`),
    );
    const meaning = [
      text(`If the owners of accounts ${listOf(payers)} accept, these payments are made together:`),
      make("ul", {}, ...lines),
    ];
    return proposal(wallet, { from: values.payer, legs }, meaning, `a settlement among accounts ${listOf(payers)}`);
  });
}

/** @param {Wallet} wallet @param {any} wish @param {Node[]} meaning @param {string} subject */
async function proposal(wallet, wish, meaning, subject) {
  /** @type {import("./wallet.js").Operation} */
  const operation = (signing) => wallet.proposals.swaps.propose({ ...wish, ...signing });
  const review = async () => {
    const { fee } = await wallet.check(wish.from, operation);
    const price = text(`Account ${wish.from} pays a fee of ${money(fee)}. Proposing does not lock any account.`);
    const intent = newIntent({ words: `the proposal of ${subject}`, route: "swaps" });
    return {
      intent,
      parts: [...meaning, price],
      label: "Sign and propose",
      sign: () => wallet.sign(wish.from, operation, { intent, feeMax: fee }),
      done: (/** @type {any} */ request) => `swap=${request.operation.StartInstance.new_id}`,
    };
  };
  return [await confirmation(wallet, review)];
}
