/**
 * Text file IO for the store, the directory that holds test results. Users copy, re-encode and
 * compress those results, so every read goes through this module. The module detects a file's
 * compression and encoding, and throws a clear error if it cannot read the file.
 */

import { existsSync, lstatSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { getErrorCode } from "../../node/errors.ts";

/** The file cannot be read as text. The message explains why, and what to do about it. */
export class UnreadableFile extends Error {
  override readonly name = "UnreadableFile";
}

/**
 * Compression and archive formats, with their magic bytes in hex and the offset of those bytes. If
 * a file matches an entry that has a `format`, the file is decompressed automatically. If it
 * matches any other entry, the error message suggests extracting the file with `program`.
 */
const ARCHIVE_TYPES = [
  { extension: "gz", offset: 0, magic: "1f8b", format: "gzip" },
  { extension: "zst", offset: 0, magic: "28b52ffd", format: "zstd" },
  { extension: "xz", offset: 0, magic: "fd377a585a", program: "unxz" },
  { extension: "bz2", offset: 0, magic: "425a68", program: "bunzip2" },
  { extension: "zip", offset: 0, magic: "504b0304", program: "unzip" },
  { extension: "7z", offset: 0, magic: "377abcaf", program: "7z x" },
  { extension: "tar", offset: 257, magic: "7573746172", program: "tar -xf" },
] as const;

const UTF8_BOM_FIRST_BYTE = 0xef;
const UTF32_BOMS: ReadonlySet<string> = new Set(["fffe0000", "0000feff"]);
const CARRIAGE_RETURN = 13;

/**
 * Returns the path of the file `name` in `directory`, or else the path of a compressed copy of that
 * file. Returns undefined if neither exists.
 */
export function findFile(directory: string, name: string): string | undefined {
  return ["", ...ARCHIVE_TYPES.map(({ extension }) => `.${extension}`)]
    .map((suffix) => join(directory, name + suffix))
    .find((path) => existsSync(path));
}

/**
 * Reads a whole file and normalises its line endings to LF. Throws UnreadableFile, also for bytes
 * that are invalid in the file's encoding: replacing them could make two different values equal.
 */
export function readText(path: string): string {
  const bytes = decompress(readFileSync(path), path);
  const decoder = new TextDecoder(detectEncoding(bytes, path), { fatal: true });
  return normaliseLineEndings(decode(decoder, bytes, path));
}

/**
 * Like `readText`, but replaces invalid bytes with U+FFFD. This suits logs and results, which may
 * be truncated or written in the platform's encoding, and from which no values are taken.
 */
export function readLossyText(path: string): string {
  return new TextDecoder().decode(readUtf8(path));
}

/** Like `readLossyText`, but returns UTF-8 bytes, so that most files need no decoding. */
export function readUtf8(path: string): Uint8Array {
  const bytes = decompress(readFileSync(path), path);
  const encoding = detectEncoding(bytes, path);
  const isNormalised =
    encoding === "utf-8" && bytes[0] !== UTF8_BOM_FIRST_BYTE && !bytes.includes(CARRIAGE_RETURN);
  if (isNormalised) return bytes;
  return new TextEncoder().encode(normaliseLineEndings(new TextDecoder(encoding).decode(bytes)));
}

function normaliseLineEndings(text: string): string {
  return text.replaceAll(/\r\n?/gu, "\n");
}

/** Decodes with a fatal decoder. With `stream`, the bytes may end in the middle of a character. */
function decode(decoder: TextDecoder, bytes: Uint8Array, path: string, stream = false): string {
  try {
    return decoder.decode(bytes, { stream });
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    throw encodingError(path, `not valid ${decoder.encoding.toUpperCase()}`);
  }
}

function encodingError(path: string, problem: string): UnreadableFile {
  return new UnreadableFile(`${basename(path)} is ${problem}; save it as UTF-8`);
}

/**
 * Detects a file's encoding from its first bytes. PowerShell and Notepad write UTF-16, usually
 * with a byte order mark. If there is no such mark, a zero byte shows that the file is UTF-16,
 * because UTF-8 text contains no zero bytes.
 */
function detectEncoding(bytes: Uint8Array, path: string): "utf-8" | "utf-16le" | "utf-16be" {
  // Throws if the decompressed data is in an unsupported archive format, as in a .tar.gz.
  detectCompression(bytes, path);
  if (UTF32_BOMS.has(bytes.subarray(0, 4).toHex())) throw encodingError(path, "in UTF-32");
  const [first, second] = bytes;
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return "utf-16le";
  const isBigEndian = (first === 0xfe && second === 0xff) || (first === 0 && second !== 0);
  return isBigEndian ? "utf-16be" : "utf-8";
}

function decompress(bytes: Uint8Array<ArrayBuffer>, path: string): Uint8Array {
  const format = detectCompression(bytes, path);
  try {
    if (format === "gzip") return Bun.gunzipSync(bytes);
    return format === "zstd" ? Bun.zstdDecompressSync(bytes) : bytes;
  } catch {
    throw decompressionError(path);
  }
}

/** Returns undefined for uncompressed data. Throws UnreadableFile for an unsupported format. */
function detectCompression(bytes: Uint8Array, path: string): "gzip" | "zstd" | undefined {
  const type = ARCHIVE_TYPES.find(({ offset, magic }) => {
    return bytes.subarray(offset, offset + magic.length / 2).toHex() === magic;
  });
  if (type === undefined || "format" in type) return type?.format;
  throw new UnreadableFile(
    `${basename(path)} is in ${type.extension} format; extract it first with ${type.program}`,
  );
}

function decompressionError(path: string): UnreadableFile {
  return new UnreadableFile(`${basename(path)} cannot be decompressed: it is corrupt or truncated`);
}

/**
 * Reports how much of a file has been read. Both sizes are in bytes on disk, before decompression.
 */
export type ProgressCallback = (bytesRead: number, totalBytes: number) => void;

/** Streams the lines of a file, which may be larger than memory. Throws UnreadableFile. */
export async function* streamLines(
  path: string,
  progress?: ProgressCallback,
): AsyncGenerator<string> {
  let decoder: TextDecoder | undefined;
  let parts: string[] = [];
  try {
    for await (const chunk of await openStream(path, progress)) {
      decoder ??= new TextDecoder(detectEncoding(chunk, path), { fatal: true });
      const [first = "", ...lines] = decode(decoder, chunk, path, true).split("\n");
      parts.push(first);
      for (const line of lines) {
        yield parts.join("");
        parts = [line];
      }
    }
  } catch (error) {
    // DecompressionStream reports corrupt input as a TypeError.
    throw error instanceof TypeError ? decompressionError(path) : error;
  }
  // The decoder is not flushed, because a crash can truncate a file in the middle of a character.
  yield parts.join("");
}

/** Opens a file as a stream of decompressed bytes. */
async function openStream(
  path: string,
  progress?: ProgressCallback,
): Promise<ReadableStream<Uint8Array>> {
  const file = Bun.file(path);
  // The path may be a pipe, which can be read only once, so peek at the magic bytes through a tee.
  const [peek, contents] = file.stream().tee();
  const reader = peek.getReader();
  const { value: firstChunk = new Uint8Array() } = await reader.read();
  const format = detectCompression(firstChunk, path);
  // Cancel this branch of the tee, which would otherwise buffer the whole file.
  void reader.cancel();
  let bytesRead = 0;
  const counter = new TransformStream<Uint8Array<ArrayBuffer>, Uint8Array<ArrayBuffer>>({
    transform(chunk, controller) {
      bytesRead += chunk.length;
      progress?.(bytesRead, file.size);
      controller.enqueue(chunk);
    },
  });
  const stream = contents.pipeThrough(counter);
  return format === undefined ? stream : stream.pipeThrough(new DecompressionStream(format));
}

/**
 * The number of characters that a TextFile buffers before it writes. The buffer is kept small
 * because a test can have a thousand nodes, and each node's log file has its own buffer.
 */
const MAX_BUFFER_LENGTH = 64 * 1024;

/**
 * Writes lines to a file. The lines are buffered, because a separate write for each line would take
 * longer than formatting the line.
 */
export class TextFile {
  readonly #path: string;
  #buffer = "";

  /** Creates or truncates the file. */
  constructor(path: string) {
    this.#path = path;
    writeText(path, "");
  }

  /** Appends `line` and a line feed. */
  add(line: string): void {
    this.#buffer += `${line}\n`;
    if (this.#buffer.length > MAX_BUFFER_LENGTH) this.flush();
  }

  flush(): void {
    const text = this.#buffer;
    this.#buffer = "";
    writeText(this.#path, text, "a");
  }
}

export function replaceText(path: string, text: string): void {
  replaceFile(path, (temporary) => writeText(temporary, text));
}

/**
 * Atomically replaces a file with the one that `write` creates. If `write` fails, the old file
 * stays. A path that is not a regular file is written in place, without these guarantees.
 */
export function replaceFile(path: string, write: (path: string) => void): void {
  const isRegularFile = lstatSync(path, { throwIfNoEntry: false })?.isFile() ?? true;
  // Renaming over a symlink, or over a device such as /dev/stdout, would destroy the symlink or
  // device. Such a path is therefore written in place.
  if (!isRegularFile) return write(path);
  const temporary = `${path}.next`;
  try {
    write(temporary);
    renameSync(temporary, path);
  } catch (error) {
    rmSync(temporary, { force: true });
    throw error;
  }
}

/**
 * Writes a file, or appends to it with flag "a". If the disk is full, the error names the
 * directory.
 */
export function writeText(path: string, text: string, flag: "w" | "a" = "w"): void {
  try {
    writeFileSync(path, text, { flag });
  } catch (error) {
    const isDiskFull = error instanceof Error && getErrorCode(error) === "ENOSPC";
    if (isDiskFull) error.message = `no space left on the disk that holds ${dirname(path)}`;
    throw error;
  }
}
