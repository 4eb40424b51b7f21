// Client.connect before gateways on loopback that serve what the test says. tests/e2e/connect.py has real validators.
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { once } from "node:events";
import { createServer } from "node:http";
import { test } from "node:test";

import { AllowedHosts, gatewayUrl, isPrivateHost } from "../src/connection/allowed_hosts.js";
import { CommitteeDirectory } from "../src/connection/contacts.js";
import { pinnedIdOf } from "../src/connection/directory.js";
import { Client, decode, encode, InvalidNetwork, Network, types, Unavailable } from "../src/index.js";
import { sleep } from "../src/quorum/gateways.js";
import { Committee, keys, refuse, seeded } from "./committee.js";

/** One gateway for each validator of a Committee. `directories[i]` replaces what the i-th server lists. */
async function serve(t) {
  const committee = await Committee.make();
  const { network } = committee;
  const world = { committee, id: network.id, urls: [], servers: [], contacts: [], directories: [], queries: 0 };
  world.honest = () => ({ network: network.id, adoptions: committee.decisions, contacts: world.contacts });
  world.contactOf = async (key, gateway, issued_ms = 1n) => {
    const contact = { validator: key.publicKey, issued_ms, address: "host:1", gateway };
    return { contact, signature: await network.sign(key, contact, "Contact", types.Contact) };
  };
  world.start = async (seat, key, issued) => {
    const at = world.servers.length;
    const bodyFor = async (request) => {
      if (request.url === "/v1/genesis") return encode(types.Genesis, network.genesis);
      if (request.url === "/v1/directory") return encode(CommitteeDirectory, world.directories[at] ?? world.honest());
      if (request.url !== "/v1/queries") return null;
      ++world.queries;
      const query = decode(types.Query, new Uint8Array(Buffer.concat(await request.toArray())));
      return encode(types.Answer, await committee.ask(seat, query));
    };
    const server = createServer(async (request, response) => {
      const body = await bodyFor(request);
      response.writeHead(body ? 200 : 404, body ? { "Content-Type": "application/octet-stream" } : {}).end(body);
    }).listen(0, "127.0.0.1");
    world.servers.push(server);
    t.after(() => world.stop(at));
    await once(server, "listening");
    world.urls.push(`http://127.0.0.1:${server.address().port}`);
    world.contacts = world.contacts.filter((it) => it.contact.validator !== key.publicKey);
    world.contacts.push(await world.contactOf(key, world.urls[at], issued));
  };
  world.stop = (at) => world.servers[at].close().closeAllConnections();
  world.connect = async (id = world.id, url = world.urls[0]) => {
    const client = await Client.connect(url, id, { tries: 2 });
    t.after(() => client.close());
    return client;
  };
  for (const [seat, key] of keys.entries()) await world.start(seat, key);
  return world;
}

const isInvalid = (words) => (error) => error instanceof InvalidNetwork && error.message.includes(words);

test("a wrong URL or ID is refused before any query", async (t) => {
  const world = await serve(t);
  await assert.rejects(world.connect("0".repeat(64)), isInvalid("does not serve the network with the ID"));
  for (const id of [null, world.id.slice(1), `${world.id}:`])
    await assert.rejects(world.connect(id), isInvalid("64 hexadecimal digits"));
  await assert.rejects(world.connect(world.id, "127.0.0.1"), isInvalid("a gateway's URL"));
  await assert.rejects(world.connect(world.id, `${world.urls[0]}/other`), isInvalid("HTTP status 404"));
  assert.equal(world.queries, 0);
});

test("the first directory is refused if it lies, and another member's is ignored", async (t) => {
  const world = await serve(t);
  const [{ contact, signature }] = world.contacts.slice(2);
  const forged = { contact: { ...contact, issued_ms: 2n, gateway: world.urls[1] }, signature };
  world.directories[1] = { ...world.honest(), contacts: [forged] };
  await assert.rejects(world.connect(world.id, world.urls[1]), isInvalid("its validator has not signed"));
  assert.equal(world.queries, 0);
  assert.deepEqual((await world.connect()).gateways, world.urls);
});

test("what one directory omits or has outdated, another supplies", async (t) => {
  const world = await serve(t);
  const outdated = await world.contactOf(keys[2], world.urls[0], 0n);
  world.directories[0] = { ...world.honest(), contacts: [world.contacts[1], outdated] };
  assert.deepEqual((await world.connect()).gateways, world.urls);
});

test("servers that cannot sign for the members are no quorum", async (t) => {
  const world = await serve(t);
  world.committee.members = await Promise.all([5, 6, 3, 4].map(seeded));
  await assert.rejects(world.connect(), (error) => error instanceof Unavailable && /no quorum/.test(error.message));
});

test("an epoch that retired keys have forged does not reach the ID", async (t) => {
  const world = await serve(t);
  const { committee } = world;
  await committee.adopt([await seeded(5), ...keys.slice(1)]);
  const truth = await Network.fromBytes(encode(types.Genesis, committee.network.genesis));
  assert.ok(await truth.learn(committee.decisions[0]));
  assert.equal((await world.connect(pinnedIdOf(truth))).network.epoch, 1n);
  await committee.adopt([await seeded(6), ...keys.slice(1)]);
  await assert.rejects(world.connect(pinnedIdOf(truth)), isInvalid("outdated or forged"));
});

test("a member with retired keys chooses no epoch, by its directory or by responding first", async (t) => {
  const world = await serve(t);
  const { committee } = world;
  await committee.adopt([await seeded(6), ...keys.slice(1)]);
  const forged = committee.decisions;
  await committee.adopt(keys);
  world.directories = [[], [], [], forged].map((adoptions) => ({ ...world.honest(), adoptions }));
  const naming = (decisions) => (query) => (query.AskEpochs?.from === 1n ? { KnownEpochs: { decisions } } : null);
  const after = (ms) => (query) => (query.AskEpochs ? sleep(ms) : null);
  const refusing = () => refuse({ NotFound: {} });

  committee.faults = [null, refusing, refusing, naming(forged)];
  await assert.rejects(world.connect(), Unavailable, "a lasting tie");
  for (const second of [after(20), naming([])]) {
    committee.faults = [after(20), second, after(100), naming(forged)];
    const { network } = await world.connect();
    assert.deepEqual(
      network.validators.map((it) => it.public_key),
      keys.map((it) => it.publicKey),
    );
    assert.equal(network.epoch, 1n);
  }
});

test("a client follows a replaced validator, and keeps the outgoing one for migrations", async (t) => {
  const world = await serve(t);
  const client = await world.connect();
  const newcomer = await seeded(5);
  await world.committee.adopt([...keys.slice(0, 3), newcomer]);
  await world.start(3, newcomer);
  assert.ok(await client.meet(true));
  assert.deepEqual(client.gateways, [...world.urls.slice(0, 3), world.urls[4]]);
  assert.deepEqual(client.retired, { 3: world.urls[3] });
});

test("a client without a quorum finds gateways that have moved", async (t) => {
  const world = await serve(t);
  const client = await world.connect();
  for (const seat of [0, 1]) {
    await world.start(seat, keys[seat], 2n);
    world.stop(seat);
  }
  assert.equal((await client.account("0")).balance, 10n ** 6n);
  assert.deepEqual(client.gateways, [...world.urls.slice(4), ...world.urls.slice(2, 4)]);
});

// These only classify text: nothing is resolved or contacted.
test("after a public URL, only public gateways with HTTPS are used", async () => {
  const hostOf = (host) => new URL(`https://${host}`).hostname;
  const inside = [
    "localhost",
    "a.localhost.",
    "0.0.0.0",
    "127.1",
    "2130706433",
    "10.1.2.3",
    "100.64.0.1",
    "169.254.1.1",
  ];
  inside.push("172.31.0.1", "192.0.0.1", "[::]", "[::1]", "[fd00::5]", "[::ffff:10.0.0.1]", "[64:ff9b::a00:1]");
  const outside = ["100.128.0.1", "172.32.0.1", "192.0.2.1", "[2001:db8::1]", "[::ffff:192.0.2.1]", "10.example.com"];
  assert.deepEqual(
    [...inside, ...outside].filter((it) => isPrivateHost(hostOf(it))),
    inside,
  );

  const urls = ["https://a.example", "https://10.0.0.1", "http://192.0.2.2", "http://10.0.0.1"];
  const allowedAfter = async (first) => {
    const hosts = await AllowedHosts.after(first);
    await hosts.resolve(urls);
    return urls.filter((it) => hosts.has(it));
  };
  assert.deepEqual(await allowedAfter("https://192.0.2.1"), [urls[0]]);
  assert.deepEqual(await allowedAfter("http://192.0.2.1"), [urls[0], urls[2]]);
  assert.deepEqual(await allowedAfter("http://127.0.0.1"), urls);
  for (const text of ["file:///a", "https://user@a.example", "https://a.example/?b", "https://a.example/#", "a:1"])
    assert.equal(gatewayUrl(text), "");
});
