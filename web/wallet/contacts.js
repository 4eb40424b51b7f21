// @ts-check
// The address book: names that the user gave to accounts and deposit addresses. Pure. A name and a payee each occur once.

/** @typedef {{ name: string, account: string }} Contact `account` is a payee (addresses.js) */

const contactsMax = 500;
export const nameLengthMax = 40;

/** @param {string} a @param {string} b */
const isSameName = (a, b) => a.normalize("NFC").toLowerCase() === b.normalize("NFC").toLowerCase();

/** Whether a text has the form of a checked address or of a key, which no name may hide. @param {string} text */
const isRecipient = (text) => /^([0-9/]+(\.[0-9]+)?\p{Pd}[0-9a-z]{4}|key:.*)$/iu.test(text);

/** Adds a contact, or renames the one of that account. @param {Contact[]} contacts @param {Contact} contact */
export function withContact(contacts, { name, account }) {
  if (!/\p{L}/u.test(name))
    throw new RangeError("a contact’s name needs a letter, so that it cannot be mistaken for an ID");
  if (isRecipient(name)) throw new RangeError("a contact’s name cannot look like an address; choose another name");
  if ([...name].length > nameLengthMax)
    throw new RangeError(`a contact’s name can have at most ${nameLengthMax} characters`);
  const others = withoutContact(contacts, account);
  const taken = contactNamed(others, name);
  if (taken)
    throw new RangeError(`“${taken.name}” is already the name of account ${taken.account}; choose another name`);
  if (others.length >= contactsMax)
    throw new RangeError(`the wallet holds at most ${contactsMax} contacts; remove one`);
  return [...others, { name, account }].sort((a, b) => a.name.localeCompare(b.name));
}

/** @param {Contact[]} contacts @param {string} account */
export const withoutContact = (contacts, account) => contacts.filter((it) => it.account !== account);

/** @param {Contact[]} contacts @param {string} name */
export const contactNamed = (contacts, name) => contacts.find((it) => !isRecipient(name) && isSameName(it.name, name));

/** The name of an account, or "". @param {Contact[]} contacts @param {string} account */
export const nameOf = (contacts, account) => contacts.find((it) => it.account === account)?.name ?? "";
