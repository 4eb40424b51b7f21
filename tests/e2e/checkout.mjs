// The checkout and the example shop when an order is paid in part, twice, late or long ago, refunded or cancelled.
// Called by checkout.py, on a network whose currency is DEMO:6. The shop's account is 1.
import assert from "node:assert/strict";

import { appears, inspect, press, scan, until } from "./browser.mjs";
import { balanceOf, client, intercept, newUser, offersNoPayment, payFromOutside } from "./page_steps.mjs";
import { restore, run, shownTotal, visit } from "./page_steps.mjs";

const { ZEF_SHOP: shop, WALLET, TOKEN } = process.env;
const price = 4_500_000;
let orders = 0;

async function call(method, url, token, body, headers) {
  const response = await fetch(url, {
    method,
    headers: { Authorization: `Bearer ${token}`, ...headers },
    body: JSON.stringify(body),
  });
  const result = await response.json();
  assert.ok(response.ok, JSON.stringify(result));
  return result;
}

/** Bills 4.50 through the example shop. */
async function newOrder(terms = {}) {
  const [url, memo] = [`${shop}orders/${++orders}`, `order ${orders}`];
  const { link } = await call("PUT", url, "staff", { amount: String(price), expires_in: 3600, ...terms });
  const invoiceUrl = `${WALLET}/v1/invoices/${encodeURIComponent(memo)}`;
  const invoice = () => call("GET", invoiceUrl, TOKEN);
  const has = (field, value) => until(async () => (await invoice())[field] === String(value));
  return {
    url,
    memo,
    route: link.slice(1),
    invoice,
    has,
    pay: (amount = price) => payFromOutside("1", amount, memo),
    refund: (query = "", headers) => call("DELETE", url + query, "staff", undefined, headers),
    refundTo: async (account, customer) => {
      const { address } = await call(
        "GET",
        `${WALLET}/v1/deposit-address?account=${account}&customer=${customer}`,
        TOKEN,
      );
      return call("POST", `${invoiceUrl}/refunds`, TOKEN, { to: address }, { "Idempotency-Key": `to ${address}` });
    },
    cancel: () => call("POST", `${invoiceUrl}/cancel`, TOKEN, {}),
  };
}

/** Opens a link in a tab that has seen nothing of it. */
async function reopen(page, { route }) {
  await visit(page, "wallet");
  await page.evaluate("sessionStorage.clear()");
  await visit(page, route);
}

async function shopShows(page, { url }, headline, sums) {
  await page.goto(url);
  await appears(page, "h2", headline);
  await appears(page, "dl", new RegExp(`^${sums}$`));
}

async function customer(newPage, funding) {
  const [page, user] = [await newPage(), await newUser(funding)];
  await restore(page, user.phrase);
  return { page, ...user };
}

const claimsNoPayment = async (page) => assert.equal(await page.locator(".note.good, .emblem.paid").count(), 0);

async function namesTheMissingAmount(newPage) {
  const { page, account } = await customer(newPage, price);
  await visit(page, (await newOrder()).route);
  await appears(page, "main", /You need 0\.00\d+ DEMO more.*you have 4\.50 DEMO/);
  await inspect(page, "checkout-short");
  const missing = Math.round(1e6 * /You need (\S+)/.exec(await page.innerText("main"))[1]);
  await payFromOutside(account, missing);
  await press(page, "Pay 4.50 DEMO");
  await appears(page, ".note.good", "Paid. 4.50 DEMO");
  await until(async () => (await balanceOf(account)) === 0n);
  assert.notEqual(await page.evaluate("document.activeElement.tagName"), "BODY");
}

async function offersOnlyTheRest(newPage) {
  const { page } = await customer(newPage, 10_000_000);
  const order = await newOrder();
  await visit(page, order.route);
  await appears(page, "button", "Pay 4.50 DEMO");
  await order.pay(2_000_000);
  await appears(page, ".note.warn", "2.00 DEMO paid, 2.50 DEMO due");
  await appears(page, "button", "Pay 2.50 DEMO");
  assert.match(await page.textContent("#command"), /&amount=2500000&/);
  assert.match(await scan(page), /&amount=2500000&paid=2000000$/);
  await inspect(page, "checkout-partly-paid");

  await order.has("paid", 2_000_000);
  const shopTab = await page.context().newPage();
  await shopShows(shopTab, order, "Partly paid", "Price4.50 DEMOPaid to us2.00 DEMOStill due2.50 DEMO");
  const rest = { route: (await order.invoice()).link.slice(1) };
  for (const link of [rest, order]) {
    await reopen(page, link);
    await appears(page, ".note.warn", "2.00 DEMO paid, 2.50 DEMO due");
    await appears(page, "button", "Pay 2.50 DEMO");
  }
  await press(page, "Pay 2.50 DEMO");
  await appears(page, ".note.good", "Paid. 4.50 DEMO");
  await order.has("paid", price);
  await reopen(page, rest);
  await appears(page, ".note.good", "Paid. 4.50 DEMO");
  await offersNoPayment(page);
  await appears(shopTab, "main", /Your order is paid.*Paid to us4\.50 DEMO/s); // it has followed the order
}

async function keepsAPartAfterTheDeadline(newPage) {
  const page = await newPage();
  const order = await newOrder({ expires_in: 2 });
  await order.pay(2_000_000);
  await order.has("status", "expired");
  await order.has("paid", 2_000_000);
  await visit(page, order.route);
  await appears(page, ".note.bad", /This invoice expired.*has received 2\.00 DEMO/);
  await offersNoPayment(page);
  await inspect(page, "checkout-expired-part");
  await shopShows(page, order, /Ask us (to|for a) refund/, "Price4.50 DEMOPaid to us2.00 DEMO");
  await inspect(page, "shop-expired-part");

  await order.pay(2_500_000);
  await reopen(page, order);
  await appears(page, ".note.warn", "Late payment. 4.50 DEMO went to account 1, but the link expired");
  await claimsNoPayment(page);
  await offersNoPayment(page);
  await inspect(page, "checkout-late");
}

async function showsRefundsOfItsOwnPayment(newPage) {
  const { page } = await customer(newPage, 10_000_000);
  const order = await newOrder();
  await visit(page, order.route);
  await press(page, "Pay 4.50 DEMO");
  await appears(page, ".note.good", "Paid. 4.50 DEMO");
  await order.has("status", "settled");
  await assert.rejects(order.refund("?amount=0.75DEMO"), /Idempotency-Key/);
  for (const key of ["first", "second", "first"]) await order.refund("?amount=0.75DEMO", { "Idempotency-Key": key });
  await appears(page, ".note.warn", "Partly refunded. Of 4.50 DEMO, the recipient has sent back 1.50 DEMO.");
  await shopShows(page, order, "We have refunded part", "Price4.50 DEMOPaid to us4.50 DEMOSent back1.50 DEMO");
  await inspect(page, "shop-partly-refunded");

  await order.refundTo("1", 42);
  await reopen(page, order);
  await appears(page, ".note.warn", /^Refunded\. Of 4\.50 DEMO, the recipient has sent back 4\.50 DEMO/);
  await claimsNoPayment(page);
  await offersNoPayment(page);
  await inspect(page, "checkout-refunded");
}

async function showsExcess(newPage) {
  const page = await newPage();
  const order = await newOrder();
  await order.pay();
  await order.pay();
  await visit(page, order.route);
  await appears(page, "main", /That is 4\.50 DEMO more than this link asked for\. The recipient has sent back 4\.49/);
  await appears(page, ".note.good", "Paid. 9.00 DEMO");
  await inspect(page, "checkout-excess");
  await order.pay(1); // too little to send back
  await order.has("overpaid", 1);
  const sums = "Price4.50 DEMOPaid to us9.000001 DEMOSent back4.50 DEMOPaid too much; ask us for a refund0.000001 DEMO";
  await shopShows(page, order, "Your order is paid", sums);
  await appears(page, "p", "The excess goes back to its payer");
  await inspect(page, "shop-excess");
}

async function neverClaimsThatAnOrderIsOpen(newPage) {
  const page = await newPage();
  const order = await newOrder();
  await order.cancel();
  await visit(page, order.route);
  await appears(
    page,
    "main",
    "No payment has this reference so far. This page cannot see whether the order is still open",
  );
  assert.doesNotMatch(await page.innerText("main"), /Waiting| left/);
  await order.pay();
  await appears(page, ".note.warn", /^Refunded\./);
  await claimsNoPayment(page);
  await offersNoPayment(page);
  await shopShows(page, order, "We have refunded your payment", "Price4.50 DEMOPaid to us4.50 DEMOSent back4.50 DEMO");
}

async function offersNothingWhilePending(newPage) {
  const { page, account, keys } = await customer(newPage, 10_000_000);
  const order = await newOrder();
  await visit(page, order.route);
  await shownTotal(page);
  const end = await intercept(page, (query, route) => (query.SubmitRelease ? route.abort() : route.continue()));
  await press(page, "Pay 4.50 DEMO");
  await appears(page, ".notice", "Pending");
  assert.equal(await page.locator("svg.qr").count(), 0);
  await inspect(page, "checkout-pending");
  await order.pay(2_000_000); // the rest must not be offered beside the pending payment
  await page.reload();
  await appears(page, "main", "payment of this invoice is still pending");
  await offersNoPayment(page);
  await inspect(page, "checkout-pending-reloaded");
  await end();
  await appears(page, ".note.good", "Paid. 6.50 DEMO");

  // Another device spends the money between the review and the signature.
  await until(async () => (await balanceOf(account)) > 7_000_000n);
  await visit(page, (await newOrder()).route);
  await shownTotal(page);
  await client.pay({ from: account, key: keys[0], to: "2", amount: 5_000_000n, save() {} });
  await press(page, "Pay 4.50 DEMO");
  await appears(page, ":is(.note, .notice).bad", /Nothing was sent|Not sent/);
  await claimsNoPayment(page);
  await inspect(page, "checkout-failed");
}

async function countsWhatArrivesForALinkToTheRest(newPage) {
  const page = await newPage();
  const rest = { route: "pay=2&amount=1500000&memo=assigned&invoice=1&paid=3000000" }; // the 3.00 had another memo
  await visit(page, rest.route);
  await page.locator("svg.qr").waitFor();
  await payFromOutside("2", 1_500_000, "assigned");
  await appears(page, ".note.good", "Paid. 1.50 DEMO");
  await offersNoPayment(page);
  await page.reload();
  await appears(page, ".note.good", "Paid. 1.50 DEMO");

  await reopen(page, rest);
  await appears(page, ".note.warn", "This invoice may be paid already");
  await claimsNoPayment(page);
  await offersNoPayment(page);
  await inspect(page, "checkout-unclear");
}

async function findsAnOldPaymentOrSaysHowFarItLooked(newPage) {
  const { page } = await customer(newPage, 10_000_000);
  const [own, other, shared] = [await newOrder(), await newOrder(), await newOrder()];
  await shared.pay(2_000_000);
  await visit(page, shared.route);
  await press(page, "Pay 2.50 DEMO");
  await shared.has("status", "settled");
  await visit(page, own.route);
  await press(page, "Pay 4.50 DEMO");
  await own.has("status", "settled");
  await other.pay();
  const sell = async (count) => {
    for (let i = 0; i < count; ++i) await payFromOutside("1", 1000, "another order");
  };
  await sell(21);
  await reopen(page, other);
  await appears(page, ".note.good", "Paid. 4.50 DEMO");
  await offersNoPayment(page);

  await sell(50);
  await page.reload(); // this tab remembers where to look
  await appears(page, ".note.good", "Paid. 4.50 DEMO");
  await reopen(page, other);
  await appears(page, "main", "Only the recipient’s last 64 payments were checked");
  await reopen(page, shared);
  await appears(page, ".note.warn", "may be paid already. The recipient has received 2.50 DEMO");
  await offersNoPayment(page);
  await own.refund();
  await reopen(page, own);
  await appears(page, ".note.warn", /^Refunded\./);
}

const flows = {
  Sums: [offersOnlyTheRest, showsRefundsOfItsOwnPayment],
  Rarer: [
    namesTheMissingAmount,
    keepsAPartAfterTheDeadline,
    showsExcess,
    neverClaimsThatAnOrderIsOpen,
    offersNothingWhilePending,
    countsWhatArrivesForALinkToTheRest,
    findsAnOldPaymentOrSaysHowFarItLooked,
  ],
};
await run(flows[process.env.ZEF_FLOWS], [shop]);
