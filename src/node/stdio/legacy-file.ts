/**
 * Reads a data file, such as n1.values, in the text format of older eddy releases. The first line
 * is the header, and each further line is one commit: a batch of records that were saved together.
 * Every line starts with two hexadecimal numbers: the length of the line's payload in bytes, and
 * the payload's CRC-32.
 *
 *     0000000d 9c1185a5 {"life":4711}
 */

import { readFileSync } from "node:fs";
import { checkHeader, type FileHeader } from "./file-header.ts";

const LINE_FEED = 10;
/** The length of a line's prefix: two eight-digit numbers, each followed by a space. */
const PREFIX_BYTES = 18;

/**
 * Returns the payload of every line, starting with the header, or throws if the file is corrupt. An
 * unterminated last line is ignored. That is safe because such a line is a torn write, and the node
 * acknowledged a write only once it was complete.
 */
export function readLegacyFile(path: string, header: FileHeader): readonly string[] {
  const bytes = readFileSync(path);
  const payloads: string[] = [];
  let start = 0;
  for (let end = bytes.indexOf(LINE_FEED); end >= 0; end = bytes.indexOf(LINE_FEED, start)) {
    const payload = bytes.subarray(start + PREFIX_BYTES, end);
    if (bytes.toString("latin1", start, start + PREFIX_BYTES) !== formatPrefix(payload)) {
      throw new Error(`${path} is corrupt at byte ${start}. Restore an intact copy, or remove it`);
    }
    if (start === 0) checkHeader(path, payload.toString(), header);
    payloads.push(payload.toString());
    start = end + 1;
  }
  return payloads;
}

function formatPrefix(payload: Uint8Array): string {
  const fields = [payload.length, Bun.hash.crc32(payload)];
  return fields.map((field) => `${field.toString(16).padStart(8, "0")} `).join("");
}
