// The JavaScript clients of connect.py, which stay open while validators change. Each line of stdin is a step's name and
// arguments in JSON. Each step prints one line: its result, or the name and message of its error.
import { createInterface } from "node:readline";

import { Client, Key, newPhrase } from "../../sdk/js/src/index.js";
import { appears, fill, openBrowser, press } from "./browser.mjs";

let [client, key, browser, page, saved] = [null, null, null, null, 0];
const save = () => ++saved;

async function openPage(url) {
  browser ??= await openBrowser(["http://127.0.0.1:"]);
  page = await browser.newPage();
  await page.goto(`${url}/#wallet`);
}

const steps = {
  async connect(url, id, phrase) {
    client?.close();
    client = await Client.connect(url, id);
    key = await Key.fromPhrase(phrase, 1);
    return client.gateways;
  },
  async pay(to) {
    await client.pay({ from: "1", key, to, amount: 5n, save });
    return client.gateways;
  },
  saved: () => saved,
  /** Gives the web wallet an account of its own. */
  async openWallet(url) {
    const phrase = await newPhrase();
    await client.open({ from: "1", key, owner: (await Key.fromPhrase(phrase, 0)).publicKey, funding: 100_000n, save });
    await openPage(url);
    await fill(page, "Your recovery phrase", phrase);
    await press(page, "Use it here");
    await page.locator("#total").waitFor();
  },
  /** The page is never loaded again, because the gateway that served it is replaced too. */
  async payInBrowser(to) {
    await page.evaluate("location.hash = 'wallet'");
    await page.locator("#total").waitFor();
    await page.evaluate(`location.hash = 'pay=${to}&amount=5'`);
    await press(page, "Review");
    await press(page, "Sign and send");
    await appears(page, ".note.good", "Paid");
    browser.check("payInBrowser");
  },
  async startPage(url) {
    await openPage(url);
    await page.locator("main[aria-busy=false] > *").first().waitFor();
    return page.innerText("main");
  },
};

for await (const line of createInterface(process.stdin)) {
  const [name, ...values] = JSON.parse(line);
  try {
    console.log(JSON.stringify({ result: (await steps[name](...values)) ?? null }));
  } catch (error) {
    const shown = page && !page.isClosed() ? await page.innerText("main") : "";
    console.log(JSON.stringify({ error: error.name, message: error.message, shown }));
  }
}
await browser?.close();
client?.close();
