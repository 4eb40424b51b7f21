// Finds the committee's gateways from one URL and the network's ID, and follows them (docs/reference/epoch-rules.md, H14).
// It merges the directories of that URL and of all members. They are verified, and teach epochs only to a client that cannot
// ask a quorum.

import { encode } from "../foundation/bcs.js";
import { toHex } from "../foundation/bytes.js";
import { Unavailable } from "../foundation/errors.js";
import { Network, sha256 } from "../protocol/network.js";
import { NewEpoch } from "../protocol/types.js";
import { AllowedHosts, gatewayUrl } from "./allowed_hosts.js";
import { isTransientStatus } from "./busy.js";
import { Contacts } from "./contacts.js";
import { urlAt } from "./gateway_link.js";
import { getByFetch } from "./http.js";

const downloadBytesMax = 8 << 20;
const [refreshGapMinMs, refreshGapMaxMs] = [2000, 300_000];

/** The URL or the ID is wrong, or the server there lies. No client was made, and nothing was signed. */
export class InvalidNetwork extends RangeError {
  name = "InvalidNetwork";
}

/** The ID to give to users. Retired keys cannot forge the epoch that it names. @param {Network} network */
export const pinnedIdOf = (network) => (network.epoch === 0n ? network.id : `${network.id}:${network.last}`);

/** @param {string} gateway @param {string} path @param {number} timeout @param {Set<() => void>} [cancels] */
export async function download(gateway, path, timeout, cancels = new Set()) {
  const url = urlAt(gateway, path);
  const { reply, cancel } = getByFetch(url, downloadBytesMax);
  const timer = setTimeout(cancel, timeout);
  cancels.add(cancel);
  const { status, body } = await reply
    .catch((error) => {
      const why = error.name === "AbortError" ? "no response" : (error.cause?.message ?? error.message);
      throw new Unavailable(`cannot read ${url}: ${why}; try again, or use another gateway`, { cause: error });
    })
    .finally(() => {
      clearTimeout(timer);
      cancels.delete(cancel);
    });
  if (status === 200 && body) return /** @type {Uint8Array<ArrayBuffer>} */ (body);
  const problem = `${url} returned HTTP status ${status}`;
  if (isTransientStatus(status)) throw new Unavailable(`${problem}; try again, or use another gateway`);
  throw new InvalidNetwork(
    `${problem} without the network's data; check that this is the URL of an upgraded gateway that has the genesis`,
  );
}

export class Directory {
  #url;
  #hosts;
  #timeout;
  #contacts;
  /** @type {{ epoch: bigint, gateways: string[], retired: Record<number, string> } | null} */
  #table = null;
  /** @type {Set<string>} the sources of the downloads in flight: a member's key, or "" for the user's gateway */
  #reading = new Set();
  /** @type {Set<() => void>} of the downloads in flight */
  #cancels = new Set();
  /** @type {Set<() => void>} called after each download */
  #waiters = new Set();
  #refreshes = { epoch: -1n, next: 0, gapMs: refreshGapMinMs };
  #searches = 0;
  #isClosed = false;

  /**
   * @param {Network} network @param {string} url @param {AllowedHosts} hosts @param {number} timeout
   * @param {string} [epochHash] that the user's ID names
   */
  constructor(network, url, hosts, timeout, epochHash) {
    this.network = network;
    this.epochHash = epochHash;
    this.#url = url;
    this.#hosts = hosts;
    this.#timeout = timeout;
    this.#contacts = new Contacts(network);
  }

  /** Downloads the genesis, and checks it against the ID. @param {string | URL} url @param {string} id */
  static async open(url, id, timeout = 20_000) {
    const gateway = gatewayUrl(String(url));
    if (!gateway) throw new InvalidNetwork("a network is named by a gateway's URL, such as https://node.example.com");
    const [, networkId, epochHash] = /^([0-9a-f]{64})(?::([0-9a-f]{64}))?$/.exec(String(id).trim().toLowerCase()) ?? [];
    if (!networkId)
      throw new InvalidNetwork(
        "a network's ID has 64 hexadecimal digits, which a colon and 64 more may follow; copy all of it",
      );
    const genesis = await download(gateway, "v1/genesis", timeout);
    if (toHex(await sha256(genesis)) !== networkId)
      throw new InvalidNetwork(
        `${gateway} does not serve the network with the ID ${networkId}; check the URL and the ID`,
      );
    const network = await Network.fromBytes(genesis);
    return new Directory(network, gateway, await AllowedHosts.after(gateway), timeout, epochHash);
  }

  /** By seat; "" for a validator without a usable gateway. */
  get gateways() {
    return this.#current().gateways;
  }
  /** Those of the validators that the newest epoch has replaced, by seat. */
  get retired() {
    return this.#current().retired;
  }
  /** Whether every member has a gateway. */
  get isComplete() {
    return this.network.validators.every((it, seat) => it.weight === 0n || this.gateways[seat]);
  }
  get hasQuorum() {
    const { validators, quorum } = this.network;
    return validators.reduce((sum, it, seat) => (this.gateways[seat] ? sum + it.weight : sum), 0n) >= quorum;
  }
  /** Changes with the epoch and with any gateway. */
  get version() {
    return [this.network.epoch, ...this.gateways].join(" ");
  }

  #current() {
    const { network } = this;
    if (this.#table?.epoch === network.epoch) return this.#table;
    const usable = this.#usableGateways();
    const replaced = [...(network.at(network.epoch - 1n)?.validators.entries() ?? [])].filter(
      ([seat, it]) => it.public_key !== network.validators[seat].public_key && usable.has(it.public_key),
    );
    return (this.#table = {
      epoch: network.epoch,
      gateways: network.validators.map((it) => usable.get(it.public_key) ?? ""),
      retired: Object.fromEntries(replaced.map(([seat, it]) => [seat, usable.get(it.public_key) ?? ""])),
    });
  }

  /** @returns {Map<string, string>} by key */
  #usableGateways() {
    const all = [...this.#contacts.listed].map((key) => /** @type {const} */ ([key, this.#contacts.gatewayOf(key)]));
    return new Map(all.filter(([, url]) => url && this.#hosts.has(url)));
  }

  /** Merges the directory of the user's gateway, and throws if that lies. Then gives the members' a second. */
  async readFirst() {
    await this.#read(this.#url, true);
    await this.#readAll(1000, () => false, new Set([""]));
  }

  /** Throws unless the known epochs include the one that the ID names. */
  async checkEpoch() {
    if (!this.epochHash) return;
    for (const { what } of this.network.decisions)
      if (toHex(await sha256(encode(NewEpoch, what.next))) === this.epochHash) return;
    throw new InvalidNetwork(
      `the directory of ${this.#url} does not lead to the epoch that the ID names, so it is outdated or forged; ` +
        "check the ID, or use another validator's gateway",
    );
  }

  /** For a client without a quorum. Resolves once `version` has changed, or all sources have responded. */
  async search() {
    const { version } = this;
    ++this.#searches;
    await this.#readAll(this.#timeout, () => this.version !== version);
    --this.#searches;
  }

  /**
   * For a client that lacks a member. The pauses between such downloads double, until the next epoch.
   * @param {number} [waitMs] for the gateways of all members
   */
  async refresh(waitMs = 0) {
    const { epoch } = this.network;
    if (this.#refreshes.epoch !== epoch) this.#refreshes = { epoch, next: 0, gapMs: refreshGapMinMs };
    const { next, gapMs } = this.#refreshes;
    if (performance.now() < next) return;
    this.#refreshes = { epoch, next: performance.now() + gapMs, gapMs: Math.min(2 * gapMs, refreshGapMaxMs) };
    await this.#readAll(waitMs, () => this.isComplete);
  }

  close() {
    this.#isClosed = true;
    for (const cancel of this.#cancels) cancel();
  }

  /**
   * Reads each source once, also those that the others bring. The downloads outlive the wait.
   * @param {number} waitMs @param {() => boolean} isEnough @param {Set<string>} [asked] @returns {Promise<void>}
   */
  #readAll(waitMs, isEnough, asked = new Set()) {
    this.#startDownloads(asked);
    return new Promise((resolve) => {
      const end = () => {
        clearTimeout(timer);
        this.#waiters.delete(check);
        resolve();
      };
      const check = () => void ((isEnough() || this.#reading.size === 0) && end());
      const timer = setTimeout(end, waitMs);
      this.#waiters.add(check);
      check();
    });
  }

  /** A member is one source, however many URLs it publishes. @param {Set<string>} asked */
  #startDownloads(asked) {
    const members = [...this.#usableGateways()].filter(([, url]) => url !== this.#url);
    for (const [source, url] of [["", this.#url], ...members]) {
      if (this.#isClosed || asked.has(source) || this.#reading.has(source)) continue;
      asked.add(source);
      void this.#readSource(source, url, asked);
    }
  }

  /** @param {string} source @param {string} url @param {Set<string>} asked */
  async #readSource(source, url, asked) {
    this.#reading.add(source);
    await this.#read(url).catch(() => {});
    this.#reading.delete(source);
    this.#startDownloads(asked);
    for (const check of this.#waiters) check();
  }

  /** @param {string} url @param {boolean} [isFirst] */
  async #read(url, isFirst = false) {
    const bytes = await download(url, "v1/directory", this.#timeout, this.#cancels);
    // H14: the fastest gateway must not choose the epoch for a client that can ask the validators.
    const lie = await this.#contacts.learn(bytes, isFirst || this.#searches > 0 || !this.hasQuorum);
    await this.#hosts.resolve([...this.#contacts.listed].map((key) => this.#contacts.gatewayOf(key)));
    this.#table = null;
    if (lie)
      throw new InvalidNetwork(
        `the directory of ${url} ${lie}; do not trust that server, and use another validator's gateway`,
      );
  }
}
