/** Supplies a traced node with random bytes that are derived from the test's seed. */

import { fstatSync } from "node:fs";
import { type Random } from "../../../run/random.ts";
import { type ProcessMemory, transferBuffer } from "../linux/memory.ts";
import { type Handlers } from "./handler.ts";

/**
 * Larger requests are capped at this size. That is safe because the real kernel can also return
 * fewer bytes than were requested, so programs must already handle a short result.
 */
const MAX_BYTES_PER_CALL = 1024 * 1024;

// The device numbers of /dev/random (major 1, minor 8) and /dev/urandom (major 1, minor 9).
const DEV_RANDOM = 0x108;
const DEV_URANDOM = 0x109;

export const RANDOM_HANDLERS: Handlers = {
  getrandom: ({ registers, process }, { random }) =>
    writeRandomBytes(process.memory, registers.argument(0), registers.argument(1), random),
};

/** Returns the number of bytes written. */
export function writeRandomBytes(
  memory: ProcessMemory,
  address: number,
  requestedCount: number,
  random: Random,
): number {
  const byteCount = Math.min(requestedCount, MAX_BYTES_PER_CALL);
  const bytes = transferBuffer(byteCount);
  for (let index = 0; index < byteCount; index++) bytes[index] = random.below(256);
  memory.write(address, byteCount);
  return byteCount;
}

export function isRandomDevice(fd: number): boolean {
  const stats = fstatSync(fd);
  return stats.isCharacterDevice() && (stats.rdev === DEV_RANDOM || stats.rdev === DEV_URANDOM);
}
