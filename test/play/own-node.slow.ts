/**
 * These tests would be in own-node.test.ts, but they take too long for `make test`. `make soak`
 * runs them.
 *
 *     bun test ./test/play/own-node.slow.ts
 */

import { afterAll, afterEach, beforeAll, describe, expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Browser } from "playwright-core";
import { shellQuote } from "../../src/harness/history/text.ts";
import { hasBrowser, launchBrowser } from "../support/browser.ts";
import { emptyDirectory } from "../support/directory.ts";
import { FLOOD, killServers, open, serve, start } from "./own-node-driver.ts";

/** The flood example, modified so that it never forwards a value. */
const SILENT = FLOOD.replace("in neighbours:", "in []:");

const directory = emptyDirectory();
afterEach(killServers);

describe.skipIf(!hasBrowser)("a user's node in the browser", () => {
  let browser: Browser;
  beforeAll(async () => {
    browser = await launchBrowser();
  });
  afterAll(() => browser.close());

  test("every open page shows build errors, and recovers once the errors are fixed", async () => {
    const path = join(directory, "node.mjs");
    const source = readFileSync(join(import.meta.dir, "../../src/examples/broadcast.mjs"), "utf8");
    writeFileSync(path, source);
    const command = `${shellQuote(process.execPath)} ${path}`;
    const build = `! grep -n oops ${path}`;
    const { url } = await start("--command", command, "--build", build, "--watch", path);
    const pages = (await Promise.all([open(browser, url), open(browser, url)])).map(
      ({ page }) => page,
    );
    writeFileSync(path, `${source}\noops`);
    for (const page of pages) {
      expect(await page.locator(".problems pre").textContent()).toMatch(/\n\d+:oops$/u);
      // The previous run stays visible.
      expect(await page.locator(".badge").textContent()).toBe("Valid");
    }
    writeFileSync(path, source);
    for (const page of pages) {
      await page.getByText("node.mjs saved: was broken, now valid").waitFor();
      await page.close();
    }
  });

  test("the event log shows a crashed node's final output, followed by the crash", async () => {
    const { url, path } = await serve(
      directory,
      FLOOD.replace("for neighbour in neighbours", "for one in nowhere"),
    );
    const { page } = await open(browser, url);
    const lines = page.locator(".event-log li");
    expect(await lines.last().textContent()).toContain(
      "Node n0 exited with code 1 during the test.",
    );
    expect(await lines.nth(-2).textContent()).toContain("NameError: name 'nowhere' is not defined");
    expect(await page.locator(".verdict-line p").textContent()).toStartWith("Node n0 exited with");
    await page.getByText("n0 is stopped.").waitFor();
    // The page quotes the node's stderr instead of referring to the log file, because that file is
    // deleted along with the run's temporary directory.
    expect(await page.locator("main").textContent()).toContain("Error in stderr:");
    writeFileSync(path, `#!/bin/sh\necho '\u001b[31m<b>hello' >&2\necho hi\n`);
    await page.getByText("node.py saved: still stopped").waitFor();
    await page.getByPlaceholder("Search").fill("hello");
    // The page applies the filter in its next frame.
    await lines.filter({ hasNotText: "hello" }).first().waitFor({ state: "detached" });
    expect(await lines.first().locator("code").textContent()).toBe("<b>hello");
    await page.close();
  });

  test("stops a message storm and shows its messages", async () => {
    const storm = FLOOD.replace('and body["message"] not in values', "").replace("!= src", "!= 0");
    const { url } = await serve(directory, storm, ["--latency", "1"]);
    const { page } = await open(browser, url);
    const headline = await page.locator(".verdict-line p").textContent();
    expect(headline).toStartWith("Message storm: ");
    expect(await page.locator(".event-log li").first().textContent()).toContain('"broadcast"');
    await page.close();
  });

  test("starts with a short scenario, and runs the full challenge on request", async () => {
    const { url } = await serve(directory, FLOOD, ["--challenge", "3b", "--time-limit", "2"]);
    const { page } = await open(browser, url);
    expect(await page.locator(".steps textarea").inputValue()).toBe("100ms broadcast 7 at n0");
    await page.getByRole("button", { name: "Run challenge 3b" }).click();
    expect(new URL(page.url()).hash).toContain("nodes=5&");
    expect(new URL(page.url()).hash).toContain("rate=10&time=20&recovery=10&");
    // Changing a setting keeps the user's node selected.
    await page.getByRole("button", { name: "Undo" }).click();
    await page.getByRole("button", { name: "Settings" }).click();
    await page.getByRole("spinbutton", { name: "Nodes" }).fill("4");
    await page.keyboard.press("Enter");
    expect(new URL(page.url()).hash).toStartWith("#strategy=own&nodes=4&");
    await page.close();
  });

  test("debounces ten saves into one rerun, and keeps the previous run for undo", async () => {
    const { url, path, server } = await serve(directory);
    const { page, runs } = await open(browser, url);
    const badge = page.locator(".badge");
    expect(await badge.textContent()).toBe("Valid");
    expect(await page.locator(".verdict-line h2").textContent()).toBe("node.py");
    for (let count = 0; count < 10; count++) {
      writeFileSync(path, SILENT);
      await Bun.sleep(50);
    }
    await page.getByText("node.py saved: was valid, now invalid").waitFor();
    expect([await badge.textContent(), runs.length]).toEqual(["Invalid", 2]);
    await page.getByRole("button", { name: "Undo" }).click();
    await page.locator(".badge.valid").waitFor();
    expect(runs.length).toBe(2);
    server.signal("SIGKILL");
    await page.getByText("Lost the connection to eddy.").waitFor();
    await page.close();
  });
});
