// @ts-check
// Asks the user of an unprotected wallet (protection.js) to save its phrase and to set a password. A link can lead here,
// so this screen has no field for the phrase.

import { buttonLink, card } from "../components.js";
import { quietButton, showAgain, text, title } from "../dom.js";
import { icon } from "../icons.js";
import { actionRow, emblem, hint, narrow } from "../layout.js";
import { lacksPassword, mayReceive } from "./protection.js";

/** @typedef {import("./keyring.js").Keyring} Keyring */

let isPostponed = false; // until the page is loaded again

/**
 * The request that takes the place of a view, or null if the view may be shown.
 * @param {Keyring} keyring @param {boolean} receives whether the view receives money
 */
export function protectionRequest(keyring, receives) {
  const isRequired = receives && !mayReceive(keyring);
  if (!isRequired && (isPostponed || !lacksPassword(keyring))) return null;
  const postpone = () => {
    isPostponed = true;
    showAgain();
  };
  const [why, action] = keyring.unsavedPhrase
    ? [
        "The only copy of its recovery phrase is in this browser, which may erase it. Save the phrase before you receive money.",
        buttonLink("backup", "Save your recovery phrase", "key"),
      ]
    : [
        "To set a password, you need the recovery phrase. If you have lost it, move to a new phrase in the settings.",
        buttonLink("settings", "Set a password", "lock"),
      ];
  const head = emblem(
    icon("unlock"),
    title("Protect your wallet"),
    hint("Anyone at this browser can spend your funds."),
  );
  return [narrow(card("", head, text(why), actionRow(action, isRequired ? "" : quietButton("Not now", postpone))))];
}
