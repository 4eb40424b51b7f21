// @ts-check
// What the operator of this gateway's validator sees: workers, validators side by side, and what it costs and earns. It
// takes a token, which this browser's tab keeps until it is closed.

import { facts, field, form, make, note, table, title } from "./dom.js";

const shardCount = 1024;

/** @type {import("./page.js").View} */
export async function showOperator(_, __, stay) {
  const box = make("div", {});
  const update = async () => {
    const token = sessionStorage.getItem("operator");
    if (token === null) return;
    const asked = { headers: { Authorization: `Bearer ${token}` }, signal: AbortSignal.timeout(10_000) };
    const response = await fetch("/v1/operator", asked).catch(() => null);
    if (stay.over) return;
    if (response?.status === 401) return askToken("This is not the token.");
    if (response?.status === 404) return void box.replaceChildren(note("", "This gateway has no view for operators."));
    const answer = response?.ok ? await response.json().catch(() => null) : null;
    if (answer) box.replaceChildren(...parts(answer));
    else if (!box.querySelector(".old"))
      box.prepend(make("p", { class: "note bad old" }, "No answer now: what is shown below is old."));
  };
  const askToken = (/** @type {string} */ why) => {
    sessionStorage.removeItem("operator");
    box.replaceChildren(
      ...(why ? [note("bad", why)] : []),
      form(
        [field("Token", { name: "token", type: "password", required: "" }, "It stays in this tab until you close it.")],
        "Show",
        async ({ token }) => {
          sessionStorage.setItem("operator", token);
          await update();
          return [];
        },
      ),
    );
  };
  if (sessionStorage.getItem("operator") === null) askToken("");
  else await update();
  void stay.every(5000, update);
  return [title("Operator"), box];
}

/** @param {any} value @param {number} [digits] */
const number = (value, digits = 0) =>
  typeof value === "number" ? value.toLocaleString("en", { maximumFractionDigits: digits }) : "";
/**
 * Dollars, and of small sums two digits that say something.
 * @param {any} value
 */
function dollars(value) {
  if (typeof value !== "number") return "unknown";
  const large = Math.abs(value) >= 0.1 || value === 0;
  return value.toLocaleString("en", {
    style: "currency",
    currency: "USD",
    ...(large ? {} : { maximumSignificantDigits: 2 }),
  });
}
/** @param {any} part @param {any} whole */
const percent = (part, whole) => (part >= 0 && whole > 0 ? `${Math.round((100 * part) / whole)} %` : "");
/** @param {any} bytes */
const size = (bytes) => (typeof bytes === "number" ? `${number(bytes / 2 ** 20)} MiB` : "");

/** @param {any} answer */
function parts({ status, costs }) {
  return [
    ...alarms(status ?? {}),
    ...workers(status?.workers ?? []),
    ...validators(status?.network?.validators ?? []),
    ...bill(costs),
  ];
}

/** What has to be known first. @param {any} status */
function alarms({ workers, network, store_is_open }) {
  // Who is silent has no figures, and what it owns is served by nobody until others take over.
  const serving = workers?.filter((/** @type {any} */ it) => "accounts" in it && !it.store_trouble);
  const served = serving?.reduce((/** @type {number} */ sum, /** @type {any} */ it) => sum + it.shards, 0) ?? shardCount;
  const found = [];
  if (store_is_open) found.push("Everybody can read the store.");
  if (served < shardCount) found.push(`Nobody serves ${shardCount - served} of ${shardCount} shards.`);
  if (network?.quorum === false) found.push("Too few validators answer: no payment can be confirmed.");
  for (const { name, conflicts } of network?.validators ?? [])
    if (conflicts > 0)
      found.push(`${name} has evidence that more than a third of the committee signed two requests for one number.`);
  if (found.length > 0) return found.map((it) => note("bad", it));
  return workers ? [note("good", "✓ Every shard is served.")] : [];
}

/** @param {any[]} all */
function workers(all) {
  const lines = all.map((it) => [
    it.name ?? "",
    it.state ?? "",
    percent(it.cpu, it.cores),
    number(it.queries_per_second, 1),
    number(it.shards),
    number(it.accounts),
    size(it.memory_bytes),
  ]);
  return [
    make("h3", {}, "Workers"),
    table(["name", "state", ">load", ">queries/s", ">shards", ">accounts", ">memory"], lines),
  ];
}

/** Side by side, as they look from outside. @param {any[]} all */
function validators(all) {
  const lines = all.map((it) => {
    if (!it.answers) return [it.name ?? "", make("span", { class: "bad" }, it.trouble ?? "does not answer"), "", "", ""];
    const state = make("span", { class: "good" }, "answers");
    return [it.name ?? "", state, `${number(it.ms)} ms`, number(it.executed), number(it.behind)];
  });
  return [make("h3", {}, "Validators"), table(["name", "state", ">answers in", ">operations", ">behind"], lines)];
}

/** @param {any} costs */
function bill(costs) {
  if (!costs) return [make("h3", {}, "Costs"), note("", "They are not known yet: the controller counts every few minutes.")];
  const { dollars_an_hour, dollars_per_million, fees_an_hour, income_an_hour, margin_an_hour } = costs;
  const lines = facts([
    ["an hour", dollars(dollars_an_hour)],
    ["a million operations", dollars(dollars_per_million)],
    ["fees an hour", `${number(fees_an_hour)} units`],
    ["they bring an hour", dollars(income_an_hour)],
    ["margin an hour", make("span", { class: margin_an_hour < 0 ? "bad" : "" }, dollars(margin_an_hour))],
  ]);
  return [make("h3", {}, "Costs"), lines];
}
