// node genesis.mjs ACCOUNTS: fills genesis.json up to that many accounts, as genesis.bcs, and updates network.json.
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import process from "node:process";

import { encode, types } from "../../sdk/js/src/index.js";
import { balance, keyCount, keyOf, sha256 } from "./population.mjs";

const [genesis, endpoints] = ["genesis.json", "network.json"].map((file) => JSON.parse(readFileSync(file, "utf8")));
const accounts = [];
for (let i = genesis.accounts.length; i < Number(process.argv[2]); ++i)
  genesis.accounts.push((accounts[i % keyCount] ??= { owner: (await keyOf(i)).publicKey, balance }));
const bytes = encode(types.Genesis, genesis);
writeFileSync("genesis.bcs", bytes);
writeFileSync("network.json", JSON.stringify({ ...endpoints, network: sha256(bytes).toString("hex") }));
rmSync("genesis.json");
