// The validators' signed contacts, and the gateways that follow from them (docs/reference/epoch-rules.md, H14).

import { encode, hexOf, list, Reader, struct } from "../foundation/bcs.js";
import { Adoption, Contact, Hash, NewEpoch, SignedContacts } from "../protocol/types.js";
import { gatewayUrl } from "./allowed_hosts.js";

/** @typedef {{ validator: string, issued_ms: bigint, address: string, gateway: string }} KnownContact */

export const CommitteeDirectory = struct({ network: Hash, adoptions: list(Adoption), contacts: SignedContacts });

const isPlain = (/** @type {string} */ url) => /^[!-~]{0,300}$/.test(url);

export class Contacts {
  /** @type {Map<string, KnownContact>} by public key */
  #known = new Map();

  /** @param {import("../protocol/network.js").Network} network */
  constructor(network) {
    this.network = network;
  }

  /** The members of the newest and of the previous committee. Only they have contacts. */
  get listed() {
    const { network } = this;
    const seats = [...network.validators, ...(network.at(network.epoch - 1n)?.validators ?? [])];
    return new Set(seats.filter((it) => it.weight > 0n).map((it) => it.public_key));
  }

  /**
   * Verifies a directory, and learns its epochs and contacts.
   * @param {Uint8Array} bytes @param {boolean} takesEpochs otherwise a directory with unknown epochs is ignored
   * @returns {Promise<string>} "", or the end of a sentence that starts with "the directory"
   */
  async learn(bytes, takesEpochs) {
    const { network } = this;
    // One adoption at a time, so that a long lie costs no more than the truth before it.
    const reader = new Reader(bytes);
    /** @type {any[]} */
    let contacts;
    try {
      const id = Hash.read(reader);
      if (id !== network.id) return `belongs to network ${id}`;
      const count = reader.uleb();
      if (count > network.epoch && !takesEpochs) return "";
      for (let epoch = 1; epoch <= count; ++epoch) {
        const adoption = Adoption.read(reader);
        await network.learn(adoption);
        const known = network.decisions[epoch - 1];
        if (!known || hexOf(NewEpoch, known.what.next) !== hexOf(NewEpoch, adoption.what.next))
          return `has an epoch ${epoch} that the committee has not adopted`;
      }
      contacts = SignedContacts.read(reader);
    } catch {
      return "is malformed";
    }
    if (reader.at !== bytes.length) return "is malformed";
    const unseen = this.listed;
    for (const { contact, signature } of contacts) {
      const isNewer = () => contact.issued_ms > (this.#known.get(contact.validator)?.issued_ms ?? -1n);
      if (!isNewer() || !unseen.delete(contact.validator)) continue;
      const isSigned = await network.published(contact.validator, encode(Contact, contact), signature);
      if (!isSigned || !isPlain(contact.address) || !isPlain(contact.gateway))
        return "has a contact that its validator has not signed";
      if (isNewer()) this.#known.set(contact.validator, contact);
    }
    return "";
  }

  /**
   * A validator's gateway, or "". An address that is a URL is a gateway too, and an adopted one overrides the contact's.
   * @param {string} key
   */
  gatewayOf(key) {
    const contact = this.#known.get(key);
    if (contact?.gateway && contact.gateway !== contact.address) return gatewayUrl(contact.gateway);
    /** @type {any[]} */
    const seats = this.network.decisions.slice(-2).flatMap((it) => it.what.next.seats);
    const adopted = seats.filter((it) => it.validator.public_key === key).at(-1);
    return gatewayUrl(adopted?.address ?? contact?.address ?? "");
  }
}
