/**
 * Exhausts the lin-kv checker's full search budget. That takes seconds, so this file is not part of
 * the ordinary test suite. `make soak` runs the file.
 */

import { expect, test } from "bun:test";
import { Random } from "../../../src/harness/run/random.ts";
import { checkWorkload, parseShorthand } from "../verdict/histories.ts";

test("returns unknown if there are too many orderings to search", () => {
  const random = new Random(1, "noise");
  const indeterminate = Array.from({ length: 80 }, (_, id) => {
    const value = random.below(5);
    const call = id % 2 === 0 ? `write [7 ${value}]` : `cas [7 [${random.below(5)} ${value}]]`;
    return `${id} invoke ${call}\n${id} info ${call}`;
  });
  const reads = Array.from({ length: 150 }, () => {
    return `99 invoke read [7 nil]\n99 ok read [7 ${random.below(5)}]`;
  });
  const history = parseShorthand([...indeterminate, ...reads].join("\n"));
  const { validity, unknownText } = checkWorkload("lin-kv", history);
  expect([validity, unknownText]).toEqual([
    "unknown",
    expect.stringMatching(/^gave up on key 7: 81 operations were pending or indeterminate /u),
  ]);
}, 180_000);
