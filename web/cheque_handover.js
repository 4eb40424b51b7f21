// @ts-check
// A cheque link contains a secret key, which must not stay in the address bar or in the browser's history. The tab keeps
// the link in its session storage, so that it survives a reload, and shows the route `#claim=UID` in its place.

import { tabStorage } from "./storage.js";

const storageKey = (/** @type {string} */ name) => `cheque ${name}`;
const keptLengthMax = 70_000; // more than the SDK accepts

/** Whether a text may contain a cheque's key, even if it is damaged, wrapped or encoded. @param {string} text */
export const isChequeLink = (text) =>
  !/^([^#\s]*#)?pay=\S*$/.test(text.trim()) && /(cheque|key)(=|%(25)*3d|-3d)/i.test(text.replace(/[\s>\\]/g, ""));

/** Keeps a link for this tab, and returns the route that shows it. @param {string} link */
export function keepLink(link) {
  const text = link.slice(0, keptLengthMax).replace(/^#/, "");
  const name = /cheque=([0-9/]*)/.exec(text.replace(/%2f/gi, "/"))?.[1] ?? "";
  tabStorage.setItem(storageKey(name), text);
  return `claim=${name}`;
}

/** The link behind `#claim=NAME`, or null. @param {string} name */
export const keptLink = (name) => tabStorage.getItem(storageKey(name));

/** Replaces a cheque link in the address bar. */
export function hideLink() {
  if (isChequeLink(location.hash)) history.replaceState(null, "", `#${keepLink(location.hash)}`);
}
