// Guards the options that default to something less safe, such as `feeMax`. JavaScript ignores a misspelt option, and with
// it the limit. Other unknown options stay ignored, because callers spread their own records into these objects.

/** @import { Signing } from "../account/client.js" */

const [flag, number] = [["boolean"], ["bigint", "number", "string"]];
/**
 * `types`: what a value meant for the option looks like. `like`: other names for it, in lower case without separators.
 * `unlike`: words that differ by one slip and mean something else.
 * @type {Record<string, { types: string[], like?: RegExp, unlike?: RegExp }>}
 */
const guarded = {
  feeMax: { types: number, like: /^(max(imum)?|limit)(fees?|cost)|^(fees?|cost)(max|limit|cap|ceiling)/ },
  dryRun: { types: ["boolean", ...number], like: /^(is)?(dry|dryrun|simulate|simulation|(check|validate)only)$/ },
  atLeast: { types: number, like: /^(min(imum)?(balance|amount|received?)?|(balance|amount)min(imum)?)$/ },
  retries: { types: [...flag, ...number], like: /^(retry|max(imum)?retr(y|ies)|retr(y|ies)(max|limit|count))$/ },
  soleSigner: { types: flag, like: /^(is)?(sole|(sole|single|only)signer)$/ },
  memo: { types: ["string"] },
  memoText: { types: ["string"] },
  reference: { types: number, like: /^paymentref(erence)?$/, unlike: /^(preference|references)$/ },
  idempotencyKey: { types: [...number, "object"], like: /^idempoten(t|ce|cy)(key|id|token)?$/ },
  burn: { types: flag },
  funding: { types: number, like: /^(funds?|initial(balance|funds|funding))$/ },
  proposeTo: { types: ["object"], like: /^propose(for)?$/ },
  wish: { types: [...flag, "string"], like: /^(abort|cancel)$/ },
  time: { types: number, like: /^(timems|timeoutms)$/ },
  timeout: { types: number, like: /^timeoutms$/ },
  tries: { types: number, like: /^(max(tries|attempts)|attempts)$/ },
  retired: { types: ["object"] },
  limit: { types: number },
  customer: { types: ["bigint"], like: /^tocustomer$/ },
};
const flags = ["dryRun", "soleSigner", "burn"];

/** Options whose effect no call has any more, with the values that asked for it. @type {Record<string, [boolean[], string]>} */
const removed = {
  tag: [[false], "every transfer has a tag, so remove the option"],
  newAccount: [[true], "open the account before paying it"],
  refund: [[true, false], "pass your key, and `to` for the account that gets the balance"],
  burn: [[true], "pay only open accounts, and transfer an account's balance instead of closing it"],
};

/** The guarded options of every call that signs. */
export const signingOptions = ["feeMax", "dryRun", "retries", "proposeTo", "soleSigner"];

/** Options that promise to pay once. A call that could pay twice refuses those that it cannot honour. */
export const onceOptions = ["reference", "idempotencyKey"];

/** Only the signing options, so that no field of a caller's record replaces a parameter. @type {(all: Signing) => Signing} */
export function signingOf({ key, save, feeMax, dryRun, retries, proposeTo, soleSigner }) {
  return { key, save, feeMax, dryRun, retries, proposeTo, soleSigner };
}

/** The options of a second request, once the first has used `fee` of their limit. @param {Signing} signing @param {bigint} fee */
export const signingAfter = (signing, fee) => ({ ...signing, feeMax: signing.feeMax && BigInt(signing.feeMax) - fee });

/**
 * Throws TypeError if an option is absent while a similar name is present, or if a value would turn a safeguard off.
 * @param {Record<string, any>} given @param {string[]} names the options that the call takes
 * @param {string[]} [unsupported] safeguards of other calls, which a caller may expect of this one too
 */
export function checkOptions(given, names, unsupported = []) {
  for (const name of ["tag", "newAccount", ...unsupported])
    if (removed[name]?.[0].includes(given[name]))
      throw new TypeError(`option '${name}: ${given[name]}' is no longer supported; ${removed[name][1]}`);
  const unknown = Object.keys(given).filter((it) => !names.includes(it) && ![undefined, null].includes(given[it]));
  const meantAs = (/** @type {string} */ name) =>
    unknown.find((it) => guarded[name]?.types.includes(typeof given[it]) && resembles(it, name));
  for (const name of names) {
    const value = given[name];
    const misspelt = value === undefined && meantAs(name);
    if (misspelt) throw new TypeError(`unknown option '${misspelt}'; did you mean '${name}'?`);
    if (flags.includes(name) && typeof value === "string" && /^(false|no|off|0)$/i.test(value))
      throw new TypeError(`option '${name}' must be true or false; the string '${value}' would count as true`);
    if (["feeMax", "atLeast"].includes(name)) checkLimit(value, name);
  }
  for (const name of unsupported) {
    const found = meantAs(name);
    let advice = name === "customer" ? "pay the customer's deposit address" : "remove it";
    if (onceOptions.includes(name)) advice = "only the option 'reference' of pay prevents a second payment";
    if (found && given[found] !== false) throw new TypeError(`option '${found}' has no effect here; ${advice}`);
  }
}

/**
 * Throws TypeError for a limit that would not hold: a BigInt is neither below nor above NaN or a text such as "1e6".
 * @param {any} value @param {string} name
 */
export function checkLimit(value, name) {
  if (value === undefined || value === null) return;
  if (value === true || value instanceof Date || !(0n < value || 0n >= value))
    throw new TypeError(`option '${name}' must be an amount, not '${value}'`);
}

/** Whether a name differs only in case, separators or one slip, or is a synonym. @param {string} given @param {string} name */
function resembles(given, name) {
  const [a, b] = [given.toLowerCase().replace(/[-_ ]/g, ""), name.toLowerCase()];
  if (a === b || guarded[name].like?.test(a)) return true;
  if (guarded[name].unlike?.test(a)) return false;
  let at = 0;
  while (a[at] === b[at]) ++at;
  if (at === 0 && b.length <= 5) return false; // another word, as "demo" is to "memo"
  const restsMatch = (/** @type {number} */ inA, /** @type {number} */ inB) => a.slice(at + inA) === b.slice(at + inB);
  const isSwapped = a[at] === b[at + 1] && a[at + 1] === b[at] && restsMatch(2, 2);
  return restsMatch(1, 1) || restsMatch(1, 0) || restsMatch(0, 1) || isSwapped;
}
