import { describe, expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { parseFuzzArgs } from "../../../src/cli/fuzz/command.ts";
import { type LoadedFinding } from "../../../src/cli/saved/files.ts";
import { formatFinding, parseFinding, type FindingFile } from "../../../src/cli/saved/format.ts";
import {
  asMoved,
  describeTest,
  excludingOption,
  selectFindings,
  type GivenTest,
} from "../../../src/cli/saved/select.ts";
import { isClean, replayFinding } from "../../../src/harness/fuzz/replay.ts";
import { interceptRequests } from "../../harness/node-programs.ts";
import { emptyDirectory, writeFiles } from "../../support/directory.ts";
import { inProcessPool, NEVER_ABORTED } from "../../support/runs.ts";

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

function save(name: string, foundWith: string, run: string): void {
  const header = `eddy finding 1\nfailure: x\nkind: missing\nfound with: ${foundWith}\nruns: 1`;
  writeFiles(directory, { [`eddy-regressions/${name}.txt`]: `${header}\n${run}\nend` });
}

interface Selection {
  readonly findings: readonly LoadedFinding[];
  /** The names of the findings. */
  readonly selected: readonly string[];
  readonly skipped: readonly string[];
}

function selectSaved(args: string): Selection {
  using cleanup = new DisposableStack();
  cleanup.adopt(process.cwd(), (original) => process.chdir(original));
  process.chdir(directory);
  const command = parseFuzzArgs(args.split(" "))!;
  const skipped: string[] = [];
  const findings = selectFindings(command.test, command.space.faults, (text) => skipped.push(text));
  return { findings, selected: findings.map(({ path }) => basename(path, ".txt")), skipped };
}

function select(args: string): Selection {
  for (const [name, foundWith, nodeCount, step] of SAVED) {
    save(name, foundWith, `-w g-counter --node-count ${nodeCount} --seed 1\n${step}`);
  }
  return selectSaved(args);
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

function selectByNames(args: string): Selection {
  for (const [name, foundWith, nodes] of [
    ["3c/own", "--challenge 3c", "n2,n3"],
    ["broadcast/from-n0", "-w broadcast", "n0,n1"],
    ["broadcast/from-n1", "-w broadcast", "n1,n2"],
    ["broadcast/with-gap", "-w broadcast --nodes n0,n2", "n0,n2"],
  ] as const) {
    const options = `-w broadcast --nodes ${nodes} --rate 0 --time-limit 1 --seed 1`;
    save(name, foundWith, `${options}\n0s broadcast 0 at ${nodes.split(",")[0]}`);
  }
  return selectSaved(args);
}

describe("a finding's node names", () => {
  test("must match a challenge's, unless that challenge found it", () => {
    const { selected, skipped } = selectByNames("--challenge 3c");
    expect(selected).toEqual(["own", "from-n0"]);
    expect(skipped).toEqual([
      expect.stringContaining("from-n1.txt: its nodes do not have the challenge's names"),
      expect.stringContaining("with-gap.txt: its nodes do not have the challenge's names"),
    ]);
  });

  test.each([
    ["-w broadcast --nemesis kill", ["from-n0", "from-n1", "with-gap"]],
    ["--challenge 3c --nemesis partition,kill", ["own", "from-n0"]],
  ])("are ignored for the same test under other faults: %s replays %j", (args, names) => {
    expect(selectByNames(args).selected).toEqual(names);
  });

  test.each([
    ["--challenge 3c", ["n0", "n1", "n2", "n3", "n4"]],
    ["-w broadcast --nemesis kill", ["n1", "n2", "n3", "n4"]],
  ])("are kept with %s until a node misses n4, and then become %j", async (args, cluster) => {
    const finding = selectByNames(args).findings.find(({ path }) => path.endsWith("from-n0.txt"))!;
    expect(finding.spec.nodes).toEqual(["n0", "n1"]);
    const needsN4 = interceptRequests("broadcast", ({ message, host, pass }) => {
      host.write(JSON.stringify({ src: message.dest, dest: "n4", body: { type: "hello" } }));
      pass();
    });
    const pool = inProcessPool(() => needsN4);
    const replay = await replayFinding(finding, pool, NEVER_ABORTED);
    expect(replay.missingPeer).toEqual({ name: "n4", cluster });
    expect(isClean(replay)).toBe(true);
  });
});

test.each([
  ["--challenge 3c", { nodes: ["n0", "n1", "n2", "n3", "n4"], concurrency: 10 }],
  ["-w broadcast --nemesis kill", { nodes: ["n0", "n1", "n2"], concurrency: 6 }],
])("a search with %s judges a three-node test's finding against %j", (args, base) => {
  const foundWith = "-w broadcast --node-count 3 --concurrency 6";
  save("broadcast/small", foundWith, "-w broadcast --node-count 2 --seed 1");
  expect(selectSaved(args).findings).toMatchObject([{ base }]);
});

/** Returns the file that the search saves, or undefined if it names the original. */
function copyOf(foundWith: string, args: string): FindingFile | undefined {
  save("broadcast/moved", foundWith, "-w broadcast --node-count 2 --seed 1");
  const { findings } = selectSaved(args);
  expect(findings).toHaveLength(1);
  const moved = asMoved(findings[0]!, parseFuzzArgs(args.split(" "))!.test.spec);
  return "path" in moved ? undefined : parseFinding(formatFinding(moved));
}

describe("a finding that a search has moved", () => {
  test.each([
    ["-w broadcast", "-w broadcast --node-count 5"],
    ["-w broadcast --node-count 25", "-w broadcast --node-count 5"],
    ["-w broadcast --nodes x,y,z", "-w broadcast --node-count 5"],
    ["-w broadcast --latency 100 --rate 5", "-w broadcast --node-count 5 --latency 100 --rate 5"],
    ["-w broadcast --isolated-node n1", "-w broadcast --node-count 5 --isolated-node n1"],
    ["-w broadcast --isolated-node n5", "-w broadcast --node-count 5"],
  ])("from %s to a challenge's nodes is copied with %s", (foundWith, expected) => {
    const copy = copyOf(foundWith, "--challenge 3c");
    expect(copy?.foundWith.join(" ")).toBe(expected);
    expect(copy?.spec.nodes).toEqual(["n0", "n1"]);
  });

  test.each([
    ["the challenge found it", "--challenge 3c --seed 2", "--challenge 3c"],
    ["the search has no challenge", "-w broadcast --seed 2", "-w broadcast"],
    ["the search has other nodes", "-w broadcast", "--challenge 3c --node-count 2"],
    ["its file has those nodes", "-w broadcast --node-count 5", "--challenge 3c"],
  ])("is not copied if %s", (_, foundWith, args) => {
    expect(copyOf(foundWith, args)).toBeUndefined();
  });
});
