// @ts-check
// The recovery phrase of a wallet that was created by claiming a cheque. The browser keeps it until it is written down.

import { buttonLink, card, empty } from "../components.js";
import { narrow } from "../layout.js";
import { phraseCard } from "./begin_view.js";
import { taskHead } from "./parts.js";

/** @type {import("./parts.js").WalletView} */
export async function showBackup({ wallet }) {
  const { unsavedPhrase } = wallet.keyring;
  const confirm = async () => {
    await wallet.changeKeys((keyring) => keyring.forgetPhrase());
    return "wallet";
  };
  const body = unsavedPhrase
    ? await phraseCard([], confirm, unsavedPhrase)
    : card("", empty("key", "This wallet cannot show its phrase again", buttonLink("wallet", "Open the wallet")));
  return [narrow(taskHead("Save your recovery phrase"), body)];
}
