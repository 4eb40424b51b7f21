// @ts-check
// Live time series, drawn by Chart.js. The build adds the library as chartjs.js; it is loaded when a chart is first shown.

import { make } from "./dom.js";
import { hint } from "./layout.js";

/**
 * `colour`: a CSS token. `steps`: a count, drawn in steps against its own axis on the right.
 * @typedef {{ label: string, colour: string, steps?: boolean }} Series
 * @typedef {{ at: number, values: (number | null)[] }} Point `at` in milliseconds; one value per series
 */

const windowMsMin = 10_000;
const windowMsMax = 300_000;
/** Points further apart are not joined: the tab was hidden, or the data was unavailable. */
const gapMs = 15_000;

export class LiveChart {
  /** @type {any} */
  #chart = null;

  /**
   * @param {string} label describes the chart to screen readers
   * @param {Series[]} series
   * @param {Point[]} points the history, which add() extends and which may outlive the chart
   * @param {AbortSignal} signal ends the chart
   */
  constructor(label, series, points, signal) {
    this.series = series;
    this.points = points;
    const canvas = make("canvas", { role: "img", "aria-label": label });
    const keys = series.map((it) => make("span", {}, swatch(it.colour), it.label));
    const legend = series.length > 1 ? [make("figcaption", { class: "legend" }, ...keys)] : [];
    this.element = make("figure", {}, make("div", { class: "chart" }, canvas), ...legend);
    this.#load(canvas, signal).catch(() => canvas.replaceWith(hint("The chart did not load.")));
  }

  /** @param {(number | null)[]} values */
  add(values) {
    const at = Date.now();
    this.points.push({ at, values });
    while (this.points[0].at < at - windowMsMax) this.points.shift();
    this.#draw();
  }

  /** @param {HTMLCanvasElement} canvas @param {AbortSignal} signal */
  async #load(canvas, signal) {
    // @ts-expect-error: the file exists only in the program
    const { default: Chart } = await import("./chartjs.js");
    if (signal.aborted) return;
    Chart.defaults.font.family = getComputedStyle(document.body).fontFamily;
    this.#chart = new Chart(canvas, { type: "line", data: { datasets: [] }, options: this.#options(windowMsMin) });
    signal.addEventListener("abort", () => {
      this.#chart.destroy();
      this.#chart = null;
    });
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => this.#draw(), { signal });
    this.#draw();
  }

  #draw() {
    if (!this.#chart) return;
    const now = this.points.at(-1)?.at ?? 0;
    this.#chart.data.datasets = this.series.map(({ label, colour, steps = false }, i) => ({
      label,
      data: this.points.map(({ at, values }) => ({ x: (at - now) / 1000, y: values[i] })),
      yAxisID: steps ? "count" : "y",
      stepped: steps,
      fill: i === 0,
      clip: 4,
      pointRadius: this.points.map((it) => (it.at === now ? 3 : 0)),
      pointBackgroundColor: token(colour),
      borderColor: token(colour),
      backgroundColor: `${token(colour)}22`,
      spanGaps: gapMs / 1000,
    }));
    this.#chart.options = this.#options(Math.max(windowMsMin, now - (this.points[0]?.at ?? now)));
    this.#chart.update();
  }

  /** @param {number} windowMs */
  #options(windowMs) {
    const ticks = { color: token("--soft"), font: { size: 11 }, maxTicksLimit: 5 };
    const grid = { color: token("--line"), drawBorder: false, tickLength: 0 };
    const noGrid = { ...grid, display: false };
    const vertical = { beginAtZero: true, grace: "10%", ticks: { ...ticks, padding: 8 } };
    const count = {
      ...vertical,
      position: "right",
      grid: noGrid,
      grace: 1,
      ticks: { ...vertical.ticks, precision: 0 },
    };
    return {
      animation: false,
      maintainAspectRatio: false,
      locale: "en",
      interaction: { mode: "index", intersect: false },
      elements: { line: { borderWidth: 2, cubicInterpolationMode: "monotone" } },
      plugins: {
        legend: { display: false },
        tooltip: { callbacks: { title: (/** @type {any[]} */ [item]) => ago(item.parsed.x) } },
      },
      scales: {
        x: {
          type: "linear",
          min: -windowMs / 1000,
          max: 0,
          grid: noGrid,
          ticks: { ...ticks, padding: 6, maxRotation: 0, includeBounds: false, callback: ago },
        },
        y: { ...vertical, grid },
        ...(this.series.some((it) => it.steps) ? { count } : {}),
      },
    };
  }
}

/** @param {string} name */
const token = (name) => getComputedStyle(document.documentElement).getPropertyValue(name).trim();
/** @param {number} seconds at most 0 */
const ago = (seconds) => (seconds > -0.5 ? "now" : `${Math.round(-seconds)} s ago`);

/** A coloured square for a legend. @param {string} colour a CSS token */
export function swatch(colour) {
  const square = make("span", { class: "swatch" });
  square.style.background = `var(${colour})`;
  return square;
}
