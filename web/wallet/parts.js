// @ts-check
// Parts that several of the wallet's views share.

import { payeeText } from "../../sdk/protocol/payees.js";
import { within } from "../../sdk/quorum/gateways.js";
import { buttonLink, pageHead } from "../components.js";
import { choice, field, labelled, link, listOf, make, note, quietButton, sentence } from "../dom.js";
import { timeText } from "../format.js";
import { icon } from "../icons.js";
import { actionRow, stack, strong } from "../layout.js";
import { money } from "../money.js";
import { nameOf } from "./contacts.js";
import { requiresProtection } from "./protection.js";
import { lock } from "./session.js";
import { checkNewPassword, passwordLengthMin } from "./vault.js";
import { lostIn } from "./wallet.js";

/**
 * @typedef {import("./wallet.js").Wallet} Wallet
 * @typedef {import("./wallet.js").Account} Account
 * @typedef {import("../page.js").Stay} Stay
 * @typedef {import("../page.js").App & { wallet: Wallet }} WalletApp
 * @typedef {(app: WalletApp, params: URLSearchParams, stay: Stay) => Promise<Node[]>} WalletView
 * @typedef {Node | string} Part
 */

const firstUpdateWaitMs = 4000;
const balancesMs = 5000;
const tabs = { wallet: "Overview", activity: "Activity", contacts: "Contacts", settings: "Settings" };

/** The title and tabs of the wallet's main views. @param {Wallet} wallet @param {keyof tabs} current */
export function tabbedHead(wallet, current) {
  const links = Object.entries(tabs).map(([route, label]) =>
    make("a", { href: `#${route}`, "aria-current": route === current ? "page" : "false" }, label),
  );
  const lockButton = quietButton("Lock", () => lock(wallet));
  lockButton.prepend(icon("lock"));
  const head = pageHead(
    current === "wallet" ? "Wallet" : tabs[current],
    "",
    wallet.keyring.hasPassword ? lockButton : "",
  );
  return [head, make("nav", { class: "tabs", "aria-label": "Wallet sections" }, ...links), ...backupNotice(wallet)];
}

/** Urges a user who has never seen the phrase to save it. @param {Wallet} wallet */
export function backupNotice(wallet) {
  if (!wallet.keyring.unsavedPhrase) return [];
  const risk = "If its data are cleared or the device is lost, only the recovery phrase restores your money.";
  const action = actionRow(buttonLink("backup", "Save your recovery phrase", "key"));
  return [note("warn", strong("This wallet exists only in this browser. "), risk, action)];
}

/** @param {import("./proposals.js").Hold} hold */
export function holdNotice({ account, instance, isSwap }) {
  const proposal = link(`swap=${instance}`, `${isSwap ? "swap" : "settlement"} ${instance}`);
  const effect = isSwap
    ? "Do not receive payments into it: if the swap is confirmed, they go to its new owner."
    : "It cannot pay until that is confirmed or aborted.";
  return note(isSwap ? "bad" : "warn", `Account ${account} is locked into `, proposal, `. ${effect}`);
}

/** Warns a device whose phrase another device may have replaced. @param {Awaited<ReturnType<Wallet["accounts"]>>} accounts */
export function lostNotice(accounts) {
  const lost = lostIn(accounts);
  if (lost.length === 0) return [];
  const advice =
    "If you have moved to a new phrase, receive nothing here: forget this wallet, and restore it from the new phrase. " +
    "Otherwise remove the account in the overview.";
  const action = actionRow(link("settings", "Forget this wallet in the settings"));
  return [note("warn", strong(`Another key now owns account ${listOf(lost)}. `), advice, action)];
}

/** The title of a task, with a way back. @param {string} title @param {"wallet" | "cheques"} [parent] */
export function taskHead(title, parent = "wallet") {
  const attributes = { href: `#${parent}`, class: "button quiet", "aria-label": `Back to the ${parent}` };
  const back = make("a", attributes, icon("back"));
  return make("div", { class: "task-head" }, back, make("h2", {}, title));
}

/** @param {bigint} amount @param {string} to @param {...Part} rest */
export const paidNote = (amount, to, ...rest) =>
  note("good", strong("✓ Paid. "), `${money(amount)} went to ${to}`, ...rest);

/** The time alone for today, and otherwise the date. @param {number} ms */
export function shortTimeText(ms) {
  const date = new Date(ms);
  const isToday = date.toDateString() === new Date().toDateString();
  return date.toLocaleString("en-GB", isToday ? { timeStyle: "short" } : { dateStyle: "medium" });
}

/** "Bob (3/0)" or "account 3/0". @param {import("./contacts.js").Contact[]} contacts @param {string} account @param {bigint | null} [customer] */
export function accountName(contacts, account, customer = null) {
  const name = nameOf(contacts, payeeText({ account, customer }));
  return name ? make("span", {}, make("bdi", {}, name), ` (${account})`) : `account ${account}`;
}

/**
 * Keeps a view up to date. `status` warns while updates fail, so that old data never looks current.
 * @param {Stay} stay @param {number} ms between updates @param {() => Promise<unknown>} update
 * @returns {{ status: HTMLElement, ready: Promise<unknown>, refresh: () => Promise<void> }} `ready`: the first update has
 *   ended, or is slow
 */
export function live(stay, ms, update) {
  const status = stack();
  let updatedMs = 0;
  const refresh = async () => {
    try {
      await update();
      updatedMs = Date.now();
      status.replaceChildren();
    } catch (error) {
      const age = updatedMs ? `Showing data from ${timeText(updatedMs)}. ` : "";
      const words = `Could not update. ${sentence(/** @type {Error} */ (error).message)} ${age}The wallet keeps trying.`;
      if (status.textContent !== words) status.replaceChildren(note("bad", words));
    }
  };
  const first = refresh();
  void first.then(() => stay.every(ms, refresh));
  return { status, ready: within(firstUpdateWaitMs, first), refresh };
}

/**
 * The choice of the paying account, with live balances.
 * @param {Wallet} wallet @param {Account[]} accounts @param {Stay} stay @param {string} [chosen]
 * @returns {{ element: HTMLElement, update: () => Promise<void> }}
 */
export function payerChoice(wallet, accounts, stay, chosen) {
  const label = (/** @type {Account} */ it) => `account ${it.account}: ${money(it.balance)}`;
  const ids = accounts.map((it) => it.account);
  const element = choice("From", "from", ids, (_, i) => label(accounts[i]), chosen);
  const update = async () => {
    const current = await wallet.owned().catch(() => []);
    for (const option of element.querySelectorAll("option")) {
      const state = current.find((it) => it.account === option.value);
      const words = state ? label(state) : `account ${option.value}`;
      if (option.textContent !== words) option.textContent = words;
    }
  };
  void stay.every(balancesMs, update);
  return { element, update };
}

/** @param {string} label @param {Record<string, string>} attributes @param {Part} [help] */
export const addressField = (label, attributes, help) =>
  field(label, { placeholder: "3/0/17-k7qm", required: "", ...attributes }, help);

// ---- secrets

/** Browsers save form contents to disk and send them to spelling services, unless told not to. */
export const secretInput = { autocomplete: "off", autocapitalize: "none", spellcheck: "false", required: "" };

/** @param {string} help */
export const phraseField = (help, label = "Your recovery phrase") =>
  labelled(label, make("textarea", { name: "secret", rows: "3", ...secretInput }), help);

/** @param {string} label */
export const passwordField = (label) =>
  field(label, { name: "password", type: "password", autocomplete: "current-password", required: "" });

/** The fields that `newPasswordOf` reads. @param {string} label @param {boolean} [isRequired] by default, as the site requires */
export function newPasswordFields(label, isRequired = requiresProtection()) {
  const input = { type: "password", autocomplete: "new-password", ...(isRequired ? { required: "" } : {}) };
  const help = `At least ${passwordLengthMin} characters.${isRequired ? "" : " Without one, anyone at this browser can spend."}`;
  const repeat = field("Type it again", { name: "repeated", ...input });
  const first = field(isRequired ? label : `${label} (optional)`, { name: "newPassword", ...input }, help);
  repeat.hidden = !isRequired;
  first.addEventListener("input", () => (repeat.hidden = false));
  return [first, repeat];
}

/** The validated new password, or "" if the user wants none. @param {Record<string, string>} values */
export function newPasswordOf({ newPassword = "", repeated = "" }) {
  if (newPassword !== "" || repeated !== "") checkNewPassword(newPassword, repeated);
  return newPassword;
}
