// @ts-check
// The part of the checkout that pays from elsewhere: the link as a QR code, and the command for a terminal.

import { card, copyButton } from "../components.js";
import { make, more } from "../dom.js";
import { cluster, hint } from "../layout.js";
import { qrPicture } from "../wallet/qr.js";
import { payCommand } from "./command.js";

const qrLengthMax = 2300; // the capacity of a QR code

/** @param {import("./view.js").Invoice} invoice */
export function otherDevices(invoice) {
  const command = payCommand(invoice);
  const terminal = more(
    "Pay in a terminal",
    make("code", { class: "key", id: "command" }, command),
    cluster(copyButton(command, "Copy command")),
  );
  return card(
    "Pay from another device",
    location.href.length <= qrLengthMax ? qrPicture(location.href, "This payment link") : "",
    hint("Scan the code, or paste the link into “Send” in your own wallet."),
    cluster(copyButton(location.href, "Copy link")),
    command && terminal,
    invoice.link.isInvoice && invoice.memo ? make("p", { class: "waiting" }, "Waiting for the payment") : "",
  );
}
