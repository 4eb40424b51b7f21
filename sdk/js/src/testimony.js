// @ts-check
// Certificates by validators that have left (docs/epochs.md, E11): anybody may have those keys by now, so today's validators
// are asked whether they have executed the request.

import { requestsIn } from "./proofs.js";

/** @typedef {import("./gateways.js").Gateways} Gateways */

/**
 * That more than f of the newest committee have executed the last request of a proof; null: they do not say so.
 * @param {Gateways} gateways @param {any} proof
 */
export async function testimonies(gateways, proof) {
  const { network } = gateways;
  const { epoch } = network;
  const last = requestsIn(proof).at(-1);
  if (!last) return null;
  const place = { account: proof.account, sequence_number: last.sequence_number };
  const testimony = { ...place, request: await network.hashOf(last) };
  const enough = (/** @type {any[]} */ said) => gateways.weigh(said, (it) => it !== null) > network.faulty;
  const said = await gateways.survey(
    async (validator) => {
      const signature = (await gateways.ask(validator, { AskTestimony: place })).SignedTestimony?.signature;
      return signature && (await network.testified(testimony, validator, signature, epoch)) ? signature : null;
    },
    { enough },
  );
  return enough(said) ? { epoch, signatures: said.flatMap((it, validator) => (it ? [[validator, it]] : [])) } : null;
}
