/**
 * Reproducible tar and zip archives: entries in the given order, with no owner and a fixed
 * timestamp. The ustar headers are written by hand because Bun.Archive stamps files with the
 * current time and cannot mark them executable.
 */

import { zipSync, type ZippableFile } from "fflate";

export interface ArchiveFile {
  /**
   * The path in the archive. It must use slashes, be shorter than 100 bytes and contain no "..".
   */
  readonly path: string;
  readonly bytes: Uint8Array;
  readonly isExecutable?: boolean;
}

/**
 * Every entry is dated 1 January 2000. The zip format stores local time, so `ZIP_MTIME` names no
 * time zone. It is then parsed as local time, and is stored unchanged in every time zone.
 */
const MTIME_SECONDS = 946_684_800;
const ZIP_MTIME = "2000-01-01T00:00:00";

/** The zip format's ID for a Unix host system. This ID makes extractors honour Unix file modes. */
const UNIX = 3;

/** libdeflate at level 6 compresses as well as zlib at level 9, in a third of the time. */
const COMPRESSION = { library: "libdeflate", level: 6 } as const;

const BLOCK_BYTES = 512;
const NAME_BYTES = 100;

export function tarGz(files: readonly ArchiveFile[]): Uint8Array {
  const blocks = files.flatMap((file) => [tarHeader(file), file.bytes, padding(file.bytes.length)]);
  const tar = Buffer.concat([...blocks, Buffer.alloc(2 * BLOCK_BYTES)]);
  return Bun.gzipSync(tar, COMPRESSION);
}

function padding(length: number): Uint8Array {
  return Buffer.alloc((BLOCK_BYTES - (length % BLOCK_BYTES)) % BLOCK_BYTES);
}

function tarHeader({ path, bytes, isExecutable = false }: ArchiveFile): Uint8Array {
  if (Buffer.byteLength(path) >= NAME_BYTES) {
    throw new Error(`Path is too long for a tar header: ${path}`);
  }
  const header = Buffer.alloc(BLOCK_BYTES);
  header.write(path, 0); // name
  header.write(isExecutable ? "0000755\0" : "0000644\0", 100); // mode
  header.write("0000000\0", 108); // uid
  header.write("0000000\0", 116); // gid
  header.write(`${octal(bytes.length, 11)}\0`, 124); // size
  header.write(`${octal(MTIME_SECONDS, 11)}\0`, 136); // mtime
  // The checksum is computed with its own field filled with spaces.
  header.write("        ", 148);
  header.write("0", 156); // type: regular file
  header.write("ustar", 257); // magic
  header.write("00", 263); // version
  const checksum = header.reduce((total, byte) => total + byte, 0);
  header.write(`${octal(checksum, 6)}\0 `, 148);
  return header;
}

function octal(value: number, digits: number): string {
  return value.toString(8).padStart(digits, "0");
}

export function zip(files: readonly ArchiveFile[]): Uint8Array {
  // The upper 16 bits of `attrs` hold the Unix mode, in which 0o100000 marks a regular file.
  const entries = files.map(({ path, bytes, isExecutable = false }): [string, ZippableFile] => [
    path,
    [bytes, { os: UNIX, attrs: (0o100000 | (isExecutable ? 0o755 : 0o644)) << 16 }],
  ]);
  return zipSync(Object.fromEntries(entries), { level: 6, mtime: ZIP_MTIME });
}
