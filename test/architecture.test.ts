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
  "harness/uncaught.ts",
  "harness/clusters/",
  "harness/custom/",
  "harness/execute.ts",
  "harness/simulate.ts",
  "harness/store/",
  "harness/backends.ts",
  "harness/errors.ts",
  "harness/pool/",
  "harness/journal/",
  "harness/plan/",
  "harness/triage/",
  "harness/explain/",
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

/** The harness's machinery. Code outside the harness may import only the modules listed here. */
const INTERFACES: Readonly<Record<string, readonly string[]>> = {
  "harness/checkers/": ["checker.ts", "validity.ts", "txn/models.ts"],
  "harness/clusters/": [
    "backend.ts",
    "in-process/backend.ts",
    "in-process/cluster.ts",
    "in-process/library/program.ts",
    "in-process/library/scripts.ts",
    "process/failures.ts",
    "process/watchdog.ts",
  ],
  "harness/pool/": ["pool.ts", "worker.ts"],
  "harness/shrink/": ["shrink.ts", "search.ts"],
};

test("the harness's machinery is used only through its interfaces", () => {
  const leaks = IMPORTS.filter(({ from }) => !from.startsWith("harness/")).filter(({ to }) =>
    Object.entries(INTERFACES).some(
      ([directory, modules]) =>
        to.startsWith(directory) && !modules.includes(to.slice(directory.length)),
    ),
  );
  expect(leaks).toEqual([]);
});
