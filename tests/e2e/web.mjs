// The network and operator pages in Chromium. web.py names the flows to run, and passes the output of
// `zef net up --json` in ZEF_NETWORK and a proxy's URL in ZEF_PROXY.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { promisify } from "node:util";
import { addressOf, Client, decode, encode, keysOf, Network, types } from "../../sdk/js/src/index.js";
import { appears, fill, inspect, openBrowser, press, source, splitBatch, until } from "./browser.mjs";

const net = JSON.parse(process.env.ZEF_NETWORK);
const proxy = process.env.ZEF_PROXY;
const gateways = net.validators.map((it) => it.gateway);
const home = net.gateway;
const token = (await readFile(net.operator_token_file, "utf8")).trim();
const ui = await openBrowser([...gateways, ...(proxy ? [proxy] : [])]);

const zef = async (...words) => (await promisify(execFile)(process.env.ZEF, [...words, "--dir", net.dir])).stdout;
const row = (name) => `tr:has-text('${name}')`;
const mainText = (page) => page.innerText("main");

async function search(page, text) {
  await fill(page, "Account or payment", text);
  await press(page, "Look up");
}

async function signIn(page, secret = token) {
  await fill(page, "Token", secret);
  await press(page, "Sign in");
}

/** Lets `change` rewrite one gateway's responses. */
async function tamper(page, gateway, change) {
  await page.route(`${gateway}/v1/batch`, splitBatch);
  await page.route(`${gateway}/v1/queries`, async (route) => {
    const response = await route.fetch();
    const answer = decode(types.Answer, new Uint8Array(await response.body()));
    change(answer);
    await route.fulfill({ response, body: Buffer.from(encode(types.Answer, answer)) });
  });
}

async function searches(page) {
  await page.goto(home);
  await appears(page, ".stat", "4 of 4");
  await appears(page, "#executed", /^1$/);
  assert.equal((await mainText(page)).match(/\d ms/g).length, 4);
  const price = Number(/Payment\s+0\.(\d+) DEMO/.exec(await mainText(page))[1].padEnd(6, "0"));
  await inspect(page, "network-idle");

  // With the keyboard alone.
  await until(async () => (await page.keyboard.press("Tab"), page.evaluate("document.activeElement.id === 'wanted'")));
  await page.keyboard.type("\u00a00 ");
  await page.keyboard.press("Enter");
  await appears(page, "#checked", "Signed by 4 of 4 validators");
  await appears(page, "main", "pays 0.001 DEMO to 1, “<b>rent</b>”");
  await page.click("main a:text-is('1')");
  await appears(page, "#credits", "“<b>rent</b>”");

  // The view follows the account, and the listed price is the one that is charged.
  await zef("wallet", "transfer", "1", "2", "500");
  await appears(page, ".balance", `${(1_000_000_500 - price) / 1e6} DEMO`);
  await appears(page, "main", "pays 0.0005 DEMO to 2");
  await inspect(page, "account");

  await search(page, (await page.innerText("dd code")).toUpperCase());
  await appears(page, ".list", "Account 1");
  await inspect(page, "key");
  await search(page, `${home}/#0:0`);
  await appears(page, "#checked", "Final: certified by");
  await inspect(page, "payment");
  await zef("wallet", "swap", "propose", "2", "3");
  await search(page, "2/0");
  await appears(page, "h2", "Swap 2/0");

  const address = await addressOf(await Network.fromGenesis(await readFile(net.genesis, "utf8")), "3");
  for (const [text, message] of [
    [address.toUpperCase(), `Account 3Address ${address}`],
    [address.replace("3", "2"), "has a typing error"],
    ["0:9", "has not executed operation 9"],
    ["0/9", "does not exist"],
    ["18446744073709551616", "does not fit into 64 bits"],
    ["<img src=x>", "is not a valid ID"],
  ]) {
    await search(page, text);
    await appears(page, "main", message);
  }
  assert.equal(await page.locator("main img").count(), 0);
  await search(page, `${"abandon ".repeat(11)}about`);
  assert.doesNotMatch(page.url(), /abandon/);

  // The browser accepts exactly the signatures that validators accept.
  const vectors = await readFile(`${source}/src/foundation/crypto/verify_vectors.cpp`, "utf8");
  const wrong = await page.evaluate(async (text) => {
    const [{ verify }, { fromHex }] = [
      await import("/sdk/foundation/verify.js"),
      await import("/sdk/foundation/bytes.js"),
    ];
    const answers = [...text.matchAll(/VerifyVector\{(true|false),([^}]*)\}/g)].map(async ([, valid, texts]) => {
      const [message, key, r, s] = texts.split(/,\s*(?=")/).map((it) => it.replace(/[\s"]/g, ""));
      return (await verify(key, fromHex(message), r + s)) === (valid === "true") ? [] : [key];
    });
    return answers.length > 90 ? (await Promise.all(answers)).flat() : ["too few"];
  }, vectors);
  assert.deepEqual(wrong, []);
}

async function survivesFaultyValidators(page) {
  const restart = async (route) => {
    await page.goto("about:blank");
    await page.goto(`${home}/#${route}`);
  };
  let invented = 10n ** 15n;
  await tamper(page, gateways[1], ({ Totals }) => Totals && Object.assign(Totals, { executed: (invented *= 2n) }));
  await page.goto(home);
  await appears(page, row("validator-1"), "Unconfirmed count");
  await appears(page, ".stat:has-text('Throughput') strong", /^0\s/);
  assert.match(await page.innerText("#executed"), /^\d$/);

  await page.route(`${gateways[1]}/v1/{queries,batch}`, () => {}); // it hangs
  await restart("");
  await appears(page, "main", "A quorum is responding");
  await appears(page, ".stat", "3 of 4");
  await appears(page, "#executed", /^\d$/);
  await page.unrouteAll({ behavior: "ignoreErrors" });

  const forge = (answer) => answer.SignedAccountState && (answer.SignedAccountState.state.balance += 5n);
  await tamper(page, gateways[0], forge);
  await restart("3");
  await appears(page, "#checked", "Signed by 3 of 4");
  assert.equal(await page.innerText(".balance"), "1,000,000,000");
  await tamper(page, gateways[1], forge);
  await tamper(page, gateways[2], forge);
  await restart("3");
  await appears(page, "main", "No quorum confirmed this data");
  await page.click("nav a:text-is('Network')");
  await appears(page, row("validator-2"), "Invalid signature");
  await appears(page, "main", "cannot reach a quorum");
  assert.equal(await page.innerText("#executed"), "–");
  await inspect(page, "network-down");
}

async function operates(page) {
  await page.goto(`${home}/#operator`);
  await signIn(page, "wröng €");
  await appears(page, "main", "Invalid token");
  assert.equal(await page.evaluate("document.activeElement.name"), "token");
  await inspect(page, "sign-in");
  await signIn(page, ` ${token}\u00a0`);
  await appears(page, "main", "Every shard is served");
  assert.notEqual(await page.evaluate("document.activeElement.tagName"), "BODY");
  await appears(page, "table", "validator-3");
  await appears(page, ".legend", "w0: 1,024 shards");

  // A report without `placement` and `findings`, on an idle validator with problems.
  await page.route("**/v1/operator", async (route) => {
    const response = await route.fetch();
    const { status } = await response.json();
    status.workers.push({ name: "w1", state: "silent", shards: 24 });
    status.workers[0].shards = 1000;
    Object.assign(status.network.validators[1], { answers: false, trouble: "<i>away</i>" });
    const votes = { approved: ["validator-1"], adopted: [], locks: [], quorum: false };
    status.proposals = [{ id: "5c".repeat(16), epoch: 1, changes: ["<b>bold</b> leaves the committee"], ...votes }];
    status.healing = { summary: ["catching up: 1 of 9 requests, about 2 min 0 s left"] };
    const costs = { dollars_an_hour: 1.1864, dollars_per_million: 593_200, fees_an_hour: 232_000 };
    await route.fulfill({ response, json: { status, costs } });
  });
  for (const words of [
    "No worker serves 24 of 1024 shards",
    "<i>away</i>",
    "<b>bold</b> leaves the committee",
    `zef epoch approve ${"5c".repeat(16)}`,
    "about 2 min 0 s left",
    "$1.19",
    "232,000 units",
    "Too little traffic",
  ])
    await appears(page, "main", words);
  assert.doesNotMatch(await mainText(page), /593,200/);
  await fill(page, "Value of a million units", "10");
  await appears(page, "main", "Fees cover the bill");
  await appears(page, "h2", "Operator of validator-0");
  await inspect(page, "operator-alarms");
  const overflows = await page
    .locator(".scroll")
    .evaluateAll((all) => all.map((it) => it.scrollWidth - it.clientWidth));
  assert.deepEqual(overflows, [0, 0]);

  await page.route("**/v1/operator", (route) => route.abort());
  await appears(page, ".note.bad", "is not responding");
  await press(page, "Sign out");
  assert.equal(await page.evaluate("sessionStorage.length"), 0);
}

/** Freezes processes of the test's network until `look` has ended. */
async function whileStopped(pids, look) {
  for (const pid of pids) process.kill(pid, "SIGSTOP");
  await look().finally(() => pids.forEach((pid) => process.kill(pid, "SIGCONT")));
}

async function watchesValidatorsStop(page) {
  const [own, other] = net.validators;
  const isAlarmed = async (tone, words, name) => {
    await appears(page, `.note.${tone}`, words);
    assert.doesNotMatch(await mainText(page), /Every shard is served/);
    await inspect(page, name);
  };
  await page.goto(`${home}/#operator`);
  await signIn(page);
  await appears(page, ".note.good", "Every shard is served");
  await whileStopped([other.balancer_pid], () => isAlarmed("warn", "validator-1 does not vote", "operator-peer-down"));
  await appears(page, ".note.good", "Every shard is served");
  await whileStopped([own.balancer_pid], () => isAlarmed("bad", "no vote from this validator", "operator-no-vote"));
  await appears(page, ".note.good", "Every shard is served");
  await whileStopped([own.controller_pid, own.balancer_pid, own.workers[0].pid], async () => {
    await isAlarmed("bad", "the validator may be down", "operator-down");
    assert.doesNotMatch(await mainText(page), /Serving|Online|Shards served/);
  });
  await appears(page, "main", "Shards served");

  // The controller reports costs only after some minutes.
  await page.route("**/v1/operator", async (route) => {
    const response = await route.fetch();
    const costs = { dollars_an_hour: 1, dollars_per_million: 2, fees_an_hour: 4_000_000.2 };
    await route.fulfill({ response, json: { ...(await response.json()), costs } });
  });
  await appears(page, "dl", /Fees per hour4\.00 DEMO.*Break-even value of 1 DEMO\$0\.25/);
  await fill(page, "Value of 1 DEMO", "0.5");
  await appears(page, "dl", "Margin per hour$1.00");
  assert.doesNotMatch(await mainText(page), /\bunits\b/);
}

async function pagesThroughAHistory(page) {
  const client = new Client(await Network.fromGenesis(await readFile(net.genesis, "utf8")), gateways);
  const [key] = await keysOf(process.env.ZEF_PHRASE, 1);
  const pay = (amount) => client.pay({ from: "0", key, to: "1", amount, save() {} });
  let total = 270; // more than a validator's page of credits
  for (let amount = 1; amount <= total; ++amount) await pay(amount);
  for (const [account, noun] of Object.entries(["operations", "credits"])) {
    await page.goto(`${home}/#${account}`);
    await appears(page, `#${noun}`, `10 of ${total} ${noun}`);
    await inspect(page, `account-${noun}`);
    await page.getByRole("button", { name: `Show older ${noun}` }).focus();
    for (let count = 60; count < total; count += 50) {
      await page.keyboard.press("Enter");
      await appears(page, `#${noun}`, `${count} of ${total} ${noun}`);
      if (count === 60) await pay(++total).then(() => appears(page, `#${noun}`, `60 of ${total} ${noun}`));
    }
    await page.keyboard.press("Enter");
    await appears(page, `#${noun}`, `All ${total} ${noun}`);
    const expected = Array.from({ length: total }, (_, i) => `0:${total - 1 - i}`);
    assert.deepEqual(await page.locator(`#${noun} li small`).allTextContents(), expected);
    assert.ok(await page.evaluate(`document.activeElement.closest("#${noun}") !== null`));
  }
  client.close();
}

async function worksBelowSubPath(page) {
  const requested = [];
  await page.goto(`${proxy}/apps/zef#0:0`, { waitUntil: "commit" });
  await appears(page, "#checked", "Final: certified by");
  assert.equal(page.url(), `${proxy}/apps/zef/#0:0`);
  page.on("response", (response) => requested.push([response.url(), response.status()]));
  await page.reload();
  const stream = page.waitForResponse(`${proxy}/apps/zef/v1/accounts/0/events`);
  await page.click("main a:text-is('Account 0')");
  await stream;
  await page.click("nav a:text-is('Operator')");
  await signIn(page);
  await appears(page, "main", "Every shard is served");
  await page.click("nav a:text-is('Wallet')");
  await appears(page, "h2", "Wallet");
  for (const link of await page.locator("footer a").all())
    assert.ok((await page.request.get(await link.evaluate((it) => it.href))).ok());
  assert.deepEqual(
    requested.filter(([url, status]) => !url.startsWith(proxy) || status >= 400),
    [],
  );
}

async function followsLiveNetwork(page) {
  await page.goto(home);
  await appears(page, ".stat:has-text('Throughput') strong", /^[1-9]/);
  await page.click("nav a:text-is('Operator')");
  await signIn(page);
  await appears(page, "main", "Every shard is served");
  await appears(page, ".stat:has-text('Load') strong", /^[1-9]/);
  const owner = /: (w\d)$/.exec(await page.getAttribute(".shards span", "title"))[1];
  const other = owner === "w0" ? "w1" : "w0";
  await zef("shards", "move", "0", "--to", other);
  await appears(page, "#events", `moved from ${owner} to ${other}`);
  process.kill(net.validators[0].workers[0].pid, "SIGKILL");
  await appears(page, "#events", "Failover");
  await appears(page, "main", "Every shard is served");
  await inspect(page, "operator");

  await page.click("nav a:text-is('Network')");
  await appears(page, row("validator-3"), "Online");
  await inspect(page, "network");
  const proposal = `${net.dir}/../proposal.json`;
  await zef("epoch", "draft", "--out", proposal, "--remove", "validator-3");
  await until(() =>
    zef("epoch", "approve", proposal, "--yes").then(
      () => true,
      () => false,
    ),
  );
  await zef("epoch", "adopt", proposal);
  await page.reload();
  await appears(page, "#epoch", "1");
  await appears(page, ".stat", "3 of 3");
  assert.doesNotMatch(await mainText(page), /validator-3/);
}

const flows = {
  searches,
  survivesFaultyValidators,
  operates,
  watchesValidatorsStop,
  pagesThroughAHistory,
  worksBelowSubPath,
  followsLiveNetwork,
};
try {
  for (const name of process.argv.slice(2)) {
    const page = await ui.newPage();
    await flows[name](page).catch(async (error) => {
      console.error(`${name} failed at ${page.url()}:\n${await mainText(page)}`);
      ui.check(name);
      throw error;
    });
    await page.unrouteAll({ behavior: "ignoreErrors" });
    await page.context().close();
    ui.check(name);
  }
} finally {
  await ui.close();
}
