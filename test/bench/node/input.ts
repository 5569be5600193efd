/** Benchmark input, formatted exactly as Maelstrom formats it. */

import { closeSync, openSync, writeSync } from "node:fs";
import { join } from "node:path";
import { TEMP_DIR } from "./runners.ts";

/** Input files are written in pieces of about this many characters. */
const WRITE_LENGTH = 2 ** 20;

export const INIT_LINE =
  '{"id":0,"src":"c0","dest":"n1","body":{"type":"init","node_id":"n1","node_ids":["n1","n2","n3","n4","n5"],"msg_id":1}}\n';

/** Initialises n1 and gives it four neighbours. */
export const SETUP_LINES: string = INIT_LINE + topologyLine(1);

export function topologyLine(msgId: number): string {
  return `{"id":${msgId},"src":"c1","dest":"n1","body":{"type":"topology","topology":{"n1":["n2","n3","n4","n5"]},"msg_id":${msgId}}}\n`;
}

export function broadcastLine(value: number, msgId: number): string {
  return `{"id":${msgId},"src":"c2","dest":"n1","body":{"type":"broadcast","message":${value},"msg_id":${msgId}}}\n`;
}

export function readLine(msgId: number): string {
  return `{"id":${msgId},"src":"c2","dest":"n1","body":{"type":"read","msg_id":${msgId}}}\n`;
}

/** Describes an input file: optional setup lines, then generated lines. */
export interface InputSpec {
  /** The setup lines. Defaults to SETUP_LINES. */
  readonly start?: string;
  line(index: number): string;
  /** The number of values that each generated line carries. Defaults to 1. */
  readonly valuesPerLine?: number;
}

/** Writes the setup lines and `count` generated lines to a temporary file. Returns its path. */
export function writeInput(
  name: string,
  count: number,
  { start = SETUP_LINES, line }: InputSpec,
): string {
  const path = join(TEMP_DIR, name);
  const file = openSync(path, "w");
  let text = start;
  for (let index = 0; index < count; index++) {
    text += line(index);
    if (text.length < WRITE_LENGTH) continue;
    writeSync(file, text);
    text = "";
  }
  writeSync(file, text);
  closeSync(file);
  return path;
}
