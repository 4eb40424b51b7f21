// @ts-check
// The wallet's settings: password, auto-lock, the way to a new phrase, and deletion.

import { badge, buttonLink, card, cardWith } from "../components.js";
import { ask, choice, form, more, note, text } from "../dom.js";
import { counted } from "../format.js";
import { halves, hint, stack, strong } from "../layout.js";
import { lockMinutesChoices } from "./idle.js";
import { readSecret } from "./keyring.js";
import { backupNotice, newPasswordFields, newPasswordOf, passwordField, phraseField, tabbedHead } from "./parts.js";
import { requiresProtection } from "./protection.js";
import { lockMinutesOf } from "./session.js";

/** @typedef {import("./wallet.js").Wallet} Wallet */

/** @type {import("./parts.js").WalletView} */
export async function showSettings({ wallet }) {
  const theft = card(
    "Stolen phrase",
    hint(
      "If another person may have seen your phrase, move all accounts to a new one. They keep their IDs and balances.",
    ),
    buttonLink("move", wallet.keyring.isMoving ? "Continue the move" : "Move to a new phrase", "key", true),
  );
  const security = wallet.keyring.hasPassword ? await passwordCard(wallet) : noPasswordCard(wallet);
  return [...tabbedHead(wallet, "settings"), halves(security, stack(theft, forgetSection(wallet)))];
}

/** Sets a password, with the phrase as proof. @param {Wallet} wallet @param {Node[]} fields @param {string} label */
export const protectForm = (wallet, fields, label) =>
  form(fields, label, async (values) => {
    const [password, secret] = [newPasswordOf(values), await readSecret(values.secret)];
    await wallet.changeKeys((keyring) => keyring.protect(secret, password));
    return "";
  });

/** @param {Wallet} wallet */
function noPasswordCard(wallet) {
  const help = wallet.keyring.unsavedPhrase
    ? "Save it first."
    : "This browser does not have it. It is stored encrypted.";
  const set = protectForm(wallet, [phraseField(help), ...newPasswordFields("New password", true)], "Set password");
  const why = hint("Without a password, anyone who can use this browser can spend your funds.");
  return cardWith("Password lock", badge("warn", "Off", "unlock"), why, set);
}

/** @param {Wallet} wallet */
async function passwordCard(wallet) {
  const textOf = (/** @type {number} */ count) => counted(count, "minute");
  const minutes = choice(
    "Lock when unused for",
    "minutes",
    lockMinutesChoices,
    textOf,
    String(await lockMinutesOf(wallet)),
  );
  minutes.addEventListener("change", () =>
    wallet.store.set({ lockMinutes: Number(minutes.querySelector("select").value) }),
  );

  const change = form(
    [passwordField("Current password"), ...newPasswordFields("New password", true)],
    "Change password",
    async (values) => {
      const newPassword = newPasswordOf(values);
      await wallet.changeKeys((keyring) => keyring.changePassword(values.password, newPassword));
      change.querySelector("form").reset();
      return [note("good", "✓ The password is changed.")];
    },
  );
  const remove = form([passwordField("Current password")], "Remove password", async ({ password }) => {
    await wallet.changeKeys((keyring) => keyring.changePassword(password, ""));
    return "";
  });
  return cardWith(
    "Password lock",
    badge("good", "On", "lock"),
    hint("Your phrase is stored encrypted. The wallet also locks when you close or reload its tab."),
    minutes,
    more("Change the password", change),
    requiresProtection() ? "" : more("Remove the password", remove),
  );
}

/** @param {Wallet} wallet */
export function forgetSection(wallet) {
  const warning = [
    text(
      "This deletes the keys and contacts from this browser. You can restore your accounts with the recovery phrase.",
    ),
    text(strong("Without the recovery phrase, your funds are lost permanently.")),
    ...backupNotice(wallet),
    text("A pending payment may still complete. Accounts that are locked into a swap stay locked."),
  ];
  const confirm = ask(warning, "I have my phrase, delete the keys", async () => {
    await wallet.forget();
    location.reload(); // ends the session, and clears the keys from memory
    return [];
  });
  confirm.querySelector("button").classList.add("danger");
  return more("Forget this wallet", confirm);
}
