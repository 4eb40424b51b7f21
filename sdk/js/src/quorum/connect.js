// The first contact of a client that has only a URL and an ID (docs/reference/epoch-rules.md, H14).

import { Unavailable } from "../foundation/errors.js";
import { sleep } from "./gateways.js";

const contactsMsMax = 10_000; // validators that have just started are still exchanging their contacts
const contactsPauseMs = 300;

/** Reads directories until a quorum has gateways. @param {import("../connection/directory.js").Directory} directory */
export async function locateQuorum(directory, waitMs = contactsMsMax) {
  for (const deadline = performance.now() + waitMs; ; await sleep(contactsPauseMs)) {
    await directory.readFirst();
    if (directory.hasQuorum) return;
    if (performance.now() < deadline) continue;
    const missing = directory.network.validators.filter((it, seat) => it.weight > 0n && !directory.gateways[seat]);
    throw new Unavailable(
      `the directory lists too few validators for a quorum: it has no usable gateway of ` +
        `${missing.map((it) => it.name).join(", ")}; try again, or use another validator's gateway`,
    );
  }
}

/**
 * Resolves once a quorum of the newest committee has signed a fresh state. Lists of epochs are unsigned, so without that,
 * any server at the members' URLs would count.
 * @param {import("./reader.js").Reader} reader @param {import("../connection/directory.js").Directory} directory
 */
export async function confirmCommittee(reader, directory) {
  await locateQuorum(directory);
  const knowsNewest = await reader.meet(true);
  await directory.checkEpoch();
  const states = knowsNewest ? await reader.states("0") : []; // every genesis has this account
  if (reader.weigh(states, Boolean) < reader.network.quorum)
    throw new Unavailable(
      "no quorum of the validators in the directory responds; try again, or use another validator's gateway",
    );
}
