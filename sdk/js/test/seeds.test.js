import assert from "node:assert/strict";
import { test } from "node:test";

import { importAsJwk, importSeed } from "../src/protocol/seeds.js";

test("the import that WebKitGTK needs gives the same key as the usual one", async () => {
  const signs = new Set();
  for (let i = 0; i < 16; ++i) {
    const seed = new Uint8Array(32).fill(i, 1);
    const [usual, other] = [await importSeed(seed), await importAsJwk(seed)];
    const signature = async ({ secret }) => new Uint8Array(await crypto.subtle.sign("Ed25519", secret, seed));
    assert.equal(other.publicKey, usual.publicKey);
    assert.deepEqual(await signature(other), await signature(usual));
    assert.equal(other.secret.extractable, false);
    signs.add(usual.publicKey[62] >= "8");
  }
  assert.equal(signs.size, 2);
});
