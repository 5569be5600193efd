import { expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { parseFuzzArgs } from "../../../src/cli/fuzz/command.ts";
import { parseFinding } from "../../../src/cli/saved/format.ts";
import {
  describeTest,
  excludingOption,
  selectFindings,
  type GivenTest,
} from "../../../src/cli/saved/select.ts";
import { emptyDirectory } from "../../support/directory.ts";

const directory = emptyDirectory();

function given(args: string): GivenTest {
  return parseFuzzArgs(`--challenge 6c ${args}`.trim().split(" "))!.test;
}

test.each([
  ["", "", undefined],
  ["", "--seed 5 --virtual --recovery 30 --test-count 2 --bin ./node", undefined],
  ["", "--latency 50", undefined],
  ["", "--latency 0", "latency"],
  ["", "--no-faults", "no-faults"],
  ["", "--node-count 2", "node-count"],
  ["", "--nodes a,b", "nodes"],
  ["", "--rate 1000", undefined],
  ["", "--time-limit 1000", undefined],
  ["", "--time-limit 1", "time-limit"],
  ["--node-count 2 --latency 0", "--node-count 2 --latency 0", undefined],
  ["--node-count 2", "--node-count 4", "node-count"],
  ["", "--consistency-models read-uncommitted", "consistency-models"],
  ["--durable", "", "durable"],
])("a finding of a search with %j is excluded from one with %j by %j", (first, second, name) => {
  const finding = parseFinding(`eddy finding 1
    failure: G1b
    kind: safety G1b
    found with: ${describeTest(given(first)).join(" ")}
    runs: 1
    -w txn-rw-register --node-count 3 --latency 50 --rate 0 --seed 1
    0s isolate n0
    end`);
  expect(excludingOption(finding, given(second))).toBe(name);
});

test("a finding that was saved with --availability 1 requires total availability", () => {
  const finding = parseFinding(`eddy finding 1
    failure: unavailable
    kind: availability timeout
    found with: --challenge 6c --availability 1
    runs: 1
    -w txn-rw-register --availability 1 --seed 1
    end`);
  expect([finding.spec.availability, finding.base.availability]).toEqual(["total", "total"]);
  expect(excludingOption(finding, given("--availability total"))).toBeUndefined();
});

/** Each finding's path, the options that it was found with, its node count and its faults. */
const SAVED = [
  ["g-counter/calm", "-w g-counter", 1, ""],
  ["g-counter/large", "-w g-counter --node-count 9", 9, ""],
  ["g-counter-partition/copy-of-calm", "-w g-counter --nemesis partition", 1, ""],
  ["g-counter-partition/narrowed", "-w g-counter --nemesis partition", 2, "0s cut n0 to n1"],
  ["g-counter-kill-partition/cut", "-w g-counter --nemesis kill,partition", 2, "0s isolate n0"],
  ["g-counter-kill-partition/killed", "-w g-counter --nemesis kill,partition", 2, "0s kill n0"],
  ["g-counter-loss/scripted", "-w g-counter", 2, "0s lose 50%"],
  ["4/challenge", "--challenge 4", 3, ""],
] as const;

function select(args: string): { selected: string[]; skipped: string[] } {
  for (const [name, foundWith, nodeCount, step] of SAVED) {
    const path = join(directory, "eddy-regressions", `${name}.txt`);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(
      path,
      `eddy finding 1\nfailure: x\nkind: missing\nfound with: ${foundWith}\nruns: 1
      -w g-counter --node-count ${nodeCount} --seed 1\n${step}\nend`,
    );
  }
  using cleanup = new DisposableStack();
  cleanup.adopt(process.cwd(), (original) => process.chdir(original));
  process.chdir(directory);
  const command = parseFuzzArgs(args.split(" "))!;
  const skipped: string[] = [];
  const findings = selectFindings(command.test, command.space.faults, (text) => skipped.push(text));
  return { selected: findings.map(({ path }) => basename(path, ".txt")), skipped };
}

test.each([
  ["-w g-counter", ["calm", "large"]],
  ["-w g-counter --nemesis kill", ["calm", "killed"]],
  ["-w g-counter --nemesis partition,pause", ["calm", "cut", "narrowed"]],
  ["-w g-counter --nemesis loss", ["scripted", "calm"]],
  ["--challenge 4", ["challenge", "calm", "cut", "narrowed"]],
  ["--challenge 4 --no-faults", ["challenge", "calm"]],
  ["--challenge 3b", []],
])("a search with %s replays %j", (args, names) => {
  expect(select(args).selected).toEqual(names);
});

test("says why it skips a finding of the same workload, which may be damaged", () => {
  mkdirSync(join(directory, "eddy-regressions/g-counter-pause"), { recursive: true });
  writeFileSync(join(directory, "eddy-regressions/g-counter-pause/damaged.txt"), "");
  expect(select("-w g-counter --nemesis partition,loss").skipped).toEqual([
    expect.stringContaining("large.txt: it does not match --node-count"),
    expect.stringContaining("killed.txt: it does not match --nemesis"),
    expect.stringContaining("damaged.txt: not a saved finding"),
  ]);
});
