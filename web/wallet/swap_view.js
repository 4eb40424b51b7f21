// @ts-check
// One swap or settlement: its participants, its consequences for this wallet, and the actions that are possible now.

import { objection, Swaps, Unavailable } from "../../sdk/index.js";
import { accountOf } from "../addresses.js";
import { badge, card, pageHead, redraw } from "../components.js";
import { ask, link, listOf, make, more, note, sentence, siteUrl, table, text } from "../dom.js";
import { narrow, stack } from "../layout.js";
import { money } from "../money.js";
import { newIntent } from "./journal.js";
import { attend } from "./notices.js";
import { live } from "./parts.js";
import { shareable } from "./qr.js";

/**
 * @typedef {import("../../sdk/wallet/swaps.js").Report} Report
 * @typedef {import("../../sdk/wallet/swaps.js").Party} Party
 * @typedef {import("./wallet.js").Wallet} Wallet
 * @typedef {import("./proposals.js").Swap} Swap the wallet's record of the proposal
 */

const updateMs = 1500;

/** @type {import("../page.js").View} */
export async function showSwap({ wallet, client }, params, stay) {
  const uid = await accountOf(client.network, params.get("swap") ?? "");
  const box = stack();
  let isDecided = false;
  const update = async () => {
    if (isDecided) return;
    await client.meet();
    const { report, own } = wallet
      ? await wallet.proposals.inspect(uid)
      : { report: await new Swaps(client).inspect(uid) };
    const listed = (await wallet?.state())?.accounts ?? [];
    redraw(box, [report, own], () => parts(wallet, report, own, listed));
    isDecided = report.decided !== null;
  };
  await update(); // an unknown proposal is an error of the whole view
  return [narrow(live(stay, updateMs, update).status, box)];
}

/**
 * @param {Wallet | null} wallet @param {Report} report @param {Swap | undefined} own
 * @param {string[]} listed the wallet's accounts: the report has no owner for one that is gone @returns {Node[]}
 */
function parts(wallet, report, own, listed) {
  const signed = (/** @type {Party} */ it) => !!own?.locks.some((lock) => lock.account === it.account);
  const isMine = (/** @type {Party} */ it) =>
    signed(it) ||
    (!report.decided && !it.locked && (it.gone ? listed.includes(it.account) : !!wallet?.keyring.has(it.owner)));
  const lines = report.parties.map((it) => {
    const holds = it.owner && !report.decided ? money(it.balance) : "";
    return [link(it.account), holds, isMine(it) ? "You" : "Other", stateOf(report, it)];
  });
  const legs = report.legs.map((it) => [link(it.from), link(it.recipient), money(it.amount)]);
  const mine = report.parties.filter(isMine);
  const unsigned = mine.filter((it) => !signed(it));
  const consequences = make("ul", { class: "list" }, ...mine.map((it) => make("li", {}, consequence(report, it))));
  const status = badge(
    report.decided === "Confirmed" ? "good" : report.decided || isDead(report) ? "" : "accent",
    report.decided ?? (isDead(report) ? "Expired" : "Open"),
  );
  const creator = make("span", {}, "Proposed by account ", link(report.creator));
  return [
    pageHead(`${report.swap ? "Swap" : "Settlement"} ${report.instance}`, creator, status),
    card(
      "",
      text(make("strong", { id: "state" }, summary(report))),
      table(["Account", ">Balance", "Owner", "State"], lines),
      ...(report.swap ? [] : [table(["Payment from", "To", ">Amount"], legs)]),
    ),
    ...(mine.length > 0 && report.decided !== "Aborted" && !isDead(report)
      ? [card(report.decided ? "Result" : "If confirmed", consequences)]
      : []),
    ...(report.decided ? [] : actions(wallet, report, unsigned, own)),
  ];
}

/** Whether an account can no longer lock. @param {Report} report */
const isDead = ({ expired, parties }) => expired || parties.some((it) => it.gone);

/** @param {Report} report */
function summary({ decided, waitsFor, parties, expired }) {
  if (decided === "Confirmed") return "Confirmed. The result is final.";
  if (decided === "Aborted") return "Aborted. Nothing was exchanged, and all accounts are released.";
  const gone = parties.filter((it) => it.gone).map((it) => it.account);
  const remedy = parties.some((it) => it.locked) ? "Abort it to unlock, and propose again." : "Propose again.";
  if (expired) return `The epoch of this proposal has ended, so no account can join. ${remedy}`;
  if (gone.length > 0) return `Account ${listOf(gone)} can no longer join. ${remedy}`;
  if (waitsFor.length === 0) return "All accounts are locked. Confirming…";
  return `Waiting for ${waitsFor.length === 1 ? "account" : "accounts"} ${listOf(waitsFor)} to lock.`;
}

/** @param {Report} report @param {Party} party */
function stateOf({ decided, expired }, party) {
  if (decided) return decided; // its Lock certificate may be gone by now
  if (party.locked) return "Locked";
  if (party.gone) return `Cannot lock: already at operation ${party.next}`;
  if (expired) return "Cannot lock";
  return party.ready ? "Ready to lock" : `Not at operation ${party.number} yet`;
}

/** What it means for the owner of an account. @param {Report} report @param {Party} party */
function consequence(report, { account, receives, pays, gets, fee }) {
  // The report's fee is an upper bound. What a decided proposal cost is in the activity list.
  const price = report.decided ? "the fee" : `a fee of up to ${money(fee)}`;
  if (!report.swap) return `Account ${account} pays ${money(pays)} plus ${price}, and receives ${money(gets)}.`;
  const comes = report.parties.find((it) => it.account === receives);
  const holds = comes?.owner && !report.decided ? `, which holds at least ${money(comes.balance)} before its fee` : "";
  return `You give account ${account} and receive account ${receives}${holds}. Account ${account} pays ${price}.`;
}

/**
 * @param {Wallet | null} wallet @param {Report} report @param {Party[]} open accounts that can accept
 * @param {Swap | undefined} own
 */
function actions(wallet, report, open, own) {
  const abort = wallet && own && own.locks.length > 0 ? [abortBox(wallet, report, own)] : [];
  if (isDead(report)) return abort;
  const nodes = wallet
    ? open.map((it) => acceptBox(wallet, report, it))
    : [note("", "You need a wallet to take part. ", link("wallet", "Set up a wallet"))];
  const url = `${siteUrl("")}#swap=${report.instance}`;
  const others = text(`Send them this link or the ID ${report.instance}.`);
  return [
    ...nodes,
    ...abort,
    more("Invite the other participants", others, ...shareable(url, `Swap or settlement ${report.instance}`)),
  ];
}

/** @param {Wallet} wallet @param {Report} report @param {Party} party */
function acceptBox(wallet, report, { account, receives, fee }) {
  const why = objection(report, account);
  if (why) return note("", `You cannot safely lock account ${account} now: ${why}.`);
  const comes = report.parties.find((it) => it.account === receives);
  const meaning = text(
    `Accepting locks account ${account} until the proposal is confirmed or aborted. `,
    `You can abort until all accounts are locked. Either outcome costs a fee of up to ${money(fee)}.`,
    report.swap ? " The account goes to its new owner with everything that it receives in the meantime." : "",
  );
  const { instance } = report;
  const what = {
    words: `${report.swap ? "swap" : "settlement"} ${instance} with your account ${account}`,
    route: `swap=${instance}`,
    advice: "The wallet confirms it once all accounts are locked, if the wallet is open and unlocked.",
  };
  const box = ask([meaning], `Accept and lock account ${account}`, async () => {
    const intent = { ...newIntent(what), swap: { instance, account } };
    const limits = { atLeast: comes?.balance ?? 0n, feeMax: fee };
    const delay = await attend(wallet, intent, box, () => wallet.proposals.accept(intent, limits)).catch((error) => {
      // Once the lock is saved, an outage is a delay instead.
      throw error instanceof Unavailable ? new Error(`${sentence(error.message)} Nothing was sent`) : error;
    });
    if (delay) return [note("warn", `Signed but not confirmed yet (${delay.message}). The wallet retries.`)];
    return [note("good", `✓ Account ${account} is locked.`)];
  });
  return box;
}

/** @param {Wallet} wallet @param {Report} report @param {Swap} own */
function abortBox(wallet, report, own) {
  const accepted = isDead(report)
    ? "Your accounts stay locked until this is aborted."
    : "You have accepted. The wallet confirms once all accounts are locked. You can close this tab and return later.";
  const state = own.wish === "abort" ? "You asked to abort. The wallet retries until there is a decision." : accepted;
  return ask([text(state)], "Abort", async () => {
    const decided = await wallet.proposals.abort(report.instance);
    if (decided === "Confirmed") return [note("bad", "Too late to abort: the proposal is already confirmed.")];
    return [note("good", "✓ Aborted. Your accounts are unlocked.")];
  });
}
