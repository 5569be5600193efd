import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { playHtml } from "../../src/play/play-page.ts";
import { runEddy, Process } from "../support/process.ts";
import { sharedDirectory } from "../support/directory.ts";

const directory = sharedDirectory();

describe("eddy play", () => {
  let server: Process;
  let url: string;
  beforeAll(async () => {
    const line = Promise.withResolvers<string>();
    server = new Process(["play"], line.resolve);
    url = await line.promise;
  });
  afterAll(() => server.signal("SIGKILL"));

  test("listens on a free port of 127.0.0.1 and prints the URL", () => {
    expect(url).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/$/u);
  });

  test("serves the playground", async () => {
    const response = await fetch(url);
    expect(response.status).toBe(200);
    expect(response.headers.get("content-type")).toBe("text/html; charset=utf-8");
    // test/play/page.test.ts exercises this HTML in a browser.
    expect((await response.text()) === playHtml()).toBeTrue();
  });

  test("reports a port that is in use", async () => {
    const { port } = new URL(url);
    const { exitCode, stderr } = await runEddy("", ["play", "--port", port]);
    expect([exitCode, stderr]).toEqual([
      3,
      `eddy play: Failed to start server. Is port ${port} in use?\n`,
    ]);
  });

  test.each(["#strategy=relay&nodes=2", "http://127.0.0.1:9/#strategy=relay&nodes=2"])(
    "given the shared URL %s, prints a local URL with the same fragment, and exits on SIGINT",
    async (link) => {
      const line = Promise.withResolvers<string>();
      const other = new Process(["play", link], line.resolve);
      expect(await line.promise).toMatch(/:\d{2,}\/#strategy=relay&nodes=2$/u);
      other.signal("SIGINT");
      expect(await other.ended).toBe(130);
    },
  );
});

describe("eddy play --write", () => {
  test("writes the playground as a single file", async () => {
    const path = join(directory, "page.html");
    expect(await runEddy("", ["play", "--write", path])).toEqual({
      exitCode: 0,
      stdout: `${path}\n`,
      stderr: "",
    });
    expect(readFileSync(path, "utf8") === playHtml()).toBeTrue();
  });

  test.each([
    [["--write", "x.html", "--port", "80"], "--write does not start a server; omit --port"],
    [["--write", ""], "--write must not be empty"],
    [["--port", "70000"], '--port must be an integer from 0 to 65535, not "70000"'],
    [["here"], 'unexpected argument "here"'],
  ])("rejects %j with a usage error", async (args, problem) => {
    expect(await runEddy("", ["play", ...args])).toEqual({
      exitCode: 64,
      stdout: "",
      stderr: `eddy play: ${problem}\nTry: eddy play --help\n`,
    });
  });

  test("reports a file that cannot be written", async () => {
    const { exitCode, stderr } = await runEddy("", ["play", "--write", directory]);
    expect([exitCode, stderr]).toEqual([
      3,
      `eddy play: EISDIR: illegal operation on a directory, open '${directory}'\n`,
    ]);
  });

  test("reports a missing parent directory by name", async () => {
    const { exitCode, stderr } = await runEddy("", [
      "play",
      "--write",
      `${directory}/pages/x.html`,
    ]);
    expect([exitCode, stderr]).toEqual([3, `eddy play: ${directory}/pages does not exist\n`]);
  });
});
