// @ts-check
// QR codes (ISO/IEC 18004): bytes, with error correction of level M, in versions 1 to 20, which hold 666 bytes.

// For each version from 1 on.
const correctionLength = [10, 16, 26, 18, 24, 16, 18, 22, 22, 26, 30, 22, 22, 24, 24, 28, 28, 26, 26, 26];
const blockCounts = [1, 1, 1, 2, 2, 4, 4, 4, 5, 5, 5, 8, 9, 9, 10, 10, 11, 13, 14, 16];

/** @type {((x: number, y: number) => number)[]} dark and light change places where it is 0 */
const masks = [
  (x, y) => (x + y) % 2,
  (_, y) => y % 2,
  (x) => x % 3,
  (x, y) => (x + y) % 3,
  (x, y) => (Math.floor(x / 3) + Math.floor(y / 2)) % 2,
  (x, y) => ((x * y) % 2) + ((x * y) % 3),
  (x, y) => (((x * y) % 2) + ((x * y) % 3)) % 2,
  (x, y) => (((x + y) % 2) + ((x * y) % 3)) % 2,
];

/** The code of a text, row by row; true is dark. @param {string} text @returns {boolean[][]} */
export function qrOf(text) {
  const bytes = new TextEncoder().encode(text);
  const version = correctionLength.findIndex((_, i) => bytes.length + (i < 9 ? 2 : 3) <= dataLength(i + 1)) + 1;
  if (version === 0) throw new RangeError("this is too long for a QR code");
  const code = new Code(version);
  code.fill(withCorrection(version, codewords(version, bytes)));
  const all = masks.map((_, mask) => code.masked(mask));
  return all.reduce((best, it) => (penalty(it) < penalty(best) ? it : best));
}

/** @param {number} version */
const alignments = (version) => (version === 1 ? 0 : Math.floor(version / 7) + 2); // in a row
/** Codewords that there is place for. @param {number} version */
function wholeLength(version) {
  const marks = alignments(version);
  const alignment = marks === 0 ? 0 : (25 * marks - 10) * marks - 55;
  return Math.floor(((16 * version + 128) * version + 64 - alignment - (version < 7 ? 0 : 36)) / 8);
}
/** @param {number} version */
const dataLength = (version) => wholeLength(version) - correctionLength[version - 1] * blockCounts[version - 1];

/** @param {number} version @param {Uint8Array} bytes */
function codewords(version, bytes) {
  const bits = [
    4,
    ...(version < 10 ? [] : [bytes.length >> 12, (bytes.length >> 8) & 15]),
    (bytes.length >> 4) & 15,
    bytes.length & 15,
    ...Array.from(bytes).flatMap((byte) => [byte >> 4, byte & 15]),
    0,
  ]; // four at a time: mode, length, bytes, end
  const words = Array.from({ length: bits.length / 2 }, (_, i) => bits[2 * i] * 16 + bits[2 * i + 1]);
  for (let i = 0; words.length < dataLength(version); ++i) words.push(i % 2 === 0 ? 0xec : 0x11);
  return words;
}

/** In the field of 256 elements of the standard. @param {number} a @param {number} b */
function times(a, b) {
  let product = 0;
  for (let bit = 7; bit >= 0; --bit) product = (product << 1) ^ ((product >> 7) * 0x11d) ^ (((b >> bit) & 1) * a);
  return product;
}

/**
 * The blocks of the data, each with its correction (Reed and Solomon), interleaved.
 * @param {number} version @param {number[]} words
 */
function withCorrection(version, words) {
  const length = correctionLength[version - 1];
  const count = blockCounts[version - 1];
  /** @type {number[]} */
  let generator = [...Array(length - 1).fill(0), 1];
  for (let i = 0, root = 1; i < length; ++i, root = times(root, 2))
    generator = generator.map((it, j) => times(it, root) ^ (generator[j + 1] ?? 0));
  const long = words.length % count; // the last blocks have one more
  const blocks = Array.from({ length: count }, (_, i) => {
    const size = Math.floor(words.length / count);
    const first = i * size + Math.max(0, i - (count - long));
    return words.slice(first, first + size + (i >= count - long ? 1 : 0));
  });
  const corrections = blocks.map((block) =>
    block.reduce((rest, word) => {
      const factor = word ^ rest[0];
      return generator.map((it, i) => (rest[i + 1] ?? 0) ^ times(it, factor));
    }, Array(length).fill(0)),
  );
  const interleaved = (/** @type {number[][]} */ lists) =>
    lists[lists.length - 1].flatMap((_, i) => lists.filter((it) => i < it.length).map((it) => it[i]));
  return [...interleaved(blocks), ...interleaved(corrections)];
}

class Code {
  /** @param {number} version */
  constructor(version) {
    this.size = 17 + 4 * version;
    /** @type {boolean[][]} */
    this.dark = Array.from({ length: this.size }, () => Array(this.size).fill(false));
    this.fixed = this.dark.map((row) => [...row]);
    for (let i = 0; i < this.size; ++i) {
      this.set(6, i, i % 2 === 0);
      this.set(i, 6, i % 2 === 0);
    }
    const end = this.size - 4;
    for (const [x, y] of [
      [3, 3],
      [end, 3],
      [3, end],
    ])
      this.square(x, y, 4, [0, 1, 3]);
    const marks = alignments(version);
    const step = Math.ceil((4 * version + 4) / (2 * marks - 2)) * 2;
    const places = Array.from({ length: marks }, (_, i) => (i === 0 ? 6 : this.size - 7 - (marks - 1 - i) * step));
    const last = this.size - 7;
    const inCorner = (/** @type {number} */ x, /** @type {number} */ y) =>
      // of the large squares
      x + y <= 6 + last && [x, y].every((it) => it === 6 || it === last);
    for (const x of places) for (const y of places) if (!inCorner(x, y)) this.square(x, y, 2, [0, 2]);
    this.format(0);
    if (version >= 7) {
      let rest = version;
      for (let i = 0; i < 12; ++i) rest = (rest << 1) ^ ((rest >> 11) * 0x1f25);
      for (let i = 0; i < 18; ++i) {
        const [a, b, dark] = [this.size - 11 + (i % 3), Math.floor(i / 3), (((version << 12) | rest) >> i) % 2 !== 0];
        this.set(a, b, dark);
        this.set(b, a, dark);
      }
    }
  }

  /** Of a fixed pattern. @param {number} x @param {number} y @param {boolean} dark */
  set(x, y, dark) {
    if (!(y in this.dark) || !(x in this.dark)) return;
    this.dark[y][x] = dark;
    this.fixed[y][x] = true;
  }
  /**
   * @param {number} x @param {number} y @param {number} most @param {number[]} darkRings by their distance from the middle
   */
  square(x, y, most, darkRings) {
    for (let dx = -most; dx <= most; ++dx)
      for (let dy = -most; dy <= most; ++dy)
        this.set(x + dx, y + dy, darkRings.includes(Math.max(Math.abs(dx), Math.abs(dy))));
  }
  /** Which mask and correction it has, twice. @param {number} mask */
  format(mask) {
    let rest = mask;
    for (let i = 0; i < 10; ++i) rest = (rest << 1) ^ ((rest >> 9) * 0x537);
    const bits = ((mask << 10) | rest) ^ 0x5412;
    for (let i = 0; i < 15; ++i) {
      const dark = (bits >> i) % 2 !== 0;
      const beside = i < 6 ? i : i < 8 ? i + 1 : i === 8 ? 7 : 14 - i;
      if (i < 8) this.set(8, beside, dark);
      else this.set(beside, 8, dark);
      if (i < 8) this.set(this.size - 1 - i, 8, dark);
      else this.set(8, this.size - 15 + i, dark);
    }
    this.set(8, this.size - 8, true);
  }
  /** From the right, two columns at a time, up and down. @param {number[]} words */
  fill(words) {
    let i = 0;
    for (let right = this.size - 1, up = true; right > 0; right -= 2, up = !up) {
      if (right === 6) right = 5;
      for (let step = 0; step < this.size; ++step)
        for (const x of [right, right - 1]) {
          const y = up ? this.size - 1 - step : step;
          if (!this.fixed[y][x]) this.dark[y][x] = ((words[i >> 3] ?? 0) >> (7 - (i++ & 7))) % 2 !== 0;
        }
    }
  }
  /** @param {number} mask */
  masked(mask) {
    this.format(mask);
    return this.dark.map((row, y) => row.map((dark, x) => dark !== (!this.fixed[y][x] && masks[mask](x, y) === 0)));
  }
}

/** How hard it is to read: long runs, squares, what looks like a corner, more dark than light. @param {boolean[][]} code */
function penalty(code) {
  const rows = code.map((row) => row.map(Number).join(""));
  const columns = code.map((_, x) => rows.map((row) => row[x]).join(""));
  let sum = 0;
  for (const line of [...rows, ...columns]) {
    for (const [run] of line.matchAll(/0{5,}|1{5,}/g)) sum += run.length - 2;
    sum += 40 * [...line.matchAll(/(?=00001011101|10111010000)/g)].length;
  }
  for (let y = 1; y < code.length; ++y)
    for (let x = 1; x < code.length; ++x)
      if (code[y][x] === code[y - 1][x] && code[y][x] === code[y][x - 1] && code[y][x] === code[y - 1][x - 1]) sum += 3;
  const dark = code.flat().filter(Boolean).length / code.length ** 2;
  return sum + 10 * Math.floor(Math.abs(dark - 0.5) * 20);
}

/** As a picture. @param {string} text @param {string} label for those who do not see it */
export function qrPicture(text, label) {
  const code = qrOf(text);
  const make = (/** @type {string} */ name, /** @type {Record<string, string>} */ attributes) => {
    const element = document.createElementNS("http://www.w3.org/2000/svg", name);
    for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, value);
    return element;
  };
  const size = String(code.length + 8);
  const dark = code.flatMap((row, y) => row.flatMap((it, x) => (it ? `M${x + 4} ${y + 4}h1v1h-1z` : []))).join("");
  const picture = make("svg", {
    viewBox: `0 0 ${size} ${size}`,
    class: "qr",
    role: "img",
    "aria-label": label,
    "shape-rendering": "crispEdges",
  });
  picture.append(make("rect", { width: size, height: size, fill: "#fff" }), make("path", { d: dark, fill: "#000" }));
  return picture;
}
