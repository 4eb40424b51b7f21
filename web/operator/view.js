// @ts-check
// The operator page: signs in with a token, which the tab keeps until it is closed, and polls the validator's status.

import { within } from "../../sdk/quorum/gateways.js";
import { card, empty, pageHead } from "../components.js";
import { cleanText, field, form, note, quietButton, siteUrl } from "../dom.js";
import { narrow, stack } from "../layout.js";
import { tabStorage } from "../storage.js";
import { Dashboard } from "./dashboard.js";

const pollMs = 1500;
const timeoutMs = 10_000;
/** Several gateways may share a host below different paths, and none may get another's token. */
const tokenKey = location.pathname === "/" ? "operator" : `operator ${location.pathname}`;

/** @param {string} token @returns {Promise<import("./status.js").Report | "denied" | "disabled" | "unavailable">} */
async function fetchReport(token) {
  if (!/^[ -~]+$/.test(token)) return "denied"; // it could not be sent in a header
  const request = { headers: { Authorization: `Bearer ${token}` }, signal: AbortSignal.timeout(timeoutMs) };
  const response = await fetch(siteUrl("v1/operator"), request).catch(() => null);
  if (response?.status === 401) return "denied";
  if (response?.status === 404) return "disabled";
  return (response?.ok && (await response.json().catch(() => null))) || "unavailable";
}

/** Names the validator behind this gateway, which may have joined in a later epoch. @param {any} client */
async function headingOf(client) {
  const response = await fetch(siteUrl("v1/network"), { signal: AbortSignal.timeout(timeoutMs) }).catch(() => null);
  const index = (await response?.json().catch(() => null))?.validator;
  await within(pollMs, client.meet());
  const name = client.network.validators[index]?.name;
  return name ? `Operator of ${name}` : "Operator";
}

/** @type {import("../page.js").View} */
export async function showOperator({ client, network }, _, stay) {
  const box = stack();
  const dashboard = new Dashboard(network, stay.signal);
  const signOut = quietButton("Sign out", () => signIn(""));
  const heading = await headingOf(client);
  const head = pageHead(heading, "This gateway’s validator.", signOut);

  const update = async () => {
    const token = tabStorage.getItem(tokenKey);
    if (token === null) return;
    const report = await fetchReport(token);
    if (stay.over || token !== tabStorage.getItem(tokenKey)) return;
    if (report === "denied") return signIn("Invalid token.");
    if (report === "disabled")
      return box.replaceChildren(head, card("", empty("gauge", "This gateway has no operator view.")));
    if (!box.contains(dashboard.element)) box.replaceChildren(head, dashboard.element);
    if (report === "unavailable") return dashboard.showOutage();
    dashboard.update(report);
    void client.meet(); // so that removed validators are known
  };
  /** @param {string} why the last token was rejected */
  function signIn(why) {
    tabStorage.removeItem(tokenKey);
    const input = field(
      "Token",
      { name: "token", type: "password", required: "" },
      "The token is kept until you close this tab.",
    );
    const credentials = form([input], "Sign in", async ({ token }) => {
      tabStorage.setItem(tokenKey, cleanText(token));
      await update();
      return [];
    });
    const title = pageHead(heading, "Load, workers, shards and costs of this gateway’s validator.");
    box.replaceChildren(narrow(title, card("", ...(why ? [note("bad", why)] : []), credentials)));
    if (why) input.querySelector("input").focus();
  }

  if (tabStorage.getItem(tokenKey) === null) signIn("");
  else await update();
  void stay.every(pollMs, update);
  return [box];
}
