/** Locates a Chromium-based browser for the browser tests. */

import { homedir } from "node:os";
import { join } from "node:path";

/** The headless shell comes first, because the tests take a quarter less CPU time in it. */
const COMMANDS = [
  "chromium-headless-shell",
  "chromium",
  "chromium-browser",
  "google-chrome",
  "google-chrome-stable",
  "microsoft-edge",
];

const MACOS_APPS = ["Chromium", "Google Chrome", "Microsoft Edge", "Brave Browser"];

/**
 * Returns the path of the browser named by EDDY_BROWSER. If that variable is not set, returns the
 * first browser found on PATH or in a macOS Applications directory. Returns undefined if there is
 * no browser or if EDDY_BROWSER is "none". The browser tests are then skipped.
 */
export function findBrowser(
  env: Readonly<Record<string, string | undefined>> = process.env,
  appDirectories: readonly string[] = ["/Applications", join(homedir(), "Applications")],
): string | undefined {
  const which = (command: string): string | null => Bun.which(command, { PATH: env["PATH"] ?? "" });
  const requested = env["EDDY_BROWSER"];
  if (requested === "none") return undefined;
  if (requested) {
    const path = which(requested);
    if (path === null) throw new Error(`EDDY_BROWSER is not an executable: ${requested}`);
    return path;
  }
  const apps = appDirectories.flatMap((directory) =>
    MACOS_APPS.map((app) => join(directory, `${app}.app/Contents/MacOS/${app}`)),
  );
  return [...COMMANDS, ...apps].map(which).find((path) => path !== null);
}
