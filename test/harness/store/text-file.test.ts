import { describe, expect, test } from "bun:test";
import { existsSync, readlinkSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  findFile,
  streamLines,
  readLossyText,
  readText,
  readUtf8,
  replaceText,
} from "../../../src/harness/store/text-file.ts";
import { sharedDirectory } from "../../support/directory.ts";

const directory = sharedDirectory();

const TEXT = "one é\ntwo\n";
const utf8 = Buffer.from(TEXT);
const utf16 = Buffer.from(`\uFEFF${TEXT}`, "utf16le");

describe("a text file can be read", () => {
  test.each<readonly [string, Uint8Array]>([
    ["in plain UTF-8", utf8],
    ["with CRLF line endings", Buffer.from(TEXT.replaceAll("\n", "\r\n"))],
    ["with a byte order mark", Buffer.from(`\uFEFF${TEXT}`)],
    ["in UTF-16", utf16],
    ["in UTF-16 without a byte order mark", utf16.subarray(2)],
    ["in big-endian UTF-16", Buffer.from(utf16).swap16()],
    ["when compressed with gzip", Bun.gzipSync(utf8)],
    ["when compressed with zstd", Bun.zstdCompressSync(utf8)],
    ["in compressed UTF-16", Bun.gzipSync(utf16)],
  ])("%s", async (_, bytes) => {
    const path = join(directory, "file");
    writeFileSync(path, bytes);
    expect(readText(path)).toBe(TEXT);
    expect(new TextDecoder("utf-8", { ignoreBOM: true }).decode(readUtf8(path))).toBe(TEXT);
    const lines = await Array.fromAsync(streamLines(path));
    expect(lines.map((line) => line.trim())).toEqual(["one é", "two", ""]);
  });

  test("with CR line endings", () => {
    writeFileSync(join(directory, "mac"), "# a comment\r2s heal");
    expect(readText(join(directory, "mac"))).toBe("# a comment\n2s heal");
  });
});

test("streamLines reports its progress through a compressed file in compressed bytes", async () => {
  const bytes = Bun.gzipSync(Buffer.from(TEXT.repeat(1000)));
  writeFileSync(join(directory, "progress.gz"), bytes);
  const reports: number[][] = [];
  await Array.fromAsync(
    streamLines(join(directory, "progress.gz"), (...sizes) => reports.push(sizes)),
  );
  expect(reports.at(-1)).toEqual([bytes.length, bytes.length]);
});

const tar = Buffer.from(`run/${"\0".repeat(253)}ustar\0${"\0".repeat(249)}`);

describe("the error for an unreadable file", () => {
  test.each<readonly [string, string, Uint8Array]>([
    ["unxz", "xz", Buffer.from("\u{fd}7zXZ\0", "latin1")],
    ["bunzip2", "bz2", Buffer.from("BZh91AY")],
    ["unzip", "zip", Buffer.from("PK\u0003\u0004")],
    ["tar -xf", "tar", tar],
    ["tar -xf", "tar", Bun.gzipSync(tar)],
  ])("suggests extracting the file with %s", async (program, extension, bytes) => {
    const path = join(directory, `run.${extension}`);
    writeFileSync(path, bytes);
    const message = `run.${extension} is in ${extension} format; extract it first with ${program}`;
    expect(() => readText(path)).toThrow(message);
    await expect(Array.fromAsync(streamLines(path))).rejects.toThrow(message);
  });

  test.each<readonly [string, Uint8Array]>([
    ["not valid UTF-8", Buffer.from(TEXT, "latin1")],
    ["not valid UTF-16LE", Buffer.from("\uFEFFone \uD800\n", "utf16le")],
    ["in UTF-32", Buffer.from("fffe000061000000", "hex")],
  ])("says that it is %s", async (problem, bytes) => {
    const path = join(directory, "steps");
    writeFileSync(path, bytes);
    const message = `steps is ${problem}; save it as UTF-8`;
    expect(() => readText(path)).toThrow(message);
    await expect(Array.fromAsync(streamLines(path))).rejects.toThrow(message);
  });

  test("reports a truncated gzip stream", async () => {
    const path = join(directory, "truncated.gz");
    writeFileSync(path, Bun.gzipSync(Buffer.from(TEXT.repeat(1000))).subarray(0, 40));
    const message = "truncated.gz cannot be decompressed: it is corrupt or truncated";
    expect(() => readText(path)).toThrow(message);
    await expect(Array.fromAsync(streamLines(path))).rejects.toThrow(message);
  });
});

test("only readText rejects a file that ends in the middle of a character", async () => {
  const path = join(directory, "cut");
  writeFileSync(path, Buffer.from("one\né").subarray(0, -1));
  expect(() => readText(path)).toThrow("not valid UTF-8");
  expect(readLossyText(path)).toBe("one\n\uFFFD");
  expect(await Array.fromAsync(streamLines(path))).toEqual(["one", ""]);
});

test("replaceText writes through a symbolic link and leaves no temporary file", () => {
  const path = join(directory, "page");
  const link = join(directory, "link");
  symlinkSync(path, link);
  for (const target of [path, link]) {
    replaceText(target, `by ${target}`);
    expect(readText(path)).toBe(`by ${target}`);
  }
  expect(readlinkSync(link)).toBe(path);
  expect(existsSync(`${path}.next`)).toBe(false);
});

test("findFile falls back to a compressed copy", () => {
  writeFileSync(join(directory, "jepsen.log.zst"), "");
  expect(findFile(directory, "jepsen.log")).toBe(join(directory, "jepsen.log.zst"));
  writeFileSync(join(directory, "jepsen.log"), "");
  expect(findFile(directory, "jepsen.log")).toBe(join(directory, "jepsen.log"));
  expect(findFile(directory, "run.json")).toBeUndefined();
});
