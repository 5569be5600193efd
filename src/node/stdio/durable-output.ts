/**
 * Group commit for a node with durable storage. Output is held back until every record appended
 * before it is on disk, so the node never acknowledges a value that a crash could lose.
 */

import { type Keep } from "../host.ts";
import { joinLine, MIN_ZERO_COPY_BYTES, type Output } from "./output.ts";

/** Larger than a plain batch, so that one commit covers the replies to a whole chunk of input. */
const MAX_HELD_LENGTH = 1024 * 1024;

/** Durable storage for one node. Both methods throw on failure. */
export interface Disk {
  /** Adds a record, which may stay buffered until the next commit. */
  append(record: string): void;
  /** Blocks until all appended records are durable. On failure they stay buffered. */
  commit(): void;
}

/** Opens a node's storage and replays its records through `restore`. */
export type OpenDisk = (
  name: string,
  nodeIds: readonly string[],
  restore: (record: string) => void,
  warn: (text: string) => void,
) => Disk;

export interface DurableOutputContext {
  readonly openDisk: OpenDisk;
  /** True if the current turn has taken so long that clients may have timed out. */
  isStalled(): boolean;
  warn(text: string): void;
  /** Exits the process. A node that cannot store values must not keep serving. */
  fatal(action: string, error: unknown): never;
}

export class DurableOutput implements Output {
  readonly #output: Output;
  readonly #context: DurableOutputContext;
  #disk: Disk | undefined;
  /** The writes that are waiting for the next commit, in order. */
  #held: string[] = [];
  /** The subset of `#held` that is still sent if the commit outlasts the clients' timeout. */
  #heldNonExpiring: string[] = [];
  #heldLength = 0;

  constructor(output: Output, context: DurableOutputContext) {
    this.#output = output;
    this.#context = context;
  }

  /** Implements `Host.openDisk`. */
  openDisk(name: string, nodeIds: readonly string[], restore: (record: string) => void): Keep {
    try {
      this.#disk = this.#context.openDisk(name, nodeIds, restore, this.#context.warn);
    } catch (error) {
      this.#context.fatal(`open the data file of ${name}`, error);
    }
    return (record) => this.#append(record);
  }

  write(lines: string, canExpire = false): void {
    this.#held.push(lines);
    if (!canExpire) this.#heldNonExpiring.push(lines);
    this.#heldLength += lines.length;
    if (this.#heldLength > MAX_HELD_LENGTH) this.flush();
  }

  writeAround(head: string, bytes: Uint8Array, tail: string, canExpire = false): void {
    if (bytes.length < MIN_ZERO_COPY_BYTES) {
      this.write(joinLine(head, bytes, tail), canExpire);
      return;
    }
    // Holding a payload this large would mean copying it, so commit early instead.
    this.flush();
    this.commit();
    const isWithheld = canExpire && this.#context.isStalled();
    if (!isWithheld) this.#output.writeAround(head, bytes, tail);
  }

  flush(): void {
    if (this.#held.length === 0) return;
    this.commit();
    const released = this.#context.isStalled() ? this.#heldNonExpiring : this.#held;
    this.#held = [];
    this.#heldNonExpiring = [];
    this.#heldLength = 0;
    for (const lines of released) this.#output.write(lines);
    this.#output.flush();
  }

  /** Makes all appended records durable, even if no output is waiting for them. */
  commit(): void {
    try {
      this.#disk?.commit();
    } catch (error) {
      this.#context.fatal("store values", error);
    }
  }

  #append(record: string): void {
    try {
      this.#disk?.append(record);
    } catch (error) {
      this.#context.fatal("store values", error);
    }
  }
}
