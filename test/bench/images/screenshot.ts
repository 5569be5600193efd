/**
 * Captures the README's screenshot, `.github/play.webp`, by opening `eddy play` in a browser. Run
 * this script with `make screenshot`.
 */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { launchBrowser } from "../../support/browser.ts";
import { Process } from "../../support/process.ts";

const ROOT = join(import.meta.dir, "../../..");
const PATH = join(ROOT, ".github/play.webp");
const NODE = join(ROOT, "src/examples/broadcast.mjs");

/** The run to capture, in which n4 is partitioned from the rest while a value spreads. */
const RUN = ["--node-count", "5", "--topology", "grid", "--recovery", "10"];
const SCENARIO = "0s cut n4 from rest; 100ms broadcast 7 at n0; 1s heal";

const url = Promise.withResolvers<string>();
const server = new Process(["play", "--bin", NODE, ...RUN, "--scenario", SCENARIO], url.resolve);
const browser = await launchBrowser();
try {
  // Use a small window, so that the text is still legible after GitHub scales the image down. The
  // device scale factor keeps the image sharp on HiDPI screens.
  const page = await browser.newPage({
    viewport: { width: 1160, height: 720 },
    deviceScaleFactor: 2,
    reducedMotion: "reduce",
  });
  await page.goto(await url.promise);
  await page.locator(".sides[data-run=done]").waitFor();
  await page.getByText("n4 never received value 7").waitFor();
  // Use the Chrome DevTools Protocol to get WebP. Playwright's PNG screenshots are four times the
  // size.
  const session = await page.context().newCDPSession(page);
  const { data } = await session.send("Page.captureScreenshot", { format: "webp", quality: 100 });
  writeFileSync(PATH, Buffer.from(data, "base64"));
  console.log(PATH);
} finally {
  await browser.close();
  server.signal("SIGTERM");
}
