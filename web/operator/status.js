// @ts-check
// Interprets a controller's /status.json: alarms, shard owners, changes between two reports, and costs. Pure.

import { counted, isNumber } from "../format.js";

/**
 * @typedef {{ name: string, worker?: string, state: string, shards: number, accounts?: number, cpu?: number,
 *   cores?: number, queries_per_second?: number, memory_bytes?: number, store_trouble?: string }} Worker
 * @typedef {{ name: string, answers: boolean | null, trouble?: string, ms?: number, executed?: number, behind?: number,
 *   conflicts?: number }} Peer
 * @typedef {{ id: string, epoch: number, changes: string[], approved: string[], adopted: string[], locks: string[],
 *   quorum: boolean }} Proposal
 * @typedef {{ mode?: string, state?: string, epoch?: number, proposals?: Proposal[], healing?: { summary: string[] } | null,
 *   workers?: Worker[], network?: { quorum: boolean | null, validators: Peer[] }, store_is_open?: boolean,
 *   findings?: { result: string, cause: string, message: string, fix: string }[] }} Status
 * @typedef {{ workers: string[], owners: (number | null)[], moving: number[], wanted: number, because: string }} Placement
 * @typedef {{ dollars_an_hour: number, dollars_per_million: number | null, fees_an_hour: number,
 *   cold_reads_an_hour?: number, cache_hit_rate?: number | null,
 *   income_an_hour?: number | null, items?: { price: string, dollars_an_hour: number }[] }} Costs
 * @typedef {{ status?: Status, placement?: Placement, costs?: Costs }} Report
 * @typedef {{ tone: "bad" | "warn", text: string }} Alarm
 * @typedef {{ kind: "move" | "failover" | "joined" | "left" | "silent", from: string, to: string, shards: number }} Change
 */

export const shardCount = 1024;
/** Below one operation per second the bill is all fixed costs, and a cost per operation would mislead. */
const operationsPerHourMin = 3600;

/** @param {Worker | undefined} worker */
export const responds = (worker) => worker !== undefined && worker.state !== "silent" && "accounts" in worker;
/** @param {Worker | undefined} worker */
export const serves = (worker) => responds(worker) && !worker?.store_trouble;
/** @param {Worker | undefined} worker */
const isLeaving = (worker) => worker?.state === "drains" || worker?.state === "retires";

/** @param {Worker[]} workers @param {(worker: Worker) => number | undefined} read */
export const total = (workers, read) => workers.reduce((sum, it) => sum + (read(it) ?? 0), 0);

/** A single process lists no workers. @param {Status} status @param {Worker[]} [workers] */
export function shardsServed(status, workers = status.workers) {
  if (status.mode === "single") return status.state === "serves" || status.state === "rests" ? shardCount : 0;
  return workers ? total(workers.filter(serves), (it) => it.shards) : shardCount;
}

/** What the operator must know first, failures before warnings. Without any, all is well. @param {Status} status @returns {Alarm[]} */
export function alarms(status) {
  const { network, store_is_open, findings = [] } = status;
  const wordedHere = ["shards_unserved", "not_started", "no_quorum", "peer_down"];
  const found = (/** @type {string} */ result) =>
    findings
      .filter((it) => it.result === result && !wordedHere.includes(it.cause))
      .map((it) => `${it.message}. ${it.fix}.`);
  const [failures, warnings] = [found("failure"), found("warning")];
  const served = shardsServed(status);
  if (store_is_open) failures.push("The private store is publicly readable.");
  if (served < shardCount) failures.push(`No worker serves ${shardCount - served} of ${shardCount} shards.`);
  if (network?.quorum === false) failures.push("No quorum of validators is responding. Payments cannot be confirmed.");
  if (!network)
    warnings.push(
      "The controller has not probed the validators, so they may not be voting. If this stays, start it with --genesis and --network.",
    );
  for (const { name, answers, trouble, conflicts = 0 } of network?.validators ?? []) {
    if (conflicts > 0) failures.push(`${name} has evidence of equivocation by at least a third of the committee.`);
    const isExplained = trouble && failures.some((it) => it.includes(trouble));
    if ((answers === false || (answers && trouble)) && !isExplained)
      warnings.push(`${name} does not vote: ${trouble ?? "no response"}.`);
  }
  return [
    ...failures.map((text) => /** @type {Alarm} */ ({ tone: "bad", text })),
    ...warnings.map((text) => /** @type {Alarm} */ ({ tone: "warn", text })),
  ];
}

/** Who has voted on a proposal, as sentences. @param {Proposal} proposal */
export function votesOn({ approved, adopted, locks, quorum }) {
  const lockedOnly = locks.filter((it) => !adopted.includes(it));
  return [
    approved.length > 0 ? `Approved by ${approved.join(", ")}${quorum ? ", which is a quorum" : ""}.` : "",
    adopted.length > 0 ? `Adopted by ${adopted.join(", ")}.` : "",
    lockedOnly.length > 0 ? `Locked by ${lockedOnly.join(", ")}.` : "",
  ].filter((it) => it !== "");
}

/** The id of each shard's owner, or null. @param {Report} report */
export const ownersOf = ({ placement }) =>
  placement?.owners.map((it) => (it === null ? null : placement.workers[it])) ?? [];

/** The workers, with their shards counted in `placement`, which is fresher than `status`. @param {Report} report */
export function workersOf(report) {
  const owners = ownersOf(report);
  const workers = report.status?.workers ?? [];
  return report.placement
    ? workers.map((it) => ({ ...it, shards: owners.filter((id) => id === it.worker).length }))
    : workers;
}

/** Turns successive reports into the changes between them. */
export class ChangeTracker {
  /** @type {(string | null)[] | null} */
  #owners = null;
  /** The last report on each worker that is listed or owns a shard. @type {Map<string, Worker & { listed: boolean }>} */
  #workers = new Map();

  /** The worker with this id, if the last report listed it. @param {string | null} id */
  worker(id) {
    const worker = this.#workers.get(id ?? "");
    return worker?.listed ? worker : undefined;
  }

  /** @param {Report} report @returns {Change[]} */
  update(report) {
    const [before, ownersBefore] = [this.#workers, this.#owners];
    const owners = (this.#owners = ownersOf(report));
    this.#workers = new Map(
      (report.status?.workers ?? []).map((it) => [it.worker ?? it.name, { ...it, listed: true }]),
    );
    for (const [id, worker] of before)
      if (!this.#workers.has(id) && owners.includes(id)) this.#workers.set(id, { ...worker, listed: false });
    if (ownersBefore === null) return [];

    /** @type {Change[]} */
    const changes = [];
    const note = (/** @type {Change["kind"]} */ kind, /** @type {string} */ name) =>
      changes.push({ kind, from: name, to: name, shards: 0 });
    for (const [id, worker] of this.#workers) {
      if (!before.has(id)) note("joined", worker.name);
      else if (worker.listed && responds(before.get(id)) && !responds(worker)) note("silent", worker.name);
    }
    const left = [...before].filter(([id, it]) => it.listed && !this.worker(id)).map(([, it]) => it);
    for (const worker of left) if (!isLeaving(worker)) note("left", worker.name);
    owners.forEach((owner, shard) => {
      const previous = ownersBefore[shard];
      if (!owner || !previous || owner === previous) return;
      const handedOver = responds(this.worker(previous)) || isLeaving(before.get(previous));
      const kind = handedOver ? "move" : "failover";
      const [from, to] = [before.get(previous)?.name ?? "a stopped worker", this.worker(owner)?.name ?? "a new worker"];
      const same = changes.find((it) => it.kind === kind && it.from === from && it.to === to);
      if (same) ++same.shards;
      else changes.push({ kind, from, to, shards: 1 });
    });
    for (const worker of left) if (isLeaving(worker)) note("left", worker.name); // after it gave its shards away
    return changes;
  }
}

/** @param {Change} change */
export function describeChange({ kind, from, to, shards }) {
  const some = counted(shards, "shard");
  return {
    joined: `${from} started`,
    left: `${from} stopped`,
    silent: `${from} is not responding`,
    move: `${some} moved from ${from} to ${to}`,
    failover:
      from === to ? `Failover: ${to} restarted and recovered ${some}` : `Failover: ${to} took ${some} from ${from}`,
  }[kind];
}

/**
 * Costs against fees, per hour. Per-million values are null while the validator is idle.
 * @param {Costs} costs @param {number | null} assumedPrice in dollars, if the controller has no price
 * @param {number} pricedUnits the number of units that the assumed and the break-even price are for
 */
export function economics(
  { dollars_an_hour: cost, dollars_per_million, fees_an_hour: fees, income_an_hour },
  assumedPrice,
  pricedUnits = 1e6,
) {
  const busy = !!dollars_per_million && (cost / dollars_per_million) * 1e6 >= operationsPerHourMin;
  const revenue = isNumber(income_an_hour)
    ? income_an_hour
    : assumedPrice === null
      ? null
      : (fees * assumedPrice) / pricedUnits;
  return {
    cost,
    fees,
    revenue,
    margin: revenue === null ? null : revenue - cost,
    costPerMillion: busy ? dollars_per_million : null,
    breakEvenPrice: busy && fees > 0 ? (cost / fees) * pricedUnits : null,
  };
}
