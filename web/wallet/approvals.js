// @ts-check
// The wallet as a member of shared accounts. It approves one request for each sequence number (S6): an approval is on
// disk before it leaves, and one tab approves at a time.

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

  /**
   * Returns the order with one more approval. Throws AlreadyApproved if the wallet approved another request for its
   * number, unless `instead` is set.
   * @param {Review} review as the user saw it @param {string} publicKey @param {boolean} instead
   */
  async approve(review, publicKey, instead) {
    const { order, fee } = review;
    const { wallet } = this;
    const load = async (/** @type {string} */ account) => (await this.saved())[account];
    const save = (/** @type {string} */ approved, /** @type {string} */ account) =>
      wallet.store.change("approvals", (all) => ({ ...all, [account]: approved }));
    const approved = await wallet.exclusively(() =>
      this.shared.approve({ order, key: wallet.keyring.get(publicKey), load, save, instead, feeMax: fee }),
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
