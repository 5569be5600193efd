import { expect, test } from "bun:test";
import { decidingFailures, failuresIn } from "../../../src/harness/triage/classify.ts";
import { withFailureNamed } from "../../../src/harness/triage/naming.ts";
import { checkRun, type CheckedRun } from "../../../src/harness/verdict/checked-run.ts";
import { type CheckOptions } from "../../../src/harness/verdict/verdict.ts";
import { parseShorthand } from "../verdict/histories.ts";

function check(options: CheckOptions, lines: string): CheckedRun {
  const judgedWith = {
    nodes: ["n0", "n1"],
    concurrency: 2,
    consistencyModels: ["read-committed"],
    ...options,
  };
  return withFailureNamed(checkRun(parseShorthand(lines), { end: "complete", judgedWith }));
}

function finalRead(process: number, values: string): string {
  return `\n${process} invoke read nil |:final? true\n${process} ok read ${values} |:final? true`;
}

test("the headline and the shrinker follow the failure that decides the verdict", () => {
  const lines = `
    0 invoke txn [[:w 1 2]]
    0 info txn [[:w 1 2]] |:error :net-timeout
    2 does txn [[:w 1 1]]
    2 does txn [[:r 1 1] [:r 2 9]]`;
  const lenient = check({ workload: "txn-rw-register" }, lines);
  expect(lenient.summary.headline).toStartWith(
    "Valid by Maelstrom's rules: read of an unwritten value.",
  );
  const strict = check({ workload: "txn-rw-register", availability: "total" }, lines);
  expect(strict.summary.headline).toBe("Invalid: unavailable.");
  expect(strict.summary.reasons.at(-1)?.text).toMatch(/^n0 read 9 .* Maelstrom overlooks that$/u);
  expect(decidingFailures(failuresIn(strict))).toMatchObject([{ kind: "availability" }]);
});

test("a value that counts as lost goes before one that is only missing from a node", () => {
  const lines = `0 does broadcast 1\n0 does broadcast 2${finalRead(1, "[]")}${finalRead(0, "[1]")}`;
  const failures = failuresIn(check({ workload: "broadcast" }, lines));
  expect(failures).toHaveLength(2);
  expect(decidingFailures(failures)).toMatchObject([
    { text: "n0 and n1 are missing value 2", atFault: [6, 4], proof: [2] },
  ]);
});

test.each([
  ["read [0 nil]", "no cas succeeded"],
  ["cas [0 [1 2]]", "possible hang"],
])("if no cas succeeds and the last %s times out, the title is %p", (request, title) => {
  const lines = `
    0 does read [0 nil]
    0 invoke cas [0 [1 2]]
    0 fail cas [0 [1 2]]
    0 invoke ${request}
    0 info ${request} |:error :net-timeout`;
  expect(check({ workload: "lin-kv" }, lines).summary.headline).toStartWith(`Invalid: ${title}.`);
});

test.each<readonly [string, CheckOptions, string]>([
  ["empty transaction graph", { workload: "txn-rw-register" }, "0 does txn [[:r 1 nil]]"],
  ["empty transaction graph", { workload: "txn-rw-register" }, "0 does txn [[:r 1 7]]"],
  ["no cas succeeded", { workload: "lin-kv" }, "0 invoke cas [0 [1 2]]\n0 fail cas [0 [1 2]]"],
  ["lost value", { workload: "broadcast" }, "0 does broadcast 1\n0 does read []"],
  [
    "limit exceeded",
    { workload: "broadcast", challenge: "3d" },
    "0 does broadcast 1\n@900 0 invoke read nil\n@901 0 ok read []\n@902 0 invoke read nil\n@903 0 ok read [1]",
  ],
])("an invalid run without a deciding failure is titled %p (%#)", (title, options, lines) => {
  const history = parseShorthand(lines);
  const run = {
    end: "complete",
    judgedWith: { ...options, consistencyModels: ["serializable"] },
    challenge: options.challenge,
  } as const;
  expect(withFailureNamed(checkRun(history, run)).summary.headline).toStartWith(
    `Invalid: ${title}.`,
  );
});
