/**
 * Checks that the explorer catches every bug that mutations.ts can inject. These checks take too
 * long for `make test`, so `make soak` runs this file.
 */

import { expect, test } from "bun:test";
import { MUTATIONS, runExplorer } from "./mutations.ts";

test.each(MUTATIONS)("a single fault exposes the mutation: $name", (mutation) => {
  expect(runExplorer(mutation, 1)).toStartWith("bun test/explore.ts --repeat ");
});
