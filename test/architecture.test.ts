/** Enforces the layers that .github/CONTRIBUTING.md describes. */

import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path/posix";

const SOURCE = join(import.meta.dir, "../src");

/** Paths in `src`, lowest first. A file may import only from its own layer and earlier ones. */
const LAYERS: readonly string[] = [
  "node/",
  "broadcast/",
  "testing/",
  "tester/history/",
  "tester/run/",
  "tester/checkers/",
  "tester/workloads/",
  "tester/verdict/",
  "tester/spec.ts",
  "tester/args.ts",
  "tester/clusters/",
  "tester/execute.ts",
  "tester/simulate.ts",
  "tester/store/",
  "tester/backends.ts",
  "tester/errors.ts",
  "tester/pool/",
  "tester/shrink/",
  "tester/fuzz/",
  "index.ts",
  "testing.ts",
  "view/",
  "play/",
  "cli/",
  "main.ts",
  "examples/",
  "release/",
];

/** Every relative path in a string, so that bundler entry points count as imports too. */
const IMPORTS = [...new Bun.Glob("**/*.ts").scanSync(SOURCE)].flatMap((file) => {
  const paths = readFileSync(join(SOURCE, file), "utf8").matchAll(/"(\.\.?\/[^"]+\.(?:ts|css))"/gu);
  return [...paths].map(([, path = ""]) => ({ from: file, to: join(dirname(file), path) }));
});

function layerOf(file: string): number {
  const layer = LAYERS.findIndex((prefix) => file.startsWith(prefix));
  if (layer < 0) throw new Error(`${file} belongs to no layer`);
  return layer;
}

test("no file imports from a higher layer", () => {
  const inSource = IMPORTS.filter(({ to }) => !to.startsWith("../"));
  expect(inSource.length).toBeGreaterThan(1000);
  expect(inSource.filter(({ from, to }) => layerOf(to) > layerOf(from))).toEqual([]);
});
