/** Prepares a program that has just been exec'd, before its first instruction runs. */

import { type Random } from "../../run/random.ts";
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

/**
 * Replaces the random bytes that the kernel gives a new program (AT_RANDOM) with bytes derived from
 * the test's seed, and patches the vDSO to return the virtual time. If the vDSO cannot be patched,
 * it is hidden from the program, which then reads the clock through system calls.
 */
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
  // The patched vDSO reads the time from the clock cell, a word of memory that the tracer updates.
  // The last word of the stack is otherwise unused, so it serves as the cell.
  const cellAddress = findStackEnd(memory, value(entries.get(AT_EXECFN)!)) - WORD_BYTES;
  if (patchVdso(memory, value(vdsoEntry), cellAddress)) process.setClockCell(cellAddress);
  else memory.writeWord(vdsoEntry, AT_IGNORE);
}

/**
 * Returns the address of each entry of the auxiliary vector, by entry type. The vector follows
 * argc, argv and envp on the stack.
 */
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

/**
 * Returns the address just past the end of the stack. The stack ends at a page boundary, with the
 * program's path and then one zero word. A path is at most one page long, so the zero word is the
 * last word of either the page in which the path starts or the next page.
 */
function findStackEnd(memory: ProcessMemory, pathAddress: number): number {
  const pageEnd = (Math.floor(pathAddress / PAGE_BYTES) + 1) * PAGE_BYTES;
  const endsInThisPage = memory.readWord(pageEnd - WORD_BYTES) === 0;
  return endsInThisPage ? pageEnd : pageEnd + PAGE_BYTES;
}
