/** Checks Bun's version and raises its test timeout. bunfig.toml preloads this file. */

import { setDefaultTimeout } from "bun:test";
import { readFileSync } from "node:fs";
import packageJson from "../../package.json";

const requiredVersion = packageJson.packageManager.replace("bun@", "");
if (Bun.semver.order(Bun.version, requiredVersion) < 0) {
  console.error(
    `eddy's tests need Bun ${requiredVersion} or later, but this is Bun ${Bun.version}. ` +
      "Run `make test`, which fetches the right version.",
  );
  process.exit(1);
}

/** A test can take longer than the default 5 s on a busy machine. */
const TIMEOUT_MS = 60_000;

// Bun resets the timeout after each test file, so the timeout must be set again for every file. A
// plain call here is not enough, because this preload runs only once, and bunfig.toml has no
// timeout setting. A plugin's loader is the only hook that runs before each file registers its
// tests.
Bun.plugin({
  name: "test-timeout",
  setup(build) {
    build.onLoad({ filter: /\.(?:test|slow)\.ts$/u }, ({ path }) => {
      setDefaultTimeout(TIMEOUT_MS);
      return { contents: readFileSync(path, "utf8"), loader: "ts" };
    });
  },
});
