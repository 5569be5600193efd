/** A copy of the general-purpose registers of a thread that is stopped under ptrace. */

/**
 * The positions of an architecture's registers in ptrace's NT_PRSTATUS register set, as indexes of
 * 64-bit words.
 */
export interface RegisterLayout {
  /** The number of 64-bit words in the register set. */
  readonly count: number;
  readonly stackPointer: number;
  readonly instructionPointer: number;
  readonly arguments: readonly number[];
  readonly result: number;
  /** The register in which a program passes the system call number. */
  readonly syscallSelector: number;
  /** The register that holds the system call number once the thread has entered the kernel. */
  readonly currentSyscall: number;
  /**
   * The ID of a separate ptrace register set, which the tracer must write in order to change the
   * current system call. Undefined if writing to `currentSyscall` is enough.
   */
  readonly syscallRegisterSet?: number;
  /** The length of the machine instruction that makes a system call. */
  readonly syscallInstructionBytes: number;
}

const NO_SYSCALL = -1;

/** Stores each register as two 32-bit halves, which avoids allocating a BigInt per access. */
export class Registers {
  readonly bytes: Uint8Array;
  /**
   * Holds the system call number that was passed to `replaceSyscall`, until the tracer writes that
   * number to `syscallRegisterSet`.
   */
  replacedSyscall: number | undefined;
  readonly #layout: RegisterLayout;
  readonly #halves: Int32Array;

  constructor(layout: RegisterLayout) {
    this.#layout = layout;
    this.bytes = new Uint8Array(new ArrayBuffer(8 * layout.count));
    this.#halves = new Int32Array(this.bytes.buffer);
  }

  get stackPointer(): number {
    return this.get(this.#layout.stackPointer);
  }

  get instructionPointer(): number {
    return this.get(this.#layout.instructionPointer);
  }

  /** The number of the current system call. Valid only at the call's entry. */
  get syscallNumber(): number {
    return this.get(this.#layout.currentSyscall);
  }

  /** The result of the current system call. Valid only at the call's exit. */
  get result(): number {
    return this.get(this.#layout.result);
  }

  /** Reads a 64-bit argument as a number, which is precise enough for pointers and sizes. */
  argument(index: number): number {
    return this.get(this.#layout.arguments[index]!);
  }

  /** Reads a C `int` argument, ignoring the register's upper 32 bits, which may hold garbage. */
  intArgument(index: number): number {
    return this.#halves[2 * this.#layout.arguments[index]!]!;
  }

  setArgument(index: number, value: number): void {
    this.set(this.#layout.arguments[index]!, value);
  }

  /** At a system call's entry: makes the kernel run another call instead. */
  replaceSyscall(number: number): void {
    if (this.#layout.syscallRegisterSet === undefined)
      this.set(this.#layout.currentSyscall, number);
    else this.replacedSyscall = number;
  }

  /** At a system call's entry: makes the kernel skip the call and return `result`. */
  skipSyscall(result: number): void {
    this.replaceSyscall(NO_SYSCALL);
    this.set(this.#layout.result, result);
  }

  /**
   * Moves the instruction pointer back to the system call instruction that the thread has just
   * executed. The thread then executes the instruction again, and makes the system call `number`.
   */
  repeatSyscall(number: number): void {
    const { syscallSelector, instructionPointer, syscallInstructionBytes } = this.#layout;
    this.replaceSyscall(NO_SYSCALL);
    this.set(syscallSelector, number);
    this.set(instructionPointer, this.instructionPointer - syscallInstructionBytes);
  }

  get(register: number): number {
    return (this.#halves[2 * register]! >>> 0) + this.#halves[2 * register + 1]! * 2 ** 32;
  }

  set(register: number, value: number): void {
    this.#halves[2 * register] = value;
    this.#halves[2 * register + 1] = Math.floor(value / 2 ** 32);
  }
}
