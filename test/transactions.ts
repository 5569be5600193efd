/**
 * Soak test for the list-append and register checkers, on randomly generated transaction histories:
 * `bun test/transactions.ts --seed 17`.
 */

import { checkSeed } from "./harness/checkers/txn/properties.ts";
import { parseSeedArgs, runSeeds } from "./support/seeds.ts";

await runSeeds("transaction seeds", parseSeedArgs(), (seed) => ({
  text: "transaction histories",
  failures: checkSeed(seed),
}));
