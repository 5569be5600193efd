/** Starts one explorer per mutant, which takes too long for `make test`. `make soak` runs it. */

import { expect, test } from "bun:test";
import { MUTATIONS, runExplorer } from "./mutations.ts";

test.each(MUTATIONS)("one deviation is enough to catch the mutation: $name", (mutation) => {
  expect(runExplorer(mutation, 1)).toStartWith("bun test/explore.ts --repeat ");
});
