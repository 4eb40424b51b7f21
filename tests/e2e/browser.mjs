// What the browser tests share: one Chromium, pages that report errors, and the accessibility and layout checks.
//
//   PICTURES=DIRECTORY   inspect() writes screenshots there, at 375 and 1,280 pixels, light and dark
//   WEB_FROM_SOURCE=1    scripts and styles come from the checkout, so that a change needs no build
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";

export const source = fileURLToPath(new URL("../..", import.meta.url));
export const fromNpm = createRequire(`${source}/tests/stores/package.json`);

const timeoutMs = 60_000;
const phone = { width: 375, height: 800 };
const desktop = { width: 1280, height: 800 };

const disabledFeatures = [
  // Even when headless, Chromium renders its address bar's pop-ups for each window, at about one CPU-second each time.
  ...["WebUIOmniboxPopup", "WebUIOmniboxAimPopup", "WebUIOmniboxFullPopup", "PreloadTopChromeWebUI", "InitialWebUI"],
  "SpareRendererForSitePerProcess",
  // This list replaces Playwright's own, from which it needs these.
  ...["AvoidUnnecessaryBeforeUnloadCheckSync", "DeferRendererTasksAfterInput", "DestroyProfileOnBrowserClose"],
  ...["AutoExpandDetailsElement", "HttpsUpgrades", "LensOverlay", "MediaRouter", "PaintHolding", "Translate"],
  ...["CertificateTransparencyComponentUpdater", "DialMediaRouteProvider", "GlobalMediaControls"],
];

/**
 * Starts Chromium. Pages may load only URLs that begin with one of `allowedUrls`. One whose host ends in ".test" stands
 * for a public HTTPS site: it leads to this machine, and is a secure context.
 */
export async function openBrowser(allowedUrls) {
  const publicSite = allowedUrls.find((it) => /^http:\/\/[a-z]+\.test:/.test(it));
  const asPublic = publicSite
    ? ["--host-resolver-rules=MAP *.test 127.0.0.1", `--unsafely-treat-insecure-origin-as-secure=${publicSite}`]
    : [];
  const browser = await fromNpm("playwright-core").chromium.launch({
    executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
    args: ["--disable-gpu", `--disable-features=${disabledFeatures.join()}`, ...asPublic],
  });
  const errors = [];
  const watch = (page) => {
    page.on("pageerror", (error) => errors.push(error.stack));
    page.on("console", (message) => /Content Security Policy/.test(message.text()) && errors.push(message.text()));
    // A page sees only "Failed to fetch", whatever the cause.
    page.on("requestfailed", (request) => {
      const cause = request.failure()?.errorText;
      if (cause !== "net::ERR_ABORTED") console.error(`${request.method()} ${request.url()}: ${cause}`);
    });
    page.on("request", (request) => {
      if (![...allowedUrls, "data:", "blob:"].some((url) => request.url().startsWith(url))) errors.push(request.url());
    });
  };
  return {
    /** A page in a fresh profile, as wide as a phone. */
    async newPage(options = {}) {
      const context = await browser.newContext({ viewport: phone, reducedMotion: "reduce", ...options });
      context.setDefaultTimeout(timeoutMs);
      context.on("page", watch);
      if (process.env.WEB_FROM_SOURCE) await context.route(/\/(page|sdk)\/.*\.(js|css)$/, serveFromSource);
      return context.newPage();
    },
    /** Fails if a page has thrown, violated the content security policy, or loaded another URL. */
    check: (label) => assert.deepEqual(errors, [], label),
    close: () => browser.close(),
  };
}

function serveFromSource(route) {
  const [, tree, name] = /\/(page|sdk)\/(.*)$/.exec(route.request().url());
  const path = `${source}/${tree === "page" ? "web" : "sdk/js/src"}/${name}`;
  return existsSync(path) ? route.fulfill({ path }) : route.continue();
}

export const appears = (page, selector, words) => page.locator(selector, { hasText: words }).first().waitFor();
export const press = (page, name) => page.getByRole("button", { name, exact: true }).first().click();
export const fill = (page, label, text) => page.getByLabel(label).locator("visible=true").first().fill(text);

/** Reads the page's QR code from a screenshot. */
export async function scan(page) {
  const png = await page.locator("svg.qr").screenshot();
  const { data, width, height } = await page.evaluate(async (base64) => {
    const bytes = Uint8Array.from(atob(base64), (it) => it.charCodeAt(0));
    const picture = await globalThis.createImageBitmap(new Blob([bytes]));
    const canvas = new globalThis.OffscreenCanvas(picture.width, picture.height).getContext("2d");
    canvas.drawImage(picture, 0, 0);
    const { data, width, height } = canvas.getImageData(0, 0, picture.width, picture.height);
    return { data: new TextDecoder().decode(data.map((it) => it >> 1)), width, height }; // as ASCII, which is cheap to return
  }, png.toString("base64"));
  return fromNpm("jsqr")(
    Uint8ClampedArray.from(Buffer.from(data), (it) => 2 * it),
    width,
    height,
  ).data;
}

/** Waits until `holds` returns a truthy value. */
export async function until(holds) {
  const deadline = Date.now() + timeoutMs;
  while (!(await holds())) {
    assert.ok(Date.now() < deadline, `timed out: ${holds}`);
    await sleep(100);
  }
}

/** Fails if the page is wider than a phone or if axe finds a violation, in the light or the dark theme. */
export async function inspect(page, name) {
  const viewport = page.viewportSize();
  if (process.env.PICTURES)
    for (const size of [desktop, phone])
      for (const colorScheme of ["light", "dark"]) {
        await page.emulateMedia({ colorScheme });
        await page.setViewportSize(size);
        await page.evaluate("new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))");
        await page.screenshot({
          path: `${process.env.PICTURES}/${name}-${size.width}-${colorScheme}.png`,
          fullPage: true,
        });
      }
  await page.setViewportSize(phone);
  assert.ok(await page.evaluate("document.documentElement.scrollWidth <= innerWidth"), `${name} is wider than a phone`);
  if (!(await page.evaluate("'axe' in window")))
    await page.evaluate(readFileSync(fromNpm.resolve("axe-core/axe.min.js"), "utf8"));
  for (const [colorScheme, options] of [
    ["dark", { runOnly: ["color-contrast", "link-in-text-block"] }],
    ["light", {}],
  ]) {
    await page.emulateMedia({ colorScheme });
    const violations = await page.evaluate(async (options) => {
      const { violations } = await globalThis.axe.run({ ...options, preload: false, resultTypes: ["violations"] });
      return violations.flatMap(({ id, nodes }) => nodes.map((it) => `${id}: ${it.html}: ${it.failureSummary}`));
    }, options);
    assert.deepEqual(violations, [], `${name}, ${colorScheme}`);
  }
  await page.setViewportSize(viewport);
}

/** Responds to a batch request that each of its queries must be sent alone. */
export function splitBatch(route) {
  const [count] = route.request().postDataBuffer();
  const headers = { "Content-Type": "application/octet-stream", "Access-Control-Allow-Origin": "*" };
  return route.fulfill({ headers, body: Buffer.from([count, ...Array(count).fill(0)]) });
}
