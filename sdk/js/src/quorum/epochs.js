// Epochs (docs/reference/epoch-rules.md): a network changes its committee and its fees while payments continue. Newer
// committees are learnt from any validator, as a quorum of the previous committee has signed each.

const searchesMax = 8; // a faulty member can publish new URLs endlessly
const newMembersMs = 1000; // the wait for their gateways

/**
 * Whether a quorum of the newest committee has answered and knows no later one. Only then is the epoch certain: a faulty
 * validator can hide one.
 * @param {import("./gateways.js").Gateways} gateways
 */
export async function learnEpochs(gateways) {
  const { network, directory } = gateways;
  if (!directory) return askForEpochs(gateways);
  for (let searches = 0; ; ++searches) {
    const [{ epoch }, { version }] = [network, directory];
    if (await askForEpochs(gateways)) {
      if (!directory.isComplete) await directory.refresh(network.epoch > epoch ? newMembersMs : 0);
      return true;
    }
    if (directory.version === version) await directory.search();
    if (directory.version === version || searches === searchesMax) return false;
  }
}

/** @param {import("./gateways.js").Gateways} gateways */
async function askForEpochs(gateways) {
  const { network } = gateways;
  const enough = (/** @type {any[]} */ answers) => gateways.weigh(answers, (it) => it !== null) >= network.quorum;
  for (;;) {
    const known = network.epoch;
    const ask = async (/** @type {number} */ validator) => {
      const answer = await gateways.ask(validator, { AskEpochs: { from: known + 1n } });
      for (const decision of answer.KnownEpochs?.decisions ?? []) if (!(await network.learn(decision))) break;
      return answer.Refused ? null : answer; // a refusal reveals nothing about epochs
    };
    const answers = await gateways.survey(ask, { enough, grace: 0 });
    if (network.epoch === known) return enough(answers);
  }
}
