// @ts-check
// The operator's dashboard: lays out one validator's status and updates it with each report.

import { LiveChart, swatch } from "../chart.js";
import { badge, card, redraw, stat } from "../components.js";
import { make, note, sentence, table } from "../dom.js";
import { mebibytes, milliseconds, number, percent, rate } from "../format.js";
import { cards, hint, stack } from "../layout.js";
import { CostCard } from "./costs.js";
import { epochCards } from "./epoch.js";
import { ShardMap } from "./shard_map.js";
import { alarms, responds, serves, shardCount, shardsServed, total, workersOf } from "./status.js";

/**
 * @typedef {import("./status.js").Worker} Worker
 * @typedef {import("./status.js").Report} Report
 */

/** The charts' points, kept while the user visits other views. @type {Record<string, import("../chart.js").Point[]>} */
const history = { load: [], cpu: [] };

/** @type {Record<string, string>} */
const stateNames = { serves: "Serving", silent: "No response", drains: "Draining", retires: "Retiring" };

export class Dashboard {
  #alarms = stack();
  #stats = make("div", { class: "stats" });
  #epoch = cards();
  #workers = make("div", { class: "reflows" });
  #peers = make("div", { class: "reflows" });
  #map = new ShardMap();
  #costs = new CostCard();
  #details;
  #reportedMs = 0;

  /** @param {any} network @param {AbortSignal} signal */
  constructor(network, signal) {
    this.network = network;
    const workers = { label: "Workers (right axis)", colour: "--series-2", steps: true };
    const queries = { label: "Queries per second", colour: "--series-0" };
    const cores = { label: "CPU cores in use", colour: "--series-1" };
    this.load = new LiveChart("Queries per second and workers", [queries, workers], history.load, signal);
    this.cpu = new LiveChart("CPU cores in use and workers", [cores, workers], history.cpu, signal);
    const tables = stack(card("Workers", this.#workers), card("Validators", this.#peers));
    this.#details = stack(
      this.#stats,
      this.#epoch,
      cards(card("Load and workers", this.load.element), card("CPU and workers", this.cpu.element)),
      make("div", { class: "split even" }, this.#map.mapCard, this.#map.eventsCard),
      make("div", { class: "split" }, tables, this.#costs.element),
    );
    this.element = stack(this.#alarms, this.#details);
  }

  /** Without a report, nothing is known about the present, so nothing of the last one stays in sight. */
  showOutage() {
    const since = this.#reportedMs
      ? ` Its last report came at ${new Date(this.#reportedMs).toLocaleTimeString("en-GB")}.`
      : "";
    const words = `The validator’s controller or this gateway is not responding, so the validator may be down.${since}`;
    redraw(this.#alarms, words, () => [
      note("bad", words, " Run ", make("code", {}, "zef status"), " for details. This page keeps trying."),
    ]);
    this.#details.hidden = true;
  }

  /** @param {Report} report */
  update(report) {
    const { status = {}, placement, costs } = report;
    [this.#reportedMs, this.#details.hidden] = [Date.now(), false];
    const workers = workersOf(report);
    const live = workers.filter(responds);
    const [queries, cpu] = [total(live, (it) => it.queries_per_second), total(live, (it) => it.cpu)];
    this.load.add([queries, live.length]);
    this.cpu.add([cpu, live.length]);
    this.#map.update(report);
    this.#costs.update(costs);

    const found = alarms(status);
    redraw(this.#alarms, found, () =>
      found.length > 0 ? found.map((it) => note(it.tone, it.text)) : [note("good", "✓ Every shard is served.")],
    );
    const cores = total(live, (it) => it.cores);
    const served = shardsServed(status, workers);
    const target = placement?.wanted
      ? `Target: ${placement.wanted}${placement.because && ` (${placement.because})`}`
      : "";
    redraw(this.#stats, [workers, target, served], () => [
      stat("Load", rate(queries), "Queries per second"),
      stat("Workers", number(live.length), target),
      stat("CPU", percent(cpu, cores), `${number(cpu, 2)} of ${number(cores, 1)} cores`),
      stat("Shards served", number(served), `of ${number(shardCount)}`),
    ]);
    redraw(this.#epoch, [status.epoch, status.healing?.summary, status.proposals], () => epochCards(status));
    redraw(this.#workers, workers, () => [this.#workersTable(workers)]);
    /** @type {{ name: string, weight: bigint }[]} */
    const seats = this.network.validators;
    const isRemoved = (/** @type {string} */ name) => seats.some((it) => it.name === name && it.weight === 0n);
    const peers = (status.network?.validators ?? []).filter((it) => !isRemoved(it.name));
    redraw(this.#peers, peers, () => [peersTable(peers)]);
  }

  /** @param {Worker[]} workers */
  #workersTable(workers) {
    const rows = workers.map((it) => [
      make("span", { class: "named" }, swatch(this.#map.colourOf(it.name)), it.name),
      badge(
        it.state === "serves" ? "good" : serves(it) ? "warn" : "bad",
        stateNames[it.state] ?? sentence(it.state).slice(0, -1),
      ),
      percent(it.cpu ?? NaN, it.cores ?? NaN),
      rate(it.queries_per_second),
      number(it.shards),
      number(it.accounts),
      mebibytes(it.memory_bytes),
    ]);
    return table(["Name", "State", ">CPU", ">Queries/s", ">Shards", ">Accounts", ">Memory"], rows, "Workers");
  }
}

/** The committee, as this validator's controller sees it. @param {import("./status.js").Peer[]} peers */
function peersTable(peers) {
  if (peers.length === 0)
    return hint("The controller has not surveyed the committee. It needs --genesis and --network.");
  const stateOf = (/** @type {import("./status.js").Peer} */ { answers, trouble }) => {
    if (answers === null) return badge("", "Resting");
    return answers && !trouble ? badge("good", "Online") : make("span", { class: "bad" }, trouble ?? "No response");
  };
  const rows = peers.map((it) => [it.name, stateOf(it), milliseconds(it.ms), number(it.executed), number(it.behind)]);
  return table(["Name", "State", ">Latency", ">Operations", ">Behind"], rows, "Validators");
}
