// @ts-check
// The background work of a tab that has a wallet: showing and resuming payments, locking when idle, and following other tabs.

import { sleep } from "../../sdk/quorum/gateways.js";
import { showAgain } from "../dom.js";
import { IdleTimer, lockMinutesDefault } from "./idle.js";
import { adoptOldOrders } from "./intents.js";
import { showNotices } from "./notices.js";

/** @typedef {import("./wallet.js").Wallet} Wallet */

const resumeMs = 2000;
const idleCheckMs = 1000;

/** @param {Wallet} wallet @returns {Promise<number>} */
export const lockMinutesOf = async (wallet) => (await wallet.store.get("lockMinutes")) ?? lockMinutesDefault;

/** Locks the wallet in all tabs. @param {Wallet} wallet */
export function lock(wallet) {
  wallet.lock();
  refresh();
}

/** Redraws the current view if it depends on the keys. */
function refresh() {
  if (document.querySelector("[data-needs-keys], main[aria-busy=true]")) showAgain();
}

/** Makes a wallet the tab's wallet, until the tab is closed. @param {import("../page.js").App} app @param {Wallet} wallet */
export async function startSession(app, wallet) {
  app.wallet = wallet;
  wallet.otherTabs.onmessage = async () => {
    await wallet.keyring.load();
    refresh();
  };
  await adoptOldOrders(wallet);
  showNotices(wallet);
  await lockWhenIdle(wallet);
  void resumeRepeatedly(wallet);
}

/** @param {Wallet} wallet */
async function resumeRepeatedly(wallet) {
  for (;;) {
    await wallet.resume().catch(() => {}); // the next round retries
    if (!document.hidden) await wallet.payments.findEquals().catch(() => {});
    await sleep(resumeMs);
  }
}

/** Each tab has its own timer and locks only itself: an idle tab must not lock the one in use. @param {Wallet} wallet */
async function lockWhenIdle(wallet) {
  const { keyring } = wallet;
  const timer = new IdleTimer(await lockMinutesOf(wallet), Date.now());
  const check = () => {
    // While it is busy, the user is waiting for an outcome that the lock screen would hide.
    if (!keyring.hasPassword || keyring.isLocked || wallet.busy > 0) return timer.restart(Date.now());
    if (!timer.isDue(Date.now())) return;
    keyring.lock();
    refresh();
  };
  const onInput = () => {
    check();
    timer.touch(Date.now());
  };
  for (const type of ["pointerdown", "keydown", "wheel"])
    addEventListener(type, onInput, { capture: true, passive: true });
  document.addEventListener("visibilitychange", check);
  setInterval(async () => {
    check();
    if (keyring.hasPassword) timer.minutes = await lockMinutesOf(wallet).catch(() => timer.minutes);
  }, idleCheckMs);
}
