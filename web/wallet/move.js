// @ts-check
// Moves all accounts to a new recovery phrase. The new keys are stored first, and the old ones stay until no account needs
// them, so a move can be interrupted at any point. Its progress is read from the network.

import { feeOf, sampleRequest } from "../../sdk/protocol/rules.js";
import { inBatches } from "./batches.js";
import { newIntent } from "./journal.js";
import { attend } from "./notices.js";
import { lostIn } from "./wallet.js";

/**
 * `fee` is null if the account cannot move now, for the reason in `why`.
 * @typedef {{ account: string, balance: bigint, fee: bigint | null, why: string }} Step
 * @typedef {import("./wallet.js").Wallet} Wallet
 */

const straysMax = 20;

/**
 * The accounts that the old phrase still owns, largest balance first, and the listed accounts that neither phrase owns.
 * @param {Wallet} wallet @returns {Promise<{ steps: Step[], lost: string[] }>}
 */
export async function planMove(wallet) {
  await wallet.discover(true);
  const accounts = await wallet.accounts();
  const old = accounts.flatMap(({ state }) =>
    state?.owner && wallet.keyring.oldPublicKeys.includes(state.owner) ? [state] : [],
  );
  const steps = await inBatches(old, async ({ account, balance }) => {
    try {
      await wallet.proposals.checkUnlocked(account);
      const { fee } = await wallet.check(account, changeOwner(wallet, account, wallet.publicKey));
      return { account, balance, fee, why: "" };
    } catch (error) {
      return { account, balance, fee: null, why: /** @type {Error} */ (error).message };
    }
  });
  return { steps: steps.sort((a, b) => Number(b.balance - a.balance)), lost: lostIn(accounts) };
}

/**
 * Moves each account that can move, at no more than the planned fee. One failure does not stop the others.
 * @param {Wallet} wallet @param {Step[]} steps @param {Element} box shows the progress
 * @returns {Promise<Map<string, Error>>} the failures, by account
 */
export async function runMove(wallet, steps, box) {
  const failures = new Map();
  const { accounts } = await wallet.state();
  const { publicKeys } = wallet.keyring;
  for (const { account, fee } of steps) {
    if (fee === null) continue;
    // Keys are assigned from 0 without long gaps, which is where `zef wallet` looks when it restores a phrase.
    const owner = publicKeys[accounts.indexOf(account) % publicKeys.length];
    const intent = newIntent({ words: `moving account ${account} to the new phrase`, route: "move" });
    const sign = () => wallet.sign(account, changeOwner(wallet, account, owner), { intent, feeMax: fee });
    await attend(wallet, intent, box, sign).catch((error) => failures.set(account, error));
  }
  return failures;
}

/** Deletes the old keys. The wallet keeps watching the one that others may still pay. @param {Wallet} wallet */
export async function endMove(wallet) {
  const oldKey = wallet.keyring.oldPublicKeys.slice(0, 1);
  await wallet.change((state) => (state.formerKeys = [...new Set([...(state.formerKeys ?? []), ...oldKey])]));
  await wallet.changeKeys((keyring) => keyring.endMove());
}

/** The accounts of earlier phrases' keys that can pay for their move. Any device may have handed out such a key. @param {Wallet} wallet */
export async function strayAccounts(wallet) {
  const { client, keyring } = wallet;
  const { formerKeys = [] } = await wallet.state();
  if (formerKeys.length === 0 || keyring.isMoving) return [];
  const states = await inBatches(await client.accountsOf(formerKeys, { limit: straysMax }), (it) => client.account(it));
  const operation = { ChangeOwner: { new_owner: wallet.publicKey } };
  const feeFor = (/** @type {string} */ account) =>
    feeOf(client.network, sampleRequest(client.network.epoch, account, operation));
  return states.flatMap((it) => (it && it.balance > feeFor(it.account) ? [it] : []));
}

/** @param {Wallet} wallet @param {string} account @param {string} owner @returns {import("./wallet.js").Operation} */
const changeOwner = (wallet, account, owner) => (signing) => wallet.client.changeOwner({ account, owner, ...signing });
