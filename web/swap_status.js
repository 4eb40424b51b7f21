// @ts-check
// One swap or settlement: who takes part, who is waited for, what it means for this wallet, and what can be done now.

import { objection, Swaps } from "/sdk/index.js";
import { ask, grouped, link, listOf, make, more, note, table, text, title } from "./dom.js";
import { shared } from "./pay.js";

/**
 * What Swaps.inspect() says.
 * @typedef {any} Report
 * @typedef {any} Party
 * @typedef {import("./wallet.js").Wallet} Wallet
 * @typedef {import("./wallet.js").Swap} Swap what the wallet knows of it
 */

/** @type {import("./page.js").View} */
export async function showSwap({ wallet, client }, params, stay) {
  const uid = params.get("swap") ?? "";
  const swaps = wallet?.swaps ?? new Swaps(client);
  const box = make("div", {});
  let shown = "";
  /** @type {string | null} */
  let decided = null;
  const update = async () => {
    const report = await swaps.inspect(uid);
    await wallet?.takeOver(report);
    const own = (await wallet?.state())?.swaps[uid];
    if (wallet && report.decided && own?.decided === null && own.locks.length === 0) await wallet.close(uid, report.decided);
    const now = JSON.stringify([report, own], (_, value) => (typeof value === "bigint" ? String(value) : value));
    if (now !== shown) box.replaceChildren(...parts(wallet, report, own));
    [shown, decided] = [now, report.decided];
  };
  await update();
  void stay.every(1500, async () => decided ?? update());
  return [box];
}

/** @param {Wallet | null} wallet @param {Report} report @param {Swap | undefined} own @returns {Node[]} */
function parts(wallet, report, own) {
  const signed = (/** @type {Party} */ it) => !!own?.locks.some((lock) => lock.account === it.account);
  const isMine = (/** @type {Party} */ it) => signed(it) || (!report.decided && !it.locked && !!wallet?.keys.has(it.owner));
  const lines = report.parties.map((/** @type {Party} */ it) => {
    const holds = it.owner && !report.decided ? grouped(it.balance) : "";
    return [link(it.account), holds, isMine(it) ? "yours" : "another’s", stateOf(report, it)];
  });
  const legs = report.legs.map((/** @type {any} */ it) => [link(it.from), link(it.recipient), grouped(it.amount)]);
  const mine = report.parties.filter(isMine);
  const consequences = make("ul", {}, ...mine.map((/** @type {Party} */ it) => make("li", {}, consequence(report, it))));
  const heading = make("h3", {}, report.decided ? "For you" : "If it is confirmed");
  return [
    title(`${report.swap ? "Swap" : "Settlement"} ${report.instance}`),
    text("Proposed by account ", link(report.creator), ". ", make("strong", { id: "state" }, summary(report))),
    table(["account", ">holds", "whose", "state"], lines),
    ...(report.swap ? [] : [table(["payment from", "to", ">amount"], legs)]),
    ...(mine.length > 0 && report.decided !== "Aborted" ? [heading, consequences] : []),
    ...(report.decided
      ? []
      : actions(
          wallet,
          report,
          mine.filter((/** @type {Party} */ it) => !signed(it)),
          own,
        )),
  ];
}

/** @param {Report} report */
function summary({ decided, waitsFor, parties }) {
  if (decided === "Confirmed") return "It is confirmed: all of it has happened.";
  if (decided === "Aborted") return "It is aborted: nothing changed hands, and all accounts are free again.";
  const gone = parties.filter((/** @type {Party} */ it) => it.gone).map((/** @type {Party} */ it) => it.account);
  if (gone.length > 0) return `It can only be aborted: account ${listOf(gone)} has moved on and never locks.`;
  if (waitsFor.length === 0) return "All have locked: it is being confirmed.";
  return `It waits for ${waitsFor.length === 1 ? "account" : "accounts"} ${listOf(waitsFor)} to lock.`;
}

/** @param {Report} report @param {Party} party */
function stateOf({ decided }, party) {
  if (decided) return party.locked ? "was locked" : "was not locked";
  if (party.locked) return "locked";
  if (party.gone) return `has gone on to operation ${party.next}: can never lock`;
  return party.ready ? "can lock" : `is not at operation ${party.number} yet`;
}

/** What it means for the owner of an account. @param {Report} report @param {Party} party */
function consequence(report, { account, receives, pays, gets, fee }) {
  if (!report.swap)
    return `account ${account} pays ${grouped(pays)} and a fee of ${grouped(fee)}, and gets ${grouped(gets)}`;
  const comes = report.parties.find((/** @type {Party} */ it) => it.account === receives);
  const holds = comes.owner && !report.decided ? `, which holds at least ${grouped(comes.balance)}` : "";
  return `account ${account} goes away, account ${receives} comes instead${holds}`;
}

/**
 * @param {Wallet | null} wallet @param {Report} report @param {Party[]} open accounts that can agree
 * @param {Swap | undefined} own
 */
function actions(wallet, report, open, own) {
  const nodes = wallet
    ? open.map((it) => agree(wallet, report, it))
    : [note("", "To take part, this browser needs a wallet. ", link("wallet", "Get one"))];
  if (wallet && own && own.locks.length > 0) nodes.push(getOut(wallet, report.instance, own));
  const url = `${location.origin}/#swap=${report.instance}`;
  const others = text(`They need this link, or the number ${report.instance}.`);
  return [...nodes, more("Tell the others", others, ...shared(url, `Swap or settlement ${report.instance}`))];
}

/** @param {Wallet} wallet @param {Report} report @param {Party} party */
function agree(wallet, report, { account, receives }) {
  const why = objection(report, account);
  if (why) return note("", `You should not lock account ${account} now: ${why}.`);
  const comes = report.parties.find((/** @type {Party} */ it) => it.account === receives);
  const meaning = text(
    `To agree, lock account ${account}. It can do nothing else until all have locked, or until it is aborted. `,
    "Before all have locked, you can get it out.",
  );
  return ask([meaning], `Agree: lock account ${account}`, async () => {
    await wallet.accept(report.instance, account, comes?.balance ?? 0n);
    return [note("good", `✓ Account ${account} is locked.`)];
  });
}

/** @param {Wallet} wallet @param {string} instance @param {Swap} own */
function getOut(wallet, instance, own) {
  const state =
    own.wish === "abort"
      ? "You want to get out, and this page goes on with that."
      : "You have agreed. This page confirms it as soon as all have locked; you may close it meanwhile.";
  return ask([text(state)], "Get out of it", async () => {
    const decided = await wallet.abort(instance);
    if (decided === "Confirmed") return [note("bad", "Too late: it was confirmed before.")];
    return [note("good", "✓ It is aborted, and your accounts are free.")];
  });
}
