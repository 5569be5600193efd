/** Tests `eddy play` with a user's own node, using real processes and a real browser. */

import { afterAll, afterEach, beforeAll, describe, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { type Browser } from "playwright-core";
import { hasBrowser, launchBrowser } from "../support/browser.ts";
import { emptyDirectory } from "../support/directory.ts";
import { executable } from "../support/executable.ts";
import { isAlive, until } from "../support/waiting.ts";
import { killServers, open, serve, start } from "./own-node-driver.ts";

/** A node that appends its PID to a `.pids` file beside the script, and never replies. */
const UNRESPONSIVE = '#!/bin/sh\necho $$ >> "$0.pids"\nexec cat > /dev/null\n';

const directory = emptyDirectory();
afterEach(killServers);

/** Returns the PIDs of all the UNRESPONSIVE nodes started so far. */
function pids(path: string): readonly number[] {
  return readFileSync(`${path}.pids`, "utf8").trim().split("\n").map(Number);
}

async function fetchStatus(target: string, headers = {}): Promise<number> {
  return (await fetch(target, { headers })).status;
}

const EXPERIMENT =
  "strategy=own&nodes=3&topology=line&latency=0&distribution=constant&rate=0&time=1&recovery=0&seed=1";

describe("the server for a user's node", () => {
  test("serves the page only at its secret path, and only to local same-origin requests", async () => {
    const { url, path } = await serve(directory, UNRESPONSIVE);
    const other = await serve(directory, UNRESPONSIVE);
    const { port, host } = new URL(url);
    expect(new URL(url).pathname).toMatch(/^\/[\da-f-]{36}\/$/u);
    expect(new URL(url).pathname).not.toBe(new URL(other.url).pathname);
    expect(await fetchStatus(url)).toBe(200);
    const policy = (await fetch(url)).headers.get("content-security-policy");
    expect(policy).toBe("frame-ancestors 'none'");
    expect(await fetchStatus(url, { origin: `http://${host}` })).toBe(200);
    // Port forwarding changes the port in the Host header, so the server accepts any port there.
    expect(await fetchStatus(url, { host: "localhost:1" })).toBe(200);
    for (const [target, headers] of [
      [`http://127.0.0.1:${port}/`, {}],
      [`http://127.0.0.1:${port}${new URL(other.url).pathname}`, {}],
      [`${url}page.html`, {}],
      [url, { host: "example.org" }],
      [url, { host: "127.0.0.1.example.org" }],
      [url, { origin: "http://127.0.0.1:1" }],
      [url, { origin: "null" }],
    ] as const) {
      expect([target, headers, await fetchStatus(target, headers)]).toEqual([target, headers, 403]);
    }
    const run = { method: "POST", body: EXPERIMENT, headers: { origin: "http://localhost" } };
    expect((await fetch(`${url}run`, run)).status).toBe(403);
    expect(() => pids(path)).toThrow("ENOENT");
  });

  test("runs only the program given on the command line, with at most 25 nodes", async () => {
    const { url } = await serve(directory);
    const run = async (body: string): Promise<string> => {
      const response = await fetch(`${url}run?clock=real`, { method: "POST", body });
      return (await response.text()).trim().split("\n").at(-1) ?? "";
    };
    expect(JSON.parse(await run(EXPERIMENT.replace("nodes=3", "nodes=26")))).toEqual({
      problem: "the playground can run at most 25 instances of your node",
    });
    expect(JSON.parse(await run("bin=/bin/sh"))).toEqual({
      problem: 'Unknown parameter "bin".',
    });
    // With a single node, the server replaces the line topology with a grid, because the line
    // topology would have no entry for that node.
    const alone = EXPERIMENT.replace("nodes=3", "nodes=1");
    expect(await run(alone)).toContain('"1, topology grid"');
  });

  test("stops the nodes when the page disconnects, and when the server exits or is killed", async () => {
    const { url, path, server } = await serve(directory, UNRESPONSIVE);
    const started = async (count: number): Promise<void> =>
      until(() => {
        try {
          return pids(path).length === count;
        } catch {
          return false;
        }
      });
    const ended = (): Promise<void> => until(() => !pids(path).some(isAlive));
    const page = new AbortController();
    const run = fetch(`${url}run?clock=real`, {
      method: "POST",
      body: EXPERIMENT,
      signal: page.signal,
    });
    await started(3);
    let output = "";
    for await (const bytes of (await run).body ?? []) {
      output += new TextDecoder().decode(bytes);
      if (output.includes("n0, n1 and n2 have not replied to init after ")) break;
    }
    page.abort();
    await ended();
    await fetch(`${url}run?clock=real`, { method: "POST", body: EXPERIMENT });
    await started(6);
    server.signal("SIGINT");
    expect(await server.ended).toBe(130);
    expect(pids(path).some(isAlive)).toBe(false);
    const again = await serve(directory, UNRESPONSIVE);
    await fetch(`${again.url}run?clock=real`, { method: "POST", body: EXPERIMENT });
    await started(9);
    again.server.signal("SIGKILL");
    await ended();
  });
});

describe.skipIf(!hasBrowser)("the playground with a user's node, in a browser", () => {
  let browser: Browser;
  beforeAll(async () => {
    browser = await launchBrowser();
  });
  afterAll(() => browser.close());

  test("shows a run in a browser that cannot iterate over streams", async () => {
    const { url } = await start("--bin", executable(), "-w", "echo", "--node-count", "1");
    const { page } = await open(browser, url);
    expect(await page.evaluate("Symbol.asyncIterator in ReadableStream.prototype")).toBe(false);
    expect(await page.locator(".badge").textContent()).toBe("Valid");
    expect(await page.locator(".event-log").textContent()).toContain("echo_ok");
    await page.close();
  });

  test("rejects a run request from another origin", async () => {
    const { url, path } = await serve(directory, UNRESPONSIVE);
    const page = await browser.newPage();
    using other = Bun.serve({ hostname: "127.0.0.1", port: 0, fetch: () => new Response("") });
    await page.goto(other.url.href);
    const statuses: number[] = [];
    page.on("response", (response) => statuses.push(response.status()));
    await page.evaluate(
      `fetch("${url}run", { method: "POST", mode: "no-cors", body: "${EXPERIMENT}" })`,
    );
    expect(statuses).toEqual([403]);
    expect(() => pids(path)).toThrow("ENOENT");
    await page.close();
  });
});
