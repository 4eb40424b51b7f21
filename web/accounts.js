// @ts-check
// The wallet's own page: its accounts, what is under way, and what can be done with them. Without a wallet: how to begin.

import { showBeginning } from "./begin.js";
import { accountOf, amountOf, ask, choice, describeOrder, facts, field, form, grouped } from "./dom.js";
import { link, make, more, note, table, text, title } from "./dom.js";
import { askFaucet } from "./faucet.js";

/**
 * @typedef {import("./page.js").App} App
 * @typedef {import("./wallet.js").Wallet} Wallet
 */

/** @type {import("./page.js").View} */
export async function showAccounts(app, _, stay) {
  const { wallet } = app;
  if (wallet === null) return showBeginning(app);
  const overview = make("div", {});
  let shown = "";
  const update = async () => {
    const accounts = await wallet.accounts();
    const { orders, undone = [] } = await wallet.state();
    const now = JSON.stringify([accounts, orders, undone], (_, value) =>
      typeof value === "bigint" ? String(value) : value,
    );
    if (now !== shown)
      overview.replaceChildren(...listed(wallet, accounts), ...signed(wallet, Object.values(orders), undone));
    shown = now;
  };
  await update();
  void stay.every(2000, update);
  const { accounts } = await wallet.state();
  const faucet = app.faucet ? [askFaucet(app.faucet, wallet)] : [];
  const another = accounts.length > 0 ? [openAnother(wallet, accounts)] : [];
  return [title("Wallet"), overview, ...faucet, ...another, addOne(wallet), forget(app, wallet)];
}

/** @param {Wallet} wallet @param {any[]} accounts */
function listed(wallet, accounts) {
  const own = accounts.filter((it) => it.key);
  if (accounts.length === 0) {
    const why = "This wallet has no account yet. Somebody has to open one for its key: ask them, and add its number below.";
    return [note("", why), facts([["key", make("code", { id: "key" }, wallet.publicKey)]])];
  }
  const lines = accounts.map(({ account, state, key }) => {
    if (!key) {
      const became = state?.closed ? "closed" : state?.owner ? "another’s now" : "not open yet";
      return [link(account), became, takeOff(wallet, account)];
    }
    const actions = make(
      "span",
      { class: "actions" },
      link(`pay=&from=${account}`, "Send"),
      link(`receive=${account}`, "Receive"),
    );
    return [link(account), grouped(state.balance), actions];
  });
  const total = own.reduce((sum, it) => sum + it.state.balance, 0n);
  return [make("p", { class: "balance", id: "total" }, grouped(total)), table(["account", ">balance", ""], lines)];
}

/** What became of orders, while there is something to know. @param {Wallet} wallet @param {string[]} orders @param {any[]} undone */
function signed(wallet, orders, undone) {
  const pending = orders.map((order) =>
    note("", "Signed, and not confirmed yet: ", ...describeOrder(order), ". It is being finished."),
  );
  const never = undone.map(({ order, why }) => {
    const known = make("button", { type: "button", class: "quiet" }, "I know");
    known.addEventListener("click", () => wallet.dismiss(order));
    return note("bad", "Not done, and it never will be: ", ...describeOrder(order), `. The reason: ${why}. `, known);
  });
  return [...pending, ...never];
}

/** @param {Wallet} wallet @param {string} account */
function takeOff(wallet, account) {
  const button = make("button", { type: "button", class: "quiet" }, "Take off the list");
  button.addEventListener("click", () => wallet.remove(account));
  return button;
}

/** @param {Wallet} wallet @param {string[]} accounts */
function openAnother(wallet, accounts) {
  const payers = accounts.map((it) => /** @type {[string, string]} */ ([it, `account ${it}`]));
  const money = { name: "funding", inputmode: "numeric", value: "0" };
  const fields = [choice("Paid by", "from", payers), field("Money for it", money, "It needs some to pay its own fees.")];
  const checked = form(fields, "Check", async ({ from, funding }) => {
    const amount = amountOf(funding);
    const wish = { from, owner: wallet.publicKey, funding: amount };
    const { fee } = await wallet.check(from, (signing) => wallet.client.open({ ...wish, ...signing }));
    const what = `Account ${from} opens another account of this wallet with ${grouped(amount)}. The fee is ${grouped(fee)}.`;
    return [
      ask([text(what)], "Sign and open", async () => {
        await wallet.openAccount(from, amount);
        return "";
      }),
    ];
  });
  return more("Open another account", checked);
}

/** @param {Wallet} wallet */
function addOne(wallet) {
  const number = field("Its number", { name: "account", placeholder: "3/0/17", required: "" });
  const added = form([number], "Add", async ({ account }) => {
    await wallet.add(accountOf(account));
    return "";
  });
  return more(
    "Add an account",
    text("Whoever opens one for you needs this wallet’s key:"),
    make("code", {}, wallet.publicKey),
    added,
  );
}

/** @param {App} app @param {Wallet} wallet */
function forget(app, wallet) {
  const warning = [
    text("This browser then has no keys any more. Your accounts stay, for whoever has the recovery phrase."),
    text(make("strong", {}, "Without the phrase, nobody can ever use them: the money is lost.")),
    text("An account that is locked into a swap stays so: look at “Swaps” first."),
  ];
  const forgotten = ask(warning, "I have the phrase: forget this wallet", async () => {
    await wallet.forget();
    app.wallet = null;
    return "";
  });
  return more("Forget this wallet", forgotten);
}
