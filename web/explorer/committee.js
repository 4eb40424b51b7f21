// @ts-check
// The network page's cards about the current epoch: validators, committee and prices.

import { paymentTo, sampleRequest, zeros } from "../../sdk/protocol/rules.js";
import { withTag } from "../../sdk/protocol/tags.js";
import { avatar, badge, cardWith, claimed, hex, verified } from "../components.js";
import { facts, link, make, table } from "../dom.js";
import { feeWithTags } from "../fees.js";
import { milliseconds, number, percent } from "../format.js";
import { small, strong } from "../layout.js";
import { moneyWithUnit } from "../money.js";
import { deviation } from "./metrics.js";

/**
 * @typedef {import("./monitor.js").Member} Member
 * @typedef {ReturnType<typeof import("./metrics.js").summarise>} Summary
 */

const genesisLinksMax = 5;

/** @type {Record<string, [import("../components.js").Tone, string, import("../icons.js").IconName]>} */
const states = {
  online: ["good", "Online", "check"],
  connecting: ["", "Connecting…", "clock"],
  silent: ["bad", "No response", "alert"],
  forged: ["bad", "Invalid signature", "alert"],
  "no-gateway": ["", "No gateway", "info"],
  behind: ["warn", "Behind", "clock"],
  ahead: ["warn", "Unconfirmed count", "alert"],
};

/** @param {Member[]} members */
const totalWeight = (members) => members.reduce((sum, it) => sum + it.weight, 0n);

/** @param {Member[]} members @param {Summary} summary @param {Node} footer */
export function validatorsCard(members, summary, footer) {
  const rows = members.map(({ name, publicKey, weight, state, samples }) => {
    const last = samples.at(-1);
    const outlier = last ? deviation(last, summary) : null;
    return [
      make("span", { class: "named" }, avatar(publicKey, "server"), make("bdi", {}, name)),
      badge(...states[outlier ?? state]),
      milliseconds(last?.latency),
      outlier === "ahead" ? number(null) : number(last?.executed),
      percent(Number(weight), Number(totalWeight(members))),
      hex(publicKey),
    ];
  });
  return cardWith(
    "Validators",
    badge("accent", "Probed by this browser", "activity"),
    table(["Name", "Status", ">Latency", ">Operations", ">Weight", ">Public key"], rows, "Validators"),
    small(
      "A validator is online if it has just signed a challenge from this browser. ",
      "Each validator reports its own counts. They are not verified.",
    ),
    footer,
  );
}

/** Links to the first genesis accounts, from which all other accounts descend. @param {any} network */
export function genesisLinks({ genesis }) {
  const shown = Math.min(genesis.accounts.length, genesisLinksMax);
  const links = Array.from({ length: shown }, (_, i) => link(String(i), `Account ${i}`));
  return make("div", { class: "cluster explore" }, strong("Explore"), ...links);
}

/** @param {boolean} confirmed whether a quorum knows no later epoch */
const epochBadge = (confirmed) => (confirmed ? verified() : claimed("May be outdated"));

/** @param {any} network @param {Member[]} members @param {boolean} confirmed */
export function committeeCard(network, members, confirmed) {
  const total = number(totalWeight(members));
  return cardWith(
    "Committee",
    epochBadge(confirmed),
    facts([
      ["Epoch", make("span", { id: "epoch" }, number(network.epoch))],
      ["Quorum", `weight ${number(network.quorum)} of ${total}`],
      ["Faults tolerated", `weight ${number(network.faulty)} of ${total}`],
    ]),
  );
}

/** Fees depend on a request's size, so these are the fees of typical requests. @param {any} network @param {boolean} confirmed */
export function pricesCard(network, confirmed) {
  const fee = (/** @type {any} */ operation) =>
    moneyWithUnit(feeWithTags(network, sampleRequest(network.epoch, "0", withTag(operation))));
  const accounts = ["0", "1"].map((account) => ({ account, sequence_number: 0n }));
  return cardWith(
    "Prices",
    epochBadge(confirmed),
    facts([
      ["Payment", fee({ Transfer: { payments: [paymentTo("1", 1n)] } })],
      ["New account", fee({ OpenAccount: { new_id: "0/0", new_owner: zeros, funding: 0n } })],
      ["Swap proposal", fee({ StartInstance: { new_id: "0/0", functionality: { AtomicSwap: {} }, accounts } })],
    ]),
    small("Fixed for the epoch, with no bidding. Memos and longer IDs cost a little more."),
  );
}
