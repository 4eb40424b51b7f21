// @ts-check
// The wallet as a member of shared accounts. An approval is on disk before it leaves, so that its order can be found again.

import { SharedAccounts } from "../../sdk/index.js";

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

  /** Executes an order that has all its approvals. Idempotent. @param {Review} review @param {string} [order] a later form of it */
  submit(review, order = review.order) {
    const key = this.wallet.keyring.find(this.memberKeys(review)[0]);
    return this.wallet.exclusively(() => this.shared.submit(order, key));
  }
}
