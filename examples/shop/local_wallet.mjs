// Runs `zef wallet serve` for the example shop on a local network. A real shop runs it as a service of its own
// (docs/integrate/shop-operations.md). ZEF overrides the program.
import { execFileSync, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";

const built = fileURLToPath(new URL("../../build/zef", import.meta.url));
const zef = process.env.ZEF ?? (existsSync(built) ? built : "zef");

/**
 * Creates the wallet and its account if necessary. The server exits with this process.
 * @param {string} directory of the network @param {string} name of the shop
 * @param {() => Promise<bigint>} refundsPerDay the token's limit, in base units
 * @returns {Promise<{ url: string, token: string, account: string }>}
 */
export async function serveLocalWallet(directory, name, refundsPerDay) {
  const [walletFile, tokensFile] = [`${directory}/bakery.sqlite`, `${directory}/bakery-tokens.json`];
  const flags = ["--dir", directory, "--wallet", walletFile];
  const wallet = (/** @type {string} */ command) => {
    try {
      return JSON.parse(
        execFileSync(zef, ["wallet", command, ...flags, "--json"], { encoding: "utf8", stdio: "pipe" }),
      );
    } catch (error) {
      console.error(
        `${error}\nThe shop needs a running network: zef net up --dir ${directory} --live --currency DEMO:6`,
      );
      process.exit(1);
    }
  };
  if (!existsSync(walletFile)) wallet("create");
  const { account } = wallet("show").accounts[0] ?? wallet("faucet");

  // A refund is a payment, so the token needs `pay_from` and `a_day`.
  const token = randomBytes(32).toString("hex");
  const rights = { name: "bakery", token, invoices: true, pay_from: [account], a_day: Number(await refundsPerDay()) };
  writeFileSync(tokensFile, JSON.stringify([rights]), { mode: 0o600 });

  const [gatewayPort] = JSON.parse(readFileSync(`${directory}/gateways.json`, "utf8"));
  const options = ["--tokens", tokensFile, "--shop-name", name, "--wallet-url", `http://127.0.0.1:${gatewayPort}/`];
  // An orphaned server would keep the wallet's lock.
  const command = ["--pdeathsig", "TERM", zef, "wallet", "serve", ...flags, ...options];
  const server = spawn("setpriv", command, { stdio: ["ignore", "pipe", "inherit"] });
  server.on("exit", (status) => process.exit(status ?? 1));
  const [ready] = await once(createInterface(server.stdout), "line");
  return { url: JSON.parse(ready).url, token, account };
}
