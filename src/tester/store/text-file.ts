/**
 * Text files: written line by line, and read however they were saved, copied and packed since. Every
 * file of a store is read through here, so that none is misread in silence.
 */

import { existsSync, lstatSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { codeOf } from "../../node/errors.ts";

/** A file that holds no text that can be read: what it is, and what to do about it. */
export class UnreadableFile extends Error {
  override readonly name = "UnreadableFile";
}

/**
 * By the ending of a packed file: the bytes that tell it, as hexadecimal digits, and where they stand;
 * and what unpacks it, DecompressionStream or a person.
 */
const PACKINGS = [
  { ending: "gz", start: 0, magic: "1f8b", format: "gzip" },
  { ending: "zst", start: 0, magic: "28b52ffd", format: "zstd" },
  { ending: "xz", start: 0, magic: "fd377a585a", program: "unxz" },
  { ending: "bz2", start: 0, magic: "425a68", program: "bunzip2" },
  { ending: "zip", start: 0, magic: "504b0304", program: "unzip" },
  { ending: "7z", start: 0, magic: "377abcaf", program: "7z x" },
  { ending: "tar", start: 257, magic: "7573746172", program: "tar -xf" },
] as const;

/** The path of this file in a folder, or of what it was packed to; undefined if there is neither. */
export function findFile(folder: string, name: string): string | undefined {
  return ["", ...PACKINGS.map(({ ending }) => `.${ending}`)]
    .map((ending) => join(folder, name + ending))
    .find((path) => existsSync(path));
}

/** The whole text, with line feeds only. Throws an UnreadableFile. */
export function readText(path: string): string {
  return new TextDecoder().decode(readUtf8(path));
}

/** The whole text as UTF-8, which is mostly how it is stored. Throws an UnreadableFile. */
export function readUtf8(path: string): Uint8Array {
  const bytes = unpack(readFileSync(path), path);
  const encoding = encodingOf(bytes, path);
  const isPlain =
    encoding === "utf-8" && bytes[0] !== MARK_START && !bytes.includes(CARRIAGE_RETURN);
  if (isPlain) return bytes;
  const text = new TextDecoder(encoding).decode(bytes);
  return new TextEncoder().encode(text.replaceAll(/\r\n?/gu, "\n"));
}

/** What a byte order mark begins with in UTF-8. */
const MARK_START = 0xef;

const CARRIAGE_RETURN = 13;

/** PowerShell and Notepad write UTF-16, mostly with a mark. In UTF-8 no text has zeros. */
function encodingOf(text: Uint8Array, path: string): "utf-8" | "utf-16le" | "utf-16be" {
  // What was unpacked may be an archive.
  formatOf(text, path);
  const [first, second] = text;
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return "utf-16le";
  const isBigEndian = (first === 0xfe && second === 0xff) || (first === 0 && second !== 0);
  return isBigEndian ? "utf-16be" : "utf-8";
}

function unpack(bytes: Uint8Array<ArrayBuffer>, path: string): Uint8Array {
  const format = formatOf(bytes, path);
  try {
    if (format === "gzip") return Bun.gunzipSync(bytes);
    return format === "zstd" ? Bun.zstdDecompressSync(bytes) : bytes;
  } catch {
    throw damaged(path);
  }
}

/** Undefined for a text that is not packed. */
function formatOf(bytes: Uint8Array, path: string): "gzip" | "zstd" | undefined {
  const packing = PACKINGS.find(({ start, magic }) => {
    return bytes.subarray(start, start + magic.length / 2).toHex() === magic;
  });
  if (packing === undefined || "format" in packing) return packing?.format;
  const { ending, program } = packing;
  throw new UnreadableFile(
    `${basename(path)} is in ${ending} format; extract it first with ${program}`,
  );
}

function damaged(path: string): UnreadableFile {
  return new UnreadableFile(`${basename(path)} cannot be decompressed: it is corrupt or truncated`);
}

export type ReadingProgress = (doneBytes: number, allBytes: number) => void;

/** The lines of a file that may be larger than memory. Throws an UnreadableFile. */
export async function* linesOf(path: string, progress?: ReadingProgress): AsyncGenerator<string> {
  let decoder: TextDecoder | undefined;
  let parts: string[] = [];
  try {
    for await (const chunk of await unpacked(path, progress)) {
      decoder ??= new TextDecoder(encodingOf(chunk, path));
      const [first = "", ...lines] = decoder.decode(chunk, { stream: true }).split("\n");
      parts.push(first);
      for (const line of lines) {
        yield parts.join("");
        parts = [line];
      }
    }
  } catch (error) {
    // What DecompressionStream throws.
    throw error instanceof TypeError ? damaged(path) : error;
  }
  yield parts.join("") + (decoder?.decode() ?? "");
}

/** The first chunk tells whether the file is packed; it may be a pipe, which is read only once. */
async function unpacked(path: string, progress: ReadingProgress = () => {}) {
  const file = Bun.file(path);
  const [start, whole] = file.stream().tee();
  const reader = start.getReader();
  const { value = new Uint8Array() } = await reader.read();
  const format = formatOf(value, path);
  // Else it would keep all that the other one reads.
  void reader.cancel();
  let doneBytes = 0;
  const counted = new TransformStream<Uint8Array<ArrayBuffer>, Uint8Array<ArrayBuffer>>({
    transform(chunk, controller) {
      progress((doneBytes += chunk.length), file.size);
      controller.enqueue(chunk);
    },
  });
  const stream = whole.pipeThrough(counted);
  return format === undefined ? stream : stream.pipeThrough(new DecompressionStream(format));
}

/** A thousand nodes may have a log each. */
const BATCH_CHARACTERS = 64 * 1024;

/** A file that gets its lines in batches: a write a line would cost more than to make the line. */
export class TextFile {
  readonly #path: string;
  #text = "";

  /** Makes the file, or empties it. */
  constructor(path: string) {
    this.#path = path;
    writeText(path, "");
  }

  /** Adds a line, which gets its line feed here. */
  add(line: string): void {
    this.#text += `${line}\n`;
    if (this.#text.length > BATCH_CHARACTERS) this.flush();
  }

  flush(): void {
    const text = this.#text;
    this.#text = "";
    writeText(this.#path, text, "a");
  }
}

export function replaceText(path: string, text: string): void {
  replaceFile(path, (next) => writeText(next, text));
}

/** Replaces a file in one step by what `write` makes: on a full disk the old one stays. */
export function replaceFile(path: string, write: (path: string) => void): void {
  const isFile = lstatSync(path, { throwIfNoEntry: false })?.isFile() ?? true;
  // What is something else stays it, such as /dev/stdout.
  if (!isFile) return write(path);
  const next = `${path}.next`;
  try {
    write(next);
    renameSync(next, path);
  } catch (error) {
    rmSync(next, { force: true });
    throw error;
  }
}

/** With the flag "a" it adds to the file. Where there is no room, the error names the place. */
export function writeText(path: string, text: string, flag: "w" | "a" = "w"): void {
  try {
    writeFileSync(path, text, { flag });
  } catch (error) {
    const isFull = error instanceof Error && codeOf(error) === "ENOSPC";
    if (isFull) error.message = `no space left on the disk that holds ${dirname(path)}`;
    throw error;
  }
}
