// @ts-check
// The part of the checkout that pays from elsewhere: the link as a QR code, and the command for a terminal.

import { card, copyButton } from "../components.js";
import { make, more } from "../dom.js";
import { cluster, hint } from "../layout.js";
import { qrPicture } from "../wallet/qr.js";
import { payCommand } from "./command.js";

const qrLengthMax = 2300; // the capacity of a QR code

/** @param {import("./view.js").Invoice} invoice @param {bigint | null} due */
export function otherDevices(invoice, due) {
  const command = payCommand({ ...invoice, amount: due });
  const url = linkFor(invoice, due);
  const terminal = more(
    "Pay in a terminal",
    make("code", { class: "key", id: "command" }, command),
    cluster(copyButton(command, "Copy command")),
  );
  return card(
    "Pay from another device",
    url.length <= qrLengthMax ? qrPicture(url, "This payment link") : "",
    hint("Scan the code, or paste the link into “Send” in your own wallet."),
    cluster(copyButton(url, "Copy link")),
    command && terminal,
  );
}

/** The link to the rest, as the shop would write it now. @param {import("./view.js").Invoice} invoice @param {bigint | null} due */
function linkFor({ amount, paidBefore }, due) {
  if (amount === null || due === null || due === amount) return location.href;
  const [site, ...fragment] = location.href.split("#");
  const others = fragment
    .join("#")
    .split("&")
    .filter((it) => !/^(amount|paid)=/.test(it));
  return `${site}#${[...others, `amount=${due}`, `paid=${paidBefore + amount - due}`].join("&")}`;
}
