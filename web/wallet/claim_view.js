// @ts-check
// A cheque that the user received (`#claim=UID`, see cheque_handover.js). A visitor without a wallet sets one up first.
// On loopback, the click that claims creates it: its keys are stored before the claim is signed.

import { addressOf, Cheques, FeeTooHigh } from "../../sdk/index.js";
import { accountLink, addressText } from "../addresses.js";
import { keptLink } from "../cheque_handover.js";
import { buttonLink, card, copyButton, empty, largeMoney, verified } from "../components.js";
import { ask, facts, make, more, note, sentence, siteUrl, text, title } from "../dom.js";
import { icon } from "../icons.js";
import { emblem, hint, narrow, stack, strong } from "../layout.js";
import { money } from "../money.js";
import { createUnseenWallet, newWalletCard } from "./begin_view.js";
import { claimAdvice } from "./intents.js";
import { newIntent } from "./journal.js";
import { attend } from "./notices.js";
import { backupNotice, live, lostNotice } from "./parts.js";
import { requiresProtection } from "./protection.js";
import { isUnused } from "./written_cheques.js";

/**
 * @typedef {import("../page.js").App} App
 * @typedef {import("../../sdk/wallet/cheques.js").Cheque} Cheque
 */

const updateMs = 2000;

/** @type {import("../page.js").View} */
export async function showClaim(app, params, stay) {
  const link = keptLink(params.get("claim") ?? "");
  if (link === null) {
    const advice = "The address bar does not keep a cheque’s key. Open the link that you received again.";
    return [narrow(title("Cheque"), card("", empty("receipt", "This tab does not have the link", advice)))];
  }
  const cheques = new Cheques(app.client);
  const [box, problem] = [stack(), stack()];
  let [shown, isClaiming, isClaimedNow, reads] = ["", false, false, 0];

  /** @param {Cheque} report */
  const claim = async (report) => {
    if (!app.wallet && requiresProtection()) {
      box.replaceChildren(note("", "Set up your wallet. You can then claim the cheque."), await newWalletCard(app));
      return [];
    }
    isClaiming = true;
    problem.replaceChildren();
    try {
      await claimInto(app.wallet ?? (await createUnseenWallet(app)), link, report, box);
      isClaimedNow = true;
    } catch (error) {
      problem.append(failure(/** @type {Error} */ (error)));
    }
    [isClaiming, shown] = [false, ""];
    await refresh();
    return [];
  };

  const update = async () => {
    const read = ++reads;
    const report = await cheques.inspect(link);
    const isPending = !!(await app.wallet?.state())?.orders[report.cheque];
    const now = [report.state, report.amount, isPending].join();
    if (now === shown) return;
    const parts = isUnused(report)
      ? await offer(app, link, report, isPending, () => claim(report))
      : await outcome(app, report, isClaimedNow);
    if (isClaiming || read !== reads) return;
    if (!isUnused(report)) problem.replaceChildren();
    shown = now;
    box.replaceChildren(...parts);
  };
  await update(); // a bad link is an error of the whole view
  const { status, refresh } = live(stay, updateMs, update);
  box.setAttribute("aria-live", "polite");
  return [narrow(title("Cheque"), status, problem, box)];
}

/** @param {import("./wallet.js").Wallet} wallet @param {string} link @param {Cheque} report as the user saw it @param {Element} box */
async function claimInto(wallet, link, { cheque, amount, fee }, box) {
  await wallet.checkPhrase();
  const owner = (await wallet.state()).accounts.length === 0 ? wallet.publicKey : await wallet.newPublicKey();
  const intent = newIntent({
    words: `claiming cheque ${cheque} for ${money(amount)}`,
    route: `claim=${cheque}`,
    advice: `The money is not yours yet. ${claimAdvice}`,
  });
  /** @param {import("../../sdk/wallet/cheques.js").Using} using */
  const claim = (using) => wallet.written.cheques.claim({ link, owner, ...using });
  await attend(wallet, intent, box, () => wallet.written.sign(link, claim, { intent, feeMax: fee }));
}

/** @param {Error} error */
function failure(error) {
  const isFee = error.cause instanceof FeeTooHigh;
  return note("bad", "Not claimed. ", isFee ? "The fee has risen, so the amount is lower." : sentence(error.message));
}

/** @param {string} caption @param {bigint} amount @param {Node | string} [mark] */
const amountEmblem = (caption, amount, mark = "") => emblem(icon("receipt"), hint(caption), largeMoney(amount), mark);

/** @param {App} app @param {string} link @param {Cheque} report @param {boolean} isPending @param {() => Promise<Node[]>} claim */
async function offer({ wallet, network }, link, { state, amount, writer }, isPending, claim) {
  const head = [
    state === "open"
      ? amountEmblem("This cheque pays", amount, verified("Verified with the validators"))
      : amountEmblem("It was written for", amount),
    facts([
      ["From", await accountLink(network, writer)],
      ["Network", make("bdi", {}, network.genesis.network_name)],
    ]),
  ];
  if (isPending) return [card("", ...head, hint("Your claim is signed, and the validators have yet to confirm it."))];
  const lost = wallet ? lostNotice(await wallet.accounts()) : [];
  if (lost.length > 0) return [card("", ...head, ...lost)];
  if (state === "pending") {
    const words = "A holder of the link has begun to claim, cancel or lock this cheque. You have received nothing.";
    return [card("", ...head, note("warn", words), ask([], "Try to claim", claim))];
  }
  const result = wallet ? "It becomes a new account of this wallet." : "Claiming creates your wallet in this browser.";
  const caution = hint(`${result} Until then, the sender or anyone with the link can take the money.`);
  const elsewhere = more(
    "Use a wallet on another site",
    text("Open your own wallet, choose “Cheques”, and paste the link there. Do not enter your phrase here."),
    copyButton(siteUrl(`#${link}`), "Copy link"),
  );
  return [card("", ...head, caution, ask([], `Claim ${money(amount)}`, claim)), ...(wallet ? [] : [elsewhere])];
}

/** What the certified first operation of the cheque shows. @param {App} app @param {Cheque} report @param {boolean} isClaimedNow */
async function outcome({ wallet, network }, { cheque, state, amount, owner }, isClaimedNow) {
  if (!wallet?.keyring.has(owner)) {
    const [heading, advice] =
      state === "cancelled"
        ? ["The sender cancelled this cheque", "You received nothing. Ask the sender for a new one."]
        : state === "spent"
          ? ["This cheque was used for another operation", "You received nothing. Ask the sender for a new one."]
          : [
              "This cheque was claimed or cancelled",
              "You received nothing here. Unless you have claimed it with another wallet, tell the sender.",
            ];
    return [card("", empty("close", heading, advice))];
  }
  const balance = (await wallet.client.account(cheque))?.balance ?? 0n;
  const result = isClaimedNow
    ? note("good", strong("✓ Claimed. "), "The money is yours, and the payment is final.")
    : note("", strong("This wallet has claimed this cheque. "), "A link pays only once.");
  const address = await addressOf(network, cheque);
  const account = make("span", { class: "hex" }, addressText(address), copyButton(address, "Copy address", true));
  const backup = backupNotice(wallet);
  return [
    card(
      "",
      isClaimedNow ? amountEmblem("You received", balance) : amountEmblem("It was written for", amount),
      result,
      facts([["Your account", account]]),
    ),
    ...backup,
    buttonLink("wallet", "Open the wallet", "wallet", backup.length > 0),
  ];
}
