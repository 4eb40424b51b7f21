// @ts-check
// The operator's cards on the epoch: what the healer is doing, and the open proposals.

import { card, copyButton } from "../components.js";
import { make, sentence } from "../dom.js";
import { cluster, hint } from "../layout.js";
import { votesOn } from "./status.js";

/** @param {string[]} lines */
const sentences = (lines) => lines.map((it) => make("p", {}, sentence(it)));

/** @param {import("./status.js").Proposal} proposal */
function proposalCard(proposal) {
  const command = `zef epoch approve ${proposal.id}`;
  return card(
    `Proposal for epoch ${proposal.epoch}`,
    ...proposal.changes.map((it) => make("p", {}, it)),
    hint(votesOn(proposal).join(" ")),
    cluster(make("code", {}, command), copyButton(command)),
  );
}

/** @param {import("./status.js").Status} status */
export function epochCards({ epoch, healing, proposals = [] }) {
  if (epoch === undefined) return [];
  const summary = healing ? sentences(healing.summary) : [hint("This controller does not run the healer.")];
  return [card(`Epoch ${epoch}`, ...summary), ...proposals.map(proposalCard)];
}
