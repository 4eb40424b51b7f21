// @ts-check
// Gathers the evidence about a link, from the ledger and from this browser's wallet, and keeps it up to date.

import { Unavailable } from "../../sdk/index.js";
import { payeeIn } from "../../sdk/protocol/payees.js";
import { tabStorage } from "../storage.js";
import { inBatches } from "../wallet/batches.js";
import { isOpen } from "../wallet/journal.js";
import { watchAccount } from "../watch.js";
import { Ledger, noFindings } from "./ledger.js";

/**
 * @typedef {import("./state.js").Evidence & import("./ledger.js").Findings & { equalMs: number | null }} Evidence
 *   `equalMs`: when this tab last began to pay an equal link without a memo, which may have been for the same order
 * @typedef {import("../wallet/journal.js").Payment} Entry
 */

const idOf = (/** @type {any} */ request) => `${request.account}:${request.sequence_number}`;

/** A link, whichever account it suggests to pay from. @param {string} fragment */
function withoutPayer(fragment) {
  const params = new URLSearchParams(fragment);
  params.delete("from");
  return params.toString();
}

export class EvidenceWatch {
  /** Until the first read has ended, an invoice may be paid already. */
  isKnown = false;
  #findings = noFindings;
  /** @type {Map<string, import("./state.js").Payment>} */
  #own = new Map();
  /** @type {import("./state.js").Payment[] | undefined} until the wallet's history has been searched */
  #sent;
  /** @type {Set<string>} the entries that were seen unfinished */
  #followed = new Set();
  /** @type {Entry[]} those with the link's recipient and memo */
  #entries = [];

  /** @param {import("../page.js").App} app @param {import("./view.js").Invoice} invoice @param {() => void} onChange */
  constructor({ client, wallet }, invoice, onChange) {
    this.wallet = wallet;
    this.invoice = invoice;
    this.onChange = onChange;
    // Nothing would tell a payment without a memo from others.
    this.ledger = invoice.memo === "" ? null : new Ledger(client, invoice);
    this.storageKey = `paid ${invoice.to} ${invoice.amount}`;
    this.equalMs = this.ledger ? null : Number(tabStorage.getItem(this.storageKey)) || null;
  }

  /** @returns {Evidence} */
  get evidence() {
    return {
      ...this.#findings,
      own: [...this.#own.values()],
      sent: this.#sent ?? [],
      isPending: this.#entries.some(isOpen),
      equalMs: this.equalMs,
    };
  }

  /** @param {import("../page.js").Stay} stay */
  async start(stay) {
    this.isKnown = !this.invoice.link.isInvoice;
    this.onChange();
    this.#follow((await this.wallet?.payments.list().catch(() => [])) ?? []);
    this.wallet?.payments.watch((journal) => this.#follow(journal), stay.signal);
    await this.#read();
    if (this.ledger) watchAccount(payeeIn(this.invoice.to).account, stay, () => this.#read());
  }

  /** This wallet has just paid the link. @param {any} request @param {bigint} amount */
  addOwn(request, amount, isOfLink = true) {
    const id = idOf(request);
    const known = this.#own.get(id);
    this.#own.set(id, { id, amount, byMs: known?.byMs ?? Date.now(), isOfLink: known?.isOfLink || isOfLink });
  }

  /** A payment that had ended before this view may be for an earlier link, so only its reference tells. @param {Entry[]} journal */
  #follow(journal) {
    const { link, to, amount, memo } = this.invoice;
    const isOfLink = (/** @type {Entry} */ { route = "" }) => withoutPayer(route) === withoutPayer(link.fragment);
    const fits = (/** @type {Entry} */ it) =>
      link.isInvoice ? isOfLink(it) : amount === null || it.pays?.amount === amount;
    this.#entries = journal.filter((it) => it.pays?.to === to && it.pays.memo === memo && (memo !== "" || fits(it)));
    if (!this.ledger && this.#entries.some(isOpen)) tabStorage.setItem(this.storageKey, String(Date.now()));
    for (const entry of this.#entries) {
      const { id, status, pays, result } = entry;
      if (isOpen(entry)) this.#followed.add(id);
      if (status === "done" && pays && result && this.#followed.has(id))
        this.addOwn(result.request, pays.amount, isOfLink(entry));
    }
    this.isKnown ||= this.evidence.isPending; // that needs no validator
    this.#report();
  }

  /** A payment that the checkout shows needs no notice above it. */
  #report() {
    this.onChange();
    for (const { id, status, result } of this.isKnown ? this.#entries : [])
      if (status === "done" && result && this.#own.has(idOf(result.request)))
        void this.wallet?.payments.acknowledge(id);
  }

  async #read() {
    let isComplete = true; // otherwise the next read tries again
    if (this.ledger) {
      if (!this.#sent) await this.#searchWallet().catch((error) => (isComplete = !(error instanceof Unavailable)));
      this.#findings = await this.ledger.read([...this.evidence.own, ...this.evidence.sent]);
    }
    this.isKnown ||= isComplete;
    this.#report();
  }

  /** Finds the wallet's payments, whichever device made them: of this link at any age, and recent ones of any amount. */
  async #searchWallet() {
    const { wallet, invoice } = this;
    const { link, to, amount, memo } = invoice;
    if (!wallet || !link.isInvoice || !amount) return;
    const own = await wallet.history.invoicePayment({ to, amount, memo });
    if (own?.isPending) return;
    if (own) this.#own.set(own.id, { id: own.id, amount, ...this.#own.get(own.id), isOfLink: true });
    const search = (/** @type {string} */ account) => wallet.history.paymentsSince({ account, number: 0n }, invoice);
    this.#sent = (await inBatches((await wallet.state()).accounts, search)).flat();
  }
}
