// @ts-check
// Writing cheques and listing them (`#cheques`), and one written cheque with its link (`#cheques=UID`).

import { accountOf } from "../addresses.js";
import { isChequeLink, keepLink } from "../cheque_handover.js";
import { badge, buttonLink, card, empty, largeMoney, listRow, redraw } from "../components.js";
import { cleanText, facts, field, form, link, make, more, note, siteUrl, text } from "../dom.js";
import { icon } from "../icons.js";
import { emblem, entryList, halves, hint, narrow, stack, strong } from "../layout.js";
import { money } from "../money.js";
import { amountField, amountOf } from "./amount_field.js";
import { confirmation, Outdated, reviewForm } from "./confirm.js";
import { newIntent } from "./journal.js";
import { readSecret } from "./keyring.js";
import { live, payerChoice, phraseField, secretInput, taskHead } from "./parts.js";
import { requiresProtection } from "./protection.js";
import { shareable } from "./qr.js";
import { isUnused } from "./written_cheques.js";

/**
 * @typedef {import("./wallet.js").Wallet} Wallet
 * @typedef {import("../../sdk/wallet/cheques.js").Cheque} Cheque
 * @typedef {import("../page.js").Stay} Stay
 */

const updateMs = 2000;
const stubHint =
  "An account’s first cheque costs more, for a record by which your recovery phrase always finds its cheques.";

/** @type {import("./parts.js").WalletView} */
export async function showCheques({ wallet }, params, stay) {
  const named = params.get("cheques");
  if (named) return showCheque(wallet, await accountOf(wallet.client.network, named), stay);
  const list = stack(make("p", { class: "busy" }, "Looking for your cheques…"));
  const { status, ready } = live(stay, updateMs, async () => {
    const all = await wallet.written.update();
    redraw(list, all, () => [
      all.length > 0
        ? entryList(...all.map(chequeRow))
        : empty("receipt", "No cheques found", "Cheques that you write appear here."),
    ]);
  });
  const [writing] = await Promise.all([writeCard(wallet, stay), ready]);
  return [taskHead("Cheques"), status, halves(stack(writing, openCard(wallet)), card("Your cheques", list))];
}

/** @param {Cheque["state"]} state */
const stateBadge = (state) =>
  ({
    open: badge("accent", "Open"),
    pending: badge("warn", "Pending"),
    spent: badge("", "Spent"),
    claimed: badge("good", "Claimed"),
    cancelled: badge("", "Cancelled"),
  })[state];

/** @param {Cheque} report */
const chequeRow = ({ cheque, state, amount, leftover }) =>
  listRow(
    icon("receipt"),
    link(`cheques=${cheque}`, `Cheque ${cheque}`),
    leftover > 0n ? badge("warn", `${money(leftover)} to recover`) : stateBadge(state),
    strong(money(amount)),
  );

/** @param {Wallet} wallet @param {Stay} stay */
async function writeCard(wallet, stay) {
  const heading = "Write a cheque";
  const { chequebook, publicKeys } = wallet.keyring;
  if (publicKeys.length === 1)
    return card(heading, hint("A cheque’s key derives from a recovery phrase. This wallet has a single key instead."));
  if (!chequebook) return card(heading, enableForm(wallet));
  const accounts = await wallet.owned();
  if (accounts.length === 0)
    return card(heading, empty("wallet", "This wallet has no account yet", buttonLink("wallet", "Add one")));
  const amount = amountField({ placeholder: "0", required: "" });
  const checked = reviewForm([payerChoice(wallet, accounts, stay).element, amount], async (values) => [
    await confirmation(wallet, () => reviewWriting(wallet, chequebook, values.from, amountOf(values.amount))),
  ]);
  return card(heading, hint("A cheque is a link that pays anyone, even a person without an account."), checked);
}

/** For a wallet that was stored without the keys of cheques. @param {Wallet} wallet */
function enableForm(wallet) {
  if (requiresProtection()) return hint("To write cheques, first ", link("settings", "set a password"), ".");
  const phrase = phraseField("Needed once, to derive the keys of cheques. The phrase is not stored.");
  return form([phrase], "Enable cheques", async (values) => {
    const secret = await readSecret(values.secret);
    await wallet.changeKeys((keyring) => keyring.addChequebook(secret));
    return "";
  });
}

/**
 * @param {Wallet} wallet @param {import("../../sdk/index.js").Chequebook} chequebook @param {string} from
 * @param {bigint} amount @returns {Promise<import("./confirm.js").Review>}
 */
async function reviewWriting(wallet, chequebook, from, amount) {
  /** @type {import("./wallet.js").Operation} */
  const operation = (signing) => wallet.written.cheques.write({ from, chequebook, amount, ...signing });
  const { fee, cost, request } = await wallet.check(from, operation);
  const isFirst = request.operation.OpenAccount.funding === 0n; // its stub
  const guard = async (/** @type {any} */ request) => {
    if (request.operation.OpenAccount.funding > cost - fee) throw new Outdated("the fee of claiming has changed");
    if (wallet.keyring.chequebook?.node.join() !== chequebook.node.join())
      throw new Error("the wallet was locked, or has a new phrase; reload this page");
  };
  const costs = facts([
    ["Fee", money(fee)],
    ["Prepaid claim fee", money(cost - fee - amount)],
    ["Total", strong(money(cost))],
  ]);
  const intent = newIntent({ words: `writing a cheque for ${money(amount)}`, route: "cheques" });
  return {
    intent,
    parts: [
      text(`Account ${from} writes a cheque for `, strong(money(amount)), "."),
      costs,
      isFirst ? hint(stubHint) : "",
    ],
    label: "Sign and write",
    sign: () => wallet.sign(from, operation, { intent, feeMax: fee, guard }),
    done: (request) => `cheques=${request.operation.OpenAccount.new_id}`,
  };
}

/** @param {Wallet} wallet */
function openCard(wallet) {
  const help = "A link that you received, or the ID of a cheque of yours that is not listed.";
  const opened = form([field("Cheque link or ID", { name: "link", ...secretInput }, help)], "Open", async (values) => {
    const given = cleanText(values.link);
    return isChequeLink(given) ? keepLink(given) : `cheques=${await accountOf(wallet.client.network, given)}`;
  });
  return card("Open a cheque", opened);
}

/** @param {Wallet} wallet @param {string} cheque @param {Stay} stay */
async function showCheque(wallet, cheque, stay) {
  const url = await wallet.written.linkOf(cheque, siteUrl(""));
  if (!url) throw new RangeError(`${cheque} is not a cheque that this wallet wrote; to claim one, open its link`);
  const [summary, sharing] = [stack(), stack()];
  const cancelling = cancelSection(wallet, url);
  const update = async () => {
    const report = await wallet.written.status(cheque);
    const { state, amount, owner, leftover } = report;
    const isKept = wallet.keyring.has(owner) && !!(await wallet.client.account(cheque))?.balance;
    const kept = isKept ? `It is now your account ${cheque}.` : "Its balance is back in your wallet.";
    const outcome = {
      open: make("p", { class: "waiting" }, "Not claimed yet"),
      pending: note("warn", "A holder of the link has begun a claim, a cancellation or a lock. It is not finished."),
      spent: note("", strong("Spent. "), "A holder of the link used the cheque for another operation."),
      claimed: note("good", strong("✓ Claimed. "), "The payment is final."),
      cancelled: note("", strong("Cancelled. "), `It can no longer be claimed. ${kept}`),
    }[state];
    const sum = emblem(stateBadge(state), largeMoney(amount));
    const rest = `It still holds ${money(leftover)}, which the link can take. Cancel it to recover that.`;
    redraw(summary, [state, amount, leftover, isKept], () => [
      sum,
      outcome,
      ...(leftover > 0n ? [note("warn", rest)] : []),
    ]);
    const warning = note("warn", "Anyone who has this link can take the money. Send it privately, to one person.");
    redraw(sharing, state, () => (state === "open" ? [...shareable(url, `Cheque ${cheque}`, true), warning] : []));
    cancelling.hidden = !isUnused(report) && leftover === 0n && !isKept;
  };
  const { status, ready } = live(stay, updateMs, update);
  await ready;
  summary.setAttribute("role", "status");
  return [narrow(taskHead(`Cheque ${cheque}`, "cheques"), status, card("", summary, sharing), cancelling)];
}

/** @param {Wallet} wallet @param {string} url */
function cancelSection(wallet, url) {
  const { cheques } = wallet.written;
  const review = async () => {
    const report = await cheques.inspect(url);
    const { cheque } = report;
    const how = await wallet.written.cancelling(report);
    if (!how.to && wallet.keyring.has(report.owner))
      throw new Error(`cheque ${cheque} is cancelled, and no other account can receive its balance now`);
    const { moved, fee, cost } = await cheques.cancel({ link: url, ...how, dryRun: true });
    /** @param {import("../../sdk/wallet/cheques.js").Using} using */
    const cancel = async (using) => {
      // The balance goes only to the account that the review has shown, and only if that may still receive it.
      const now = await wallet.written.cancelling(report);
      const isSame = moved && now.to === moved.to;
      return cheques.cancel({ link: url, ...(isSame ? now : { owner: now.key?.publicKey ?? now.owner }), ...using });
    };
    const result = moved
      ? [`Account ${moved.to} gets back `, strong(money(moved.amount))]
      : [`Cheque ${cheque} becomes an account of this wallet`];
    const intent = newIntent({ words: `cancelling cheque ${cheque}`, route: `cheques=${cheque}` });
    return {
      intent,
      parts: [
        text(
          ...result,
          `, after a fee of ${money(cost - (moved?.amount ?? 0n))}. If the recipient claims first, the claim wins.`,
        ),
      ],
      label: "Sign and cancel",
      sign: () => wallet.written.sign(url, cancel, { intent, feeMax: fee }),
      done: () => "",
    };
  };
  return more(
    "Cancel this cheque",
    reviewForm([], async () => [await confirmation(wallet, review)]),
  );
}
