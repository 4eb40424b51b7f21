// Two copies of `zef wallet` and two JavaScript programs share one key, and run the same random operations at the same time.
// Some are killed, and one validator is down for the second half. Every "done" must be on the ledger once, and no "failed".
//
//   SEED=1 ROUNDS=24     the seed fixes the operations and the kills, but not how the processes interleave
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { existsSync, rmSync } from "node:fs";
import { fileURLToPath } from "node:url";

import { checkedKey, Cheques, operations } from "../../../sdk/js/src/index.js";
import { attempt, client, close, execute, net, newAccount, seededKey, wallet } from "./network.mjs";

const [seed, rounds] = [Number(process.env.SEED ?? 1), Number(process.env.ROUNDS ?? 24)];
let draws = 0;
const random = () => createHash("sha256").update(`${seed} ${++draws}`).digest().readUInt32BE() / 2 ** 32;
const pick = (items) => items[Math.floor(random() * items.length)];
const outcomeOf = ({ status }) => (status === 0 ? "done" : [null, 3].includes(status) ? "unknown" : "failed");

const [from, closed, stranger] = ["0", await newAccount(5000), (await seededKey(7)).publicKey];
const strangersKey = `key:${await checkedKey(stranger)}`;
await close(closed);

/** Each operation has an amount of its own, by which the ledger shows how often it happened. */
const kinds = [
  (amount) => ({ kind: "pay", to: "1", amount, words: ["transfer", from, "1", amount] }),
  (amount) => ({ kind: "payKey", to: stranger, amount, words: ["transfer", from, strangersKey, amount] }),
  (amount) => ({ kind: "write", amount, words: ["cheque", "write", from, amount] }),
  async (amount) => {
    const { link, cheque } = await wallet("cheque", "write", "2", amount);
    return { kind: "claim", link, cheque, words: ["cheque", "claim", link] };
  },
  (amount) => {
    const [to, sum] = pick([
      [closed, amount],
      ["1", 1e15 + amount],
    ]);
    return { kind: "pay", to, amount: sum, words: ["transfer", from, to, sum] };
  },
];

/** Runs an operation, kills it after the share `killAt` of its work, if given, and then resumes as its user would. */
function commandLine(file) {
  let usualMs = 100;
  return async ({ words }, killAt) => {
    const started = performance.now();
    const result = await attempt([...words, "--wallet", file], killAt && Math.ceil(killAt * usualMs));
    if (result.status === 0) usualMs = Math.min(performance.now() - started, 400);
    if (outcomeOf(result) === "unknown") await wallet("sync", from, "--wallet", file);
    return outcomeOf(result);
  };
}

function library(file) {
  const run = (...words) => execute("node", [fileURLToPath(new URL("actor.mjs", import.meta.url)), file, ...words]);
  return async (operation, killAt) => {
    rmSync(file, { force: true });
    const outcome = outcomeOf(await run(JSON.stringify({ ...operation, from }), Math.ceil(killAt * 40)));
    if (outcome !== "unknown") return outcome;
    if (!existsSync(file)) return "failed"; // nothing is sent before it is saved
    const resumed = outcomeOf(await run('{"kind": "resume"}'));
    // `finish` reports that a request was executed, and equal claims are one request.
    return operation.kind === "claim" && resumed === "done" ? "unknown" : resumed;
  };
}

await wallet("backup", `${net.dir}/copy.sqlite`);
const actors = [
  ...["wallet.sqlite", "copy.sqlite"].map((name) => commandLine(`${net.dir}/${name}`)),
  ...["first.order", "second.order"].map((name) => library(`${net.dir}/${name}`)),
];

const history = [];
const stopped = pick(net.validators).balancer_pid;
try {
  for (let round = 0; round < rounds; ++round) {
    if (round === Math.floor(rounds / 2)) process.kill(stopped, "SIGSTOP");
    const operation = await pick(kinds)(2000 + round);
    const running = actors.map((actor) => actor(operation, random() < 0.3 ? random() : undefined));
    history.push({ ...operation, outcomes: await Promise.all(running) });
  }
} finally {
  process.kill(stopped, "SIGCONT");
}

// Whatever is still signed gets its chance to execute.
for (const name of ["wallet.sqlite", "copy.sqlite"])
  await wallet("transfer", from, "1", 1, "--wallet", `${net.dir}/${name}`);
const amounts = [];
for (const { operation } of await operations(client, from, 0n, (await client.account(from)).next)) {
  const { Transfer, OpenAccount } = operation;
  const isCheque = OpenAccount?.funding > 0n;
  amounts.push(
    isCheque
      ? (await new Cheques(client).status(OpenAccount.new_id)).amount
      : (OpenAccount?.funding ?? Transfer.payments[0].amount),
  );
}
for (const { kind, amount, cheque, outcomes } of history) {
  const happened = cheque
    ? Number((await client.account(cheque)).next)
    : amounts.filter((it) => it === BigInt(amount)).length;
  const [done, unknown] = ["done", "unknown"].map((outcome) => outcomes.filter((it) => it === outcome).length);
  const line = `seed ${seed}: ${kind} ${amount ?? cheque}: ${outcomes.join(", ")}; happened ${happened} times`;
  console.log(line);
  assert.ok(done <= happened && happened <= done + unknown, line);
}
assert.ok(history.filter((it) => it.outcomes.includes("done")).length > rounds / 2, "most operations succeed");
client.close();
