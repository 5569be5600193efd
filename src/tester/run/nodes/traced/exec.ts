/** Prepares a program that has just been exec'd, before its first instruction runs. */

import { type Random } from "../../random.ts";
import { TracerLimit } from "./limit.ts";
import { PAGE_BYTES, WORD_BYTES } from "./linux/constants.ts";
import { type ProcessMemory } from "./linux/memory.ts";
import { writeRandomBytes } from "./syscalls/random.ts";
import { type Thread } from "./tracee.ts";
import { patchVdso } from "./vdso.ts";

// Entry types of the auxiliary vector.
const AT_NULL = 0;
const AT_IGNORE = 1;
const AT_RANDOM = 25;
const AT_EXECFN = 31;
const AT_SYSINFO_EHDR = 33;

const AT_RANDOM_BYTES = 16;

/** Replaces the kernel's start-up random bytes and its vDSO clock with virtual ones. */
export function prepareProgram(thread: Thread, random: Random): void {
  const { process } = thread;
  process.reopenMemory();
  thread.loadRegisters();
  if (!thread.isNative) throw new TracerLimit("is a 32-bit program");

  const { memory } = process;
  const entries = findAuxiliaryVector(memory, thread.registers.stackPointer);
  const value = (entryAddress: number): number => memory.readWord(entryAddress + WORD_BYTES);
  writeRandomBytes(memory, value(entries.get(AT_RANDOM)!), AT_RANDOM_BYTES, random);

  const vdsoEntry = entries.get(AT_SYSINFO_EHDR);
  if (vdsoEntry === undefined) return;
  const cellAddress = findStackEnd(memory, value(entries.get(AT_EXECFN)!)) - WORD_BYTES;
  if (patchVdso(memory, value(vdsoEntry), cellAddress)) process.setClockCell(cellAddress);
  else memory.writeWord(vdsoEntry, AT_IGNORE);
}

/** Returns the address of each entry, by type. The stack holds argc, argv, envp, then this vector. */
function findAuxiliaryVector(memory: ProcessMemory, stackPointer: number): Map<number, number> {
  const argumentCount = memory.readWord(stackPointer);
  let address = stackPointer + WORD_BYTES * (argumentCount + 2);
  while (memory.readWord(address) !== 0) address += WORD_BYTES;

  const entries = new Map<number, number>();
  for (address += WORD_BYTES; ; address += 2 * WORD_BYTES) {
    const type = memory.readWord(address);
    if (type === AT_NULL) return entries;
    entries.set(type, address);
  }
}

/** The stack ends with the program's path, followed by one word that nothing uses. */
function findStackEnd(memory: ProcessMemory, pathAddress: number): number {
  const pageEnd = (Math.floor(pathAddress / PAGE_BYTES) + 1) * PAGE_BYTES;
  const endsInThisPage = memory.readWord(pageEnd - WORD_BYTES) === 0;
  return endsInThisPage ? pageEnd : pageEnd + PAGE_BYTES;
}
