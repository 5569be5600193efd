/** Nodes that are written as shell scripts. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";

/** The options of a short test of one such node. */
export const ECHO: readonly string[] =
  "--virtual --seed 1 -w echo --node-count 1 --time-limit 3".split(" ");

/**
 * The start of every node's script. `reply FIELDS` reads the next request
 * and replies to it, without a trailing newline. `init` replies to the init request, and does
 * write the newline.
 */
const SHELL_NODE = String.raw`#!/bin/sh
reply() {
  read -r line
  src=$(echo "$line" | sed 's/.*"src":"\([^"]*\)".*/\1/')
  id=$(echo "$line" | sed 's/.*"msg_id":\([0-9]*\).*/\1/')
  printf '{"src":"n0","dest":"%s","body":{%s,"in_reply_to":%s}}' "$src" "$1" "$id"
}
init() { reply '"type":"init_ok"'; echo; }
`;

/** Writes a node to `directory`, and returns the arguments that run it. */
export function shellNode(directory: string, script: string): readonly string[] {
  const path = join(directory, "node.sh");
  writeFileSync(path, `${SHELL_NODE}${script}\n`, { mode: 0o755 });
  return ["--bin", path];
}
