// @ts-check
// An account: its verified balance and its certified history, kept up to date.

import { addressOf } from "../../sdk/index.js";
import { addressText } from "../addresses.js";
import { avatar, card, copyButton, largeMoney, pageHead, redraw, verified } from "../components.js";
import { facts, fingerprint, grouped, make, note } from "../dom.js";
import { cards, small, stack } from "../layout.js";
import { currency } from "../money.js";
import { watchAccount } from "../watch.js";
import { creditList, operationList } from "./history.js";

/**
 * An account's state, with how many validators signed it. null: the account does not exist.
 * @param {any} client @param {string} account
 */
export async function readAccount(client, account) {
  const [state, all] = await Promise.all([client.account(account), client.states(account)]);
  if (state === null) return null;
  /** @type {{ weight: bigint }[]} */
  const seats = client.network.validators;
  /** @type {{ next: bigint, balance: bigint, received: bigint }[]} */
  const current = all.filter(
    (/** @type {any} */ it, /** @type {number} */ i) => it?.next === state.next && seats[i]?.weight,
  );
  const agree = current.filter((it) => it.balance === state.balance).length;
  const counts = all.map((/** @type {any} */ it) => it?.received ?? null);
  const credited = client.highest(counts, client.network.faulty + 1n) ?? 0n; // an honest validator confirms it
  return { state, credited, agree, differ: current.length - agree, size: seats.filter((it) => it.weight).length };
}

/** @typedef {NonNullable<Awaited<ReturnType<typeof readAccount>>>} Reading */

/** @param {any} client @param {Reading} first @param {import("../page.js").Stay} stay */
export async function showAccount(client, first, stay) {
  const { account } = first.state;
  const address = await addressOf(client.network, account);
  const summary = stack();
  const [operations, credits] = [operationList(client, account), creditList(client, account)];
  const stale = note("warn", "No quorum confirmed the latest state. The data below may be stale.");
  stale.hidden = true;
  let reading = first;

  const list = () => Promise.all([operations.update(reading.state.next), credits.update(reading.credited)]);
  /** @param {boolean} settled validators differ for a moment whenever a payment arrives */
  const summarise = (settled) =>
    redraw(summary, [reading, settled && reading.differ > 0], () => summaryOf(reading, settled));

  summarise(false);
  void list();
  watchAccount(account, stay, async () => {
    const next = await readAccount(client, account).catch(() => null);
    stale.hidden = next !== null;
    if (next === null) return;
    const settled = fingerprint(next) === fingerprint(reading);
    reading = next;
    summarise(settled);
    await list();
  });
  const subtitle = make("span", {}, "Address ", addressText(address));
  const lists = cards(operations.element, credits.element);
  return [pageHead(`Account ${account}`, subtitle, copyButton(address, "Copy address")), stale, summary, lists];
}

/** @param {Reading} reading @param {boolean} settled */
function summaryOf({ state, credited, agree, differ, size }, settled) {
  // The signatures are counted in a second read, which a busy account may already have outrun.
  const checked = verified(
    agree > 1 || agree === size ? `Signed by ${agree} of ${size} validators` : "Backed by a quorum",
  );
  checked.id = "checked";
  const amount = make("div", {}, small(currency ? "Balance" : "Balance, in units"), largeMoney(state.balance));
  const owner = state.owner ? make("a", { href: `#${state.owner}` }, make("code", {}, state.owner)) : "Not open yet";
  const who = `${differ} ${differ === 1 ? "validator reports" : "validators report"} a different balance`;
  return [
    cards(
      card("", make("div", { class: "named large" }, avatar(state.account, "user"), amount), checked),
      card(
        "",
        facts([
          ["Operations", grouped(state.next)],
          ["Credits", grouped(credited)],
          ["Owner", state.closed ? "Closed" : owner],
        ]),
      ),
    ),
    ...(settled && differ > 0
      ? [note("bad", who, " and may be lagging or faulty. The balance shown is backed by a quorum.")]
      : []),
  ];
}
