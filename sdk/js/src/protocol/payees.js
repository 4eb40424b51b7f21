// Whom a payment is for: an account, and perhaps one customer of its owner. The customer's number travels at the start of
// the payment's memo field, exactly as in src/core/protocol/address.h:
//
//   memo field = [ff 63 75 73, the number in 8 big-endian bytes] the payer's memo
//
// No UTF-8 text contains the byte ff. Payments for different customers are unequal, so references tell them apart.

import { paymentTo } from "./rules.js";
/** @import { Payee, Payment } from "../../index.js" */

export const depositMemoBytesMax = 52;
const marker = "ff637573";
const prefixDigits = marker.length + 16;

/** "3/0/17", or "3/0/17.42" with a customer: an address without its check characters. @param {Payee} payee */
export const payeeText = ({ account, customer }) => (customer === null ? account : `${account}.${customer}`);

/** The inverse of `payeeText`, for a text that is known to be valid. @param {string} text @returns {Payee} */
export function payeeIn(text) {
  const [account, customer] = text.split(".");
  return { account, customer: customer === undefined ? null : BigInt(customer) };
}

/**
 * The payment with the payee's customer. Throws RangeError if the memo leaves no room for one, or would be read as one.
 * @param {Payee} payee @param {bigint} amount @param {string} memo hexadecimal
 */
export function paymentFor({ account, customer }, amount, memo = "") {
  if (customer !== null && memo.length > 2 * depositMemoBytesMax)
    throw new RangeError(
      `the memo has ${memo.length / 2} bytes; the limit is ${depositMemoBytesMax} for a deposit address`,
    );
  const prefix = customer === null ? "" : marker + customer.toString(16).padStart(16, "0");
  const payment = paymentTo(account, amount, prefix + memo);
  if (readPayment(payment).customer !== customer)
    throw new RangeError(
      "the memo starts with the bytes that mark a customer's number; pay a deposit address, or change the memo",
    );
  return payment;
}

/** A payment with its customer and the payer's memo apart. `account` is null for a burn. @param {Payment} payment */
export function readPayment({ recipient, amount, memo }) {
  const account = recipient.Account?.uid ?? null;
  if (account === null || memo.length < prefixDigits || !memo.toLowerCase().startsWith(marker))
    return { account, customer: null, amount, memo };
  const customer = BigInt(`0x${memo.slice(marker.length, prefixDigits)}`);
  return { account, customer, amount, memo: memo.slice(prefixDigits) };
}
