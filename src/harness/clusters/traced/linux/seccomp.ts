/** Builds the seccomp filter that stops a thread at the system calls that the tracer handles. */

import { ARCH } from "../arch/index.ts";
import { WORD_BYTES } from "./constants.ts";
import { writeInt64 } from "./libc.ts";

const BPF_LOAD_WORD = 0x20;
const BPF_JUMP_IF_EQUAL = 0x15;
const BPF_RETURN = 0x06;
const INSTRUCTION_BYTES = 8;

// Offsets into struct seccomp_data.
const SYSCALL_NUMBER_OFFSET = 0;
const ARCH_OFFSET = 4;

const SECCOMP_RET_ALLOW = 0x7fff0000;
export const SECCOMP_RET_TRACE = 0x7ff00000;

/** Size of struct sock_fprog: the instruction count and a pointer. */
const HEADER_BYTES = 2 * WORD_BYTES;

interface Instruction {
  readonly code: number;
  readonly operand: number;
  /** How many instructions a conditional jump skips, for each outcome of its comparison. */
  readonly skipIfTrue?: number;
  readonly skipIfFalse?: number;
}

/**
 * Returns a struct sock_fprog followed by the filter's instructions. The filter returns `action`
 * for the listed system calls and allows all others. The caller must copy the returned buffer to
 * `address`, because the struct holds an absolute pointer to the instructions.
 */
export function buildFilter(syscalls: readonly number[], action: number, address: number): Buffer {
  const instructions: readonly Instruction[] = [
    { code: BPF_LOAD_WORD, operand: ARCH_OFFSET },
    { code: BPF_JUMP_IF_EQUAL, operand: ARCH.auditArch, skipIfFalse: syscalls.length + 1 },
    { code: BPF_LOAD_WORD, operand: SYSCALL_NUMBER_OFFSET },
    ...syscalls.map((number, index) => ({
      code: BPF_JUMP_IF_EQUAL,
      operand: number,
      skipIfTrue: syscalls.length - index,
    })),
    { code: BPF_RETURN, operand: SECCOMP_RET_ALLOW },
    { code: BPF_RETURN, operand: action },
  ];
  const program = Buffer.alloc(HEADER_BYTES + instructions.length * INSTRUCTION_BYTES);
  writeInt64(program, 0, instructions.length);
  writeInt64(program, WORD_BYTES, address + HEADER_BYTES);
  let offset = HEADER_BYTES;
  for (const { code, operand, skipIfTrue = 0, skipIfFalse = 0 } of instructions) {
    offset = program.writeUInt16LE(code, offset);
    offset = program.writeUInt8(skipIfTrue, offset);
    offset = program.writeUInt8(skipIfFalse, offset);
    offset = program.writeUInt32LE(operand, offset);
  }
  return program;
}
