// Requests with binary bodies, through fetch, or on request through Node's HTTP client. They have no Content-Type,
// which would cost a browser a CORS preflight.

import { joinAll } from "../foundation/bytes.js";
import { Unavailable } from "../foundation/errors.js";
import { nodeModule } from "../foundation/node.js";

const binary = "application/octet-stream";
const headers = { Accept: binary };
const bodyBytesMax = 4 << 20; // as in a frame of the protocol
const idleMs = 25_000; // gateways of release 0.5.0 close an idle connection after 30 s

/**
 * `body`: null unless it is binary.
 * @typedef {{ status: number, retryAfter: string | null, body: Uint8Array | null }} Reply
 * @typedef {{ reply: Promise<Reply>, cancel: () => void }} Post
 */

const tooLong = () => new Unavailable("the gateway's response is too long");

/** @param {URL} url @param {RequestInit} request @param {number} bytesMax @returns {Post} */
function sendByFetch(url, request, bytesMax) {
  const control = new AbortController();
  /** @returns {Promise<Reply>} */
  const exchange = async () => {
    // A gateway may not send us elsewhere. With no window either, fetch need not keep a copy of the request.
    const response = await fetch(url, { ...request, redirect: "error", window: null, signal: control.signal });
    const head = { status: response.status, retryAfter: response.headers.get("retry-after") };
    if (response.headers.get("content-type") === binary) return { ...head, body: await bytesOf(response, bytesMax) };
    control.abort(); // releases the connection, whose body may never end
    return { ...head, body: null };
  };
  return { reply: exchange(), cancel: () => control.abort() };
}

/** @param {URL} url @param {number} bytesMax */
export const getByFetch = (url, bytesMax) => sendByFetch(url, { headers }, bytesMax);

/** @param {Response} response @param {number} bytesMax */
async function bytesOf(response, bytesMax) {
  const reader = response.body?.getReader();
  const parts = [];
  for (let length = 0; reader;) {
    const { done, value } = await reader.read();
    if (done) break;
    parts.push(value);
    length += value.length;
    if (length <= bytesMax) continue;
    await reader.cancel();
    throw tooLong();
  }
  return joinAll(parts);
}

/** @param {any} response Node's @returns {Promise<Reply>} */
function replyOf(response) {
  return new Promise((resolve, reject) => {
    const head = { status: response.statusCode, retryAfter: response.headers["retry-after"] ?? null };
    response.on("error", reject);
    if (response.headers["content-type"] !== binary) {
      response.destroy();
      return resolve({ ...head, body: null });
    }
    /** @type {Uint8Array[]} */
    const parts = [];
    let length = 0;
    response.on("data", (/** @type {Uint8Array} */ part) => {
      parts.push(part);
      if ((length += part.length) > bodyBytesMax) response.destroy(tooLong());
    });
    response.on("end", () => resolve({ ...head, body: joinAll(parts) }));
  });
}

/** The connections to one server. Idle ones keep no process alive. */
export class Http {
  /** @type {any} */
  #agent;
  #nodeHttp;
  #isFailing = false;

  /** @param {boolean} nodeHttp whether to use Node's client where it exists */
  constructor(nodeHttp) {
    this.#nodeHttp = nodeHttp;
  }

  /** @param {URL} url @param {Uint8Array<ArrayBuffer>} body @returns {Post} */
  post(url, body) {
    const http = this.#nodeHttp && nodeModule(url.protocol === "https:" ? "node:https" : "node:http");
    if (!http) return this.#fetch(url, body);
    const agent = (this.#agent ??= new http.Agent({ keepAlive: true, timeout: idleMs }));
    /** @type {any} */
    let request;
    let isFinal = false;
    /** @returns {Promise<Reply>} */
    const exchange = () =>
      new Promise((resolve, reject) => {
        request = http.request(url, { method: "POST", headers, agent }, (/** @type {any} */ response) => {
          isFinal = true;
          resolve(replyOf(response));
        });
        // The server may have closed an idle connection at the moment when it was used again.
        request.on("error", (/** @type {Error} */ error) => {
          const mayRepeat = request.reusedSocket && !isFinal;
          isFinal = true;
          if (mayRepeat) resolve(exchange());
          else reject(error);
        });
        request.end(body);
      });
    const cancel = () => {
      isFinal = true;
      request?.destroy();
    };
    return { reply: exchange(), cancel };
  }

  /**
   * A load balancer that has been replaced may keep its connections open, and fail every request on them. fetch cannot
   * drop a connection, so requests ask to close theirs until one succeeds. Browsers ignore that header.
   * @param {URL} url @param {Uint8Array<ArrayBuffer>} body @returns {Post}
   */
  #fetch(url, body) {
    const request = { method: "POST", headers: this.#isFailing ? { ...headers, Connection: "close" } : headers, body };
    const post = sendByFetch(url, request, bodyBytesMax);
    const observe = (/** @type {Reply} */ reply) => {
      this.#isFailing = reply.status >= 500 && reply.body === null;
      return reply;
    };
    return { ...post, reply: post.reply.then(observe) };
  }

  close() {
    this.#agent?.destroy();
  }
}
