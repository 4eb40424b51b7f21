// Which gateways a client may contact on the word of a directory. A validator of a public network must not be able to
// point clients at their own machine or organisation.

import { nodeModule } from "../foundation/node.js";

/** @param {number[]} bytes */
function isPrivateIpv4([a, b, c]) {
  const ranges = [
    a === 100 && b >= 64 && b < 128,
    a === 169 && b === 254,
    a === 172 && b >= 16 && b < 32,
    a === 192 && (b === 168 || (b === 0 && c === 0)),
    a === 198 && (b === 18 || b === 19),
  ];
  return [0, 10, 127].includes(a) || a >= 224 || ranges.includes(true);
}

/** Whether a host is `localhost`, or a literal address that is not public. @param {string} host as URL.hostname has it */
export function isPrivateHost(host) {
  if (/^[0-9.]+$/.test(host)) return isPrivateIpv4(host.split(".").map(Number));
  if (!host.startsWith("[")) return /(^|\.)localhost\.?$/.test(host);
  const [, high, low] = /^\[(?:::ffff:|64:ff9b::)(\w+):(\w+)\]$/.exec(host) ?? [];
  if (high === undefined) return !/^\[[23]\w{3}:/.test(host); // only 2000::/3 is global
  return isPrivateIpv4([high, low].map((it) => parseInt(it, 16)).flatMap((it) => [it >> 8, it & 255]));
}

/** Whether each address of a host is private. Empty if the name does not resolve, as in a browser. @param {string} host */
async function privacyOf(host) {
  if (isPrivateHost(host) || /^[0-9.]+$|^\[/.test(host)) return [isPrivateHost(host)];
  /** @type {{ address: string, family: number }[]} */
  const found =
    (await nodeModule("node:dns/promises")
      ?.lookup(host, { all: true })
      .catch(() => [])) ?? [];
  const literal = (/** @type {string} */ address) => new URL(`http://[${address.split("%")[0]}]`).hostname;
  return found.map((it) => isPrivateHost(it.family === 6 ? literal(it.address) : it.address));
}

/** A gateway's URL without a final slash; "" if the text is none. @param {string} text */
export function gatewayUrl(text) {
  if (!/^https?:\/\/[^\s@?#\\]+$/.test(text) || !URL.canParse(text)) return "";
  return new URL(text).href.replace(/\/+$/, "");
}

export class AllowedHosts {
  /** @type {Set<string>} URLs with http, whose hosts had only public addresses */
  #resolved = new Set();

  /** @param {boolean} isPrivate @param {boolean} isPlain both describe the URL that the user named */
  constructor(isPrivate, isPlain) {
    this.isPrivate = isPrivate;
    this.isPlain = isPlain;
  }

  /** @param {string} first the URL that the user named */
  static async after(first) {
    const { hostname, origin, protocol } = new URL(first);
    const isPlain = protocol === "http:";
    // A browser counts a page without TLS as secure only if it comes from this machine.
    const isLocalPage = isPlain && globalThis.isSecureContext && globalThis.location?.origin === origin;
    const privacy = isLocalPage ? [true] : await privacyOf(hostname);
    return new AllowedHosts(privacy.length > 0 && !privacy.includes(false), isPlain);
  }

  /** With HTTPS, a name that leads to a private server fails on its certificate, before any request. @param {string} url */
  has(url) {
    if (this.isPrivate) return true;
    return url.startsWith("https:") ? !isPrivateHost(new URL(url).hostname) : this.#resolved.has(url);
  }

  /** Resolves the names that has() needs, for a public network that the user reaches without TLS. @param {string[]} urls */
  async resolve(urls) {
    if (this.isPrivate || !this.isPlain) return;
    const plain = urls.filter((it) => it.startsWith("http:"));
    const privacy = await Promise.all(plain.map((it) => privacyOf(new URL(it).hostname)));
    this.#resolved = new Set(plain.filter((_, i) => privacy[i].length > 0 && !privacy[i].includes(true)));
  }
}
