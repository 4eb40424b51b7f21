// A shop that a visitor can buy from, on a local network (docs/develop/shop.md):
//
//   zef net up --dir demo --live
//   node examples/storefront/shop.mjs demo
//
// It creates a wallet, runs `zef wallet serve` for it, and keeps no state of its own: an order is an invoice. To ship each
// order once, across crashes and restores, see ../shop/shop.mjs. PORT and ZEF (the program) override the defaults.
import { execFileSync, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";

/** @typedef {{ status: number, location?: string, html?: string }} Reply */

const name = "Corner Bakery";
const products = [
  { title: "Sourdough loaf", price: 12_000 },
  { title: "Six croissants", price: 18_000 },
  { title: "Apple tart", price: 25_000 },
];

// ---- the wallet

const directory = process.argv[2] ?? "demo";
const built = fileURLToPath(new URL("../../build/zef", import.meta.url));
const zef = process.env.ZEF ?? (existsSync(built) ? built : "zef");
const [walletFile, tokensFile] = [`${directory}/storefront.sqlite`, `${directory}/storefront-tokens.json`];
const flags = ["--dir", directory, "--wallet", walletFile];

/** Runs `zef wallet COMMAND`, and exits if that fails. @param {string} command */
function wallet(command) {
  try {
    return JSON.parse(execFileSync(zef, ["wallet", command, ...flags, "--json"], { encoding: "utf8", stdio: "pipe" }));
  } catch (error) {
    console.error(`${error}\nThe shop needs a running network: zef net up --dir ${directory} --live`);
    process.exit(1);
  }
}

if (!existsSync(walletFile)) wallet("create");
const { account } = wallet("show").accounts[0] ?? wallet("faucet");
const token = randomBytes(32).toString("hex");
writeFileSync(tokensFile, JSON.stringify([{ name: "storefront", token, invoices: true }]), { mode: 0o600 });
const [gatewayPort] = JSON.parse(readFileSync(`${directory}/gateways.json`, "utf8"));
const options = ["--tokens", tokensFile, "--shop-name", name, "--wallet-url", `http://127.0.0.1:${gatewayPort}/`];
const merchant = spawn(zef, ["wallet", "serve", ...flags, ...options], { stdio: ["ignore", "pipe", "inherit"] });
merchant.on("exit", (status) => process.exit(status ?? 1));
for (const event of ["exit", "SIGINT", "SIGTERM"]) process.on(event, () => merchant.kill());
const [ready] = await once(createInterface(merchant.stdout), "line");

/** Calls the merchant API. @param {string} path @param {object} [body] */
async function api(path, body) {
  const request = { method: body ? "POST" : "GET", headers: { Authorization: `Bearer ${token}` } };
  const response = await fetch(JSON.parse(ready).url + path, { ...request, body: JSON.stringify(body) });
  const result = await response.json();
  if (!response.ok) throw Object.assign(new Error(result.detail), { status: response.status });
  return result;
}

// ---- the pages

/** @param {string} text */
const escaped = (text) => text.replace(/[&<>"]/g, (it) => `&#${it.charCodeAt(0)};`);

/** @param {string} body HTML @returns {Reply} */
const page = (body, status = 200) => ({
  status,
  html: `<!doctype html><html lang="en"><meta charset="utf-8"><title>${name}</title><link rel="icon" href="data:,">
<meta name="viewport" content="width=device-width, initial-scale=1">
<style>
  body { max-width: 32rem; margin: 3rem auto; padding: 0 1rem; background: #fbf6ee; color: #33261a; font: 1rem/1.5 system-ui }
  form { display: flex; gap: 1rem; align-items: center; margin: 0.75rem 0; padding: 1rem; background: #fff; border-radius: 0.75rem }
  button { padding: 0.6rem 1.25rem; background: #8a4516; border: 0; border-radius: 0.5rem; color: #fff; font: inherit }
  strong { flex: 1 } a { color: #8a4516 }
</style><main><h1>${name}</h1>${body}</main></html>`,
});

function catalogue() {
  const rows = products.map(
    ({ title, price }, i) => `<form method="post" action="/buy/${i}"><strong>${title}</strong>
      ${price.toLocaleString("en")} <button aria-label="Buy: ${title}">Buy</button></form>`,
  );
  return page(rows.join(""));
}

/** Creates the invoice, and sends the customer to its checkout. @param {{ title: string, price: number }} product */
async function buy({ title, price }) {
  const reference = `order-${randomBytes(6).toString("hex")}`;
  const invoice = { reference, account, amount: price, description: title, expires_in: 15 * 60 };
  const { link } = await api("/v1/invoices", { ...invoice, return_url: `${site}/orders/${reference}` });
  return { status: 303, location: link };
}

/** A customer's return proves nothing: only the invoice shows whether it is paid. @param {string} reference */
async function order(reference) {
  const { status, description, link, paid_late } = await api(`/v1/invoices/${reference}`);
  const rest = `<p>${escaped(description)}, ${reference}</p><p><a href="/">Continue shopping</a></p>`;
  if (status === "settled") return page(`<h2>Thank you. Your order is paid.</h2>${rest}`);
  if (paid_late) return page(`<h2>Your payment arrived too late. Ask us for a refund.</h2>${rest}`);
  if (!link) return page(`<h2>This order can no longer be paid</h2>${rest}`);
  const reload = "<script>setTimeout(() => location.reload(), 2000)</script>";
  return page(`<h2>Not paid yet</h2><p><a href="${escaped(link)}">Go to the checkout</a></p>${rest}${reload}`);
}

/** @param {{ method?: string, url?: string }} request @returns {Promise<Reply>} */
async function route({ method, url = "" }) {
  [url] = url.split("?");
  const product = products[Number(/^\/buy\/(\d+)$/.exec(url)?.[1])];
  const reference = /^\/orders\/(order-[0-9a-f]+)$/.exec(url)?.[1];
  if (method === "POST" && product) return buy(product);
  if (reference) return order(reference);
  return url === "/" ? catalogue() : page('<p>There is no such page. <a href="/">Go to the shop</a></p>', 404);
}

const server = createServer(async (request, response) => {
  const failure = (/** @type {any} */ error) => page(`<p>${escaped(error.message)}</p>`, error.status ?? 503);
  const { status, location, html } = await route(request).catch(failure);
  response.writeHead(status, location ? { location } : { "content-type": "text/html" }).end(html);
});
await once(server.listen(Number(process.env.PORT ?? 0), "127.0.0.1"), "listening");
const site = `http://127.0.0.1:${/** @type {{ port: number }} */ (server.address()).port}`;
console.log(`${name} is open at ${site}/`);
