// @ts-check
// QR codes as SVG pictures. The build adds qrcode.js, Debian's copy of the library qrcode-generator.
// @ts-expect-error: the file exists only in the program
import qrcode from "../qrcode.js";
import { copyButton } from "../components.js";
import { make } from "../dom.js";
import { svg } from "../icons.js";

/** The modules of the code, row by row; true is dark. @param {string} text @returns {boolean[][]} */
function qrOf(text) {
  qrcode.stringToBytes = qrcode.stringToBytesFuncs["UTF-8"];
  const code = qrcode(0, "M"); // the smallest version that fits, with medium error correction
  code.addData(text);
  code.make();
  const indices = [...Array(code.getModuleCount()).keys()];
  return indices.map((y) => indices.map((x) => code.isDark(y, x)));
}

/**
 * A link as a QR code, as text, and with a button that copies it.
 * @param {string} url @param {string} label @param {boolean} [isSecret] then a click must not put it into the history
 */
export const shareable = (url, label, isSecret = false) => [
  qrPicture(url, label),
  make("p", { class: "url" }, isSecret ? make("code", {}, url) : make("a", { href: url }, url)),
  copyButton(url, "Copy link"),
];

/** @param {string} text @param {string} label the accessible name */
export function qrPicture(text, label) {
  const code = qrOf(text);
  const size = String(code.length + 8);
  const dark = code.flatMap((row, y) => row.flatMap((it, x) => (it ? `M${x + 4} ${y + 4}h1v1h-1z` : []))).join("");
  const picture = svg("svg", {
    viewBox: `0 0 ${size} ${size}`,
    class: "qr",
    role: "img",
    "aria-label": label,
    "shape-rendering": "crispEdges",
  });
  picture.append(svg("rect", { width: size, height: size, fill: "#fff" }), svg("path", { d: dark, fill: "#000" }));
  return picture;
}
