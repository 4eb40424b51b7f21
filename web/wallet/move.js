// @ts-check
// Moves all accounts to a new recovery phrase. The new keys are stored first, and the old ones stay until no account needs
// them, so a move can be interrupted at any point. Its progress is read from the network.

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
const keyGap = 1000; // unused keys that end a search, as in `zef wallet rekey`
const oldKeysMax = 20_000;
const keysWatchedAhead = 20; // of an earlier phrase; its others are searched once for each load of the page

/** @type {WeakSet<Wallet>} */
const haveSearchedFormerKeys = new WeakSet();

/** @param {Wallet} wallet @returns {Promise<Record<string, string[]>>} the public keys of each earlier phrase, by its first */
const formerPhrases = async (wallet) => (await wallet.store.get("formerPhrases")) ?? {};

/** Lists the accounts of both phrases. `zef wallet` may have used more keys of the old one. @param {Wallet} wallet */
async function searchAccounts(wallet) {
  const { keyring } = wallet;
  const known = (await formerPhrases(wallet))[keyring.oldPublicKeys[0]] ?? [];
  // The first search has a margin, so that most moves need no second one.
  for (let count = Math.max(keyGap + keysWatchedAhead, known.length); ;) {
    if (keyring.canExtendOld(count)) await wallet.changeKeys((it) => it.extendOld(count));
    await wallet.discover(true);
    const accounts = await wallet.accounts();
    const used = 1 + Math.max(-1, ...accounts.map((it) => keyring.oldPublicKeys.indexOf(it.state?.owner ?? "")));
    const wanted = Math.min(used + keyGap, oldKeysMax);
    if (wanted <= count || !keyring.canExtendOld(wanted)) return accounts;
    count = wanted;
  }
}

/**
 * The accounts that the old phrase still owns, largest balance first, and the listed accounts that neither phrase owns.
 * @param {Wallet} wallet @returns {Promise<{ steps: Step[], lost: string[] }>}
 */
export async function planMove(wallet) {
  const accounts = await searchAccounts(wallet);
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

/** @param {Wallet} wallet @param {string[]} keys */
const watch = (wallet, keys) =>
  wallet.change((state) => (state.formerKeys = [...new Set([...(state.formerKeys ?? []), ...keys])]));

/** Deletes the old keys. The wallet keeps watching them, because others may still pay them. @param {Wallet} wallet */
export async function endMove(wallet) {
  const old = wallet.keyring.oldPublicKeys;
  // The longer list stays if this move could not make further keys.
  if (old.length > 0)
    await wallet.store.change("formerPhrases", (all) => ({
      ...all,
      [old[0]]: [...new Set([...old, ...(all?.[old[0]] ?? [])])],
    }));
  await watch(wallet, old.slice(0, (await wallet.state()).used + keysWatchedAhead));
  await wallet.changeKeys((keyring) => keyring.endMove());
}

/** The accounts of earlier phrases' keys that can pay for their move. Any device may have handed out such a key. @param {Wallet} wallet */
export async function strayAccounts(wallet) {
  const { client, keyring } = wallet;
  const { formerKeys = [] } = await wallet.state();
  if (formerKeys.length === 0 || keyring.isMoving) return [];
  const keys = haveSearchedFormerKeys.has(wallet)
    ? formerKeys
    : formerKeys.concat(...Object.values(await formerPhrases(wallet)));
  const states = await inBatches(await client.accountsOf(keys, { limit: straysMax }), (it) => client.account(it));
  const strays = states.flatMap((it) => (it && !wallet.isDust(it) ? [it] : []));
  const unwatched = strays.flatMap(({ owner }) => (owner && !formerKeys.includes(owner) ? [owner] : []));
  if (unwatched.length > 0) await watch(wallet, unwatched);
  haveSearchedFormerKeys.add(wallet);
  return strays;
}

/**
 * Whether the phrase with this first key owns one of these accounts.
 * @param {Wallet} wallet @param {string} firstKey @param {import("./wallet.js").Account[]} strays
 */
export async function ownsStray(wallet, firstKey, strays) {
  const keys = (await formerPhrases(wallet))[firstKey] ?? [firstKey];
  return strays.some((it) => keys.includes(it.owner ?? ""));
}

/** @param {Wallet} wallet @param {string} account @param {string} owner @returns {import("./wallet.js").Operation} */
const changeOwner = (wallet, account, owner) => (signing) => wallet.client.changeOwner({ account, owner, ...signing });
