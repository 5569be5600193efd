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
  "harness/history/",
  "harness/run/",
  "harness/checkers/",
  "harness/workloads/",
  "harness/verdict/",
  "harness/spec.ts",
  "harness/args.ts",
  "harness/clusters/",
  "harness/custom/",
  "harness/execute.ts",
  "harness/simulate.ts",
  "harness/store/",
  "harness/backends.ts",
  "harness/errors.ts",
  "harness/pool/",
  "harness/shrink/",
  "harness/fuzz/",
  "index.ts",
  "testing.ts",
  "view/",
  "play/",
  "cli/",
  "main.ts",
  "examples/",
  "packaging/",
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
