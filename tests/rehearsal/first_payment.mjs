// Times a new page's first and later payments in Chromium, with TLS and a 100 ms round trip to each gateway.
//
//   ZEF=build/zef node tests/rehearsal/first_payment.mjs [SDK_DIRECTORY]
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import process from "node:process";
import { createInterface } from "node:readline";

import { fromNpm, source } from "../e2e/browser.mjs";

const [pages, roundTripMs] = [7, 100];
const [zef, sdk = `${source}/sdk/js`] = [process.env.ZEF, process.argv[2]];
const dir = mkdtempSync(`${tmpdir()}/zef-first-payment-`);
const children = [];
const run = (program, words) => execFileSync(program, words.split(" "), { encoding: "utf8", stdio: "pipe" });
const median = (values) => values.toSorted((a, b) => a - b)[values.length >> 1];

/** Returns the server's first line. */
async function start(program, words) {
  const env = { ...process.env, HISTORY: `${dir}/history.jsonl` };
  const child = spawn(program, words.split(" "), { stdio: ["pipe", "pipe", "ignore"], env });
  children.push(child);
  for await (const line of createInterface({ input: child.stdout })) return JSON.parse(line);
  throw new Error(`${program} ${words} ended without a ready line`);
}

async function listen(server) {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return server.address().port;
}

/** Returns the URLs of four distant gateways with TLS. */
async function startNetwork() {
  await start(zef, `net up --dir ${dir}/net --accounts 4 --workers 1 --no-gateway --json`);
  const key = `-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ${dir}/key`;
  run("openssl", `req -x509 ${key} -subj /CN=localhost -out ${dir}/certificate`);
  const links = [];
  for (const validator of [0, 1, 2, 3]) {
    const tls = `--certificate ${dir}/certificate --certificate-key ${dir}/key`;
    const { client } = await start(zef, `gateway --dir ${dir}/net --validator ${validator} ${tls}`);
    const probe = createServer();
    links.push({ inner: Number(client.split(":").at(-1)), outer: await listen(probe) });
    await once(probe.close(), "close");
  }
  await start(process.execPath, `${source}/tests/rehearsal/links.mjs ${JSON.stringify(links)}`);
  return links.map((it) => `https://127.0.0.1:${it.outer}`);
}

/** Runs in the page, and returns the milliseconds of each payment. */
async function payFourTimes({ genesis, phrase, gateways }) {
  const { Client, Key, Network } = await import("/index.js");
  const [client, key] = [new Client(await Network.fromGenesis(genesis), gateways), await Key.fromPhrase(phrase, 0)];
  const times = [];
  while (times.length < 4) {
    const began = performance.now();
    await client.pay({ from: "0", key, to: "1", amount: 1000n, save() {} });
    times.push(performance.now() - began);
  }
  return times;
}

const site = createServer(({ url }, response) => {
  if (!/^(\/[\w-]+)+\.js$/.test(url)) return response.setHeader("Content-Type", "text/html").end();
  response.setHeader("Content-Type", "text/javascript").end(readFileSync(`${sdk}/src${url}`));
});
try {
  const [gateways, port] = [await startNetwork(), await listen(site)];
  const genesis = readFileSync(`${dir}/net/genesis.json`, "utf8");
  const phrase = run(zef, `wallet phrase --dir ${dir}/net`);
  const browser = await fromNpm("playwright-core").chromium.launch({
    executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
    args: ["--disable-gpu", "--ignore-certificate-errors"],
  });
  const [firsts, laters] = [[], []];
  while (firsts.length < pages) {
    const page = await browser.newPage(); // in a new profile, without connections
    await page.goto(`http://127.0.0.1:${port}/`);
    await page.waitForTimeout(3000); // until the browser has started
    const [first, ...later] = await page.evaluate(payFourTimes, { genesis, phrase, gateways });
    firsts.push(first);
    laters.push(...later);
    await page.close();
  }
  await browser.close();
  const [first, later] = [median(firsts), median(laters)];
  const more = ((first - later) / roundTripMs).toFixed(1);
  console.log(`first payment ${first.toFixed(0)} ms, later ones ${later.toFixed(0)} ms: ${more} round trips more`);
} finally {
  site.close();
  for (const child of children.reverse()) if (child.kill("SIGINT")) await once(child, "exit");
  rmSync(dir, { recursive: true });
}
