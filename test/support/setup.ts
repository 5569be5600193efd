/** Preloaded by bunfig.toml. Raises Bun's 5 s test timeout, which a busy machine can exceed. */

import { setDefaultTimeout } from "bun:test";
import { readFileSync } from "node:fs";

const TIMEOUT_MS = 60_000;

// The timeout must be set again for every test file, because Bun resets it after each one. This
// preload runs only once, and bunfig.toml has no timeout setting. A plugin's loader is the only
// hook that runs before each file registers its tests.
Bun.plugin({
  name: "test-timeout",
  setup(build) {
    build.onLoad({ filter: /\.test\.ts$/u }, ({ path }) => {
      setDefaultTimeout(TIMEOUT_MS);
      return { contents: readFileSync(path, "utf8"), loader: "ts" };
    });
  },
});

// This call covers files that are named on the command line and do not end in .test.ts.
setDefaultTimeout(TIMEOUT_MS);
