// One operation of random_operations.mjs as a program of its own, with the exit statuses of `zef wallet`.
//
//   node actor.mjs ORDER_FILE OPERATION [QUERIES]     dies by SIGKILL in place of query number QUERIES
import { readFileSync, writeFileSync } from "node:fs";

import { Chequebook, Cheques, NotPossible } from "../../../sdk/js/src/index.js";
import { client, key, net } from "./network.mjs";

const [file, text, queries] = process.argv.slice(2);
const { kind, from, to, amount, link } = JSON.parse(text);
const save = (order) => writeFileSync(file, order);

let left = Number(queries);
const ask = client.ask.bind(client);
client.ask = (...words) => (--left === 0 ? process.kill(process.pid, "SIGKILL") : ask(...words));

const cheques = new Cheques(client);
const operations = {
  pay: () => client.pay({ from, to, amount, key, save }),
  payKey: () => client.open({ from, owner: to, funding: amount, key, save }),
  write: async () => cheques.write({ from, amount, key, save, chequebook: await Chequebook.fromPhrase(net.phrase) }),
  claim: () => cheques.claim({ link, owner: key.publicKey, save }),
  resume: () => client.finish(readFileSync(file, "utf8"), key),
};
try {
  await operations[kind]();
} catch (error) {
  console.error(error.stack);
  process.exitCode = error instanceof NotPossible ? 1 : 3;
}
client.close();
process.exit();
