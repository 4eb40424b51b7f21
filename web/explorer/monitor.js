// @ts-check
// Probes the validators of the current committee. Each is probed on its own, so one that hangs delays no other.

import { randomHex } from "../../sdk/foundation/bytes.js";

/** @typedef {import("./metrics.js").Member & { index: number, name: string, publicKey: string, busy: boolean }} Member */

const samplesMax = 4;
/** An older sample says nothing about the present, for example after the tab was hidden. */
const sampleAgeMsMax = 15_000;
/** Every genesis has this account. */
const probedAccount = "0";

export class Monitor {
  /** @type {Map<string, Member>} by public key */
  #known = new Map();

  /** @param {any} client */
  constructor(client) {
    this.client = client;
  }

  /** The validators that have weight in the newest known epoch. @returns {Member[]} */
  members() {
    /** @type {{ name: string, public_key: string, weight: bigint }[]} */
    const seats = this.client.network.validators;
    return seats.flatMap(({ name, public_key: publicKey, weight }, index) => {
      if (weight === 0n) return [];
      const state = this.client.gateways[index] ? "connecting" : "no-gateway";
      const member = this.#known.get(publicKey) ?? { index, name, publicKey, weight, state, samples: [], busy: false };
      if (member.state === "no-gateway") member.state = state;
      this.#known.set(publicKey, Object.assign(member, { index, name, weight }));
      return [member];
    });
  }

  /** Probes each member that has no probe in flight. Resolves when these probes have ended. */
  async probe() {
    const idle = this.members().filter((it) => !it.busy && it.state !== "no-gateway");
    await Promise.all(
      idle.map(async (member) => {
        member.busy = true;
        const result = await this.#sample(member.index).catch(() => /** @type {const} */ ("silent"));
        member.busy = false;
        member.state = typeof result === "string" ? result : "online";
        member.samples =
          typeof result === "string"
            ? []
            : [...member.samples.filter((it) => it.at > result.at - sampleAgeMsMax), result].slice(-samplesMax);
      }),
    );
  }

  /**
   * A validator counts as online only if it signs a fresh nonce with its key.
   * @param {number} index @returns {Promise<import("./metrics.js").Sample | "silent" | "forged">}
   */
  async #sample(index) {
    const nonce = randomHex(16);
    const began = performance.now();
    const signed = (await this.client.ask(index, { QueryAccount: { account: probedAccount, nonce } }))
      .SignedAccountState;
    const latency = performance.now() - began;
    if (!signed) return "silent";
    const fresh = signed.validator === index && signed.state.nonce === nonce;
    if (!fresh || !(await this.client.network.stated(signed))) return "forged";
    const totals = (await this.client.ask(index, { QueryTotals: {} })).Totals;
    return totals ? { at: performance.now(), latency, executed: totals.executed, accounts: totals.accounts } : "silent";
  }
}
