/**
 * Group commit for a node with durable storage. The node stores its values by appending records.
 * Each line of output is buffered until all records that were appended before the line are on disk,
 * so the node never acknowledges a value that a crash could lose.
 */

import { type AppendRecord } from "../host.ts";
import { excerpt } from "../message.ts";
import { joinLine, MIN_ZERO_COPY_BYTES, type Output } from "./output.ts";

/**
 * Buffered output is flushed early once it exceeds this many characters. This limit is higher than
 * the batch limit in output.ts, so that one commit covers the replies to a whole chunk of input.
 */
const MAX_HELD_LENGTH = 1024 * 1024;

/** Durable storage for one node. Both methods throw on failure. */
export interface Disk {
  /** Adds a record, which may stay buffered until the next commit. */
  append(record: string): void;
  /** Blocks until all appended records are durable. If the commit fails, they stay buffered. */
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
  /** True if the event loop has been blocked for so long that clients may have timed out. */
  isStalled(): boolean;
  warn(text: string): void;
  /** Exits the process. A node that cannot store values must not keep serving. */
  fatal(action: string, error: unknown): never;
}

interface HeldWrite {
  readonly lines: string;
  /**
   * True for a reply that must be withheld if its client may have timed out. A reply to a client
   * that has timed out makes Maelstrom stop reading the node's output.
   */
  readonly canExpire: boolean;
}

export class DurableOutput implements Output {
  readonly #output: Output;
  readonly #context: DurableOutputContext;
  #disk: Disk | undefined;
  /** The writes that are waiting for the next commit, in order. */
  #held: HeldWrite[] = [];
  #heldLength = 0;

  constructor(output: Output, context: DurableOutputContext) {
    this.#output = output;
    this.#context = context;
  }

  /** Implements `Host.openDisk`. */
  openDisk(
    name: string,
    nodeIds: readonly string[],
    restore: (record: string) => void,
  ): AppendRecord {
    try {
      this.#disk = this.#context.openDisk(name, nodeIds, restore, this.#context.warn);
    } catch (error) {
      this.#context.fatal(`open the data file of ${name}`, error);
    }
    return (record) => this.#append(record);
  }

  write(lines: string, canExpire = false): void {
    this.#held.push({ lines, canExpire });
    this.#heldLength += lines.length;
    if (this.#heldLength > MAX_HELD_LENGTH) this.flush();
  }

  writeAround(head: string, bytes: Uint8Array, tail: string, canExpire = false): void {
    if (bytes.length < MIN_ZERO_COPY_BYTES) {
      this.write(joinLine(head, bytes, tail), canExpire);
      return;
    }
    // Buffering a payload this large would require a copy. Instead, commit now and write the
    // payload directly.
    this.flush();
    this.commit();
    if (canExpire && this.#context.isStalled()) this.#logWithheld(head);
    else this.#output.writeAround(head, bytes, tail);
  }

  flush(): void {
    if (this.#held.length === 0) return;
    this.commit();
    const isStalled = this.#context.isStalled();
    for (const { lines, canExpire } of this.#held) {
      if (canExpire && isStalled) this.#logWithheld(lines);
      else this.#output.write(lines);
    }
    this.#held = [];
    this.#heldLength = 0;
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

  #logWithheld(reply: string): void {
    const reason = "the process stalled during a commit, so the client may have timed out";
    this.#context.warn(`Withheld the reply ${excerpt(reply)}: ${reason}`);
  }

  #append(record: string): void {
    try {
      this.#disk?.append(record);
    } catch (error) {
      this.#context.fatal("store values", error);
    }
  }
}
