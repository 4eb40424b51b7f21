// @ts-check
// Checked addresses ("3/0/17-k7qm") in the UI: every account that a person enters is verified here.

import { addressOf, InvalidAddress, readAddress } from "../sdk/index.js";
import { isChequeLink } from "./cheque_handover.js";
import { cleanText, make } from "./dom.js";

/** The UID in an address or a bare ID as people paste them. Throws RangeError. @param {{ id: string }} network @param {string} text */
export async function accountOf(network, text) {
  if (isChequeLink(text)) throw new RangeError("this is a cheque link, not an address; open it under “Cheques”");
  const address = cleanText(text);
  return readAddress(network, address).catch(async (error) => {
    if (!(error instanceof InvalidAddress)) throw error;
    return readAddress(network, address, await visitedNetworks()); // fails too, and may name the network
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

/** A link to an account that shows its address. @param {{ id: string }} network @param {string} uid */
export const accountLink = async (network, uid) => addressLink(await addressOf(network, uid));
