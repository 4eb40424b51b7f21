// @ts-check
// Setting up a wallet in this browser, from a new recovery phrase or an existing one.

import { newPhrase } from "../../sdk/index.js";
import { card, pageHead } from "../components.js";
import { cleanText, field, form, make, more, note, text } from "../dom.js";
import { icon } from "../icons.js";
import { cards, hint, narrow, stack, strong } from "../layout.js";
import { readSecret } from "./keyring.js";
import { newPasswordFields, newPasswordOf, phraseField, secretInput } from "./parts.js";
import { startSession } from "./session.js";
import { Wallet } from "./wallet.js";

const phraseHelp =
  "12 to 24 words, or one key as 64 hexadecimal digits. This site’s host can read what you type: enter it only on a " +
  "site that you trust, and never after following a link.";

/** @param {import("../page.js").App} app @param {string} why a wallet is needed, or "" */
export function showBeginning(app, why) {
  const box = stack();
  const fresh = form([], "Create a wallet", async () => {
    box.replaceChildren(narrow(await newWalletCard(app)));
    return [];
  });
  const fields = [phraseField(phraseHelp), ...newPasswordFields("Password")];
  const existing = form(fields, "Use it here", (values) => createWallet(app, values.secret, values, false));
  const welcome = card("New wallet", promises(), fresh);
  welcome.classList.add("banner");
  // A link must not lead to a request for the phrase.
  box.append(
    why ? narrow(welcome, more("Use an existing wallet", existing)) : cards(welcome, card("Existing wallet", existing)),
  );
  return [
    pageHead("Wallet", "Send, receive and swap, with keys that stay in this browser."),
    ...(why ? [note("", why)] : []),
    box,
  ];
}

/** @param {import("../page.js").App} app @param {string} input @param {Record<string, string>} values @param {boolean} isNew */
async function createWallet(app, input, values, isNew) {
  const password = newPasswordOf(values);
  await startSession(app, await Wallet.create(app.client, await readSecret(input), { password, isNew }));
  return "";
}

/** Creates a wallet once the user has saved its phrase, and then shows the view again. @param {import("../page.js").App} app */
export const newWalletCard = (app) =>
  phraseCard(newPasswordFields("Password"), (phrase, values) => createWallet(app, phrase, values, true));

/** On loopback, a wallet whose phrase stays in the browser until the user has written it down. @param {import("../page.js").App} app */
export async function createUnseenWallet(app) {
  const secret = await readSecret(await newPhrase());
  const wallet = await Wallet.create(app.client, secret, { password: "", isNew: true, keepsPhrase: true });
  await startSession(app, wallet);
  return wallet;
}

function promises() {
  /** @type {[import("../icons.js").IconName, string, string][]} */
  const all = [
    [
      "bolt",
      "Final at once",
      "A payment is final when the validators have signed it. There are no blocks to wait for.",
    ],
    ["shield", "Verified here", "This browser checks the signatures behind every balance and payment."],
    ["key", "Yours alone", "Twelve words restore all your accounts. Anyone who has them can spend your funds."],
  ];
  const items = all.map(([name, heading, words]) =>
    make("li", {}, icon(name), make("div", {}, strong(heading), text(words))),
  );
  return make("ul", { class: "promises" }, ...items);
}

/**
 * Shows a new phrase, and continues once the user has typed one of its words.
 * @param {Node[]} fields further fields of the form
 * @param {(phrase: string, values: Record<string, string>) => Promise<import("../dom.js").Outcome>} use
 * @param {string} [unseen] a phrase that is in use already
 */
export async function phraseCard(fields, use, unseen) {
  const phrase = unseen ?? (await newPhrase());
  const words = phrase.split(" ");
  const asked = crypto.getRandomValues(new Uint32Array(1))[0] % words.length;
  const question = field(`Word ${asked + 1} of your phrase`, { name: "word", ...secretInput });
  return card(
    "Write down these words in order",
    hint("They are your only backup, and will not be shown again."),
    make("ol", { class: "phrase", id: "words", translate: "no" }, ...words.map((word) => make("li", {}, word))),
    note("warn", "Anyone with these words can spend your funds."),
    form([question, ...fields], "Continue", async (values) => {
      if (cleanText(values.word).toLowerCase() !== words[asked])
        throw new RangeError(`word ${asked + 1} does not match; check what you wrote down`);
      return use(phrase, values);
    }),
  );
}
