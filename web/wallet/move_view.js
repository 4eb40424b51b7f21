// @ts-check
// Moving all accounts to a new recovery phrase (move.js): first the phrase, then the accounts.

import { addressText } from "../addresses.js";
import { buttonLink, card, empty } from "../components.js";
import { ask, facts, form, link, listOf, note, sentence, table, text } from "../dom.js";
import { counted, timeText } from "../format.js";
import { sum } from "../../sdk/protocol/rules.js";
import { hint, narrow, stack } from "../layout.js";
import { money } from "../money.js";
import { phraseCard } from "./begin_view.js";
import { readSecret } from "./keyring.js";
import { endMove, ownsStray, planMove, runMove, strayAccounts } from "./move.js";
import { newPasswordFields, newPasswordOf, passwordField, phraseField, taskHead } from "./parts.js";
import { lacksPassword } from "./protection.js";

/** @typedef {import("./wallet.js").Wallet} Wallet */

/** @type {import("./parts.js").WalletView} */
export async function showMove({ wallet }) {
  const box = stack();
  box.append(...(wallet.keyring.isMoving ? await progress(wallet, box, []) : [introduction(wallet, box)]));
  const strays = await strayAccounts(wallet).catch(() => []); // a new move must start without the network
  if (strays.length > 0) box.prepend(strayCard(wallet, strays));
  return [narrow(taskHead("Move to a new phrase"), box)];
}

/** @param {import("./wallet.js").Account[]} strays */
export const strayWords = (strays) =>
  `${money(sum(strays.map((it) => it.balance)))} went to your old phrase, in account ${listOf(strays.map((it) => it.account))}.`;

/** @param {Wallet} wallet @param {import("./wallet.js").Account[]} strays */
function strayCard(wallet, strays) {
  const password = wallet.keyring.hasPassword ? [passwordField("Current password")] : [];
  const fields = [phraseField("The one that you have moved away from.", "Your old recovery phrase"), ...password];
  const resume = form(fields, "Move it here", async (values) => {
    const old = await readSecret(values.secret);
    if (!(await ownsStray(wallet, old.keys[0].publicKey, strays)))
      throw new RangeError("this phrase does not own that account; enter the old one");
    await wallet.changeKeys((keyring) => keyring.resumeMove(old, values.password ?? ""));
    return "";
  });
  return card(
    "Money for your old phrase",
    text(strayWords(strays), " Anyone who has that phrase can take it."),
    resume,
  );
}

/** @param {Wallet} wallet @param {HTMLElement} box */
function introduction(wallet, box) {
  /** @param {string} phrase @param {Record<string, string>} values */
  const start = async (phrase, values) => {
    const [password, secret] = [values.password ?? newPasswordOf(values), await readSecret(phrase)];
    await wallet.changeKeys((keyring) => keyring.startMove(secret, password));
    return "";
  };
  const create = form([], "Create a new phrase", async () => {
    const current = wallet.keyring.hasPassword ? [passwordField("Current password")] : [];
    const fields = lacksPassword(wallet.keyring) ? newPasswordFields("Password") : current;
    box.replaceChildren(await phraseCard(fields, start));
    return [];
  });
  return card(
    "",
    text("Each account gets a key of a new phrase, and keeps its address and balance."),
    hint(
      "Each account pays one fee, which you see before signing. Keep the old phrase even afterwards, because a link to its key still pays it.",
    ),
    hint("Your member key in shared accounts does not move. Ask the other members to replace it."),
    note("warn", "If this device itself may be compromised, do this on another one."),
    create,
  );
}

/**
 * What is left to move, or the result if nothing is.
 * @param {Wallet} wallet @param {HTMLElement} box @param {Node[]} notices of the previous attempt @returns {Promise<Node[]>}
 */
async function progress(wallet, box, notices) {
  const { steps, lost } = await planMove(wallet);
  const swaps = await wallet.proposals.open();
  const { cheques, worthless } = await wallet.written.openUnderOldPhrase();
  const shared = await wallet.approvals.underOldPhrase();
  const { orders, keyLinks = {} } = await wallet.state();
  const linkEndMs = Math.max(0, ...wallet.keyring.oldPublicKeys.map((it) => keyLinks[it] ?? 0));
  const hasKeyLink = linkEndMs > Date.now(); // a payment through it would open an account for the old phrase
  const leftCount = steps.length + cheques.length + shared.length + Number(hasKeyLink);
  const hasOrders = Object.keys(orders).length > 0;
  const warnings =
    lost.length > 0 ? [note("bad", `Another key owns account ${listOf(lost)}, which cannot be moved.`)] : [];
  const warn = (/** @type {(Node | string)[]} */ ...parts) => warnings.push(note("warn", ...parts));
  if (worthless.length > 0) {
    const risk = "The old phrase could claim it if fees fall or someone pays into it.";
    warn(`Cheque ${listOf(worthless)} stays open: it holds no more than its fee. ${risk}`);
  }
  if (leftCount + swaps.length === 0 && !hasOrders) {
    const searched = wallet.keyring.oldPublicKeys.length;
    await endMove(wallet);
    const next =
      `This wallet has searched ${counted(searched, "key")} of the old phrase, and has found no other account. ` +
      "Restore your other devices from the new phrase. " +
      "Keep the old one: if one of those keys is paid later, this wallet tells you, and needs it to move the money. " +
      "It can still approve for shared accounts that are not listed in this browser: have its key replaced there.";
    const addresses = (await wallet.accounts()).filter((it) => it.isOwn).map((it) => text(addressText(it.address)));
    const publish =
      addresses.length > 0 ? [hint("Your addresses stay valid. Hand them out instead of a key:"), ...addresses] : [];
    return [
      ...warnings,
      card("", empty("check", "The move is complete", next), ...publish, buttonLink("wallet", "Open the wallet")),
    ];
  }
  for (const { account, why } of steps)
    if (why) warnings.push(note("bad", `Account ${account} cannot move now. ${sentence(why)}`));
  for (const uid of swaps)
    warn("The old phrase may control ", link(`swap=${uid}`, `proposal ${uid}`), ". Confirm or abort it.");
  for (const uid of cheques) warn("The old phrase can take ", link(`cheques=${uid}`, `cheque ${uid}`), ". Cancel it.");
  for (const account of shared) {
    const key = link("approve", "your new member key");
    warn(`The old phrase can still approve for shared account ${account}. Have its key replaced with `, key, ".");
  }
  if (hasKeyLink)
    warn(`A payment link for the old key is valid until ${timeText(linkEndMs)}. Return here to move what it brings.`);
  if (hasOrders) warn("An operation is still pending. See ", link("wallet", "the wallet"), " for details.");

  const attempt = async () => {
    const failures = [...(await runMove(wallet, steps, box))].map(([account, { message }]) =>
      note("bad", `Account ${account}: ${message}.`),
    );
    box.replaceChildren(...(await progress(wallet, box, failures)));
    return [];
  };
  const fees = steps.flatMap((it) => it.fee ?? []);
  const rows = steps.map((it) => [link(it.account), money(it.balance), it.fee === null ? "" : money(it.fee)]);
  const actions =
    fees.length > 0
      ? [ask([facts([["Total fees", money(sum(fees))]])], "Sign and move", attempt)]
      : [
          form([], "Try again", attempt),
          ...(leftCount > 0 && swaps.length === 0 && !hasOrders ? [giveUp(wallet)] : []),
        ];
  const list = rows.length > 0 ? table(["Account", ">Balance", ">Fee"], rows) : "";
  return [card("Still under the old phrase", ...notices, ...warnings, list, ...actions)];
}

/** The way out if an account cannot pay the fee, or a group keeps the old key. @param {Wallet} wallet */
function giveUp(wallet) {
  const warning = text("You can resolve these and try again, or leave them to anyone who has the old phrase.");
  return ask([warning], "Leave them and delete the old keys", async () => {
    await endMove(wallet);
    return "wallet";
  });
}
