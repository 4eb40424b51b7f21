// @ts-check
// The Receive screen: a payment link with its QR code, and each payment that arrives while the screen is open.

import { addressOf, checkedKey } from "../../sdk/index.js";
import { accountOf, addressText } from "../addresses.js";
import { checkoutReminder } from "../checkout/view.js";
import { card, copyButton, redraw } from "../components.js";
import { accountChoice, cleanText, errorNote, field, link, make, note, remarks, siteUrl } from "../dom.js";
import { actionRow, emblem, halves, hint, stack, strong } from "../layout.js";
import { money } from "../money.js";
import { watchAccount } from "../watch.js";
import { amountField, amountOf } from "./amount_field.js";
import { idOf, totalOf } from "./entries.js";
import { creditEntries } from "./history.js";
import { checkMemo, writeLink } from "./links.js";
import { accountName, backupNotice, holdNotice, live, lostNotice, taskHead } from "./parts.js";
import { memoBytes } from "./payment_review.js";
import { shareable } from "./qr.js";

/**
 * @typedef {{ amount: bigint | null, memo: string }} Wanted
 * @typedef {import("./entries.js").Entry} Entry
 */

// The first look goes further back than later ones, so that a lagging validator cannot present an old credit as new.
const creditsKnown = 24;
const creditsWatched = 12;
const arrivalsMax = 20;
const searchMs = 3000;
const keyLinkMs = 7 * 24 * 3600_000;

/** @type {import("../page.js").View} */
export async function showReceive(app, params, stay) {
  const { wallet, client } = app;
  const listed = (await wallet?.accounts()) ?? [];
  const states = listed.flatMap(({ state, isOwn }) => (state && isOwn ? [state] : []));
  const lost = lostNotice(listed);
  const own = states.map((it) => it.account);
  const named = params.get("receive") || (await wallet?.proposals.firstReceiver(states)) || own[0];
  const backup = wallet ? backupNotice(wallet) : [];
  if (!named && lost.length > 0) return page("narrow", taskHead("Receive"), ...lost);
  if (!named) return page("narrow", taskHead("Receive"), ...backup, await firstAccountCard(wallet, stay));
  const account = await accountOf(client.network, named);
  const address = await addressOf(client.network, account);
  const warnings = own.includes(account)
    ? []
    : [note("bad", `Account ${account} is not in this wallet. You will not receive payments made to it.`)];
  const state = states.find((it) => it.account === account);
  const hold = state && (await wallet?.proposals.holdOf(state));
  const mayLeave = hold ? hold.isSwap : !!state && !(await wallet?.proposals.mayReceive(state));
  const unfinished = "An unfinished operation may give this account away or close it. Do not receive payments into it.";
  if (mayLeave) warnings.push(hold ? holdNotice(hold) : note("bad", unfinished));
  if (wallet?.keyring.isMoving && wallet.keyring.oldPublicKeys.includes((await client.recipient(account))?.owner))
    warnings.push(note("bad", "The old phrase still controls this account. ", link("move", "Continue the move")));

  const code = stack();
  const request = requestForm(account, address, own, code);
  const arrivals = make("div", { class: "stack", role: "status" });
  await watchArrivals(app, account, arrivals, request.wanted, stay);
  const id = emblem(
    make("p", { class: "account-id" }, addressText(address), copyButton(address, "Copy address", true)),
  );
  // A link outlives the warning beside it.
  const body = halves(card("", arrivals, ...(mayLeave ? [] : [id, code])), card("Request details", request.element));
  return page("stack", taskHead(`Receive into account ${account}`), ...lost, ...warnings, ...backup, body);
}

/** @param {"narrow" | "stack"} layout @param {...Node} parts */
const page = (layout, ...parts) => [make("div", { class: `wallet ${layout}` }, ...checkoutReminder(), ...parts)];

/**
 * A wallet without an account is paid at its public key. A key cannot follow a move to a new phrase, so its link expires.
 * @param {import("../page.js").App["wallet"]} wallet @param {import("../page.js").Stay} stay
 */
async function firstAccountCard(wallet, stay) {
  const [key, expiresMs] = [wallet?.publicKey ?? "", Date.now() + keyLinkMs];
  await wallet?.change((state) => (state.keyLinks = { ...state.keyLinks, [key]: expiresMs }));
  const url = siteUrl(`#${writeLink({ to: `key:${await checkedKey(key)}`, expiresMs })}`);
  const offer = stack(...shareable(url, "Payment link for this wallet’s public key"));
  const how = hint("This wallet has no account yet. A payment through this link opens one. The link lasts a week.");
  const opened = make("div", { class: "stack", role: "status" }, how);
  const { status } = live(stay, searchMs, async () => {
    await wallet?.discover();
    const accounts = (await wallet?.owned()) ?? [];
    const texts = accounts.map((it) => `Account ${it.account} is open, and holds ${money(it.balance)}. `);
    if (texts.length === 0) return;
    const next = actionRow(
      link("wallet", "Go to the overview"),
      link(`receive=${accounts[0].account}`, "Show its address"),
    );
    redraw(opened, texts, () => [note(accounts.some((it) => it.balance > 0n) ? "good" : "warn", ...texts, next)]);
    offer.remove();
  });
  return card("", status, opened, offer);
}

/**
 * The optional amount and memo. Draws the link into `code`.
 * @param {string} account @param {string} address @param {string[]} own @param {HTMLElement} code
 */
function requestForm(account, address, own, code) {
  const into = accountChoice("Into", "into", own, account);
  into.addEventListener("change", () => (location.hash = `receive=${into.querySelector("select").value}`));
  const element = make(
    "form",
    {},
    own.length > 1 && own.includes(account) ? into : "",
    amountField({}, "Amount", "Optional."),
    field("Memo", { name: "memo" }, "Optional and public. Helps you identify the payment."),
    hint("The link fills in the payment form. The payer still has to sign."),
  );
  /** @type {Wanted} */
  const wanted = { amount: null, memo: "" };
  const update = () => {
    const [amount, memo] = ["amount", "memo"].map((name) => cleanText(element.elements[name].value));
    try {
      Object.assign(wanted, { amount: amount ? amountOf(amount) : null, memo: checkMemo(memo) });
      code.replaceChildren(
        ...shareable(siteUrl(`#${writeLink({ to: address, ...wanted })}`), `Payment link for account ${account}`),
      );
    } catch (error) {
      code.replaceChildren(errorNote(error));
    }
  };
  element.addEventListener("input", update);
  element.addEventListener("submit", (/** @type {Event} */ event) => event.preventDefault());
  update();
  return { element, wanted };
}

/**
 * Announces the credits that arrive from now on. Each is verified against its sender's certificate.
 * @param {import("../page.js").App} app @param {string} account @param {HTMLElement} box @param {Wanted} wanted
 * @param {import("../page.js").Stay} stay
 */
async function watchArrivals({ client, wallet }, account, box, wanted, stay) {
  const known = new Set((await creditEntries(client, account, creditsKnown)).map(idOf));
  const contacts = (await wallet?.contacts()) ?? [];
  const [list, status] = [stack(), stack()];
  /** @param {boolean} isReachable */
  const showStatus = (isReachable) =>
    redraw(status, [isReachable, list.hasChildNodes()], () => {
      if (!isReachable) return [note("warn", "Cannot reach the validators, so a payment may not show yet.")];
      return list.hasChildNodes() ? [] : [make("p", { class: "waiting" }, "Waiting for a payment")];
    });
  box.append(list, status);
  showStatus(true);
  watchAccount(account, stay, async () => {
    const credits = await creditEntries(client, account, creditsWatched).catch(() => null);
    for (const credit of credits?.toReversed() ?? []) {
      if (known.has(idOf(credit))) continue;
      known.add(idOf(credit));
      list.prepend(arrival(credit, wanted, contacts));
      list.children[arrivalsMax]?.remove();
    }
    showStatus(credits !== null);
  });
}

/** @param {Entry} credit @param {Wanted} wanted @param {import("./contacts.js").Contact[]} contacts */
function arrival(credit, wanted, contacts) {
  const { payments, sender } = credit;
  const matching = payments.filter((it) => wanted.memo === "" || it.memo === memoBytes(wanted.memo));
  let mismatch = "";
  if (matching.length === 0) mismatch = " It does not have the memo that you asked for.";
  else if (totalOf(matching) < (wanted.amount ?? 0n)) mismatch = ` You asked for ${money(wanted.amount ?? 0n)}.`;
  const memos = payments
    .map(remarks)
    .filter((it) => it.length > 0)
    .slice(0, 3)
    .flat()
    .flatMap((it) => [", ", it]);
  const received = strong(`${mismatch ? "" : "✓ "}Received ${money(totalOf(payments))}`);
  return note(
    mismatch ? "warn" : "good",
    received,
    " from ",
    accountName(contacts, sender),
    ...memos,
    `.${mismatch} `,
    link(idOf(credit), "View payment"),
  );
}
