/**
 * Checks that the schedule explorer (test/explore.ts) catches every bug that mutations.ts can
 * inject. The search is shallow: each schedule has at most one fault. These checks still take too
 * long for `make test`, so `make soak` runs this file.
 */

import { expect, test } from "bun:test";
import { MUTATIONS, runExplorer } from "./mutations.ts";

test.each(MUTATIONS)("a single fault exposes the mutation: $name", (mutation) => {
  // The explorer prints this command only if it has found a failing schedule.
  expect(runExplorer(mutation, 1)).toStartWith("bun test/explore.ts --repeat ");
});
