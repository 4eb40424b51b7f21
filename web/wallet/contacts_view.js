// @ts-check
// The address book. `#contacts=ACCOUNT` fills in the account of a new contact.

import { payeeIn } from "../../sdk/protocol/payees.js";
import { addressLink, payeeAddress, payeeOf } from "../addresses.js";
import { avatar, buttonLink, card, empty, listRow } from "../components.js";
import { ask, cleanText, field, form, make, showAgain, text } from "../dom.js";
import { icon } from "../icons.js";
import { actionRow, halves, hint } from "../layout.js";
import { nameLengthMax, nameOf, withContact, withoutContact } from "./contacts.js";
import { addressIn } from "./links.js";
import { addressField, tabbedHead } from "./parts.js";

/** @typedef {import("./wallet.js").Wallet} Wallet */

/** @type {import("./parts.js").WalletView} */
export async function showContacts({ wallet, client }, params) {
  const contacts = await wallet.contacts();
  const fields = [
    field("Name", { name: "name", maxlength: String(nameLengthMax), required: "" }),
    addressField("Address", { name: "account", value: params.get("contacts") ?? "" }),
  ];
  const add = form(fields, "Save contact", async (values) => {
    const contact = { name: cleanText(values.name), account: await payeeOf(client.network, addressIn(values.account)) };
    withContact(contacts, contact); // reports a bad name without a query
    const { account } = payeeIn(contact.account);
    if (!(await client.recipient(account))?.owner)
      throw new RangeError(`account ${account} is not open; check the address`);
    const store = async () => {
      await wallet.store.change("contacts", (all = []) => withContact(all, contact));
      return location.hash === "#contacts" ? "" : "contacts";
    };
    const before = nameOf(await wallet.contacts(), contact.account);
    if (!before || before === contact.name) return store();
    return [
      ask([text("This address is already saved as “", make("bdi", {}, before), "”.")], "Rename the contact", store),
    ];
  });
  const list =
    contacts.length > 0
      ? make("ul", { class: "list" }, ...(await Promise.all(contacts.map((it) => row(wallet, it)))))
      : empty("users", "No contacts yet", "Name the accounts that you pay often.");
  const aside = card("New contact", add, hint("Contacts stay in this browser. Your phrase does not restore them."));
  return [...tabbedHead(wallet, "contacts"), halves(card("", list), aside)];
}

/** @param {Wallet} wallet @param {import("./contacts.js").Contact} contact */
async function row(wallet, { name, account }) {
  const address = await payeeAddress(wallet.client.network, account);
  const remove = make("button", { type: "button", class: "bare", "aria-label": `Remove ${name}` }, icon("trash"));
  remove.addEventListener("click", async () => {
    await wallet.store.change("contacts", (all = []) => withoutContact(all, account));
    showAgain();
  });
  const actions = actionRow(buttonLink(`pay=${address}`, "Send", undefined, true), remove);
  return listRow(avatar(account, "user"), make("bdi", {}, name), addressLink(address), actions);
}
