// Links, phrases, keys and order files as mail and chat deliver them. Both clients read them, or name the same cause.
import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { test } from "node:test";

import { checkedKey, groupKey, makeGroup, readChequeLink, readOrder, readPhrase } from "../../../sdk/js/src/index.js";
import { attempt, execute, key, net, network, seededKey, wallet } from "./network.mjs";

const file = `${net.dir}/pasted`;
const save = (text) => writeFile(file, text, { mode: 0o600 });

test("a cheque link is found in the text", async () => {
  const { link, cheque } = await wallet("cheque", "write", "2", "2500", "--url", "https://example.com/");
  await wallet("cheque", "claim", link);
  const clean = await readChequeLink(network, link);
  for (const text of [
    `Order #12: “${link}”.`,
    `${link.replace("#", "?key=7&network=g#")}&utm_source=chat`,
    `[${link.slice(0, 29)}…](${link})`,
    `<a href="${link.replaceAll("&", "&amp;")}">${link}</a>`,
    `\u200e${link.toUpperCase()}\u200b`,
  ]) {
    const read = await readChequeLink(network, text);
    assert.deepEqual([read.cheque, read.key.publicKey], [cheque, clean.key.publicKey], text);
    await save(text);
    assert.match((await attempt(["cheque", "claim", "--file", file])).out, /already_claimed/, text);
  }
  for (const text of [
    link.replace(/.{7}/g, "$&\r\n> "),
    link.replaceAll("=", "=3D"),
    `https://filter.example/?url=${encodeURIComponent(link)}`,
  ]) {
    await assert.rejects(readChequeLink(network, text), /damaged/);
    await save(text);
    assert.match((await attempt(["cheque", "claim", "--file", file])).err, /cut or edited/, text);
  }
});

test("a phrase is read by its numbering", async () => {
  const words = net.phrase.split(" ");
  const columns = words.slice(0, 6).map((word, i) => `${i + 1}. ${word}\t${i + 7}) ${words[i + 6]}`);
  const texts = [columns.join("\n"), `\u200e“${words.map((word) => `• 1. ${word}`).join("\n")}”`];
  for (const [i, text] of texts.entries()) {
    assert.equal(await readPhrase(text), net.phrase);
    await save(text);
    const { accounts } = await wallet("restore", "--phrase-file", file, "--gap", 5, "--wallet", `${file}-${i}`);
    assert.ok(accounts.some((it) => it.account === "0"));
  }
});

test("a key is trimmed, or read from the saved output of `zef wallet key`", async () => {
  const [own, other] = [await checkedKey(key.publicKey), await checkedKey((await seededKey(1)).publicKey)];
  const keyOf = async (member) => groupKey(await makeGroup({ members: [member, other], threshold: 1 }));
  const printed = async (member) =>
    (await execute(process.env.ZEF, ["wallet", "group", "--member", member, other, "--threshold", 1])).out.slice(0, 64);
  const expected = await keyOf(key.publicKey);
  for (const text of [`${own}\r`, `${own}.`, `\u00a0“${own.toUpperCase()}”\u200b`])
    assert.deepEqual([await keyOf(text), await printed(text)], [expected, expected]);
  for (const saved of [Buffer.from(`\ufeff${key.publicKey}\r\n`, "utf16le"), `{"public_key":"${key.publicKey}"}\n`]) {
    await save(saved);
    assert.equal(await printed(file), expected);
  }
});

test("a passphrase file is not taken for a key", async () => {
  assert.match((await attempt(["give", "3", `${net.dir}/passphrase`])).err, /named like a secret/);
});

test("damaged JSON is refused with the offending character", async () => {
  for (const [text, cause] of [
    ["{“format”: 1}", /character U\+201C/],
    ["{\u00a0}", /character U\+00A0/],
    ["{}\u200b", /character U\+200B/],
    ["{\0}\0", /save it as UTF-8/],
  ]) {
    await assert.rejects(readOrder(network, text), cause);
    await save(text);
    assert.match((await attempt(["approve", file, "--dry-run"])).err, cause);
  }
});
