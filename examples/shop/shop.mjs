// A bakery that sells through the merchant API (docs/integrate/shop.md):
//
//   zef net up --dir demo --live --currency DEMO:6
//   export STAFF_TOKEN=$(openssl rand -hex 32)
//   node examples/shop/shop.mjs demo &
//   staff() { curl -H "Authorization: Bearer $STAFF_TOKEN" "$@"; }
//   staff -X PUT -d '{"amount": "12.50 DEMO"}' http://127.0.0.1:8000/orders/17   # bill an order at any price
//   staff -X DELETE http://127.0.0.1:8000/orders/17                              # refund an order
//   staff -X DELETE 'http://127.0.0.1:8000/orders/17?to=3'                       # refund it to account 3
//   staff -X DELETE -H 'Idempotency-Key: burnt-loaf' \
//     'http://127.0.0.1:8000/orders/17?amount=2.50DEMO'                          # refund a part of it, once per key
//
// Each paid order is shipped once, which here means one line in shipped.txt. Any process can be killed at any time, and
// the wallet can be restored from an older backup. To use a `zef wallet serve` of your own, set WALLET (its URL), TOKEN,
// ACCOUNT and GENESIS (the file). A copy of this directory elsewhere needs the SDK: npm install path/to/zef/sdk/js
import { createHash, randomBytes, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import { existsSync, fsyncSync, openSync, readFileSync, writeSync } from "node:fs";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

import { serveLocalWallet } from "./local_wallet.mjs";

const checkoutSdk = new URL("../../sdk/js/src/index.js", import.meta.url);
/** @type {typeof import("../../sdk/js/src/index.js")} */
const { formatAmount, Network } = await import(existsSync(checkoutSdk) ? checkoutSdk.href : "zefchain");

/** @typedef {{ status: number, headers: Record<string, string>, body?: string }} Reply */

const name = "Corner Bakery";
const products = [
  { title: "Sourdough loaf", cents: 450n },
  { title: "Six croissants", cents: 720n },
  { title: "Apple tart", cents: 950n },
];

const directory = process.argv[2] ?? "demo";
const { WALLET, TOKEN, STAFF_TOKEN, ACCOUNT, GENESIS = `${directory}/genesis.json`, PORT = "8000" } = process.env;
const { SHIPPED = WALLET ? "shipped.txt" : `${directory}/shipped.txt` } = process.env;

/** The API counts base units. Without a currency, a cent is 100 of them. @param {bigint} cents */
async function priceOf(cents) {
  const { currency } = await Network.fromGenesis(readFileSync(GENESIS, "utf8"));
  const units = (cents * 10n ** BigInt(currency?.decimals ?? 4)) / 100n;
  return { units, text: formatAmount(units, currency) };
}

const wallet = WALLET
  ? { url: WALLET, token: TOKEN, account: ACCOUNT }
  : await serveLocalWallet(directory, name, async () => (await priceOf(500_00n)).units);

/** Calls the merchant API. @param {string} path @param {object} [body] @param {object} [extraHeaders] @returns {Promise<any>} */
async function api(path, body, extraHeaders) {
  const request = {
    method: body ? "POST" : "GET",
    headers: { Authorization: `Bearer ${wallet.token}`, ...extraHeaders },
  };
  const response = await fetch(wallet.url + path, { ...request, body: JSON.stringify(body) });
  const result = /** @type {any} */ (await response.json());
  if (!response.ok) throw Object.assign(new Error(result.detail), { status: response.status, title: result.title });
  return result;
}

// ---- orders

/** A durable map from an order's reference to a value. It takes the place of the shop's database. @param {string} path */
function table(path) {
  const file = openSync(path, "a+");
  const lines = [...readFileSync(path, "utf8").matchAll(/^(\S+) (.*)$/gm)];
  const rows = new Map(lines.map(([, value, reference]) => [reference, JSON.parse(decodeURIComponent(value))]));
  const insertOnce = (/** @type {string} */ reference, /** @type {unknown} */ value) => {
    if (rows.has(reference)) return;
    writeSync(file, `${encodeURIComponent(JSON.stringify(value))} ${reference}\n`);
    fsyncSync(file);
    rows.set(reference, value);
  };
  return { rows, insertOnce };
}
const orders = table(`${SHIPPED}.orders`); // the invoice's terms
const shipped = table(SHIPPED); // the id of the event

/** Idempotent. It also brings back an invoice that a restore has lost, with its payments. @param {string} reference @param {object} [terms] */
async function invoiceFor(reference, terms = orders.rows.get(reference)) {
  if (!terms) throw Object.assign(new Error(`There is no ${reference}.`), { status: 404 });
  const invoice = await api("/v1/invoices", { ...terms, reference, account: wallet.account, count_earlier: true });
  orders.insertOnce(reference, terms);
  return invoice;
}

/**
 * A refund of all that remains can be repeated safely. For a part, only the caller knows whether a request is a retry or a
 * second refund, so it must name the refund.
 * @param {string} reference
 * @param {{ to?: string, amount?: string }} terms by default, the account that paid gets all that remains
 * @param {string | string[]} [callersKey]
 */
async function refund(reference, { to, amount }, callersKey) {
  if (amount !== undefined && !callersKey) {
    const message =
      "Name this refund in an Idempotency-Key header. Use the same name to retry it, and a new one for another.";
    throw Object.assign(new Error(message), { status: 400 });
  }
  const { paid } = await invoiceFor(reference);
  if (paid === "0" && shipped.rows.has(reference))
    throw new Error("The restored wallet has not read this order's payment yet. Try again shortly.");
  const key = `refund ${callersKey ? `named ${callersKey}` : paid} of ${reference}`;
  return api(`/v1/invoices/${encodeURIComponent(reference)}/refunds`, { to, amount }, { "Idempotency-Key": key });
}

/**
 * Brings back the lost invoice of every order that an unmatched payment names. The wallet refuses one until staff have
 * assigned a refunded payment again, and that must not stop the others.
 */
async function billUnmatchedOrders() {
  const references = new Set();
  for (let query = ""; ;) {
    const { payments, next } = await api(`/v1/unmatched-payments${query}`);
    for (const { memo } of payments) if (orders.rows.has(memo)) references.add(memo);
    if (next === null) break;
    query = `?cursor=${encodeURIComponent(next)}`;
  }
  for (const reference of references)
    await invoiceFor(reference).catch((error) => {
      if (![404, 409, 422].includes(error.status)) throw error;
      console.error(`${reference} is not shipped; check its payment by hand: ${error.message}`);
    });
}

/** Follows the wallet's events. A crash or a restore repeats some, so `shipped` decides what is new. */
async function shipPaidOrders() {
  let mustBill = true; // at each start, because the cursor may have passed a payment that is still unmatched
  for (let after = [...shipped.rows.values()].at(-1) ?? 0; ;) {
    try {
      const { events } = await api(`/v1/events?after=${after}`);
      for (const { id, type, data } of events) {
        if (type === "invoice.settled") shipped.insertOnce(data.invoice.reference, id);
        for (const { memo, invoice } of data.payments)
          mustBill ||= type === "payment.assigned" || (!invoice && orders.rows.has(memo));
        after = id;
      }
      if (mustBill) await billUnmatchedOrders();
      mustBill = false;
      if (events.length === 0) await sleep(500);
    } catch (/** @type {any} */ error) {
      const wasRestored = error.title === "ForeignCursor";
      if (!wasRestored && error.status < 500) throw error; // such as a wrong token
      if (wasRestored) after = 0;
      else await sleep(500);
    }
  }
}

// ---- pages

/** @param {string} text */
const escaped = (text) => text.replace(/[&<>"]/g, (it) => `&#${it.charCodeAt(0)};`);

/** @param {string} html @returns {Reply} */
const page = (html, status = 200) => ({
  status,
  headers: { "content-type": "text/html" },
  body: `<!doctype html><html lang="en"><meta charset="utf-8"><title>${name}</title><link rel="icon" href="data:,">
<meta name="viewport" content="width=device-width, initial-scale=1">
<style>
  body { max-width: 32rem; margin: 3rem auto; padding: 0 1rem; background: #fbf6ee; color: #33261a; font: 1rem/1.5 system-ui }
  form { display: flex; gap: 1rem; align-items: center; margin: 0.75rem 0; padding: 1rem; background: #fff; border-radius: 0.75rem }
  button { padding: 0.6rem 1.25rem; background: #8a4516; border: 0; border-radius: 0.5rem; color: #fff; font: inherit }
  dl { display: grid; grid-template-columns: 1fr auto; gap: 0.25rem 1rem; padding: 1rem; background: #fff; border-radius: 0.75rem }
  dd { margin: 0; text-align: right } h2 { line-height: 1.25 }
  form p { flex: 1; margin: 0 } strong { display: block } a { color: #8a4516 }
</style><main><h1>${name}</h1>${html}</main></html>`,
});

/** @param {object} result @returns {Reply} */
const data = (result, status = 200) => ({
  status,
  headers: { "content-type": "application/json" },
  body: JSON.stringify(result),
});

async function catalogue() {
  const rows = products.map(
    async ({ title, cents }, i) => `<form method="post" action="/buy/${i}">
      <p><strong>${title}</strong> ${(await priceOf(cents)).text}</p><button aria-label="Buy: ${title}">Buy</button></form>`,
  );
  return page((await Promise.all(rows)).join(""));
}

/** Creates the invoice, and sends the customer to its checkout. @param {(typeof products)[number]} product @returns {Promise<Reply>} */
async function buy({ title, cents }) {
  const id = randomBytes(6).toString("hex");
  const expires_at = Math.floor(Date.now() / 1000) + 15 * 60; // not expires_in, which a restore would count anew
  const terms = { amount: String((await priceOf(cents)).units), description: title, expires_at };
  const { link } = await invoiceFor(`order ${id}`, { ...terms, return_url: `${site}/orders/${id}` });
  return { status: 303, headers: { location: link } };
}

/** What has become of an order. `refunded` includes excess that is on its way back. @param {any} invoice @param {boolean} isShipped */
function headlineOf({ status, link, paid_late, ...invoice }, isShipped) {
  const [amount, paid, kept] = [
    BigInt(invoice.amount),
    BigInt(invoice.paid),
    BigInt(invoice.paid) - BigInt(invoice.refunded),
  ];
  if (link && !isShipped) return paid > 0n ? "Partly paid" : "Not paid yet";
  if (kept < paid && kept < amount)
    return kept > 0n ? "We have refunded part of your payment" : "We have refunded your payment";
  if (status === "settled" || isShipped) return "Thank you. Your order is paid.";
  if (paid_late) return "Your payment arrived too late. Ask us for a refund.";
  const end = status === "expired" ? "This order has expired" : "This order is cancelled";
  return paid > 0n ? `${end}. Ask us to refund what you paid.` : end;
}

/** A customer's return proves nothing: only the invoice shows whether it is paid. @param {string} reference */
async function orderPage(reference) {
  const invoice = await invoiceFor(reference);
  const { description, amount, paid, overpaid } = invoice;
  const isShipped = shipped.rows.has(reference);
  const link = isShipped ? null : invoice.link;
  const sums = Object.entries({
    amount: "Price",
    paid: "Paid to us",
    refunded: "Sent back",
    overpaid: "Paid too much; ask us for a refund",
    ...(link && paid !== "0" && { due: "Still due" }),
  })
    .filter(([field]) => invoice[field] !== "0")
    .map(([field, term]) => `<dt>${term}</dt><dd>${invoice[`${field}_display`] ?? invoice[field]}</dd>`);
  const isExcessReturned = BigInt(paid) - BigInt(overpaid) > BigInt(amount);
  // It reloads only after a change, which this script's own text shows, so that a reader keeps their place.
  const isSame = `page.includes("${invoice.status} ${paid}.")`;
  const poll = `fetch("").then((it) => it.text()).then((page) => ${isSame} || location.reload())`;
  const reload = `<script>setInterval(() => ${poll}, 2000)</script>`;
  return page(`<h2>${headlineOf(invoice, isShipped)}</h2>
    <p>${escaped(description || "Your purchase")}, ${reference}</p><dl>${sums.join("")}</dl>
    ${isExcessReturned ? "<p>We received more than the price. The excess goes back to its payer, less the network’s fee.</p>" : ""}
    ${link ? `<p><a href="${escaped(link)}">Go to the checkout</a></p>${reload}` : ""}
    <p><a href="/">Continue shopping</a></p>`);
}

/** Staff can set any price and refund to any account. @param {import("node:http").IncomingMessage} request */
function hasStaffToken({ headers: { authorization = "" } }) {
  const digest = (/** @type {string} */ text) => createHash("sha256").update(text).digest();
  const token = /^bearer +(.+)$/i.exec(authorization)?.[1];
  return Boolean(STAFF_TOKEN && token && timingSafeEqual(digest(token), digest(STAFF_TOKEN)));
}

/** @param {import("node:http").IncomingMessage} request @returns {Promise<Reply>} */
async function route(request) {
  const { method, url = "" } = request;
  const [path, query] = url.split("?");
  const product = products[Number(/^\/buy\/(\d+)$/.exec(path)?.[1])];
  const reference = /^\/orders\/[\w-]+$/.test(path) && path.replace("/orders/", "order ");
  if ((method === "PUT" || method === "DELETE") && !hasStaffToken(request))
    return data({ error: "Start the shop with STAFF_TOKEN, and send 'Authorization: Bearer <that token>'." }, 401);
  if (method === "PUT" && reference) {
    const { amount, expires_in } = /** @type {any} */ (await json(request));
    const deadline = expires_in === undefined ? undefined : Math.ceil(Date.now() / 1000) + Number(expires_in);
    const expires_at = orders.rows.get(reference)?.expires_at ?? deadline;
    return data(await invoiceFor(reference, { amount, expires_at }));
  }
  if (method === "DELETE" && reference)
    return data(
      await refund(reference, Object.fromEntries(new URLSearchParams(query)), request.headers["idempotency-key"]),
    );
  if (method === "POST" && product) return buy(product);
  if (reference) return orderPage(reference);
  return path === "/" ? catalogue() : page('<p>There is no such page. <a href="/">Go to the shop</a></p>', 404);
}

const server = createServer(async (request, response) => {
  const isStaff = request.method === "PUT" || request.method === "DELETE";
  const { status, headers, body } = await route(request).catch(({ message, status = 503 }) =>
    isStaff ? data({ error: message }, status) : page(`<p>${escaped(message)}</p>`, status),
  );
  response.writeHead(status, headers).end(body);
});
await once(server.listen(Number(PORT), "127.0.0.1"), "listening");
const site = `http://127.0.0.1:${/** @type {{ port: number }} */ (server.address()).port}`;
console.log(`${name} is open at ${site}/`);
await shipPaidOrders();
