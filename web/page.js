// @ts-check
// The shell: connects to the network, then shows the view that the URL's fragment names.

import { Directory, pinnedIdOf } from "../sdk/connection/directory.js";
import { locateQuorum } from "../sdk/quorum/connect.js";
import { sleep, within } from "../sdk/quorum/gateways.js";
import { Client, Network, Unavailable } from "../sdk/index.js";
import { hideLink } from "./cheque_handover.js";
import { make, note, place, sentence, siteUrl, slowMs } from "./dom.js";
import { enableSearch, lookUp } from "./explorer/search.js";
import { keepFocus } from "./focus.js";
import { icon } from "./icons.js";
import { useCurrencyOf } from "./money.js";
import { showOperator } from "./operator/view.js";
import { siteStorage } from "./storage.js";
import { startWallet, walletViews } from "./wallet_routes.js";

/**
 * What all views share. `faucet` is the URL of a test network's faucet, or "".
 * @typedef {{ network: any, client: any, faucet: string, wallet: import("./wallet/wallet.js").Wallet | null }} App
 * @typedef {(app: App, params: URLSearchParams, stay: Stay) => Promise<Node[]>} View
 */

const startTimeoutMs = 30_000;
const locateMsMax = 3000;
const retryMs = 2000;
const clientOptions = { timeout: 8000, tries: 3 };

/** The lifetime of a view: its timers and streams end with it. */
export class Stay {
  #ended = new AbortController();
  signal = this.#ended.signal;
  get over() {
    return this.signal.aborted;
  }
  /** Repeats `work` after each pause of `ms`, while the tab is visible. @param {number} ms @param {() => Promise<any>} work */
  async every(ms, work) {
    while (!this.over) {
      await sleep(ms);
      if (!this.over && document.visibilityState === "visible") await work().catch(() => {});
    }
  }
  end() {
    this.#ended.abort();
  }
}

/** The view for a fragment's first word, and the navigation link that it belongs to. @param {string} name @returns {[View, string]} */
function route(name) {
  if (name === "operator") return [showOperator, "#operator"];
  if (Object.hasOwn(walletViews, name)) return [walletViews[name], name.startsWith("swap") ? "#swaps" : "#wallet"];
  return [lookUp, "#"];
}

let current = new Stay();
let shownFragment = location.hash;

/** @param {App} app @param {boolean} [isRetry] the error of the last try stays meanwhile */
async function show(app, isRetry = false) {
  current.end();
  const stay = (current = new Stay());
  const params = new URLSearchParams(location.hash.slice(1));
  const [view, section] = route([...params.keys()][0] ?? "");
  for (const link of document.querySelectorAll(".bar nav a"))
    link.setAttribute("aria-current", link.getAttribute("href") === section ? "page" : "false");
  const main = place("main");
  main.setAttribute("aria-busy", String(!isRetry));
  const showWait = () =>
    !isRetry && !stay.over && main.replaceChildren(make("p", { class: "waiting" }, "Waiting for the validators…"));
  const timer = setTimeout(showWait, slowMs);
  const parts = await view(app, params, stay).catch((/** @type {Error} */ error) => {
    if (!(error instanceof Unavailable)) return [note("bad", sentence(error.message))];
    void stay.every(retryMs, () => show(app, true));
    return [note("bad", "No quorum confirmed this data. ", sentence(error.message), " The page keeps trying.")];
  });
  clearTimeout(timer);
  if (stay.over) return; // the user has gone to another view
  main.replaceChildren(...parts);
  if (location.hash !== shownFragment) scrollTo(0, 0);
  shownFragment = location.hash;
  document.title = [main.querySelector("h2")?.textContent, "Zefchain"].filter((it) => it).join(" – ");
  main.setAttribute("aria-busy", "false");
}

/** @param {string} path */
async function download(path) {
  const response = await fetch(siteUrl(path), { signal: AbortSignal.timeout(startTimeoutMs) });
  if (!response.ok) throw new Error(`${response.url} returned HTTP status ${response.status}`);
  return response;
}

/** Names the network in the footer, and warns if this URL served another one before. @param {any} network */
function identify(network) {
  const key = location.pathname === "/" ? "network" : `network ${location.pathname}`;
  const known = siteStorage.getItem(key);
  siteStorage.setItem(key, network.id);
  const id = make("span", { class: "network-id" }, `, network ${pinnedIdOf(network)}`);
  place("network").replaceChildren(network.genesis.network_name, id);
  if (known !== null && known !== network.id)
    place("network").append(
      make("strong", { class: "bad" }, " – Warning: the network has changed since your last visit"),
    );
}

/**
 * The page also starts without a quorum, which the network and operator views then show. The client keeps looking.
 * @param {string} id @param {string[]} gateways the operator's fixed list, if any
 */
async function connect(id, gateways) {
  if (gateways.length > 0) {
    const genesis = new Uint8Array(await (await download("v1/genesis")).arrayBuffer());
    return new Client(await Network.fromBytes(genesis), gateways, clientOptions);
  }
  const directory = await Directory.open(siteUrl("."), id, startTimeoutMs);
  const located = locateQuorum(directory).catch((error) => {
    if (!(error instanceof Unavailable)) throw error;
  });
  await within(locateMsMax, located);
  return new Client(directory.network, directory, clientOptions);
}

async function start() {
  hideLink();
  addEventListener("hashchange", hideLink);
  for (const element of document.querySelectorAll("[data-icon]"))
    element.prepend(icon(/** @type {any} */ (element.getAttribute("data-icon"))));
  enableSearch();
  keepFocus();
  if (!globalThis.crypto?.subtle) throw new Error("browsers verify signatures only over HTTPS or on localhost");
  const basePoint = new Uint8Array(32).fill(0x66).fill(0x58, 0, 1); // WebKitGTK now and then fails to generate a key
  await crypto.subtle.importKey("raw", basePoint, "Ed25519", false, ["verify"]).catch(() => {
    throw new Error("this browser does not support Ed25519 signatures; please update it");
  });
  const { network: id, gateways, faucet = "", operator = false } = await (await download("page/gateways.json")).json();
  const client = await connect(id, gateways);
  const { network } = client;
  useCurrencyOf(network);
  identify(network);
  document.querySelector("nav a[href='#operator']")?.toggleAttribute("hidden", !operator);

  /** @type {App} */
  const app = { network, client, faucet, wallet: null };
  await startWallet(app);
  addEventListener("hashchange", () => show(app));
  await show(app);
}

start().catch((/** @type {Error} */ { message }) => {
  place("main").replaceChildren(note("bad", `The web UI could not start: ${message}.`));
  place("main").setAttribute("aria-busy", "false");
});
