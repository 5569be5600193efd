/**
 * Serves clock reads from the node's own memory. If they were system calls, they would make up most
 * of the calls that the tracer handles, and each would take two context switches.
 *
 * The vDSO's `clock_gettime`, `gettimeofday` and `time` are replaced with stubs that read the clock
 * cell, a word of memory to which the tracer writes the virtual time. Each read adds a few
 * nanoseconds to the cell, so that timestamps are distinct. After a batch of at most 256 reads, a
 * stub makes a real system call, so that the tracer regains control from a loop that only reads the
 * clock. All other vDSO functions are hidden, so programs fall back on the equivalent system calls.
 */

import { ARCH } from "./arch/index.ts";
import { readInt64, writeInt64 } from "./linux/libc.ts";
import { BadAddress, type ProcessMemory } from "./linux/memory.ts";
import { MONOTONIC_ORIGIN_SECONDS, REALTIME_ORIGIN_SECONDS } from "./node-clock.ts";

const READS_PER_TRAP = 256;

/**
 * The amount that each read adds to the cell. The stub makes its system call when the cell's low
 * bits are all zero. The amount must be odd, so that the low bits are zero exactly once in every
 * READS_PER_TRAP reads. The amount times READS_PER_TRAP must also be less than the clock's smallest
 * step (MIN_STEP_NS in node-clock.ts), or the tracer's next update could move the time backwards.
 */
const NS_PER_READ = 3;

// Layout of the ELF64 structures. `bytes` is a structure's size, and the rest are field offsets.
const HEADER = { bytes: 64, sectionsOffset: 0x28, sectionCount: 0x3c };
const SECTION = { bytes: 64, type: 4, offset: 24, size: 32, link: 40 };
const SYMBOL = { bytes: 24, name: 0, info: 4, section: 6, value: 8 };
const SHT_DYNSYM = 11;
const STT_FUNC = 2;
const SYMBOL_TYPE_MASK = 0xf;

interface FunctionSymbol {
  readonly name: string;
  /** The offset of the function's symbol table entry in the vDSO image. */
  readonly entryOffset: number;
  /** The offset of the function's code in the vDSO image. */
  readonly codeOffset: number;
}

/**
 * Installs the stubs in a process's vDSO. Returns false if the vDSO could not be patched. The caller
 * must then hide the vDSO from the program.
 */
export function patchVdso(
  memory: ProcessMemory,
  vdsoAddress: number,
  cellAddress: number,
): boolean {
  const stubs = ARCH.assembleClockStubs({
    cellAddress,
    nsPerRead: NS_PER_READ,
    trapMask: READS_PER_TRAP - 1,
    realtimeOriginSeconds: REALTIME_ORIGIN_SECONDS,
    monotonicOriginSeconds: MONOTONIC_ORIGIN_SECONDS,
  });
  try {
    const image = readImage(memory, vdsoAddress);
    // Leave the sigreturn function alone. On arm64, signal handlers return through it.
    const functions = listFunctions(image).filter(({ name }) => !name.endsWith("sigreturn"));
    if (functions.length === 0) return false;
    // It is safe to overwrite the original functions with the stubs, because the second loop points
    // each of their symbols at a stub or makes the symbol undefined.
    const stubOffsets = new Map<string, number>();
    let offset = Math.min(...functions.map(({ codeOffset }) => codeOffset));
    for (const [name, code] of Object.entries(stubs)) {
      stubOffsets.set(name, offset);
      offset += code.copy(image, offset);
    }
    for (const { name, entryOffset } of functions) {
      const stubOffset = stubOffsets.get(name.replace(/^__(vdso|kernel)_/u, ""));
      writeInt64(image, entryOffset + SYMBOL.value, stubOffset ?? 0);
      if (stubOffset === undefined) image.writeUInt16LE(0, entryOffset + SYMBOL.section);
    }
    memory.writeBytes(vdsoAddress, image);
    return true;
  } catch (error) {
    // Hardened kernels refuse writes to read-only pages.
    if (error instanceof BadAddress) return false;
    throw error;
  }
}

/**
 * Returns a copy of the vDSO's ELF image. The section headers come last, so the image ends where
 * they end.
 */
function readImage(memory: ProcessMemory, address: number): Buffer {
  const header = memory.read(address, HEADER.bytes);
  const byteCount =
    readInt64(header, HEADER.sectionsOffset) +
    SECTION.bytes * header.readUInt16LE(HEADER.sectionCount);
  return Buffer.from(memory.read(address, byteCount).subarray(0, byteCount));
}

function listFunctions(image: Buffer): readonly FunctionSymbol[] {
  const sections = Array.from(
    { length: image.readUInt16LE(HEADER.sectionCount) },
    (_, index) => readInt64(image, HEADER.sectionsOffset) + index * SECTION.bytes,
  );
  const table = sections.find((at) => image.readUInt32LE(at + SECTION.type) === SHT_DYNSYM);
  if (table === undefined) return [];
  const stringTable = sections[image.readUInt32LE(table + SECTION.link)]!;
  const namesOffset = readInt64(image, stringTable + SECTION.offset);
  const start = readInt64(image, table + SECTION.offset);
  const end = start + readInt64(image, table + SECTION.size);

  const functions: FunctionSymbol[] = [];
  for (let entryOffset = start; entryOffset < end; entryOffset += SYMBOL.bytes) {
    if ((image.readUInt8(entryOffset + SYMBOL.info) & SYMBOL_TYPE_MASK) !== STT_FUNC) continue;
    const nameOffset = namesOffset + image.readUInt32LE(entryOffset + SYMBOL.name);
    functions.push({
      name: image.toString("latin1", nameOffset, image.indexOf(0, nameOffset)),
      entryOffset,
      codeOffset: readInt64(image, entryOffset + SYMBOL.value),
    });
  }
  return functions;
}
