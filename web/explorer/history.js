// @ts-check
// An account's operations and credits, newest first. Each list grows by a page at a time, until it has them all.

import { sum } from "../../sdk/protocol/rules.js";
import { wholeHistory } from "../../sdk/quorum/history.js";
import { cardWith, empty, listRow, redraw, verified } from "../components.js";
import { contentsOf, lastCredits } from "../credits.js";
import { describe, errorNote, grouped, link, make, quietButton, remarks } from "../dom.js";
import { icon } from "../icons.js";
import { small, stack } from "../layout.js";
import { money } from "../money.js";

/**
 * The newest `count` of the `total` entries, newest first. Each has an ID, and draws its row.
 * @typedef {(total: bigint, count: number) => Promise<{ id: string, row: () => Node }[]>} Source
 */

const rowsFirst = 10;
const rowsPerPage = 50;

/**
 * `update` takes the number of entries that the account has.
 * @param {string} noun "operations" @param {import("../icons.js").IconName} iconName @param {Source} source
 */
function pagedList(noun, iconName, source) {
  let [total, count, listed, loads] = [0n, rowsFirst, "", 0];
  const rows = stack(make("p", { class: "busy" }, "Verifying the history…"));
  const [problem, extent] = [stack(), small()];
  const more = quietButton(`Show older ${noun}`, async () => {
    if (more.getAttribute("aria-disabled") === "true") return;
    more.setAttribute("aria-disabled", "true"); // a disabled button would lose the focus
    if (!problem.hasChildNodes()) count += rowsPerPage;
    await update(total);
    more.removeAttribute("aria-disabled");
  });
  const foot = make("div", { class: "card-head", tabindex: "-1", hidden: "" }, extent, more);

  const update = async (/** @type {bigint} */ newTotal) => {
    total = newTotal;
    const wanted = `${total} ${count}`;
    if (wanted === listed) return;
    const [load, isAll] = [++loads, BigInt(count) >= total];
    const entries = await source(total, count).catch((/** @type {Error} */ error) => error);
    if (load !== loads) return;
    problem.replaceChildren(...(entries instanceof Error ? [errorNote(entries)] : []));
    if (entries instanceof Error) return;
    listed = wanted;
    redraw(rows, entries, () => [
      entries.length > 0
        ? make("ul", { class: "list" }, ...entries.map((it) => it.row()))
        : empty(iconName, `No ${noun} yet`),
    ]);
    extent.textContent = isAll
      ? `All ${grouped(entries.length)} ${noun}`
      : `${grouped(count)} of ${grouped(total)} ${noun}`;
    foot.hidden = total <= rowsFirst;
    if (isAll && document.activeElement === more) foot.focus({ preventScroll: true });
    more.hidden = isAll;
  };
  const element = cardWith(noun[0].toUpperCase() + noun.slice(1), verified("Certified"), rows, problem, foot);
  element.id = noun;
  return { element, update };
}

/** @param {any} client @param {string} account */
export function operationList(client, account) {
  /** @type {Map<bigint, any>} by sequence number */
  const requests = new Map();
  const read = async (/** @type {bigint} */ from, /** @type {bigint} */ to) => {
    for (const it of await wholeHistory(client, account, from, to)) requests.set(it.sequence_number, it);
  };
  return pagedList("operations", "send", async (next, count) => {
    const length = next < count ? Number(next) : count;
    const numbers = Array.from({ length }, (_, i) => next - 1n - BigInt(i));
    // The missing ones are new operations at the top, and an older page at the bottom.
    const isMissing = (/** @type {bigint} */ it) => it < next && it >= next - BigInt(length) && !requests.has(it);
    const firsts = numbers.filter((it) => isMissing(it) && !isMissing(it - 1n));
    const lasts = numbers.filter((it) => isMissing(it) && !isMissing(it + 1n));
    await Promise.all(firsts.map((first, i) => read(first, lasts[i] + 1n)));
    return numbers.map((number) => {
      const [id, request] = [`${account}:${number}`, requests.get(number)];
      const iconName = request.operation.Transfer ? "send" : "layers";
      return { id, row: () => listRow(icon(iconName), make("span", {}, ...describe(request)), link(id)) };
    });
  });
}

/** @param {any} client @param {string} account */
export function creditList(client, account) {
  /** @type {Map<string, import("../credits.js").Contents>} */
  const contents = new Map();
  return pagedList("credits", "receive", async (_, count) => {
    const credits = (await lastCredits(client, account, count)).slice(0, count);
    const entryOf = async (/** @type {import("../credits.js").Credit} */ credit) => {
      const found = contents.get(credit.id) ?? (await contentsOf(client, account, credit));
      contents.set(credit.id, found);
      return { id: credit.id, row: () => creditRow(credit, found.payments) };
    };
    return Promise.all(credits.map(entryOf));
  });
}

/** @param {import("../credits.js").Credit} credit @param {import("../credits.js").Received[]} payments */
function creditRow({ id, sender }, payments) {
  const memos = payments.flatMap(remarks).flatMap((it) => [", ", it]);
  const amount = make("strong", { class: "good" }, `+${money(sum(payments.map((it) => it.amount)))}`);
  return listRow(icon("receive"), make("span", {}, "from ", link(sender), ...memos), link(id), amount);
}
