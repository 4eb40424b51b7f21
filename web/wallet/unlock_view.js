// @ts-check
// The lock screen, with the way back for a forgotten password.

import { card } from "../components.js";
import { form, more, note, text, title } from "../dom.js";
import { icon } from "../icons.js";
import { emblem, hint, narrow } from "../layout.js";
import { newPasswordFields, passwordField, phraseField } from "./parts.js";
import { forgetSection, protectForm } from "./settings_view.js";

/** @param {import("./wallet.js").Wallet} wallet */
export function unlockForm(wallet) {
  const password = passwordField("Password");
  setTimeout(() => password.querySelector("input").focus({ preventScroll: true }));
  return form([password], "Unlock", async (values) => {
    await wallet.keyring.unlock(values.password);
    return "";
  });
}

/** @param {import("./wallet.js").Wallet} wallet */
export async function showUnlock(wallet) {
  const fields = [phraseField("It must be the phrase of this wallet."), ...newPasswordFields("New password")];
  const reset = protectForm(wallet, fields, "Reset password");
  const moving = "A move is in progress. Enter the new phrase. Accounts that have not moved yet stay with the old one.";
  const waiting = (await wallet.proposals.open()).length > 0;
  const hasOrders = Object.keys((await wallet.state()).orders).length > 0;
  const pending =
    "An operation is pending. If another competes with it, this wallet can finish it only while unlocked.";
  return [
    narrow(
      card(
        "",
        emblem(icon("lock"), title("Wallet locked"), hint("Enter your password to continue.")),
        waiting ? note("warn", "A swap or settlement is open. This wallet can confirm it only while unlocked.") : "",
        hasOrders ? note("warn", pending) : "",
        unlockForm(wallet),
      ),
      more(
        "Forgot your password?",
        text(wallet.keyring.isMoving ? moving : "Your phrase unlocks the wallet too. Contacts are kept."),
        reset,
      ),
      forgetSection(wallet),
    ),
  ];
}
