// @ts-check
// The wallet as a member of shared accounts. An approval is on disk before it leaves, so that its order can be found again.

import { NeedsApprovals, NotPossible, readOrder, SharedAccounts, Unavailable } from "../../sdk/index.js";
import { doneWith, update } from "./journal.js";

/** @typedef {Awaited<ReturnType<SharedAccounts["review"]>>} Review */

export class Approvals {
  /** @param {import("./wallet.js").Wallet} wallet */
  constructor(wallet) {
    this.wallet = wallet;
    this.shared = new SharedAccounts(wallet.client);
  }

  /** The last order that the wallet approved for each account. @returns {Promise<Record<string, string>>} */
  async saved() {
    return (await this.wallet.store.get("approvals")) ?? {};
  }

  /** The known shared accounts whose group still has a key of the previous phrase. */
  async underOldPhrase() {
    const { groups, keyring } = this.wallet;
    const exposed = (await groups.current()).filter(({ group }) =>
      group.keys.some((it) => keyring.oldPublicKeys.includes(it)),
    );
    return exposed.map((it) => it.account);
  }

  /** The wallet's keys in the order's group. @param {Pick<Review, "group">} review */
  memberKeys({ group }) {
    return group.keys.filter((/** @type {string} */ it) => this.wallet.keyring.has(it));
  }

  /** Returns the order with one more approval. @param {Review} review as the user saw it @param {string} publicKey */
  async approve(review, publicKey) {
    const { order, fee } = review;
    const { wallet } = this;
    const save = (/** @type {string} */ approved, /** @type {string} */ account) =>
      wallet.store.change("approvals", (all) => ({ ...all, [account]: approved }));
    const approved = await wallet.exclusively(() =>
      this.shared.approve({ order, key: wallet.keyring.get(publicKey), save, feeMax: fee }),
    );
    await wallet.groups.remember({ ...review, order: approved.order });
    return approved;
  }

  /**
   * Completes the order that a member submitted and left unfinished (S4). null: there is none.
   * @param {Pick<Review, "account" | "group">} shared
   */
  finish({ account, group }) {
    const key = this.wallet.keyring.get(this.memberKeys({ group })[0]);
    return this.wallet.exclusively(() => this.shared.finish({ account, group, key }));
  }

  /**
   * Executes an order that has all its approvals, or gets the last one from `publicKey`. Idempotent. Returns and throws as
   * Wallet.sign does.
   * @param {import("./journal.js").Intent} intent @param {Review} review @param {string} [publicKey]
   */
  submit(intent, review, publicKey) {
    const { wallet } = this;
    return wallet.payments.make(intent, async () => {
      const { order: file } = publicKey ? await this.approve(review, publicKey) : review;
      return wallet.exclusively(async () => {
        await wallet.change((state) => update(state, intent.id, { status: "pending", file }));
        return this.complete(intent.id);
      });
    });
  }

  /** Submits the order of a pending record, and ends that unless no quorum responds. The caller holds the wallet's lock. @param {string} id */
  async complete(id) {
    const { wallet } = this;
    const file = (await wallet.payments.list()).find((it) => it.id === id && it.status === "pending")?.file;
    if (!file) throw new Error("another tab has finished this order");
    const end = (/** @type {import("./journal.js").Ending} */ ending) => wallet.change((it) => update(it, id, ending));
    try {
      const key = wallet.keyring.find(this.memberKeys(await readOrder(wallet.client.network, file))[0]);
      const done = await this.shared.submit(file, key);
      await end(doneWith(done));
      return done;
    } catch (error) {
      if (error instanceof Unavailable) throw error;
      if (error instanceof NeedsApprovals) await wallet.groups.remember(await this.shared.review(error.order));
      await end({
        status: error instanceof NotPossible ? "failed" : "stalled",
        why: /** @type {Error} */ (error).message,
      });
      throw error;
    }
  }
}
