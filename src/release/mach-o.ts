/**
 * Strips the code signature from a Mach-O executable (see Apple's mach-o/loader.h). Bun 1.4.5
 * leaves its own, now invalid, signature on x64 builds, which makes macOS kill the process.
 * Unsigned x64 binaries run fine; only arm64 requires a signature. Delete this file once Bun signs
 * x64 builds too.
 *
 *     bun src/release/mach-o.ts EXECUTABLE
 */

import { closeSync, openSync, readFileSync, readSync, writeFileSync } from "node:fs";

const MAGIC_64 = 0xfeedfacf;
const CPU_TYPE_X86_64 = 0x1000007;
const HEADER_BYTES = 32;
const CODE_SIGNATURE = 0x1d;
const COMMAND_BYTES = 16;

/** Strips a freshly compiled executable if it is for an Intel Mac. Any other is left unchanged. */
export function removeStaleSignature(path: string): void {
  if (isForIntelMac(path)) writeFileSync(path, stripSignature(readFileSync(path)));
}

function isForIntelMac(path: string): boolean {
  const header = Buffer.alloc(8);
  const fd = openSync(path, "r");
  readSync(fd, header);
  closeSync(fd);
  return header.readUInt32LE(0) === MAGIC_64 && header.readUInt32LE(4) === CPU_TYPE_X86_64;
}

/** Like `codesign_allocate -r`. The signature must be the last load command and end the file. */
export function stripSignature(executable: Uint8Array): Buffer {
  const bytes = Buffer.from(executable);
  const commandCount = bytes.readUInt32LE(16);
  const commandsBytes = bytes.readUInt32LE(20);
  const command = HEADER_BYTES + commandsBytes - COMMAND_BYTES;
  if (bytes.readUInt32LE(0) !== MAGIC_64 || bytes.readUInt32LE(command) !== CODE_SIGNATURE) {
    throw new Error("Cannot strip the code signature: the file does not end with one");
  }
  const end = bytes.readUInt32LE(command + 8);
  bytes.writeUInt32LE(commandCount - 1, 16);
  bytes.writeUInt32LE(commandsBytes - COMMAND_BYTES, 20);
  bytes.fill(0, command, command + COMMAND_BYTES);
  // Shrink __LINKEDIT, the last segment, to the new end of the file. Its name is 8 bytes into its
  // load command.
  const linkEdit = bytes.indexOf("__LINKEDIT") - 8;
  const size = BigInt(end) - bytes.readBigUInt64LE(linkEdit + 40);
  bytes.writeBigUInt64LE(size, linkEdit + 48);
  return bytes.subarray(0, end);
}

if (import.meta.main) for (const path of process.argv.slice(2)) removeStaleSignature(path);
