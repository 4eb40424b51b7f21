// @ts-check
// The client of a test network's faucet, which rations its grants with a proof of work.

import { sleep, urlAt } from "../../sdk/quorum/gateways.js";
import { ask, note } from "../dom.js";
import { money } from "../money.js";
import { mayReceive } from "./protection.js";

const bitsMax = 24; // takes minutes
const attemptsMax = 10;
const timeoutMs = 60_000; // a payment may have to wait for validators

/**
 * A button that requests a grant: into the first account that may receive it, or into a new account of the wallet.
 * @param {string} faucet @param {import("./wallet.js").Wallet} wallet
 */
export function faucetButton(faucet, wallet) {
  return ask([], "Get test money", async () => {
    if (!mayReceive(wallet.keyring)) throw new Error("save your recovery phrase before you receive money");
    const account = await wallet.proposals.firstReceiver(await wallet.owned());
    if (!account) await wallet.checkPhrase();
    const signal = AbortSignal.timeout(timeoutMs);
    const { challenge, bits } = await jsonOf(fetch(urlAt(faucet, "v1/challenge"), { signal }));
    if (!(bits >= 0 && bits <= bitsMax)) throw new Error("the faucet’s proof of work is too hard for a browser");
    const target = account ?? wallet.publicKey;
    const solution = await solve(`${challenge}:${target}:`, bits);
    const wish = { challenge, solution, ...(account ? { account } : { public_key: target }) };
    const grant = await jsonOf(post(urlAt(faucet, "v1/grants"), wish));
    if (!account) {
      await addOnceOpen(wallet, grant.account);
      return "";
    }
    const amount = money(BigInt(grant.amount));
    if (grant.repeated) return [note("", `Account ${account} already received ${amount} in the last 24 hours.`)];
    return [note("good", `✓ Sent ${amount} to account ${account}.`)];
  });
}

/** @param {URL} url @param {any} body @returns {Promise<Response>} */
async function post(url, body) {
  for (let i = 1; ; ++i) {
    const response = await fetch(url, {
      method: "POST",
      headers: { "Content-Type": "application/json" },
      body: JSON.stringify(body),
      signal: AbortSignal.timeout(timeoutMs),
    });
    if (response.status !== 503 || i === attemptsMax) return response;
    await sleep(1000); // a repeated request is idempotent
  }
}

/** @param {Promise<Response>} asked */
async function jsonOf(asked) {
  const response = await asked.catch((cause) => {
    throw new Error("the faucet is unreachable; check your connection, or try again later", { cause });
  });
  const answer = await response.json().catch(() => ({}));
  if (!response.ok) throw new Error(answer.detail ?? `the faucet returned HTTP status ${response.status}`);
  return answer;
}

/** Validators open a new account shortly after its parent's operation. @param {import("./wallet.js").Wallet} wallet @param {string} account */
async function addOnceOpen(wallet, account) {
  for (let i = 0; i < 50 && !(await wallet.client.recipient(account))?.owner; ++i) await sleep(200);
  await wallet.add(account);
}

/**
 * The first number that, appended to the text, gives a hash with `bits` leading zero bits.
 * @param {string} text @param {number} bits
 */
async function solve(text, bits) {
  const encoder = new TextEncoder();
  const together = 512;
  for (let first = 0; ; first += together) {
    const hashes = await Promise.all(
      Array.from({ length: together }, (_, i) => crypto.subtle.digest("SHA-256", encoder.encode(text + (first + i)))),
    );
    const found = hashes.findIndex((hash) => new DataView(hash).getUint32(0) < 2 ** (32 - bits));
    if (found >= 0) return String(first + found);
  }
}
