/**
 * Selects the definitions for this machine's CPU architecture. The architecture is either x86-64 or
 * arm64, because tracing.ts rejects all others before this module is loaded.
 */

import { type Architecture, type SyscallTable } from "./architecture.ts";
import { ARM64 } from "./arm64.ts";
import { X86_64 } from "./x86-64.ts";

export const ARCH: Architecture = process.arch === "arm64" ? ARM64 : X86_64;

export const SYS: SyscallTable = ARCH.syscalls;

export function syscallName(number: number): string {
  return Object.entries(SYS).find(([, each]) => each === number)?.[0] ?? `number ${number}`;
}
