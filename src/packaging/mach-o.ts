/**
 * Strips the code signature from a Mach-O executable (see Apple's mach-o/loader.h). When Bun 1.4.5
 * compiles for x64, it leaves the Bun runtime's signature in the executable. That signature does
 * not match the compiled file, so macOS kills the process. Removing the signature is safe, because
 * macOS requires a signature only on arm64. Delete this script once Bun signs x64 builds too.
 *
 *     bun src/packaging/mach-o.ts EXECUTABLE
 */

import { closeSync, openSync, readFileSync, readSync, writeFileSync } from "node:fs";

const MAGIC_64 = 0xfeedfacf;
const CPU_TYPE_X86_64 = 0x1000007;
const HEADER_BYTES = 32;
/** LC_CODE_SIGNATURE, the load command that points to the signature. */
const CODE_SIGNATURE = 0x1d;
/** The size of that load command. */
const COMMAND_BYTES = 16;

/**
 * Strips the signature from an executable for an Intel Mac. Other executables are left unchanged.
 */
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

/**
 * Returns a copy of the executable without its signature, as `codesign_allocate -r` would. The
 * signature's load command must be the last command, and the signature itself must end the file.
 */
export function stripSignature(executable: Uint8Array): Buffer {
  const bytes = Buffer.from(executable);
  // These are the header's `ncmds` and `sizeofcmds` fields.
  const commandCount = bytes.readUInt32LE(16);
  const commandsBytes = bytes.readUInt32LE(20);
  const command = HEADER_BYTES + commandsBytes - COMMAND_BYTES;
  if (bytes.readUInt32LE(0) !== MAGIC_64 || bytes.readUInt32LE(command) !== CODE_SIGNATURE) {
    throw new Error("Cannot strip the code signature: the file does not end with one");
  }
  // The command's `dataoff` field says where the signature starts, which is the new end of the
  // file.
  const end = bytes.readUInt32LE(command + 8);
  bytes.writeUInt32LE(commandCount - 1, 16);
  bytes.writeUInt32LE(commandsBytes - COMMAND_BYTES, 20);
  bytes.fill(0, command, command + COMMAND_BYTES);
  // Shrink __LINKEDIT, the last segment, to the new end of the file. In a segment's load command,
  // the name is at offset 8, `fileoff` at 40 and `filesize` at 48.
  const linkEdit = bytes.indexOf("__LINKEDIT") - 8;
  const size = BigInt(end) - bytes.readBigUInt64LE(linkEdit + 40);
  bytes.writeBigUInt64LE(size, linkEdit + 48);
  return bytes.subarray(0, end);
}

if (import.meta.main) for (const path of process.argv.slice(2)) removeStaleSignature(path);
