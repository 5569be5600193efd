/**
 * Prints a warning if the browser tests will be skipped. This is a test file of its own so that the
 * warning appears only once, even when several processes run the suite.
 */

import { findBrowser } from "./support/find-browser.ts";

if (findBrowser() === undefined) {
  console.warn(
    "Browser tests skipped: no Chromium or Chrome found. Install one, or set EDDY_BROWSER to its path.",
  );
}
