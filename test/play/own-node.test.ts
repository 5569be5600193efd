/** Tests `eddy play` with a user's own node, using real processes and a real browser. */

import { afterAll, afterEach, beforeAll, describe, expect, test } from "bun:test";
import { chmodSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Browser, type Page } from "playwright-core";
import { hasBrowser, launchBrowser } from "../support/browser.ts";
import { emptyDirectory } from "../support/directory.ts";
import { Process } from "../support/process.ts";
import { isAlive, until } from "../support/waiting.ts";

const FLOOD = readFileSync(join(import.meta.dir, "../../src/examples/broadcast.py"), "utf8");

/** The flood example, modified so that it never forwards a value. */
const SILENT = FLOOD.replace("in neighbours:", "in []:");

/** A node that records its PID and never replies. */
const UNRESPONSIVE = '#!/bin/sh\necho $$ >> "$0.pids"\nexec cat > /dev/null\n';

const directory = emptyDirectory();
let servers: Process[] = [];
afterEach(async () => {
  for (const server of servers) server.signal("SIGKILL");
  await Promise.all(servers.map(({ ended }) => ended));
  servers = [];
});

/** Writes `source` to an executable file and starts `eddy play` with it. */
async function serve(
  source = FLOOD,
  args: readonly string[] = ["--recovery", "0.2"],
  file = "node.py",
): Promise<{ readonly url: string; readonly path: string; readonly server: Process }> {
  const path = join(directory, file);
  writeFileSync(path, source);
  chmodSync(path, 0o755);
  return { ...(await start("--bin", path, ...args)), path };
}

/** Virtual time is tested in run-own-node.test.ts, which needs no tracing. */
async function start(...args: readonly string[]): Promise<{ url: string; server: Process }> {
  const line = Promise.withResolvers<string>();
  const server = new Process(["play", "--real-time", ...args], line.resolve);
  servers.push(server);
  return { url: await line.promise, server };
}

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
    const { url, path } = await serve(UNRESPONSIVE);
    const other = await serve(UNRESPONSIVE);
    const { port, host } = new URL(url);
    expect(new URL(url).pathname).toMatch(/^\/[\da-f-]{36}\/$/u);
    expect(new URL(url).pathname).not.toBe(new URL(other.url).pathname);
    expect(await fetchStatus(url)).toBe(200);
    const policy = (await fetch(url)).headers.get("content-security-policy");
    expect(policy).toBe("frame-ancestors 'none'");
    expect(await fetchStatus(url, { origin: `http://${host}` })).toBe(200);
    // A forwarded port changes the Host header.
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
    const { url } = await serve();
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
    // A single node gets the grid topology, which correctly gives it no neighbours.
    const alone = EXPERIMENT.replace("nodes=3", "nodes=1");
    expect(await run(alone)).toContain('"1, topology grid"');
  });

  test("stops the nodes when the page disconnects or the server exits or is killed", async () => {
    const { url, path, server } = await serve(UNRESPONSIVE);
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
    const again = await serve(UNRESPONSIVE);
    await fetch(`${again.url}run?clock=real`, { method: "POST", body: EXPERIMENT });
    await started(9);
    again.server.signal("SIGKILL");
    await ended();
  });
});

describe.skipIf(!hasBrowser)("a user's node in the browser", () => {
  let browser: Browser;
  beforeAll(async () => {
    browser = await launchBrowser();
  });
  afterAll(() => browser.close());

  /** Opens the page and records the runs that it requests. */
  async function open(url: string): Promise<{ readonly page: Page; readonly runs: string[] }> {
    const page = await browser.newPage({ viewport: { width: 1280, height: 720 } });
    const runs: string[] = [];
    page.on("request", (request) => {
      if (request.method() === "POST") runs.push(request.url());
    });
    await page.goto(url);
    await page.locator(".sides[data-run=done]").waitFor();
    return { page, runs };
  }

  test("debounces ten saves into one rerun, and keeps the previous run for undo", async () => {
    const { url, path, server } = await serve();
    const { page, runs } = await open(url);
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

  test("shows build errors in every open page, and recovers once they are fixed", async () => {
    const path = join(directory, "node.mjs");
    const source = readFileSync(join(import.meta.dir, "../../src/examples/broadcast.mjs"), "utf8");
    writeFileSync(path, source);
    const command = `${process.execPath} ${path}`;
    const build = `! grep -n oops ${path}`;
    const { url } = await start("--command", command, "--build", build, "--watch", path);
    const pages = (await Promise.all([open(url), open(url)])).map(({ page }) => page);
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

  test("shows a crash in the event log, after the node's final output", async () => {
    const { url, path } = await serve(
      FLOOD.replace("for neighbour in neighbours", "for one in nowhere"),
    );
    const { page } = await open(url);
    const lines = page.locator(".event-log li");
    expect(await lines.last().textContent()).toContain(
      "Node n0 exited with code 1 during the test.",
    );
    expect(await lines.nth(-2).textContent()).toContain("NameError: name 'nowhere' is not defined");
    expect(await page.locator(".verdict-line p").textContent()).toStartWith("Node n0 exited with");
    await page.getByText("n0 is stopped.").waitFor();
    // The log file is deleted with its temporary directory, so the output is quoted instead.
    expect(await page.locator("main").textContent()).toContain("Error in stderr:");
    writeFileSync(path, `#!/bin/sh\necho '\u001b[31m<b>hello' >&2\necho hi\n`);
    await page.getByText("node.py saved: still stopped").waitFor();
    await page.getByPlaceholder("Search").fill("hello");
    expect(await lines.first().locator("code").textContent()).toBe("<b>hello");
    await page.close();
  });

  test("stops a message storm and shows its messages", async () => {
    const storm = FLOOD.replace('and body["message"] not in values', "").replace("!= src", "!= 0");
    const { url } = await serve(storm, ["--latency", "1"]);
    const { page } = await open(url);
    const headline = await page.locator(".verdict-line p").textContent();
    expect(headline).toStartWith("Message storm: ");
    expect(await page.locator(".event-log li").first().textContent()).toContain('"broadcast"');
    await page.close();
  });

  test("starts with a short scenario, and runs the full challenge on request", async () => {
    const { url } = await serve(FLOOD, ["--challenge", "3b", "--time-limit", "2"]);
    const { page } = await open(url);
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

  test("rejects a run request from another origin", async () => {
    const { url, path } = await serve(UNRESPONSIVE);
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
