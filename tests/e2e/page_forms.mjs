// What people type and paste into the web wallet, and where the focus goes. Called by page.py, on a network whose currency is
// EUR:6 and whose faucet does not run.
import assert from "node:assert/strict";

import { addressOf, Swaps } from "../../sdk/js/src/index.js";
import { appears, fill, inspect, press, until } from "./browser.mjs";
import { check, client, home, newUser, payFromOutside, restore, run, unlock, visit } from "./page_steps.mjs";

const password = "correct horse";
const address = await addressOf(client.network, "1");
const focused = (page, property) => page.evaluate((it) => globalThis.document.activeElement[it], property);

async function takesWhatPeopleType(newPage) {
  const { phrase, account } = await newUser(50_000_000);
  const page = await newPage();
  await restore(page, phrase);
  for (const memo of ["می\u200cخواهم", "👩\u200d👩\u200d👧"]) {
    await payFromOutside(account, 1000, memo);
    await appears(page, ".entries .memo", memo);
  }
  await payFromOutside(account, 1000, "a\u202eb");
  await appears(page, ".entries .memo", "0x61e280ae62");

  await visit(page, "pay=1");
  for (const [typed, meant] of Object.entries({ ".5": "0.50", "1.": "1.00", "€2": "2.00", "۳٫۵": "3.50" })) {
    await fill(page, "Amount", typed);
    await check(page);
    await appears(page, ".ask", `pays ${meant} EUR`);
  }
  await visit(page, "cheques");
  await fill(page, "Amount", "0");
  await press(page, "Review");
  await appears(page, ".note.bad", "The minimum amount of a cheque is 0.000001 EUR");

  // A link fills what it names, and leaves the rest.
  const fields = () => Promise.all(["to", "amount", "memo"].map((it) => page.inputValue(`[name=${it}]`)));
  for (const [link, filled] of [
    [`${home}/#pay=${address}.`, [address, "7", "typed"]],
    [`(${home}/#pay=${address}&amount=2000000).`, [address, "2.00", "typed"]],
    [`${home}/#pay=${address}&memo=thanks.`, [address, "7", "thanks."]],
  ]) {
    await visit(page, "pay");
    await fill(page, "Amount", "7");
    await fill(page, "Memo", "typed");
    await fill(page, "To account", link);
    await until(async () => (await fields())[0] === address);
    assert.deepEqual(await fields(), filled);
  }

  await visit(page, "wallet");
  await press(page, "Get test money");
  await appears(page, ".note.bad", "The faucet is unreachable");
}

async function takesItsOwnLinks(newPage) {
  const { phrase, keys, account } = await newUser(50_000_000);
  const page = await newPage();
  await restore(page, phrase);
  const proposal = { from: account, key: keys[0], accounts: [account, "2"], save() {} };
  const { instance } = await new Swaps(client).propose(proposal);
  await visit(page, "swaps");
  await fill(page, "Link or ID", `${home}/#swap=${instance}.`);
  await press(page, "View");
  await appears(page, "h2", `Swap ${instance}`);

  const long = "W".repeat(40);
  const saveContact = async (name) => {
    await fill(page, "Name", name);
    await fill(page, "Address", `${home}/#pay=${address}&amount=5`);
    await press(page, "Save contact");
  };
  await visit(page, "contacts");
  await saveContact("Bob");
  await appears(page, ".list", `Bob${address}`);
  await saveContact(long);
  await appears(page, ".ask", "already saved as “Bob”");
  await appears(page, ".list", `Bob${address}`);
  await inspect(page, "contact-rename");
  await press(page, "Rename the contact");
  await appears(page, ".list", `${long}${address}`);
  await inspect(page, "contact-long");
  await visit(page, "pay=1&amount=5");
  await check(page);
  await inspect(page, "send-long");
}

async function keepsTheFocus(newPage) {
  const { phrase, account } = await newUser(50_000_000);
  const page = await newPage();
  await restore(page, phrase, { password });
  await page.reload();
  await unlock(page, password);
  await page.locator("#total").waitFor();
  assert.equal(await focused(page, "tagName"), "MAIN");

  const row = page.locator(".entries a", { hasText: "Received" }).first();
  await row.focus();
  const href = await focused(page, "href");
  await payFromOutside(account, 1000, "newer");
  await appears(page, ".entries li:first-child", "newer");
  assert.equal(await focused(page, "href"), href);

  const enter = (name) => page.getByRole("button", { name, exact: true }).press("Enter");
  await visit(page, "pay=1&amount=900000000");
  await enter("Review");
  await appears(page, ".note.bad", "Insufficient funds");
  assert.match(await focused(page, "textContent"), /^Insufficient funds/);
  await fill(page, "Amount", "1");
  await enter("Review");
  await appears(page, ".ask", "Total");
  await page.keyboard.press("Tab");
  assert.equal(await focused(page, "textContent"), "Sign and send");
  await page.keyboard.press("Enter");
  await appears(page, ".note.good", "Paid");
  assert.match(await focused(page, "textContent"), /^✓ Paid/);
}

await run([takesWhatPeopleType, takesItsOwnLinks, keepsTheFocus], [process.env.ZEF_FAUCET]);
