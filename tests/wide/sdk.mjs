// Does one job of sdk_rows.py: node sdk.mjs URL ID JOB SIZE [ACCOUNT PHRASE]
import assert from "node:assert/strict";
import { Chequebook, Cheques, Client, credits, findAccounts, Key, operations } from "../../sdk/js/src/index.js";

const [url, id, job, sizeText, from, phrase] = process.argv.slice(2);
const size = Number(sizeText);
const client = await Client.connect(url, id);
const key = phrase && (await Key.fromPhrase(phrase, 0));
const save = () => {};
const pay = (reference) => client.pay({ from, key, to: "1", amount: 5000n, reference, save });
const hasLength = (list, length) => assert.equal(list.length, length);

const jobs = {
  connect: () => assert.equal(client.network.epoch, BigInt(size)),
  pay: () => pay(),
  reference: () => pay(crypto.randomUUID()),
  async payments() {
    for (let i = 0; i < size; ++i) await pay(`ref-${i}`);
  },
  credits: async () => hasLength(await credits(client, from, size), size),
  newestCredits: async () => hasLength(await credits(client, from, 2), 2),
  operations: async () => hasLength(await operations(client, from, 0n, BigInt(size)), size),
  accounts: async () => hasLength(await findAccounts(client, [key.publicKey]), size),
  async cheque() {
    const [cheques, chequebook] = [new Cheques(client), await Chequebook.fromPhrase(phrase)];
    const { link } = await cheques.write({ from, key, chequebook, amount: 50000n, save });
    const { publicKey: owner } = await Key.fromSeed(crypto.getRandomValues(new Uint8Array(32)));
    assert.equal((await cheques.claim({ link, owner, save })).amount, 50000n);
  },
  async chequeList() {
    hasLength(await new Cheques(client).list({ chequebook: await Chequebook.fromPhrase(phrase) }), 1);
  },
};
await jobs[job]();
client.close();
