/** Part of the matrix, with real processes: in real time, and in the default mode. */

import { describe, expect, test } from "bun:test";
import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { sharedDirectory } from "../../support/directory.ts";
import { BEHAVIOURS } from "./matrix/behaviours.ts";
import { checkCell, type Cell } from "./matrix/cell.ts";
import { SUBJECTS } from "./matrix/subjects.ts";

const directory = sharedDirectory();

const CELL_TIMEOUT_MS = 600_000;

const CELLS: readonly Cell[] = [
  ["echo", "slow"],
  ["unique-ids", "silent"],
  ["broadcast", "forgets"],
  ["g-set", "silent"],
  ["g-set", "answers-replies"],
  ["g-counter", "gossips-rarely-and-forgets"],
  ["pn-counter", "exits"],
  ["lin-kv", "refuses-at-first"],
  ["lin-kv", "invents"],
  ["kafka", "correct"],
  ["txn-list-append", "chatty"],
  ["txn-rw-register", "calls-services"],
  ["lock", "ignores-at-first"],
  // Not `forgets`: later requests can hide a lost add, depending on their timing.
  ["or-set", "gossips-rarely"],
  ["g-counter", "hangs-when-idle"],
  ["broadcast", "blocks-writes"],
  ["unique-ids", "loses-overlapping"],
  ["unique-ids", "withholds-late-replies"],
  ["lock", "blocks-while-held"],
  ["lin-kv", "followers-ignore"],
];

test("the cells cover every workload and every behaviour", () => {
  const names = [...Object.keys(SUBJECTS), ...Object.keys(BEHAVIOURS)];
  expect(new Set(CELLS.flat())).toEqual(new Set(names));
});

// A cell spends most of its time waiting. `shrink` takes the latest run, so each needs its own store.
describe.each([
  ["in real time", "real"],
  ["in the default mode", "both"],
] as const)("%s", (_, clock) => {
  test.concurrent.each([...CELLS])(
    "every command agrees about %s with the behaviour %s",
    (workload, behaviour) =>
      checkCell([workload, behaviour], mkdtempSync(join(directory, "cell-")), clock),
    CELL_TIMEOUT_MS,
  );
});
