// @ts-check
// The wallet's entry points for the shell: its views and its background work.

import { checkoutReminder, showCheckout } from "./checkout/view.js";
import { make } from "./dom.js";
import { showActivity } from "./wallet/activity_view.js";
import { showApproval } from "./wallet/approval_view.js";
import { showBackup } from "./wallet/backup_view.js";
import { showBeginning } from "./wallet/begin_view.js";
import { showCheques } from "./wallet/cheques_view.js";
import { showClaim } from "./wallet/claim_view.js";
import { showContacts } from "./wallet/contacts_view.js";
import { showHome } from "./wallet/home_view.js";
import { isKey, readLink } from "./wallet/links.js";
import { showMove } from "./wallet/move_view.js";
import { protectionRequest } from "./wallet/protection_view.js";
import { showReceive } from "./wallet/receive_view.js";
import { showSend } from "./wallet/send_view.js";
import { startSession } from "./wallet/session.js";
import { showSettings } from "./wallet/settings_view.js";
import { showShared } from "./wallet/shared_view.js";
import { showSwaps } from "./wallet/swap_list_view.js";
import { showSwap } from "./wallet/swap_view.js";
import { showUnlock } from "./wallet/unlock_view.js";
import { Wallet } from "./wallet/wallet.js";

/** @typedef {import("./page.js").View} View */

/** The views in which a user saves a phrase or sets a password. */
const protectingViews = [showBackup, showSettings, showMove];

/**
 * Shows a view once there is an unlocked wallet. The fragment stays, so a payment link survives setup and unlocking.
 * @param {import("./wallet/parts.js").WalletView} view @param {string} [why] tells a visitor why a wallet is needed
 * @returns {View}
 */
const withWallet =
  (view, why = "") =>
  async (app, params, stay) => {
    const { wallet } = app;
    if (!wallet) return walletPage(showBeginning(app, why));
    if (wallet.keyring.isLocked) return walletPage(await showUnlock(wallet));
    const request = protectingViews.includes(view) ? null : protectionRequest(wallet.keyring, view === showClaim);
    return walletPage(request ?? (await view({ ...app, wallet }, params, stay)));
  };

/** @param {Node[]} parts */
const walletPage = (parts) => [
  make("div", { class: "wallet stack", "data-needs-keys": "" }, ...checkoutReminder(), ...parts),
];

const toPay =
  "To pay, you need a wallet on this site. If your wallet is on another site, open that site and append this link’s " +
  "“#…” part to its URL.";

/** @type {Record<string, View>} by the first key of the fragment */
export const walletViews = {
  wallet: withWallet(showHome),
  // A visitor without a wallet sees any request for a payment to an account as a checkout.
  pay: async (app, params, stay) => {
    const { isInvoice, to } = readLink(params);
    const isCheckout = !isKey(to) && (isInvoice || (!app.wallet && /^[0-9]/.test(to)));
    return (isCheckout ? showCheckout : withWallet(showSend, toPay))(app, params, stay);
  },
  activity: withWallet(showActivity),
  contacts: withWallet(showContacts),
  settings: withWallet(showSettings),
  move: withWallet(showMove),
  backup: withWallet(showBackup),
  cheques: withWallet(showCheques),
  approve: withWallet(showApproval, "You need a wallet to be a member of a shared account."),
  shared: withWallet(showShared, "You need a wallet to be a member of a shared account."),
  // A visitor without a wallet gets one by claiming.
  claim: async (app, params, stay) =>
    app.wallet ? withWallet(showClaim)(app, params, stay) : walletPage(await showClaim(app, params, stay)),
  swaps: withWallet(showSwaps, "You need a wallet for swaps and settlements."),
  // A visitor without a wallet can follow a swap.
  swap: (app, params, stay) => (app.wallet ? withWallet(showSwap)(app, params, stay) : showSwap(app, params, stay)),
  // Receiving needs no key, so the screen keeps watching while the wallet is locked.
  receive: async (app, params, stay) => {
    const request = app.wallet && protectionRequest(app.wallet.keyring, true);
    if (request) return walletPage(request);
    return (app.wallet || params.get("receive") ? showReceive : withWallet(showHome))(app, params, stay);
  },
};

/** @param {import("./page.js").App} app */
export async function startWallet(app) {
  // If the browser denies storage, the other pages still work, and creating a wallet reports the cause.
  const wallet = await Wallet.open(app.client).catch(() => null);
  if (wallet) await startSession(app, wallet);
}
