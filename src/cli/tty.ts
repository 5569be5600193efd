/** Detects terminals without slowing down start-up. */

import { fstatSync } from "node:fs";

/**
 * Like `isatty` from `node:tty`. That module takes about 15 ms to load, because it imports Node's
 * streams. This function does not load the module if `fd` is a pipe, a socket or a regular file,
 * none of which can be a terminal.
 */
export function isatty(fd: number): boolean {
  return !isRedirected(fd) && process.getBuiltinModule("node:tty").isatty(fd);
}

function isRedirected(fd: number): boolean {
  try {
    const stats = fstatSync(fd);
    return stats.isFIFO() || stats.isSocket() || stats.isFile();
  } catch {
    return false;
  }
}
