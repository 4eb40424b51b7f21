// Requests to one gateway, through Node's HTTP client and through fetch.
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { once } from "node:events";
import { createServer } from "node:http";
import { test } from "node:test";

import { decode, encode, list, rawBytes } from "../src/foundation/bcs.js";
import { GatewayLink } from "../src/connection/gateway_link.js";
import { Http } from "../src/connection/http.js";

const Batch = list(rawBytes);
const binary = { "Content-Type": "application/octet-stream" };
const echo = (_, body, response) => response.writeHead(200, binary).end(body);

async function gatewayWith(t, usesFetch, respond) {
  const requests = [];
  const server = createServer(async (request, response) => {
    requests.push(request);
    respond(request.url, Buffer.concat(await request.toArray()), response);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const link = new GatewayLink(`http://127.0.0.1:${server.address().port}`, !usesFetch);
  t.after(() => (link.close(), server.close().closeAllConnections()));
  const ask = (count, timeout = 60_000) =>
    Promise.all(Array.from({ length: count }, (_, i) => link.send(Uint8Array.of(i), "QueryAccount", timeout)));
  const bodies = async (count) => (await ask(count)).map((it) => it.body[0]);
  return { link, ask, bodies, requests, paths: () => requests.map((it) => it.url.slice(4)).sort() };
}

for (const usesFetch of [false, true]) {
  const each = (name, body) => test(`${name} (${usesFetch ? "fetch" : "Node's client"})`, body);

  each("concurrent queries share a request, and one without a response is sent alone", async (t) => {
    const gateway = await gatewayWith(t, usesFetch, (path, body, response) =>
      echo(path, path === "/v1/batch" ? encode(Batch, decode(Batch, body).with(1, new Uint8Array())) : body, response),
    );
    assert.deepEqual(await gateway.bodies(17), [...Array(17).keys()]);
    assert.deepEqual(gateway.paths(), ["batch", "queries", "queries"]);
    assert.equal("user-agent" in gateway.requests[0].headers, usesFetch);
    assert.ok(gateway.requests.every((it) => !("content-type" in it.headers)));
  });

  each("connections to a replaced load balancer are given up", async (t) => {
    let hasMoved = false;
    const server = createServer((request, response) =>
      (hasMoved && request.socket.isOld ? response.writeHead(503) : response.writeHead(200, binary)).end(),
    );
    server.on("connection", (socket) => (socket.isOld = !hasMoved));
    await once(server.listen(0, "127.0.0.1"), "listening");
    const [http, url] = [new Http(!usesFetch), new URL(`http://127.0.0.1:${server.address().port}`)];
    t.after(() => (http.close(), server.close().closeAllConnections()));
    const status = async () => (await http.post(url, Uint8Array.of(1)).reply).status;
    assert.equal(await status(), 200);
    await new Promise(setImmediate); // the connection returns to its pool
    hasMoved = true;
    const statuses = [];
    for (let i = 0; i < 8; ++i) statuses.push(await new Promise(setImmediate).then(status));
    assert.deepEqual([statuses[0], ...statuses.slice(-2)], [503, 200, 200]);
  });

  each("a gateway that refuses a batch request gets no second one", async (t) => {
    const gateway = await gatewayWith(t, usesFetch, (path, body, response) =>
      path === "/v1/batch" ? response.writeHead(404).end() : echo(path, body, response),
    );
    for (let round = 0; round < 2; ++round) assert.deepEqual(await gateway.bodies(2), [0, 1]);
    assert.deepEqual(gateway.paths(), ["batch", ...Array(4).fill("queries")]);
  });

  each("after a busy status, only the next attempt is sent alone", async (t) => {
    const gateway = await gatewayWith(t, usesFetch, (_, __, response) =>
      response.writeHead(503, { "Retry-After": "7" }).end(),
    );
    assert.deepEqual(await gateway.ask(2), Array(2).fill({ status: 503, retryAfter: "7", body: null }));
    assert.deepEqual(gateway.paths(), ["batch"]);
    await gateway.ask(2);
    assert.deepEqual(gateway.paths(), ["batch", "queries", "queries"]);
  });

  for (const [how, block] of Object.entries({
    redirects: (response) => response.writeHead(302, { Location: "/" }).end(),
    drops: (response) => response.destroy(),
  }))
    each(`a proxy that ${how} batch requests fails no query`, async (t) => {
      const gateway = await gatewayWith(t, usesFetch, (path, body, response) =>
        path === "/v1/batch" ? block(response) : echo(path, body, response),
      );
      assert.deepEqual(await gateway.bodies(2), [0, 1]);
    });

  each("a request ends when its last query times out", async (t) => {
    let closed;
    const hasClosed = new Promise((resolve) => (closed = resolve));
    const gateway = await gatewayWith(t, usesFetch, (_, __, response) => response.on("close", closed));
    await assert.rejects(gateway.ask(2, 1000), { name: "TimeoutError" });
    if (gateway.requests.length > 0) await hasClosed;
  });
}

test("an attempt stays in one request with the certificate before it", async (t) => {
  const sizes = [];
  const { link } = await gatewayWith(t, false, (path, body, response) => {
    sizes.push(decode(Batch, body).length);
    echo(path, body, response);
  });
  const kinds = [...Array(16).fill("SubmitProof"), "SubmitAttempt"];
  await Promise.all(kinds.map((kind) => link.send(Uint8Array.of(0), kind, 60_000)));
  assert.deepEqual(sizes.sort(), [15, 2]);
});

test("a query is repeated once if the server has closed an idle connection", async (t) => {
  const gateway = await gatewayWith(t, false, (path, body, response) =>
    gateway.requests.length === 1 ? echo(path, body, response) : response.destroy(),
  );
  assert.deepEqual(await gateway.bodies(1), [0]);
  await assert.rejects(gateway.ask(1), { code: "ECONNRESET" });
  assert.equal(gateway.requests.length, 3);
});
