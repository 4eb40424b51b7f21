// @ts-check
// The accounts of a public key. Validators' lists are only hints; the SDK verifies the owner of each account.

import { addressOf } from "../../sdk/index.js";
import { addressText } from "../addresses.js";
import { avatar, card, cardWith, empty, listRow, pageHead, verified } from "../components.js";
import { link, make, note } from "../dom.js";
import { counted } from "../format.js";
import { money } from "../money.js";

const rowsMax = 50;

/** @param {import("../page.js").App} app @param {string} key */
export async function showOwner({ client, network }, key) {
  /** @type {string[]} */
  const uids = await client.accountsOf([key], { limit: rowsMax });
  const validator = network.validators.find((/** @type {any} */ it) => it.weight && it.public_key === key);
  const head = [
    pageHead("Public key", make("code", {}, key)),
    ...(validator ? [note("", "This is the signing key of ", make("bdi", {}, validator.name), ".")] : []),
  ];
  const states = await Promise.all(uids.slice(0, rowsMax).map((uid) => client.account(uid)));
  const row = async (/** @type {{ account: string, balance: bigint }} */ { account, balance }) => {
    const address = addressText(await addressOf(network, account));
    return listRow(avatar(account, "user"), link(account, `Account ${account}`), address, money(balance));
  };
  const rows = await Promise.all(states.filter((it) => it?.owner === key).map(row));
  if (rows.length === 0) {
    const hint = "To find a payment, search for its sender and operation number, such as 3:4, not for its hash.";
    return [...head, card("", empty("key", "No open account was found for this key", hint))];
  }
  return [
    ...head,
    cardWith(counted(rows.length, "account"), verified(), make("ul", { class: "list" }, ...rows)),
    ...(uids.length >= rowsMax ? [note("", `At most ${rowsMax} accounts are shown, largest balance first.`)] : []),
  ];
}
