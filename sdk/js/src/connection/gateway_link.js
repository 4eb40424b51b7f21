// The requests to one gateway. Short queries that are made in the same task share a batch request, and so a connection.

import { decode, encode, list, rawBytes } from "../foundation/bcs.js";
import { afterTask } from "../foundation/overlap.js";
import { isTransientStatus } from "./busy.js";
import { Http } from "./http.js";
/** @import { Reply } from "./http.js" */

// The queries that a batch request takes.
const sharedKinds = ["SubmitAttempt", "SubmitRelease", "SubmitOrder", "SubmitProof", "QueryAccount", "AskEpochs"];
const queriesMax = 16; // in one batch request
const queryBytesMax = 4096; // of a query that may share one
// Without batch requests: briefly after one has failed, as a proxy may block them, and long after one was refused.
const [batchPauseMinMs, batchPauseMaxMs] = [5000, 600_000];
const Batch = list(rawBytes, 1, queriesMax);

/**
 * @typedef {{ query: Uint8Array<ArrayBuffer>, kind: string, resolve: (reply: Reply) => void,
 *             reject: (why: unknown) => void, onEnd?: () => void }} Call
 */

/** A path of the API, below the gateway's own path if it has one. @param {string} gateway @param {string} path */
export function urlAt(gateway, path) {
  const url = new URL(gateway);
  return new URL(`${url.pathname.replace(/\/+$/, "")}/${path}`.replace(/^\/+/, "/"), url);
}

/** The responses in a batch response; null if it is none. @param {Reply} reply @param {number} count */
function partsOf({ body }, count) {
  try {
    const parts = body ? decode(Batch, body) : null;
    return parts?.length === count ? parts : null;
  } catch {
    return null;
  }
}

export class GatewayLink {
  #http;
  #singleUrl;
  #batchUrl;
  /** @type {Set<Call>} without a reply yet */
  #open = new Set();
  /** @type {Call[]} for the next batch request */
  #waiting = [];
  #batchesFrom = 0;
  #batchPauseMs = batchPauseMinMs;

  /** @param {string} gateway its URL @param {boolean} nodeHttp */
  constructor(gateway, nodeHttp) {
    this.#http = new Http(nodeHttp);
    this.#singleUrl = urlAt(gateway, "v1/queries");
    this.#batchUrl = urlAt(gateway, "v1/batch");
  }

  /**
   * @param {Uint8Array<ArrayBuffer>} query @param {string} kind the name of its variant
   * @param {number} timeout @returns {Promise<Reply>}
   */
  send(query, kind, timeout) {
    return new Promise((resolve, reject) => {
      /** @template T @param {(value: T) => void} settle */
      const ending = (settle) => (/** @type {T} */ value) => {
        if (!this.#open.delete(call)) return;
        clearTimeout(timer);
        settle(value);
        call.onEnd?.();
      };
      /** @type {Call} */
      const call = { query, kind, resolve: ending(resolve), reject: ending(reject) };
      const timer = setTimeout(
        () => call.reject(new DOMException("the gateway did not respond", "TimeoutError")),
        timeout,
      );
      this.#open.add(call);
      const mayShare = sharedKinds.includes(kind) && query.length <= queryBytesMax;
      if (!mayShare || performance.now() < this.#batchesFrom) this.#sendAlone(call);
      else if (this.#waiting.push(call) === 1) afterTask(() => this.#flush());
    });
  }

  /** Rejects the open calls, and closes the connections. @param {unknown} why */
  close(why) {
    for (const call of this.#open) call.reject(why);
    this.#http.close();
  }

  #flush() {
    const waiting = this.#waiting.splice(0).filter((it) => this.#open.has(it));
    while (waiting.length > 1) {
      // In a request of its own, an attempt could overtake the certificate that it follows.
      const splitsPair =
        waiting[queriesMax - 1]?.kind === "SubmitProof" && waiting[queriesMax]?.kind === "SubmitAttempt";
      this.#sendTogether(waiting.splice(0, queriesMax - Number(splitsPair)));
    }
    if (waiting.length > 0) this.#sendAlone(waiting[0]);
  }

  /** @param {Call} call */
  #sendAlone(call) {
    if (!this.#open.has(call)) return;
    this.#post([call], this.#singleUrl, call.query).then(call.resolve, call.reject);
  }

  /** An empty response means that the query must be sent alone. @param {Call[]} calls */
  async #sendTogether(calls) {
    const queries = calls.map((it) => it.query);
    const reply = await this.#post(calls, this.#batchUrl, encode(Batch, queries)).catch(() => null);
    const parts = reply && partsOf(reply, calls.length);
    const isBusy = reply && !parts && isTransientStatus(reply.status);
    if (parts) this.#batchPauseMs = batchPauseMinMs;
    else this.#pauseBatches(!!reply && !isBusy);
    for (const [i, call] of calls.entries()) {
      if (isBusy) call.resolve({ ...reply, body: null });
      else if (reply && parts?.[i].length) call.resolve({ ...reply, body: parts[i] });
      else this.#sendAlone(call);
    }
  }

  /** @param {boolean} wasRefused */
  #pauseBatches(wasRefused) {
    if (performance.now() < this.#batchesFrom) return; // requests that were in flight together count once
    this.#batchesFrom = performance.now() + (wasRefused ? batchPauseMaxMs : this.#batchPauseMs);
    this.#batchPauseMs = Math.min(2 * this.#batchPauseMs, batchPauseMaxMs);
  }

  /**
   * The request is cancelled once none of its calls waits any longer.
   * @param {Call[]} calls @param {URL} url @param {Uint8Array<ArrayBuffer>} body
   */
  async #post(calls, url, body) {
    const { reply, cancel } = this.#http.post(url, body);
    let waiting = calls.length;
    for (const call of calls) call.onEnd = () => --waiting === 0 && cancel();
    const received = await reply;
    waiting = Infinity;
    return received;
  }
}
