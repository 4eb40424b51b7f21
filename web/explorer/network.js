// @ts-check
// The network page: live metrics, the committee and its prices.

import { sleep, within } from "../../sdk/quorum/gateways.js";
import { LiveChart } from "../chart.js";
import { badge, cardWith, claimed, redraw, stat, verified } from "../components.js";
import { make, note } from "../dom.js";
import { number, rate } from "../format.js";
import { icon } from "../icons.js";
import { cards, cluster, small, stack, strong } from "../layout.js";
import { committeeCard, genesisLinks, pricesCard, validatorsCard } from "./committee.js";
import { summarise } from "./metrics.js";
import { Monitor } from "./monitor.js";

/** @typedef {import("./committee.js").Summary} Summary */

const probePeriodMs = 2000;
/** A rate needs two probes, so the second comes sooner. */
const secondProbeMs = 700;
const epochPeriodMs = 10_000;
/** How long a refresh waits for slow validators. Their responses still count in the next one. */
const stragglerMs = 1000;

/** The charts' points, kept while the user visits other views. @type {Record<string, import("../chart.js").Point[]>} */
const history = { throughput: [], latency: [] };

/** @type {import("../page.js").View} */
export async function showNetwork({ network, client }, _, stay) {
  const monitor = new Monitor(client);
  const chart = (/** @type {string} */ name, /** @type {string} */ label, /** @type {string} */ colour) =>
    new LiveChart(`${label} in the last minutes`, [{ label, colour }], history[name], stay.signal);
  const throughput = chart("throughput", "Operations per second", "--series-0");
  const latency = chart("latency", "Milliseconds", "--series-1");
  const health = make("div", { role: "status" });
  const stats = make("div", { class: "stats" });
  const validators = cards();
  const epoch = stack();

  /** Whether a quorum knows no later epoch; null until asked, as the genesis may list removed validators. @type {boolean | null} */
  let confirmed = null;
  const draw = () => {
    const members = confirmed === null ? [] : monitor.members();
    const summary = summarise(members, network);
    const pending = confirmed === null || members.some((it) => it.state === "connecting");
    const status = summary.latency !== null ? "live" : pending ? "connecting" : "down";
    redraw(health, status, () => [healthOf(status)]);
    redraw(stats, [summary, members.length], () => statsOf(summary, members.length));
    if (confirmed === null) return summary;
    const known = confirmed;
    redraw(validators, members, () => [validatorsCard(members, summary, genesisLinks(network))]);
    redraw(epoch, [network.epoch, known], () => [committeeCard(network, members, known), pricesCard(network, known)]);
    return summary;
  };
  const refresh = async () => {
    await within(stragglerMs, monitor.probe());
    const summary = draw();
    throughput.add([summary.throughput]);
    latency.add([summary.latency]);
  };
  const learnEpoch = async () => void (confirmed = await client.meet(true));

  draw();
  void learnEpoch().then(async () => {
    await refresh();
    await sleep(secondProbeMs);
    if (!stay.over) await refresh();
    void stay.every(probePeriodMs, refresh);
    void stay.every(epochPeriodMs, learnEpoch);
  });
  return [
    hero(network, health),
    stats,
    cards(
      cardWith("Operations per second", claimed(), throughput.element),
      cardWith("Quorum latency, in ms", measured(), latency.element),
    ),
    make("div", { class: "split even" }, validators, epoch),
    legend(),
  ];
}

const measured = () => badge("accent", "Measured", "clock");

/** @param {"live" | "connecting" | "down"} status */
function healthOf(status) {
  if (status === "live") return badge("good", "A quorum is responding", "activity");
  if (status === "connecting") return badge("", "Connecting to the validators…", "clock");
  return note("bad", "This browser cannot reach a quorum of validators, so it cannot confirm payments.");
}

/** @param {any} network @param {Node} health */
function hero(network, health) {
  /** @type {[import("../icons.js").IconName, string, string][]} */
  const steps = [
    ["key", "Sign", "The payer sends an order to every validator."],
    ["bolt", "Certify", "Votes from over two thirds make it final."],
    ["shield", "Verify", "This browser checks each signature itself."],
  ];
  const items = steps.map(([name, title, detail]) =>
    make("li", {}, icon(name), strong(title), make("span", {}, detail)),
  );
  const name = network.genesis.network_name.replace(network.currency ? / \S+$/ : "", ""); // without the currency
  const intro = stack(
    cluster(make("h2", {}, `Network: ${name}`), health),
    make("p", { class: "tagline" }, "Finality without consensus"),
    make(
      "p",
      {},
      "A payment is final after two round trips to the validators, and a third updates the balances. There are no blocks.",
    ),
  );
  return make("section", { class: "hero" }, intro, make("ol", { class: "steps" }, ...items));
}

/** @param {Summary} summary @param {number} size of the committee */
function statsOf({ throughput, latency, executed, accounts, online }, size) {
  const unit = (/** @type {string} */ value, /** @type {string} */ name) =>
    make("span", {}, value, small(`\u00a0${name}`));
  const total = make("span", { id: "executed" }, number(executed));
  return [
    stat("Throughput", unit(rate(throughput), "/s"), "Operations executed", claimed()),
    stat("Latency", unit(number(latency), "ms"), "Round trip to a quorum", measured()),
    stat("Operations", total, `${number(accounts)} accounts`, claimed()),
    stat("Online", size === 0 ? number(null) : `${online} of ${size}`, "Validators that sign", verified()),
  ];
}

function legend() {
  const entry = (/** @type {Node} */ mark, /** @type {string} */ meaning) => make("p", {}, mark, small(meaning));
  return make(
    "div",
    { class: "cards trust" },
    entry(verified(), "This browser checked the validators’ signatures, starting from the genesis."),
    entry(measured(), "Timed by this browser, so it includes your connection."),
    entry(claimed(), "Unsigned claims, combined so that less than a third of the committee cannot distort them."),
  );
}
