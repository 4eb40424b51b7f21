// A faulty validator: a proxy that holds the key of a real one and signs its lies (lies.mjs). Wallets reach it by TCP frames,
// the JavaScript library by HTTP, both on loopback. Lie number i applies to accounts 2i and 2i + 1, so one network serves all
// lies at once.
//
//   node lying_proxy.mjs --list    prints the names of the lies as JSON
//   node lying_proxy.mjs           serves; ZEF_LIAR is JSON: { genesis, gateways, index, seed }
//
// The first line of output has its `address` and `gateway`. GET /told counts the false answers of each lie.
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import * as http from "node:http";
import * as net from "node:net";
import process from "node:process";
import { Buffer } from "node:buffer";

import { Client, decode, encode, Key, Network, types } from "../../sdk/js/src/index.js";
import { lieAboutEpochs, lies, orderIn } from "./lies.mjs";

const names = Object.keys(lies);
if (process.argv[2] === "--list") {
  console.log(JSON.stringify(names));
  process.exit();
}

const { genesis, gateways, index, seed } = JSON.parse(process.env.ZEF_LIAR);
const network = await Network.fromGenesis(await readFile(genesis, "utf8"));
const validators = new Client(network, gateways);
const key = await Key.fromSeed(Buffer.from(seed, "hex"));
const told = Object.fromEntries([...names, "epochs"].map((name) => [name, 0]));
const orders = new Map(); // by account: all fast orders that were submitted
const standings = new Map(); // by query: a standing that is given at once is among the first three that a client gets

/** What a lie has to work with. */
class Liar {
  index = index;
  network = network;

  constructor(query, account, turn) {
    this.account = account;
    this.orders = orders.get(account) ?? [];
    this.truth = () => this.ask(index, query);
    this.inTurn = (choices) => choices[turn % choices.length];
  }
  ask(validator, query) {
    return validators.ask(validator, query);
  }
  sign(domain, value) {
    return network.sign(key, value, domain, types[domain]);
  }
  async state(state) {
    return { SignedAccountState: { state, validator: index, signature: await this.sign("AccountState", state) } };
  }
  async standing(standing) {
    return { SignedStanding: { standing, validator: index, signature: await this.sign("Standing", standing) } };
  }
  /** With its own signature in the place of a quorum's. */
  async proof(request) {
    const value = { kind: { Confirm: { request } } };
    const signature = await this.sign("Value", value);
    const votes = [1, 2, 3].map((validator) => [validator, signature]);
    return { account: request.account, earlier: [], certificate: { value, votes }, lock: null };
  }
}

async function answerTo(bytes) {
  const query = decode(types.Query, bytes);
  const [fields] = Object.values(query);
  const account = fields.account ?? orderIn(query)?.request.account ?? fields.proof?.account ?? fields.asking?.account;
  if (query.SubmitOrder) orders.set(account, [...(orders.get(account) ?? []), fields.order]);
  const name = account === undefined ? "epochs" : names[Math.floor(Number(account) / 2)];
  const lie = name === "epochs" ? lieAboutEpochs : lies[name];
  const liar = new Liar(query, account, told[name]);
  if (lie) ++told[name]; // before the answer, which may never come
  const answer = standings.get(bytes.toString("hex")) ?? (await lie?.(query, liar));
  if (answer?.SignedStanding) standings.set(bytes.toString("hex"), answer);
  if (lie && answer === undefined) --told[name];
  return answer instanceof Uint8Array ? answer : encode(types.Answer, answer ?? (await liar.truth()));
}

/** A mistake in a lie must not pass for silence. */
function fail(error) {
  console.error(error);
  process.exit(1);
}

// A frame is its length in 4 bytes, the query's id in 8, and the message.
const frames = net.createServer({ noDelay: true }, (socket) => {
  let received = Buffer.alloc(0);
  socket.on("error", () => socket.destroy());
  socket.on("data", (more) => {
    received = Buffer.concat([received, more]);
    while (received.length >= 4 && received.length >= 4 + received.readUInt32LE()) {
      const frame = received.subarray(4, 4 + received.readUInt32LE());
      received = received.subarray(4 + frame.length);
      answerTo(frame.subarray(8)).then((answer) => {
        const length = Buffer.alloc(4);
        length.writeUInt32LE(8 + answer.length);
        socket.write(Buffer.concat([length, frame.subarray(0, 8), answer]));
      }, fail);
    }
  });
});

const gateway = http.createServer((request, response) => {
  if (request.url === "/told") return response.end(JSON.stringify(told));
  const chunks = [];
  request.on("data", (chunk) => chunks.push(chunk));
  request.on("end", () => {
    response.setHeader("Content-Type", "application/octet-stream");
    const body = Buffer.concat(chunks);
    if (request.url === "/v1/batch") return response.end(Buffer.alloc(1 + body[0]).fill(body[0], 0, 1)); // each alone
    answerTo(body).then((answer) => response.end(answer), fail);
  });
});

async function listen(server) {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `127.0.0.1:${server.address().port}`;
}
console.log(JSON.stringify({ address: await listen(frames), gateway: `http://${await listen(gateway)}` }));
