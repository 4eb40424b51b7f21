// @ts-check
// Reads what the ledger has about a link: the recipient's credits with its memo, and what the recipient has sent back.
// Validators have no index of memos, so the search covers the recipient's last credits, and those that follow.

import { payeeIn } from "../../sdk/protocol/payees.js";
import { within } from "../../sdk/quorum/gateways.js";
import { contentsOf, creditWith, lastCredits } from "../credits.js";
import { tabStorage } from "../storage.js";
import { memoBytes } from "../wallet/payment_review.js";
import { CreditChecks } from "./credit_checks.js";
import { Returns } from "./returns.js";
import { totalOf } from "./state.js";

/**
 * `searched`: "all" of the recipient's credits, the "last" ones, or "none" in full. `areReturnsKnown`: all its operations
 * were searched.
 * @typedef {{ payments: import("./state.js").Payment[], returns: import("./state.js").Return[], isReachable: boolean,
 *             searched: "all" | "last" | "none", areReturnsKnown: boolean }} Findings
 * @typedef {{ id: string, afterMs?: number, byMs?: number, follows?: string }} Sighting
 */

/** Each costs one query before the checkout offers a payment. */
export const creditsSearched = 64;
// The first read lists more than later ones, so that a lagging validator cannot present an old credit as new.
const creditsKnown = 256;
const creditsWatched = 128;
/** How long a read waits for certificates. Those that come later count in the next read. */
const certificatesMs = 8000;

/** @type {Findings} */
export const noFindings = { payments: [], returns: [], isReachable: true, searched: "none", areReturnsKnown: false };

export class Ledger {
  #findings = noFindings;
  #listedMs = 0;
  /** @type {Set<string>} the credits of the previous read */
  #listed = new Set();
  #isWhole = true;

  /** @param {any} client @param {import("./view.js").Invoice} invoice it has a memo */
  constructor(client, { link, to, address, memo, paidBefore }) {
    const { account, customer } = payeeIn(to);
    this.client = client;
    this.account = account;
    this.memo = memo;
    this.paidBefore = String(paidBefore);
    this.isInvoice = link.isInvoice;
    this.storageKey = `sightings ${address} ${memo}`;
    this.returns = new Returns(client, account);
    this.checks = new CreditChecks(async (/** @type {Sighting} */ sighting) => {
      const { payments, statedMs } = await contentsOf(client, account, creditWith(sighting.id));
      const parts = payments.filter((it) => it.customer === customer && it.memo === memoBytes(memo));
      // The shop names a payment by its position among the credit's payments.
      const paymentIds = parts.map((it) => `${account}:${sighting.id}:${payments.indexOf(it)}`);
      return parts.length > 0 ? { ...sighting, amount: totalOf(parts), statedMs, paymentIds } : null;
    });
  }

  /**
   * Never fails: what cannot be read stays as it was.
   * @param {Sighting[]} own this wallet's payments, which may precede the credits that are searched
   * @returns {Promise<Findings>}
   */
  async read(own) {
    try {
      await this.#readCredits(own);
      const payments = [...this.checks.found];
      const paymentIds = payments.flatMap((it) => it.paymentIds);
      if (this.isInvoice && payments.length > 0) {
        this.#remember(payments);
        await this.returns.update();
      }
      this.#findings = {
        payments,
        returns: await this.returns.of(this.memo, paymentIds),
        isReachable: true,
        searched: this.checks.unverified > 0 || !this.isInvoice ? "none" : this.#isWhole ? "all" : "last",
        areReturnsKnown: this.returns.isWhole,
      };
      return this.#findings;
    } catch {
      return { ...this.#findings, isReachable: false, searched: "none", areReturnsKnown: false };
    }
  }

  /** @param {Sighting[]} own */
  async #readCredits(own) {
    const [afterMs, startMs] = [this.#listedMs, Date.now()];
    const isFirst = afterMs === 0;
    const credits = await lastCredits(this.client, this.account, isFirst ? creditsKnown : creditsWatched);
    const wanted = isFirst ? credits.slice(0, this.isInvoice ? creditsSearched : 0) : credits;
    const overlaps = wanted.some((it) => this.#listed.has(it.id));
    this.#isWhole &&= isFirst ? wanted.length === credits.length : overlaps || credits.length < creditsSearched;
    this.#listed = new Set(credits.map((it) => it.id));
    this.#listedMs = startMs;

    // Of two sightings of a credit, the first counts.
    const follows = isFirst ? undefined : this.paidBefore;
    const sightings = wanted.map(({ id }) => ({ id, afterMs, byMs: Date.now(), follows }));
    const lists = [isFirst ? this.#remembered() : [], sightings, own];
    const verified = Promise.all(lists.map((it) => this.checks.update(it)));
    this.checks.skip(credits);
    await within(certificatesMs, verified);
  }

  /** For a reload, after which the payments may be too old for the search. @param {Sighting[]} payments */
  #remember(payments) {
    const sightings = payments.map(({ id, afterMs, byMs, follows }) => ({ id, afterMs, byMs, follows }));
    tabStorage.setItem(this.storageKey, JSON.stringify(sightings));
  }

  /** @returns {Sighting[]} */
  #remembered() {
    return this.isInvoice ? JSON.parse(tabStorage.getItem(this.storageKey) ?? "[]") : [];
  }
}
