// @ts-check
// Which characters of other people's text are safe to show. Pure.

// Persian, Indic scripts and emoji need joiners and direction marks, and a regional flag needs tags. Between ASCII
// characters, these could only make two texts look alike.
const needed =
  /(?<=[^\p{ASCII}\p{Cf}])[\u200c-\u200f\u061c]{1,2}|[\u200c-\u200f\u061c](?=[^\p{ASCII}\p{Cf}])|\u{1f3f4}[\u{e0030}-\u{e007a}]{3,7}\u{e007f}/u;
// An unassigned character may be an emoji that is newer than the browser.
const hidden = /(?!\p{Extended_Pictographic})\p{C}/u;
const neededOrHidden = new RegExp(`(${needed.source})|${hidden.source}`, "gu");

/** The text without control characters, direction overrides and invisible characters that no script needs. @param {string} text */
export const withoutHidden = (text) => text.replace(neededOrHidden, "$1");
