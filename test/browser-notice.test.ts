/** Reports once, however many processes run the suite, that the browser tests are skipped. */

import { findBrowser } from "./support/find-browser.ts";

if (findBrowser() === undefined) {
  console.warn(
    "Browser tests skipped: no Chromium or Chrome found. Install one, or set EDDY_BROWSER to its path.",
  );
}
