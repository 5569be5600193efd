/** A sample of the matrix. The matrix*.slow.ts files check the rest. */

import { test } from "bun:test";
import { emptyDirectory } from "../../support/directory.ts";
import { checkCell } from "./matrix/cell.ts";

const directory = emptyDirectory();

test.each([
  ["unique-ids", "silent"],
  ["g-counter", "exits"],
  ["lock", "ignores-at-first"],
] as const)("every command agrees about %s with the behaviour %s", (workload, behaviour) =>
  checkCell([workload, behaviour], directory),
);

test(
  "every command agrees about a lost request in the default mode, which uses both clocks",
  () => checkCell(["unique-ids", "loses-overlapping"], directory, "both"),
  120_000,
);
