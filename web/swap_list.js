// @ts-check
// Swaps and settlements that this wallet has seen, and how to propose new ones.

import { showBeginning } from "./begin.js";
import {
  accountOf,
  amountOf,
  ask,
  choice,
  field,
  form,
  grouped,
  link,
  listOf,
  make,
  more,
  note,
  table,
  text,
  title,
} from "./dom.js";

/** @typedef {import("./wallet.js").Wallet} Wallet */

/** @type {import("./page.js").View} */
export async function showSwaps(app) {
  const { wallet } = app;
  if (wallet === null) return showBeginning(app, "To swap or settle, this browser needs a wallet.");
  const { swaps } = await wallet.state();
  const own = (await wallet.accounts()).filter((it) => it.key).map((it) => it.account);
  const lines = Object.entries(swaps).map(([uid, it]) => [link(`swap=${uid}`, uid), stateOf(it)]);
  const given = form(
    [field("Somebody gave you a number", { name: "uid", placeholder: "3/7", required: "" })],
    "Look at it",
    async ({ uid }) => `swap=${accountOf(uid)}`,
  );
  const proposing = [
    more("Propose a swap", proposeSwap(wallet, own)),
    more("Propose a settlement", proposeSettlement(wallet, own)),
  ];
  return [
    title("Swaps and settlements"),
    text("In a swap, accounts change owners. In a settlement, several accounts pay. Either all of it happens, or nothing."),
    ...(lines.length > 0 ? [table(["number", "state"], lines.reverse())] : []),
    given,
    ...(own.length > 0
      ? proposing
      : [note("", "To propose one, this wallet needs an account. ", link("wallet", "Get one"))]),
  ];
}

/** @param {import("./wallet.js").Swap} swap */
function stateOf({ decided, locks }) {
  if (decided) return decided.toLowerCase();
  return locks.length > 0 ? `open, and you have locked account ${listOf(locks.map((it) => it.account))}` : "open";
}

/** @param {string[]} accounts @returns {[string, string][]} */
const named = (accounts) => accounts.map((it) => [it, `account ${it}`]);

/** @param {Wallet} wallet @param {string[]} own */
function proposeSwap(wallet, own) {
  const hint = "With several, like 5 7, each account goes to the owner of the next one, and the last one comes to you.";
  const fields = [
    choice("You give", "mine", named(own)),
    field("You get account", { name: "others", placeholder: "5", required: "" }, hint),
  ];
  return form(fields, "Check", async ({ mine, others }) => {
    const accounts = [
      mine,
      ...others
        .split(/[\s,]+/)
        .filter((it) => it)
        .map(accountOf),
    ];
    const meaning = text(
      `If the owners of accounts ${listOf(accounts)} agree, account ${mine} goes away from you, `,
      `and account ${accounts[accounts.length - 1]} comes instead, each with all that it holds.`,
    );
    return proposal(wallet, { from: mine, accounts }, [meaning]);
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
      field("Amount", { name: `amount${count}`, inputmode: "numeric" }),
    );
    payments.append(make("fieldset", {}, make("legend", {}, `Payment ${++count}`), row));
  };
  add();
  add();
  const another = make("button", { type: "button", class: "quiet" }, "One more payment");
  another.addEventListener("click", add);
  const payer = choice("The proposal is paid by", "payer", named(own));
  return form([payments, another, payer], "Check", async (values) => {
    const legs = [];
    for (let i = 0; i < count; ++i) {
      const [from, to, amount] = [values[`from${i}`], values[`to${i}`], values[`amount${i}`]];
      if (from || to) legs.push({ from: accountOf(from), recipient: accountOf(to), amount: amountOf(amount) });
    }
    const payers = [...new Set(legs.map((it) => it.from))];
    if (payers.length < 2) throw new RangeError("only one account pays: “Send” does that, without a settlement");
    const lines = legs.map((it) =>
      make("li", {}, `account ${it.from} pays ${grouped(it.amount)} to account ${it.recipient}`),
    );
    const meaning = [
      text(`If the owners of accounts ${listOf(payers)} agree, all of this is paid at once:`),
      make("ul", {}, ...lines),
    ];
    return proposal(wallet, { from: values.payer, legs }, meaning);
  });
}

/** @param {Wallet} wallet @param {any} wish @param {Node[]} meaning */
async function proposal(wallet, wish, meaning) {
  const { fee } = await wallet.check(wish.from, (signing) => wallet.swaps.propose({ ...wish, ...signing }));
  const price = text(`To propose it costs account ${wish.from} a fee of ${grouped(fee)}, and binds nobody.`);
  return [ask([...meaning, price], "Sign and propose", async () => `swap=${await wallet.propose(wish)}`)];
}
