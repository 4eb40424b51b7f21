// A network as its genesis says, and what its members sign.

import { currencyOf } from "../foundation/amounts.js";
import { decode, encode, hexOf } from "../foundation/bcs.js";
import { join, toHex, utf8, writeHex } from "../foundation/bytes.js";
import { nodeModule } from "../foundation/node.js";
import { verify } from "../foundation/verify.js";
import { AccountState, Adopt, Attempt, Genesis, LockedStanding, NewEpoch, Request, RoundVote } from "./types.js";
import { Standing, Testimony, Value } from "./types.js";

const version = utf8("zefchain/1");

const hashAtOnce = nodeModule("node:crypto")?.hash;

/** @param {Uint8Array<ArrayBuffer>} bytes @returns {Promise<Uint8Array<ArrayBuffer>>} */
export const sha256 = async (bytes) => hashOf(bytes);

/** Returns a promise only where the platform must. It copies its input first. @param {Uint8Array<ArrayBuffer>} bytes */
function hashOf(bytes) {
  if (!hashAtOnce) return crypto.subtle.digest("SHA-256", bytes).then((it) => new Uint8Array(it));
  const text = hashAtOnce("sha256", bytes, "latin1"); // quicker than a Buffer
  const hash = new Uint8Array(32);
  for (let i = 0; i < hash.length; ++i) hash[i] = text.charCodeAt(i);
  return hash;
}

/** What stands for a value in a signature. @param {Uint8Array} id the network's @param {string} domain @param {Uint8Array} value */
export const signedMessage = (id, domain, value) => join(version, id, utf8(`${domain}::`), value);

/**
 * JSON whose whole numbers stay exact: those that JavaScript's numbers do not hold become BigInt.
 * @param {string} text
 */
export function parseExactly(text) {
  const mark = "\u{f8ff}"; // of private use: stands in no file of ours
  const marked = text.replace(/^\ufeff/, "").replace(/"(?:[^"\\]|\\.)*"|(?<![0-9.])-?[0-9]{16,}(?![0-9.eE])/g, (found) =>
    found.startsWith('"') ? found : `"${mark}${found}"`,
  );
  return JSON.parse(marked, (_, value) =>
    typeof value === "string" && value.startsWith(mark) ? BigInt(value.slice(1)) : value,
  );
}

/** @typedef {import("../../index.js").Committee} Committee who votes in an epoch, and what it costs */

/** @param {any[]} members @param {any} fees @returns {Committee} */
function committeeOf(members, fees) {
  const validators = members.map((it) => ({ ...it, weight: BigInt(it.weight) }));
  const weight = validators.reduce((sum, it) => sum + it.weight, 0n);
  return { validators, fees, quorum: (2n * weight) / 3n + 1n, faulty: (weight - 1n) / 3n };
}

/** Whose committee votes for a value. @param {any} value @returns {bigint} */
export function epochOf({ kind }) {
  const [it] = /** @type {any[]} */ (Object.values(kind));
  return BigInt(it.epoch ?? it.request.epoch);
}

export class Network {
  /** @type {any[]} how each epoch after the first one was decided */
  decisions = [];
  /** @type {Map<string, Uint8Array>} by domain: how its signed messages begin */
  #prefixes = new Map();

  /** @param {any} genesis what genesis.json says @param {Uint8Array<ArrayBuffer>} id */
  constructor(genesis, id) {
    this.genesis = genesis;
    this.idBytes = id;
    this.id = toHex(id);
    this.currency = currencyOf(genesis.network_name);
    this.last = this.id; // what the next epoch has to name
    this.committees = [committeeOf(genesis.validators, genesis.fees)];
  }

  /** The newest one that is known. */
  get epoch() {
    return BigInt(this.committees.length - 1);
  }
  /** The committee of an epoch; undefined: it is not known. @param {bigint | number} epoch */
  at(epoch) {
    return this.committees[Number(epoch)];
  }
  get newest() {
    return this.committees[this.committees.length - 1];
  }
  get validators() {
    return this.newest.validators;
  }
  get quorum() {
    return this.newest.quorum;
  }
  get faulty() {
    return this.newest.faulty;
  }

  /** Whether a quorum of the newest committee has decided on this next epoch. @param {any} decision */
  async isNext({ what, votes }) {
    if (votes.some((/** @type {any} */ vote) => vote[1].size !== 1)) return false; // E2: each is a batch of one
    if (what.next.number !== this.epoch + 1n || what.next.previous !== this.last) return false;
    return this.#byQuorum("Adopt", encode(Adopt, what), votes, this.epoch);
  }

  /** Goes on to that epoch. @param {any} decision */
  async learn(decision) {
    const { next } = decision.what;
    if (!(await this.isNext(decision))) return false;
    const last = toHex(await sha256(encode(NewEpoch, next)));
    if (next.previous !== this.last) return false; // learnt meanwhile
    this.last = last;
    this.decisions.push(decision);
    this.committees.push(committeeOf(next.seats.map((/** @type {any} */ it) => it.validator), next.fees));
    return true;
  }

  /** Whoever trusts a network by its id compares it with `id` afterwards. @param {string} text of genesis.json */
  static async fromGenesis(text) {
    const genesis = parseExactly(text);
    return new Network(genesis, await sha256(encode(Genesis, genesis)));
  }

  /** The same, of the canonical bytes: those of genesis.bcs. @param {Uint8Array<ArrayBuffer>} bytes */
  static async fromBytes(bytes) {
    return new Network(decode(Genesis, bytes), await sha256(bytes));
  }

  /** @param {string} domain @param {Uint8Array} value */
  signedMessage(domain, value) {
    return join(this.#prefixOf(domain), value);
  }

  /** @param {string} domain */
  #prefixOf(domain) {
    let prefix = this.#prefixes.get(domain);
    if (!prefix) this.#prefixes.set(domain, (prefix = signedMessage(this.idBytes, domain, new Uint8Array())));
    return prefix;
  }

  /** @param {string} domain @param {Uint8Array} value */
  #leafOf(domain, value) {
    return sha256(join(leafMark, this.#prefixOf(domain), value));
  }

  /** @param {any} request @returns {Promise<string>} */
  async hashOf(request) {
    return toHex(await sha256(this.signedMessage("Request", encode(Request, request))));
  }

  /** What a group approves in the place of a request's hash (S2). @param {import("./attempts.js").Attempt} attempt */
  async hashOfAttempt(attempt) {
    return toHex(await sha256(this.signedMessage("Attempt", encode(Attempt, attempt))));
  }

  /**
   * @param {import("./keys.js").Key} key @param {any} value
   * @param {string} [domain] what the value means @param {import("../foundation/bcs.js").Type<any>} [type]
   */
  async sign(key, value, domain = "Request", type = Request) {
    const leaf = await this.#leafOf(domain, encode(type, value));
    return { signature: toHex(await key.sign(this.signedMessage("BatchRoot", leaf))), index: 0, size: 1, path: [] };
  }

  /**
   * Whether this validator signed this vote. Those without weight have none: certificates that name them are refused.
   * @param {any} value @param {number} validator @param {any} signature
   */
  async voted(value, validator, signature) {
    return this.#byMember("Value", encode(Value, value), validator, signature, epochOf(value));
  }
  /**
   * The signature of a vote, if it is this validator's vote for exactly this value; else null.
   * @param {any} vote @param {any} value @param {number} validator
   */
  async signatureOf(vote, value, validator) {
    const fits = value && vote?.validator === validator && hexOf(Value, vote.value) === hexOf(Value, value);
    return fits && (await this.voted(value, validator, vote.signature)) ? vote.signature : null;
  }
  /** Whether a quorum signed this certificate. @param {any} certificate */
  certifies({ value, votes }) {
    return this.#byQuorum("Value", encode(Value, value), votes, epochOf(value));
  }
  /**
   * A test of whether a member of an epoch signed this encoded value, which is hashed only once for all members.
   * @param {string} domain @param {Uint8Array} value @param {bigint} epoch
   * @returns {(validator: number, signature: import("./attempts.js").Signature) => Promise<boolean>}
   */
  verifierOf(domain, value, epoch) {
    const leaf = this.#leafOf(domain, value);
    return async (validator, signature) => {
      const who = this.at(epoch)?.validators[validator];
      return !!who?.weight && this.#hasSigned(who.public_key, await leaf, signature);
    };
  }
  /** Whether a quorum of its epoch signed this certificate. @param {import("./attempts.js").RoundCertificate} certificate */
  certifiesRound({ vote, votes }) {
    return this.#byQuorum("RoundVote", encode(RoundVote, vote), votes, vote.epoch);
  }
  /** Whether the signers of a valid certificate are today's validators, or a quorum of them still is. @param {any} certificate */
  speaksForItself({ value, votes }) {
    const then = this.at(epochOf(value));
    let stayed = 0n;
    for (const [place] of votes) {
      const [was, is] = [then.validators[place], this.validators[place]];
      if (was.public_key === is?.public_key && was.weight <= is.weight) stayed += was.weight;
    }
    return this.faulty <= then.faulty && stayed >= then.quorum;
  }
  /**
   * Whether this member of an epoch signed that it has executed a request.
   * @param {any} testimony @param {number} validator @param {any} signature @param {bigint} epoch
   */
  testified(testimony, validator, signature, epoch) {
    return this.#byMember("Testimony", encode(Testimony, testimony), validator, signature, epoch);
  }
  /**
   * Whether this validator signed how an account stands in an epoch that it has left.
   * @param {any} answer a SignedStanding @param {import("./attempts.js").RoundVote} [lock] the vote of its lock (P6)
   */
  stands({ standing, validator, signature }, lock) {
    const signed = lock ? encode(LockedStanding, { standing, lock }) : encode(Standing, standing);
    return this.#byMember(lock ? "LockedStanding" : "Standing", signed, validator, signature, standing.epoch);
  }
  /**
   * Whether the key in an order signed this attempt, or without one the request (P1).
   * @param {import("./attempts.js").RequestOrder} order @param {import("./attempts.js").Attempt | null} [attempt]
   */
  ordered({ request, owner, signature }, attempt) {
    const signed = attempt ? encode(Attempt, attempt) : encode(Request, request);
    return this.#byKey(attempt ? "Attempt" : "Request", signed, owner, signature);
  }
  /**
   * Whether a key signed an encoded value as a batch of one, which needs no path.
   * @param {string} publicKey @param {string} domain @param {Uint8Array} value @param {string} signature
   */
  signedBy(publicKey, domain, value, signature) {
    return this.#byKey(domain, value, publicKey, { signature, index: 0, size: 1, path: [] });
  }
  /**
   * Whether a validator's key signed this encoded contact (H14).
   * @param {string} publicKey @param {Uint8Array} contact @param {import("./attempts.js").Signature} signature
   */
  published(publicKey, contact, signature) {
    return this.#byKey("Contact", contact, publicKey, signature);
  }
  /** Whether this member of a committee signed this state. @param {any} answer a SignedAccountState */
  async stated({ state, validator, signature }, committee = this.newest) {
    const who = committee.validators[validator];
    return who !== undefined && this.#byKey("AccountState", encode(AccountState, state), who.public_key, signature);
  }

  /** @param {string} domain @param {Uint8Array} value @param {[number, any][]} votes @param {bigint} epoch */
  async #byQuorum(domain, value, votes, epoch) {
    let weight = 0n;
    let before = -1;
    const verifier = this.verifierOf(domain, value, epoch);
    for (const [validator, signature] of votes) {
      if (validator <= before || !(await verifier(validator, signature))) return false;
      weight += this.at(epoch).validators[validator].weight;
      before = validator;
    }
    return weight > 0n && weight >= this.at(epoch).quorum;
  }
  /**
   * @param {string} domain @param {Uint8Array} value @param {number} validator @param {any} signature @param {bigint} epoch
   */
  #byMember(domain, value, validator, signature, epoch) {
    return this.verifierOf(domain, value, epoch)(validator, signature);
  }
  /** @param {string} domain @param {Uint8Array} value @param {string} publicKey @param {any} signature */
  async #byKey(domain, value, publicKey, signature) {
    return this.#hasSigned(publicKey, await this.#leafOf(domain, value), signature);
  }
  /** @param {string} publicKey @param {Uint8Array} leaf @param {any} signature */
  async #hasSigned(publicKey, leaf, signature) {
    const root = await rootOf(leaf, signature);
    if (root === null) return false;
    return verify(publicKey, this.signedMessage("BatchRoot", root), signature.signature);
  }
}

const leafMark = Uint8Array.of(0);
/** The input of an inner node's hash. One buffer serves all calls. */
const node = Uint8Array.of(1, ...new Uint8Array(64));

/**
 * The root of the Merkle tree (RFC 9162) in which a leaf has this place; null: no tree has such a path.
 * @param {Uint8Array} leaf @param {{ index: number, size: number, path: string[] }} place
 */
export async function rootOf(leaf, { index, size, path }) {
  if (size > 65536 || index >= size) return null;
  let root = leaf;
  let i = index;
  let last = size - 1;
  for (const hash of path) {
    if (last === 0) return null;
    const isRight = i % 2 === 1 || i === last;
    node.set(root, isRight ? 33 : 1);
    writeHex(hash, 32, node, isRight ? 1 : 33);
    const parent = hashOf(node);
    root = parent instanceof Uint8Array ? parent : await parent;
    if (isRight) for (; i % 2 === 0 && i > 0; i /= 2) last = Math.floor(last / 2);
    i = Math.floor(i / 2);
    last = Math.floor(last / 2);
  }
  return last === 0 ? root : null;
}
