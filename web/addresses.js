// @ts-check
// Checked addresses ("3/0/17-k7qm") in the UI: every account that a person enters is verified here. A *payee* is an account's
// ID, or "ID.CUSTOMER" for a deposit address. The SDK refuses that form, so a payee is paid by its `payeeAddress`.

import { addressOf, depositAddress, InvalidAddress, readAddress, readPayee } from "../sdk/index.js";
import { payeeIn, payeeText } from "../sdk/protocol/payees.js";
import { isChequeLink } from "./cheque_handover.js";
import { cleanText, make } from "./dom.js";

/** The UID in an address or a bare ID as people paste them. Throws RangeError. @param {{ id: string }} network @param {string} text */
export const accountOf = (network, text) => readPasted(readAddress, network, text);

/** As accountOf, for the recipient of a transfer. @param {{ id: string }} network @param {string} text */
export const payeeOf = async (network, text) => payeeText(await readPasted(readPayee, network, text));

/** @param {{ id: string }} network @param {string} payee */
export function payeeAddress(network, payee) {
  const { account, customer } = payeeIn(payee);
  return customer === null ? addressOf(network, account) : depositAddress(network, account, customer);
}

/** "account 1", or "account 1, for customer 42". @param {string} payee */
export function payeeWords(payee) {
  const { account, customer } = payeeIn(payee);
  return `account ${account}${customer === null ? "" : `, for customer ${customer}`}`;
}

/**
 * @template T @param {(network: { id: string }, text: string, others?: { id: string }[]) => Promise<T>} read
 * @param {{ id: string }} network @param {string} text
 */
async function readPasted(read, network, text) {
  if (isChequeLink(text)) throw new RangeError("this is a cheque link, not an address; open it under “Cheques”");
  const address = cleanText(text);
  return read(network, address).catch(async (error) => {
    if (!(error instanceof InvalidAddress)) throw error;
    return read(network, address, await visitedNetworks()); // fails too, and may name the network
  });
}

/** The networks that this site has served to this browser: each has a database (wallet/wallet.js). */
async function visitedNetworks() {
  const databases = await indexedDB.databases().catch(() => []);
  return databases.flatMap(({ name }) => /(?<=^zefchain )[0-9a-f]{64}$/.exec(name ?? "") ?? []).map((id) => ({ id }));
}

/** An address whose check characters are set off. @param {string} address */
export function addressText(address) {
  const [uid, check] = address.split("-");
  return make("span", { class: "address", translate: "no" }, uid, make("span", {}, `-${check}`));
}

/** An address as a link to its account. @param {string} address */
export const addressLink = (address) => make("a", { href: `#${address}` }, addressText(address));

/** A link to an account or a payee that shows its address. @param {{ id: string }} network @param {string} payee */
export const accountLink = async (network, payee) => addressLink(await payeeAddress(network, payee));
