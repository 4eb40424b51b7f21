// Every kind of payment that the web wallet makes, for page_interruptions.mjs. Each prepares a new user and returns:
//
//   route, review   the view, and the steps in it that lead to the signing `button`. `isFilled`: a link has filled the form
//   done            what the view says once the payment is made
//   account, isIt   the account whose history shows the payment, and a test for its operation
//   keys            those that own the wallet's accounts afterwards
import { Chequebook, Cheques, checkedKey, keysOf, newPhrase, SharedAccounts, Swaps } from "../../sdk/js/src/index.js";
import { fill, press } from "./browser.mjs";
import { client, copyPhrase, expand, home, newUser, openFor, restore, visit } from "./page_steps.mjs";

const save = () => {};
const amount = 4321n;
const newKey = async () => (await keysOf(await newPhrase(), 1))[0];
const paysAmount = (it) => it.Transfer?.payments[0].amount === amount;
const changesOwner = (it) => !!it.ChangeOwner;

async function userAt(page) {
  const user = await newUser(100_000);
  await restore(page, user.phrase);
  return user;
}

const chequeOf = async ({ phrase, account, keys }) =>
  new Cheques(client).write({
    ...{ from: account, key: keys[0], save, amount: 50_000, base: `${home}/` },
    chequebook: await Chequebook.fromPhrase(phrase),
  });

async function sending(page, to) {
  const user = await userAt(page);
  const review = async (isFilled) => {
    if (!isFilled) await fill(page, "To account", to);
    if (!isFilled) await fill(page, "Amount", String(amount));
    await press(page, "Review");
  };
  return { ...user, route: "pay", review, button: "Sign and send", done: "Paid.", isIt: paysAmount };
}

async function writing(page, user) {
  const review = () => fill(page, "Amount", String(amount)).then(() => press(page, "Review"));
  const isIt = (it) => it.OpenAccount?.funding > amount && it.OpenAccount.funding < 50_000n;
  return { ...user, route: "cheques", review, button: "Sign and write", done: "Not claimed yet", isIt };
}

export const kinds = {
  payment: (page) => sending(page, "1"),

  keyPayment: async (page) => sending(page, `key:${await checkedKey((await newKey()).publicKey)}`),

  async invoice(page) {
    const user = await userAt(page);
    const route = `pay=1&amount=${amount}&memo=order-${user.account}&invoice=1`;
    return { ...user, route, button: "Pay 4,321", done: "Paid.", isIt: paysAmount };
  },

  firstCheque: async (page) => writing(page, await userAt(page)),

  async laterCheque(page) {
    const user = await userAt(page);
    await chequeOf(user);
    return writing(page, user);
  },

  async claim(page) {
    const [user, { link, cheque }] = [await userAt(page), await chequeOf(await newUser(100_000))];
    const done = /The money is yours|This wallet has claimed/;
    return { ...user, account: cheque, route: link.split("#")[1], button: "Claim 50,000", done, isIt: changesOwner };
  },

  async cancellation(page) {
    const user = await userAt(page);
    const { cheque } = await chequeOf(user);
    const review = () => expand(page, "Cancel this cheque").then(() => press(page, "Review"));
    const steps = { route: `cheques=${cheque}`, review, button: "Sign and cancel", done: "can no longer be claimed" };
    return { ...user, ...steps, account: cheque, isIt: changesOwner };
  },

  async opening(page) {
    const user = await userAt(page);
    const review = async () => {
      await expand(page, "Create a new account");
      await fill(page, "Initial balance", String(amount));
      await press(page, "Review");
    };
    const steps = { route: "wallet", review, button: "Sign and open", done: "2 accounts, verified" };
    return { ...user, ...steps, isIt: (it) => !!it.OpenAccount };
  },

  async merge(page) {
    const user = await newUser(100_000);
    const account = await openFor(user.keys[1].publicKey, 70_000);
    await restore(page, user.phrase);
    const steps = { route: "wallet", review: () => expand(page, "Merge into one account"), button: "Merge accounts" };
    return { ...user, ...steps, account, done: /Total balance\s*16\d,\d{3}/, isIt: (it) => !!it.Transfer };
  },

  async move(page) {
    const user = await userAt(page);
    await visit(page, "move");
    await press(page, "Create a new phrase");
    const keys = await keysOf(await copyPhrase(page), 3);
    await press(page, "Continue");
    await page.getByRole("button", { name: "Sign and move" }).waitFor();
    return { ...user, keys, route: "move", button: "Sign and move", done: "The move is complete", isIt: changesOwner };
  },

  async approval(page) {
    const [user, payer, other, shared] = [
      await userAt(page),
      await newUser(200_000),
      await newKey(),
      new SharedAccounts(client),
    ];
    const members = [user.keys[0].publicKey, other.publicKey];
    const { group } = await shared.share({ account: payer.account, key: payer.keys[0], members, threshold: 2, save });
    const draft = await client.pay({ from: payer.account, to: "1", amount, proposeTo: group });
    const { order } = await shared.approve({ order: draft.order, key: other });
    const review = async () => {
      if (page.url().includes("order=")) return;
      await expand(page, "Paste an order instead");
      await fill(page, "Order text", order);
      await press(page, "Review the text");
    };
    const steps = { route: "approve", review, button: /^(Approve and submit|Submit)$/, done: "Executed." };
    return { ...user, ...steps, account: payer.account, isIt: paysAmount };
  },

  async proposal(page) {
    const user = await userAt(page);
    const review = async () => {
      await expand(page, "Propose a swap");
      await fill(page, "You receive account", "2");
      await press(page, "Review");
    };
    const steps = { route: "swaps", review, button: "Sign and propose", done: "Waiting for accounts" };
    return { ...user, ...steps, isIt: (it) => !!it.StartInstance };
  },

  async swap(page) {
    const [user, other, swaps] = [await userAt(page), await newUser(300_000), new Swaps(client)];
    const signing = { key: other.keys[0], save };
    const { instance } = await swaps.propose({
      ...signing,
      from: other.account,
      accounts: [other.account, user.account],
    });
    await swaps.accept({ ...signing, instance, account: other.account, delegate: other.keys[1] });
    const steps = { route: `swap=${instance}`, button: /^Accept and lock/, done: "Confirmed. The result is final" };
    return { ...user, ...steps, isIt: changesOwner };
  },
};
