// The network between the validators and everyone else. It delays all traffic, and records every vote that passes.
//
//   node links.mjs LINKS    LINKS is a JSON list of { validator, protocol: "frames" or "http", outer, inner }, with ports;
//                           a link without a protocol only delays
//
// The lines "cut VALIDATOR" and "heal VALIDATOR" on stdin start and end a partition. As with TCP, data waits meanwhile.
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { once } from "node:events";
import * as net from "node:net";
import process from "node:process";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

import { list, rawBytes } from "../../sdk/js/src/foundation/bcs.js";
import { decode, encode, types } from "../../sdk/js/src/index.js";
import { epochOf } from "../../sdk/js/src/protocol/network.js";
import { record } from "./history.mjs";

const oneWayMs = 50;
const orderTags = [0, 28, 29]; // SubmitOrder, SubmitAttempt and SubmitRelease
const voteTags = [1, 18]; // Voted and SignedRoundVote
const partitioned = new Set();

/** Each returns the id and the bounds of the body of the message at an offset, or null if its header is incomplete. */
const headerReaders = {
  frames(bytes, at) {
    if (bytes.length < at + 12) return null;
    return { id: bytes.readUInt32LE(at + 4), start: at + 12, end: at + 4 + bytes.readUInt32LE(at) };
  },
  http(bytes, at) {
    const start = bytes.indexOf("\r\n\r\n", at) + 4;
    if (start < 4) return null;
    const head = bytes.toString("latin1", at, start);
    return { id: 0, head, start, end: start + Number(/^content-length: *(\d+)/im.exec(head)?.[1] ?? 0) };
  },
};

/** The queries or responses in a body, by id. `exchange` remembers whether the last HTTP request was a batch. */
function messagesIn({ id, head = "" }, body, exchange) {
  if (head.startsWith("POST ")) exchange.isBatch = head.startsWith("POST /v1/batch ");
  if (!exchange.isBatch) return [[id, body]];
  return /^(POST|HTTP\/1.1 200) /.test(head) ? decode(list(rawBytes), body).entries() : [];
}

/** Returns a function that takes the chunks of a stream, and reports its messages. */
function tap(protocol, exchange, report) {
  if (!protocol) return () => {};
  let rest = Buffer.alloc(0);
  return (chunk) => {
    const bytes = rest.length ? Buffer.concat([rest, chunk]) : chunk;
    let at = 0;
    for (let it; (it = headerReaders[protocol](bytes, at)) && it.end <= bytes.length; at = it.end)
      for (const [id, message] of messagesIn(it, bytes.subarray(it.start, it.end), exchange)) report(id, message);
    rest = bytes.subarray(at);
  };
}

/** A validator has one Prepare and one Accept vote in each round, and a fast vote uses up the Prepare of round 0 (P3). */
function recordVote(validator, query, message) {
  const { Voted, SignedRoundVote } = decode(types.Answer, new Uint8Array(message));
  const { SubmitOrder, SubmitAttempt, SubmitRelease } = decode(types.Query, new Uint8Array(query.message));
  if (Voted && SubmitRelease) return; // a later lock may replace a final vote (P9)
  const { account, sequence_number } = (SubmitOrder ?? (SubmitAttempt ?? SubmitRelease.release).order).order.request;
  const { kind = { Prepare: {} }, epoch = epochOf(Voted.vote.value), attempt } = SignedRoundVote?.vote ?? {};
  const step = `${Object.keys(kind)} ${attempt?.round ?? 0}`;
  const slot = `epoch ${epoch}, account ${account}, number ${sequence_number}, ${step}`;
  const signed = attempt ? encode(types.Attempt, attempt) : encode(types.Value, Voted.vote.value);
  const request = createHash("sha256").update(signed).digest("hex").slice(0, 16);
  record("vote", { validator, slot, request, waited: (Date.now() - query.at) / 1000 });
}

/** Returns a function that runs actions in order, each after its trip. */
function delayLine(validator, opensAt) {
  let last = Promise.resolve();
  return (action) => {
    const due = Math.max(performance.now(), opensAt) + oneWayMs;
    last = last.then(async () => {
      if (due > performance.now()) await sleep(due - performance.now());
      while (partitioned.has(validator)) await sleep(250);
      action();
    });
  };
}

function carry({ validator, protocol, inner }, client) {
  const inward = delayLine(validator, performance.now() + 2 * oneWayMs); // after TCP's handshake
  const outward = delayLine(validator, 0);
  const orders = new Map(); // that await their responses, by id
  const exchange = { isBatch: false };
  const seeQueries = tap(protocol, exchange, (id, message) => {
    if (orderTags.includes(message[0])) orders.set(id, { message, at: Date.now() });
    else orders.delete(id);
  });
  const seeResponses = tap(protocol, exchange, (id, message) => {
    if (orders.has(id) && voteTags.includes(message[0])) recordVote(validator, orders.get(id), message);
    orders.delete(id);
  });
  const server = new net.Socket();
  inward(() => server.connect(inner, "127.0.0.1").setNoDelay());
  client.on("data", (chunk) =>
    inward(() => {
      seeQueries(chunk);
      server.write(chunk);
    }),
  );
  server.on("data", (chunk) => {
    seeResponses(chunk);
    outward(() => client.write(chunk));
  });
  client.on("error", () => {}).on("close", () => inward(() => server.destroySoon()));
  server.on("error", () => {}).on("close", () => outward(() => client.destroySoon()));
}

for (const link of JSON.parse(process.argv[2])) {
  const listener = net.createServer({ noDelay: true }, (client) => carry(link, client));
  await once(listener.listen(link.outer, "127.0.0.1"), "listening");
}
console.log(JSON.stringify({ ready: true }));
for await (const line of createInterface({ input: process.stdin })) {
  const [command, validator] = line.split(" ");
  if (command === "cut") partitioned.add(validator);
  else partitioned.delete(validator);
}
process.exit();
