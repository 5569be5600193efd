import { heapStats } from "bun:jsc";
import { expect, test } from "bun:test";
import fc from "../../support/properties.ts";
import { LineSplitter, MAX_LINE_BYTES } from "../../../src/node/stdio/lines.ts";
import { ANY_CHARACTER } from "../../support/any-character.ts";

/** Feeds `chunks` to a LineSplitter and collects the results. */
function read(chunks: Iterable<Uint8Array>): { lines: string[]; skipped: string[] } {
  const lines: string[] = [];
  const skipped: string[] = [];
  const splitter = new LineSplitter(
    (line) => lines.push(line),
    (reason) => skipped.push(reason),
  );
  for (const chunk of chunks) splitter.push(chunk);
  splitter.end();
  return { lines, skipped };
}

/** Divides `bytes` into chunks at the given offsets. An offset past the end wraps around. */
function toChunks(bytes: Uint8Array, offsets: readonly number[]): Uint8Array[] {
  const sorted = [0, ...offsets.map((offset) => offset % (bytes.length + 1)), bytes.length];
  sorted.sort((a, b) => a - b);
  return sorted.slice(1).map((end, index) => bytes.subarray(sorted[index], end));
}

test("chunk boundaries never change the result, even for invalid UTF-8", () => {
  const bytes = fc.oneof(
    fc.uint8Array({ maxLength: 200 }),
    fc.string({ unit: ANY_CHARACTER, maxLength: 60 }).map((text) => new TextEncoder().encode(text)),
    fc
      .array(fc.constantFrom(10, 13, 32, 123, 0xc3, 0xa9, 0xef, 0xbb, 0xbf))
      .map((list) => Uint8Array.from(list)),
  );
  fc.assert(
    fc.property(bytes, fc.array(fc.nat(), { maxLength: 20 }), (all, offsets) => {
      expect(read(toChunks(all, offsets))).toEqual(read([all]));
    }),
  );
});

test("emits exactly the lines that were written, trimmed", () => {
  const line = fc
    .string({ unit: "grapheme", minLength: 1 })
    .filter((text) => text.trim() !== "" && !text.includes("\n"));
  fc.assert(
    fc.property(fc.array(line), fc.array(fc.nat(), { maxLength: 20 }), (lines, offsets) => {
      const bytes = new TextEncoder().encode(lines.map((text) => `${text}\n`).join(""));
      expect(read(toChunks(bytes, offsets)).lines).toEqual(lines.map((text) => text.trim()));
    }),
  );
});

test("accepts a byte order mark, blank lines, CRLF and a missing final line feed", () => {
  const { lines } = read([Buffer.from('\uFEFF{"a":1}\r\n\n\r\n  \n{"b":"\u00e9"}')]);
  expect(lines).toEqual(['{"a":1}', '{"b":"\u00e9"}']);
});

test.each([
  ["Latin-1", [0xe9]],
  ["a truncated character", [0xf0, 0x9f, 0x98]],
  ["an overlong encoding", [0xc0, 0xaf]],
  ["an encoded surrogate", [0xed, 0xa0, 0x80]],
  ["a code point beyond U+10FFFF", [0xf4, 0x90, 0x80, 0x80]],
  ["a replacement character and a stray byte", [0xef, 0xbf, 0xbd, 0x80]],
])("skips a line with %s, and keeps the lines around it", (_, invalid) => {
  const bytes = Buffer.concat([Buffer.from("1\ncaf"), Buffer.from(invalid), Buffer.from("\n2")]);
  expect(read([bytes])).toEqual({
    lines: ["1", "2"],
    skipped: [expect.stringMatching(/^not valid UTF-8: caf/u)],
  });
});

test("accepts a replacement character that was sent as valid UTF-8", () => {
  expect(read([Buffer.from("1\n\uFEFFcaf\uFFFD\r\n")])).toEqual({
    lines: ["1", "caf\uFFFD"],
    skipped: [],
  });
});

test("accepts a line of the maximum length, and skips a longer line without losing the line after it", () => {
  const longest = Buffer.alloc(MAX_LINE_BYTES, "x");
  const lineFeed = Buffer.from("\n");
  const after = Buffer.from('{"next":true}\n');
  const atLimit = read([longest, lineFeed, after]);
  const lengths = atLimit.lines.map(({ length }) => length);
  expect([lengths, atLimit.skipped]).toEqual([[MAX_LINE_BYTES, 13], []]);
  for (const chunks of [
    [longest, Buffer.from("x\n"), after],
    [Buffer.concat([longest, Buffer.from("x\n"), after])],
  ]) {
    expect(read(chunks)).toEqual({
      lines: ['{"next":true}'],
      skipped: [`longer than ${MAX_LINE_BYTES} bytes`],
    });
  }
});

/** The bytes held by live objects, including the contents of buffers. */
function liveBytes(): number {
  Bun.gc(true);
  return heapStats().heapSize;
}

test("reports an endless line once, and does not hold it in memory", () => {
  let overlongCount = 0;
  const splitter = new LineSplitter(
    () => {},
    () => overlongCount++,
  );
  const chunkBytes = MAX_LINE_BYTES / 8;
  const before = liveBytes();
  for (let sent = 0; sent < 12 * MAX_LINE_BYTES; sent += chunkBytes) {
    splitter.push(Buffer.alloc(chunkBytes, "x"));
  }
  // The buffer for a partial line can grow to twice MAX_LINE_BYTES. This assertion allows more than
  // that, because the garbage collector may not have freed all discarded buffers yet.
  expect(liveBytes() - before).toBeLessThan(6 * MAX_LINE_BYTES);
  // This later use of the splitter also keeps it from being collected before the measurement.
  splitter.end();
  expect(overlongCount).toBe(1);
});
