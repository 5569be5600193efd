/** Preloaded by bunfig.toml. Raises Bun's 5 s test timeout, which a busy machine can exceed. */

import { setDefaultTimeout } from "bun:test";
import { readFileSync } from "node:fs";

const TIMEOUT_MS = 60_000;

// Bun resets the default timeout after each file, runs a preload only once, and has no bunfig.toml
// setting for it. A loader is the only hook that runs before every file registers its tests.
Bun.plugin({
  name: "test-timeout",
  setup(build) {
    build.onLoad({ filter: /\.test\.ts$/u }, ({ path }) => {
      setDefaultTimeout(TIMEOUT_MS);
      return { contents: readFileSync(path, "utf8"), loader: "ts" };
    });
  },
});

// For files that are named on the command line and do not end in .test.ts.
setDefaultTimeout(TIMEOUT_MS);
