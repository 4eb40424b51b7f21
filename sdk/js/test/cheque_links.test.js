// The keys and links of cheques.
import assert from "node:assert/strict";
import { test } from "node:test";

import { chequeFilter, seedsOfCheque, writeChequeLink } from "../src/wallet/cheque_links.js";
import { addressOf, Chequebook, Key, readChequeLink } from "../src/index.js";

const [network, other] = ["11", "22"].map((byte) => ({ id: byte.repeat(32) }));
const chequebook = await Chequebook.fromPhrase(`${"abandon ".repeat(23)}art`);
const keyOf = async (at, cheque, variant) =>
  (await Key.fromSeed(await (await seedsOfCheque(chequebook, at, cheque))(variant))).publicKey;

test("keys are those of zef wallet, and differ by network and UID", async () => {
  assert.equal(await keyOf(network, "3/0/17", 0), "8c77fb62b344338d8b376ce04ce441229d48a9bad7d14ff8421bd4eb256e17bf");
  assert.equal(await keyOf(network, "3/0/17", 7), "a65cdb3efef50798630c07b53b0e294f88c4992114cc0e17bd4b9938921c3362");
  const keys = await Promise.all([keyOf(network, "3/0", 0), keyOf(network, "3/1", 0), keyOf(other, "3/0", 0)]);
  assert.equal(new Set(keys).size, 3);
});

const seed = "ab".repeat(32);
const link = writeChequeLink(network, "3/0/17", Buffer.from(seed, "hex"), "https://example.org/zef/#wallet");

test("a link is read as people pass it on", async () => {
  const fragment = `cheque=3/0/17&key=${seed}&network=1111111111111111`;
  assert.equal(link, `https://example.org/zef/#${fragment}`);
  const { publicKey } = await Key.fromSeed(Buffer.from(seed, "hex"));
  for (const text of [
    `\ufeff ${link}\r\n`,
    `\ufeff${fragment}`,
    `Order #12: “${link}”.`,
    `[#cheque=3/0…](${link}) ${link}`,
    fragment.replaceAll("/", "%2F").replace(seed, seed.toUpperCase()),
    fragment.replace("3/0/17", await addressOf(network, "3/0/17")),
  ]) {
    const { cheque, key } = await readChequeLink(network, text);
    assert.deepEqual([cheque, key.publicKey], ["3/0/17", publicKey]);
  }
});

test("a bad link is refused with its cause, and is not quoted", async () => {
  const refuses = (at, text, cause) =>
    assert.rejects(readChequeLink(at, text), (it) => cause.test(it.message) && !it.message.includes("abab"));
  for (let length = 0; length < link.length; ++length) await refuses(network, link.slice(0, length), /damaged/);
  for (let at = link.indexOf("#") + 2; at < link.length; ++at)
    await refuses(network, `${link.slice(0, at)}\r\n> ${link.slice(at)}`, /damaged/);
  await refuses(network, `${link} ${link.replace("3/0/17", "4/0")}`, /several cheque links/);
  await refuses(network, `${link}1`, /damaged/);
  await refuses(network, link.replace("3/0/17", seed), /ID is invalid/);
  await refuses(network, link.replace(seed, seed.slice(1)), /damaged/);
  await refuses(network, link + " ".repeat(65536), /more than 65536/);
  await refuses(other, link, /for network 1{16}, not for 2{16}/);
});

test("a search tests each owner once, and no empty account", () => {
  const opening = (new_owner, funding) => ({ operation: { OpenAccount: { new_owner, funding } } });
  const history = [opening("a", 0n), opening("a", 5n), { operation: { Skip: {} } }, opening("b", 5n), opening("a", 5n)];
  assert.deepEqual(history.filter(chequeFilter()), [history[1], history[3]]);
});
