import { expect, test } from "bun:test";
import { truncateJournal } from "../../src/view/run/journal.ts";

test.each([
  [0, "", 3],
  [5, "ab\n", 2],
  [6, "ab\ncd\n", 1],
  [9, "ab\ncd\nef\n", 0],
])(
  "a journal truncated to %i bytes keeps only the whole lines that fit",
  (maxBytes, kept, omitted) => {
    const journal = { bytes: Buffer.from("ab\ncd\nef\n"), omittedLines: 0 };
    const { bytes, omittedLines } = truncateJournal(journal, maxBytes);
    expect([new TextDecoder().decode(bytes), omittedLines]).toEqual([kept, omitted]);
  },
);
