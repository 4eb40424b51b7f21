// Prints the microseconds of CPU time that a payment costs the JavaScript library, for scripts/bench-sdk:
//   node sdk_cpu.mjs <directory of the library> <directory of a local network with 100 accounts> <file with its phrase>
// 32 accounts pay at once, each to a recipient of its own, and each waits for one payment before it makes the next.
import { readFileSync } from "node:fs";
import { pathToFileURL } from "node:url";

const [accounts, warmUpPayments, timedPayments] = [32, 3, 8];
const [library, network, phraseFile] = process.argv.slice(2);
const { Client, Key, Network } = await import(pathToFileURL(`${library}/src/index.js`).href);

/** @type {number[]} */
const ports = JSON.parse(readFileSync(`${network}/gateways.json`, "utf8"));
const gateways = ports.map((port) => `http://127.0.0.1:${port}`);
const client = new Client(await Network.fromGenesis(readFileSync(`${network}/genesis.json`, "utf8")), gateways);
const phrase = readFileSync(phraseFile, "utf8");
const keys = await Promise.all(Array.from({ length: accounts }, (_, i) => Key.fromPhrase(phrase, i)));

/** @param {number} times */
const payFromEach = (times) =>
  Promise.all(
    keys.map(async (key, i) => {
      for (let paid = 0; paid < times; ++paid)
        await client.pay({ from: `${i}`, key, to: `${50 + i}`, amount: 1000n, save() {} });
    }),
  );

await payFromEach(warmUpPayments);
const before = process.cpuUsage();
await payFromEach(timedPayments);
const { user, system } = process.cpuUsage(before);
console.log(Math.round((user + system) / (accounts * timedPayments)));
client.close();
