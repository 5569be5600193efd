import { expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { findBrowser } from "./find-browser.ts";
import { emptyDirectory } from "./directory.ts";

const directory = emptyDirectory();

function install(name: string): string {
  const path = join(directory, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, "#!/bin/sh\n", { mode: 0o755 });
  return path;
}

test("finds a browser on PATH", () => {
  expect(findBrowser({ PATH: directory }, [])).toBeUndefined();
  const path = install("google-chrome");
  expect(findBrowser({ PATH: directory }, [])).toBe(path);
});

test("prefers the headless shell to the full browser", () => {
  install("chromium");
  const path = install("chromium-headless-shell");
  expect(findBrowser({ PATH: directory }, [])).toBe(path);
});

test("finds a browser in a macOS Applications directory", () => {
  const path = install("Google Chrome.app/Contents/MacOS/Google Chrome");
  expect(findBrowser({ PATH: directory }, [directory])).toBe(path);
});

test("EDDY_BROWSER overrides the search", () => {
  install("chromium");
  const path = install("custom");
  expect(findBrowser({ PATH: directory, EDDY_BROWSER: path }, [])).toBe(path);
  expect(findBrowser({ PATH: directory, EDDY_BROWSER: "none" }, [])).toBeUndefined();
  expect(() => findBrowser({ PATH: directory, EDDY_BROWSER: "missing" }, [])).toThrow("missing");
});
