// @ts-check
// The search box, and the view that shows whatever the URL's fragment refers to.

import { readKey, readPaymentId } from "../../sdk/index.js";
import { payeeIn } from "../../sdk/protocol/payees.js";
import { creatorOf } from "../../sdk/protocol/rules.js";
import { accountOf, addressText, payeeAddress, payeeOf } from "../addresses.js";
import { isChequeLink, keepLink } from "../cheque_handover.js";
import { buttonLink, card, empty, pageHead } from "../components.js";
import { cleanText, facts, link, make, note, place, showAgain } from "../dom.js";
import { narrow } from "../layout.js";
import { readAccount, showAccount } from "./account.js";
import { showNetwork } from "./network.js";
import { showOwner } from "./owner.js";
import { showPayment } from "./payment.js";
import { fragmentFor, parseQuery } from "./query.js";

const echoedLengthMax = 80;

const searchBox = () => /** @type {HTMLInputElement} */ (place("wanted"));

export function enableSearch() {
  const input = searchBox();
  input.addEventListener("input", () => input.setCustomValidity(""));
  addEventListener("hashchange", () => document.activeElement !== input && (input.value = ""));
  place("search").addEventListener("submit", (event) => {
    event.preventDefault();
    const text = cleanText(input.value);
    if (isChequeLink(text)) input.value = "";
    const fragment = isChequeLink(text) ? keepLink(text) : fragmentFor(text);
    if (fragment === null) {
      input.value = "";
      input.setCustomValidity(
        "That looks like a recovery phrase. Keep it secret, and search for a public key instead.",
      );
      return void input.reportValidity();
    }
    const before = location.hash;
    location.hash = fragment;
    if (location.hash === before) showAgain();
  });
}

/** @type {import("../page.js").View} */
export async function lookUp(app, params, stay) {
  const text = cleanText(decoded(location.hash.slice(1)));
  if (document.activeElement !== searchBox()) searchBox().value = text;
  const query = parseQuery(text);
  switch (query.kind) {
    case "network":
      return showNetwork(app, params, stay);
    case "key":
      return showOwner(app, await readKey(query.key, "the key"));
    case "operation":
      return showPayment(app, await accountOf(app.network, query.account), query.number);
    case "payment": {
      const payment = readPaymentId(query.id);
      return payment ? showPayment(app, payment.account, payment.number, query.id) : invalid(text);
    }
    case "deposit":
      return showDeposit(app.network, await payeeOf(app.network, query.address));
    case "uid":
      return showUid(app.client, await accountOf(app.network, query.uid), stay);
    case "invalid":
      return invalid(text);
  }
}

/** @param {any} client @param {string} uid @param {import("../page.js").Stay} stay */
async function showUid(client, uid, stay) {
  const reading = await readAccount(client, uid);
  // Anyone can pay to the UID of a swap, which makes it look like an account that is not open yet.
  const creator = reading?.state.owner || reading?.state.closed ? null : creatorOf(uid);
  const creation = creator && (await client.executed(creator.account, creator.number));
  if (creation?.request.operation.StartInstance) {
    if (!stay.over) location.replace(`#swap=${uid}`);
    return [];
  }
  if (reading) return showAccount(client, reading, stay);
  return [
    pageHead("Not found"),
    card("", empty("search", `Account ${uid} does not exist.`, "No swap has this ID either.")),
  ];
}

/** Not the account's page, whose address lacks the customer. @param {{ id: string }} network @param {string} payee */
async function showDeposit(network, payee) {
  const { account, customer } = payeeIn(payee);
  const address = await payeeAddress(network, payee);
  const details = facts([
    ["Address", addressText(address)],
    ["Account", link(account, `Account ${account}`)],
    ["Customer", String(customer)],
  ]);
  return [narrow(pageHead("Deposit address", "", buttonLink(`pay=${address}`, "Pay", "send")), card("", details))];
}

/** @param {string} text */
function invalid(text) {
  const shown = text.length > echoedLengthMax ? `${text.slice(0, echoedLengthMax)}…` : text;
  const examples = facts([
    ["Checked address", make("code", {}, "3/0/17-k7qm")],
    ["Account or swap", make("code", {}, "3/0/17")],
    ["Deposit address", make("code", {}, "3/0/17.42-5zz7")],
    ["Payment ID", make("code", {}, "pay_3/0/17_4_0")],
    ["Operation: sender and number", make("code", {}, "3/0/17:4")],
    ["Public key", "64 hexadecimal digits, with or without check characters"],
  ]);
  const message = note("bad", "“", make("bdi", {}, shown), "” is not a valid ID.");
  return [narrow(pageHead("Search"), message, card("What you can search for", examples))];
}

/** @param {string} text */
function decoded(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text; // a stray "%"
  }
}
