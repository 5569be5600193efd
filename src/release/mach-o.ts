/**
 * The signature of a macOS executable (Apple's mach-o/loader.h). The one for x64 comes out of Bun 1.4.5
 * with Bun's own signature, which no longer fits, so that macOS would end the process. Without any it
 * runs: only arm64 must have one. Once Bun signs x64 as well, this file can go.
 */

const MAGIC_64 = 0xfeedfacf;
const HEADER_BYTES = 32;
const CODE_SIGNATURE = 0x1d;
const COMMAND_BYTES = 16;

/** The same bytes as from `codesign_allocate -r`: the signature is what comes last, and so is its command. */
export function stripSignature(executable: Uint8Array): Buffer {
  const bytes = Buffer.from(executable);
  const [commandCount, commandsBytes] = [bytes.readUInt32LE(16), bytes.readUInt32LE(20)];
  const command = HEADER_BYTES + commandsBytes - COMMAND_BYTES;
  if (bytes.readUInt32LE(0) !== MAGIC_64 || bytes.readUInt32LE(command) !== CODE_SIGNATURE) {
    throw new Error("Cannot strip the code signature: the file does not end with one");
  }
  const end = bytes.readUInt32LE(command + 8);
  bytes.writeUInt32LE(commandCount - 1, 16);
  bytes.writeUInt32LE(commandsBytes - COMMAND_BYTES, 20);
  bytes.fill(0, command, command + COMMAND_BYTES);
  // The last segment ends with the file. Its command has the name after 8 bytes.
  const linkEdit = bytes.indexOf("__LINKEDIT") - 8;
  const size = BigInt(end) - bytes.readBigUInt64LE(linkEdit + 40);
  bytes.writeBigUInt64LE(size, linkEdit + 48);
  return bytes.subarray(0, end);
}
