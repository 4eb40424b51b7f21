// Epochs (docs/reference/epoch-rules.md): a network changes its committee and its fees while payments continue. A quorum
// of the previous committee has signed each. Retired keys can sign a rival, so the validators' lists are compared (H14).

import { hexOf } from "../foundation/bcs.js";
import { NewEpoch } from "../protocol/types.js";

const searchesMax = 8; // a faulty member can publish new URLs endlessly
const newMembersMs = 1000; // the wait for their gateways

/**
 * Whether a quorum of the newest committee has answered and knows no later one. Only then is the epoch certain: a faulty
 * validator can hide one.
 * @param {import("./gateways.js").Gateways} gateways
 */
export async function learnEpochs(gateways) {
  const { network, directory } = gateways;
  if (!directory) return (await askForEpochs(gateways)) === "confirmed";
  for (let searches = 0; ; ++searches) {
    const [{ epoch }, { version }] = [network, directory];
    const outcome = await askForEpochs(gateways);
    if (outcome === "undecided") return false;
    if (outcome === "confirmed") {
      if (!directory.isComplete) await directory.refresh(network.epoch > epoch ? newMembersMs : 0);
      return true;
    }
    if (directory.version === version) await directory.search();
    if (directory.version === version || searches === searchesMax) return false;
  }
}

/**
 * The decisions at this position that more than f of the weight names, or on which all lists agree.
 * @param {import("./gateways.js").Gateways} asked @param {(any[] | null)[]} lists by validator @param {number} at
 */
function chosen(asked, lists, at) {
  const names = lists.map((it) => (it?.[at] ? hexOf(NewEpoch, it[at].what.next) : ""));
  const isChosen = (/** @type {string} */ name) =>
    asked.weigh(names, (it) => it === name) > asked.committee.faulty ||
    lists.every((it, validator) => !it?.length || names[validator] === name);
  return names.flatMap((name, validator) => (name && isChosen(name) ? [lists[validator]?.[at]] : []));
}

/**
 * "undecided": valid rivals were named for the next epoch, and none has enough weight.
 * @param {import("./gateways.js").Gateways} gateways @returns {Promise<"confirmed" | "undecided" | "no quorum">}
 */
async function askForEpochs(gateways) {
  const { network } = gateways;
  for (;;) {
    const known = network.epoch;
    const asked = gateways.in(known);
    const ask = async (/** @type {number} */ validator) => {
      const answer = await gateways.ask(validator, { AskEpochs: { from: known + 1n } });
      if (answer.Refused) return null; // a refusal reveals nothing about epochs
      const decisions = /** @type {any[]} */ (answer.KnownEpochs?.decisions ?? []);
      return decisions.length > 0 && (await network.isNext(decisions[0])) ? decisions : [];
    };
    const isUndecided = (/** @type {(any[] | null)[]} */ lists) =>
      lists.some((it) => it?.length) && chosen(asked, lists, 0).length === 0;
    const enough = (/** @type {(any[] | null)[]} */ lists) =>
      asked.weigh(lists, (it) => it !== null) >= asked.committee.quorum && !isUndecided(lists);
    const lists = await gateways.survey(ask, { enough, grace: gateways.timeout });
    for (let at = 0; network.epoch >= known + BigInt(at); ++at)
      for (const decision of chosen(asked, lists, at)) await network.learn(decision);
    if (network.epoch === known) return enough(lists) ? "confirmed" : isUndecided(lists) ? "undecided" : "no quorum";
  }
}
