/**
 * Builds report.html: a single offline file containing a run and the viewer. Node output cannot execute in it,
 * because the data is embedded as compressed base64 and the content security policy allows only the viewer's own
 * script and stylesheet.
 */

import { gzipSync } from "node:zlib";
import { reportBundle } from "./bundle.ts" with { type: "macro" };
import { pageHtml } from "./html.ts";
import { beginningOf, type Journal } from "./run/journal.ts";
import { type RunRecord } from "../tester/tester.ts";

/** Longer journals are truncated. This limit keeps the report to about 20 MB. */
const JOURNAL_BYTES_AT_MOST = 200_000_000;

const { script, style } = reportBundle();

interface ReportData {
  readonly record: RunRecord;
  readonly journal: Journal | undefined;
}

export function reportHtml({ record, journal }: ReportData): string {
  const kept = journal && beginningOf(journal, JOURNAL_BYTES_AT_MOST);
  const data = [
    holder("record", new TextEncoder().encode(JSON.stringify(record))),
    kept === undefined ? "" : holder("journal", kept.bytes, kept.leftOut),
    kept?.logs === undefined ? "" : holder("logs", kept.logs),
  ].join("\n");
  return pageHtml({ script, style, data, needs: "This report needs JavaScript." });
}

/** Embeds bytes in a script element that browsers neither run nor display. Base64 needs no escaping. */
function holder(id: string, bytes: Uint8Array, leftOut = 0): string {
  const text = Buffer.from(gzipSync(bytes, { level: 3 })).toString("base64");
  const type = "application/octet-stream";
  return `<script type="${type}" id="${id}" data-left-out="${leftOut}">${text}</script>`;
}
