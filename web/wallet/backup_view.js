// @ts-check
// The recovery phrase of a wallet that was created by claiming a cheque. The browser keeps it until it is written down.

import { buttonLink, card, empty } from "../components.js";
import { narrow } from "../layout.js";
import { phraseCard } from "./begin_view.js";
import { readSecret } from "./keyring.js";
import { newPasswordFields, newPasswordOf, taskHead } from "./parts.js";
import { requiresProtection } from "./protection.js";

/** @type {import("./parts.js").WalletView} */
export async function showBackup({ wallet }) {
  const { unsavedPhrase } = wallet.keyring;
  const fields = requiresProtection() ? newPasswordFields("Password") : [];
  /** @param {string} phrase @param {Record<string, string>} values */
  const confirm = async (phrase, values) => {
    const [password, secret] = [newPasswordOf(values), await readSecret(phrase)];
    await wallet.changeKeys((keyring) => (password ? keyring.protect(secret, password) : keyring.forgetPhrase()));
    return "wallet";
  };
  const body = unsavedPhrase
    ? await phraseCard(fields, confirm, unsavedPhrase)
    : card("", empty("key", "This wallet cannot show its phrase again", buttonLink("wallet", "Open the wallet")));
  return [narrow(taskHead("Save your recovery phrase"), body)];
}
