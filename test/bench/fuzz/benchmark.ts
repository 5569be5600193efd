/**
 * Measures `eddy fuzz` on the buggy nodes in nodes/ and raft/: how many bugs it finds, and how
 * small the shrunk runs are. For each bug, the fuzzer prints a command to reproduce it, so this
 * script also measures how reliably that command works.
 *
 * With --correct, the script instead checks that the fuzzer reports nothing for correct nodes. The
 * correct nodes are the examples, the built-in node, and each buggy node's "twin", which is the
 * same node with its bug turned off.
 *
 *     bun test/bench/fuzz/benchmark.ts              # the buggy nodes, in real time
 *     bun test/bench/fuzz/benchmark.ts --correct    # the correct nodes
 *     bun test/bench/fuzz/benchmark.ts --only raft --seeds 1,2,3 --virtual
 *
 *     --only REGEX    selects nodes by name
 *     --time SECONDS  sets how long to fuzz each node
 *     --parallel N    fuzzes N nodes at once, to test the fuzzer on a busy machine
 *     --repeats N     runs each printed command N times
 *     --virtual       lets eddy use virtual time instead of forcing real time
 *     --seeds LIST    fuzzes each node once per seed, and prints its median search time
 *     --search-only   stops each search at its first confirmed finding, without shrinking
 *     --verbose       prints the explanation of each finding
 *
 * Exits with 1 if the fuzzer misses a bug, or reports one in a correct node.
 */

import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { shellQuote } from "../../../src/harness/history/text.ts";
import { median } from "../median.ts";
import { runEddy, type ProcessResult } from "../../support/process.ts";
import { BENCHMARK_NODES } from "./nodes/index.ts";
import { compileRaft, RAFT_BUGS, raftArgs } from "./raft/index.ts";

const { values: options } = parseArgs({
  options: {
    correct: { type: "boolean", default: false },
    only: { type: "string", default: "" },
    time: { type: "string", default: "60" },
    parallel: { type: "string", default: "1" },
    repeats: { type: "string", default: "10" },
    virtual: { type: "boolean", default: false },
    seeds: { type: "string" },
    "search-only": { type: "boolean", default: false },
    verbose: { type: "boolean", default: false },
  },
});

/** A finding counts as well shrunk if it has at most this many operations. */
const MAX_OPERATIONS = 6;

/** A node to fuzz, and its arguments for `eddy fuzz`. */
interface Subject {
  readonly name: string;
  readonly args: readonly string[];
}

/** The part of `eddy fuzz --json` that is used here. */
interface FuzzJson {
  readonly fuzz: { readonly "run-count": number; readonly "search-ms": number };
  readonly finding: {
    readonly title: string;
    readonly status: string;
    /** Absent with --search-only, as is `reproduce`. */
    readonly "operation-count"?: number;
    readonly reproduce?: string;
  } | null;
}

interface Measurement {
  readonly name: string;
  /** The time until the first failure, without shrinking. Infinity if there was no finding. */
  readonly searchMs: number;
  /** True if the fuzzer reported a bug. */
  readonly isFound: boolean;
  /** True if the failing run was shrunk to at most MAX_OPERATIONS operations. */
  readonly isSmall: boolean;
  /** True if the printed command reproduced the bug at least 9 times in 10. */
  readonly isReliable: boolean;
}

const ROOT = join(import.meta.dir, "../../..");

/** The Raft node keeps nothing on disk, so it is not killed. */
const RAFT_OPTIONS = ["-w", "lin-kv", "--nemesis", "partition"];

const EXAMPLES: readonly (readonly [file: string, args: string])[] = [
  ["echo", "--challenge 1"],
  ["unique-ids", "--challenge 2"],
  ["g-set", "-w g-set --nemesis partition"],
  ["counter-gossip", "--challenge 4"],
  ["counter-seq-kv", "--challenge 4"],
  ["log", "--challenge 5c"],
  ["registers", "--challenge 6c"],
  ["lists", "-w txn-list-append --nemesis partition"],
  ["lin-kv-proxy", "-w lin-kv --nemesis partition"],
];

function script(file: string, ...args: readonly string[]): readonly string[] {
  return ["--command", [process.execPath, file, ...args].map(shellQuote).join(" ")];
}

/**
 * Removes --rate and --time-limit from the arguments. If these options were given, the fuzzer would
 * keep their values in every run instead of varying the load.
 */
function withoutLoad(args: readonly string[]): readonly string[] {
  const load: ReadonlySet<string | undefined> = new Set(["--rate", "--time-limit"]);
  return args.filter((arg, index) => !load.has(arg) && !load.has(args[index - 1]));
}

function buggyNodes(): readonly Subject[] {
  return [
    ...BENCHMARK_NODES.map(({ name, file, args }) => {
      return { name, args: [...withoutLoad(args), ...script(file, "--bug")] };
    }),
    ...RAFT_BUGS.map((bug) => {
      return { name: `raft-${bug}`, args: [...RAFT_OPTIONS, ...raftArgs(raft, bug)] };
    }),
  ];
}

function correctNodes(): readonly Subject[] {
  const examples = join(ROOT, "src/examples");
  return [
    ...BENCHMARK_NODES.map(({ name, file, args }) => {
      return { name: `twin ${name}`, args: [...withoutLoad(args), ...script(file)] };
    }),
    { name: "twin raft", args: [...RAFT_OPTIONS, ...raftArgs(raft)] },
    ...EXAMPLES.map(([name, args]) => {
      const node = script(join(examples, `${name}.ts`));
      return { name: `example ${name}`, args: [...args.split(" "), ...node] };
    }),
    { name: "example broadcast", args: ["--challenge", "3b", "--bin", `${examples}/broadcast.py`] },
    { name: "built-in 3c", args: ["--challenge", "3c"] },
    { name: "built-in 3d", args: ["--challenge", "3d"] },
    {
      name: "built-in all faults",
      args: ["--durable", "--nemesis", "partition,kill,pause,one-way,loss,duplicate"],
    },
  ];
}

/** Returns the nodes that the options select. Compiles the Raft node if it is among them. */
function prepareSubjects(): readonly Subject[] {
  const pattern = new RegExp(options.only, "u");
  const all = options.correct ? correctNodes() : buggyNodes();
  const selected = all.filter(({ name }) => pattern.test(name));
  if (selected.length === 0) throw new Error(`No node's name matches ${options.only}`);
  const others = selected.filter(({ args }) => !args.includes(raft));
  if (others.length === selected.length) return selected;
  if (Bun.which("go") === null) {
    console.warn("Skipped the Raft node: go is not installed.");
    return others;
  }
  compileRaft(raft);
  return selected;
}

async function measure({ name, args }: Subject, seed: string | undefined): Promise<Measurement> {
  const startMs = performance.now();
  const clock = options.virtual ? [] : ["--real-time"];
  const seedArgs = seed === undefined ? [] : ["--seed", seed];
  const fuzzArgs = [...clock, ...seedArgs, "--time", options.time, "--store", store, ...args];
  const command = ["fuzz", "--json", "--no-save", ...fuzzArgs];
  const { stdout, stderr, exitCode } = await (options["search-only"]
    ? runSearch(command)
    : runEddy("", command));
  if (stdout === "") throw new Error(`eddy fuzz failed on ${name}:\n${stderr}`);
  const { fuzz, finding }: FuzzJson = JSON.parse(stdout);
  const effort = `${fuzz["run-count"]} runs, search ${seconds(fuzz["search-ms"])}, total ${seconds(performance.now() - startMs)}`;

  const repeats = Number(options.repeats);
  const { reproduce, "operation-count": operationCount = Infinity } = finding ?? {};
  const failedCount = reproduce === undefined ? 0 : await countFailures(reproduce, repeats);
  const shrunk =
    reproduce && `, ${operationCount} operations, reproduced ${failedCount}/${repeats}`;
  const result = finding ? `${finding.title} (${finding.status})${shrunk ?? ""}` : "no finding";
  const label = seed === undefined ? name : `${name}, seed ${seed}`;
  console.log(`${label.padEnd(42)} exit ${exitCode}  ${effort}: ${result}`);
  if (options.verbose || (options.correct && exitCode !== 0)) console.log(stderr);
  return {
    name,
    searchMs: finding === null ? Infinity : fuzz["search-ms"],
    isFound: finding !== null,
    isSmall: operationCount <= MAX_OPERATIONS,
    isReliable: finding !== null && failedCount >= 0.9 * repeats,
  };
}

async function runSearch(args: readonly string[]): Promise<ProcessResult> {
  const file = join(import.meta.dir, "search.ts");
  const { stdout, stderr, exitCode } = await Bun.$`${process.execPath} ${file} ${args}`
    .nothrow()
    .quiet();
  return { stdout: stdout.toString(), stderr: stderr.toString(), exitCode };
}

/** A search that found nothing counts as slower than any other. */
function printMedian(name: string): void {
  const timesMs = measurements.filter((each) => each.name === name).map((each) => each.searchMs);
  const medianMs = median(timesMs);
  const time = medianMs === Infinity ? `over ${options.time} s` : seconds(medianMs);
  const found = `found with ${timesMs.filter(Number.isFinite).length} of ${timesMs.length} seeds`;
  console.log(`${name.padEnd(42)} median search ${time}, ${found}`);
}

function seconds(ms: number): string {
  return `${Math.round(ms / 1000)} s`;
}

/**
 * Runs an `eddy test` command `count` times in a shell, as a user would, and returns how many runs
 * did not pass. The runs overlap, but their starts are staggered.
 */
async function countFailures(commandLine: string, count: number): Promise<number> {
  const exitCodes = await Promise.all(
    Array.from({ length: count }, async (_, index) => {
      await Bun.sleep(400 * index);
      return Bun.spawn(["/bin/sh", "-c", commandLine], { stdout: "ignore", stderr: "ignore" })
        .exited;
    }),
  );
  // `eddy test` exits with 1 if the run fails its checks, 2 if the verdict is unknown, and 3 after
  // an error such as a crashed node.
  return exitCodes.filter((code) => code >= 1 && code <= 3).length;
}

using directory = mkdtempDisposableSync(join(tmpdir(), "eddy-benchmark-"));
const store = join(directory.path, "store");
const raft = join(directory.path, "raft");
const subjects = prepareSubjects();
const seeds = options.seeds?.split(",") ?? [undefined];
const queue = subjects.flatMap((subject) => seeds.map((seed) => ({ subject, seed }))).values();
const measurements: Measurement[] = [];
await Promise.all(
  Array.from({ length: Number(options.parallel) }, async () => {
    for (const { subject, seed } of queue) measurements.push(await measure(subject, seed));
  }),
);

if (seeds.length > 1 && !options.correct) {
  console.log();
  for (const { name } of subjects) printMedian(name);
}

const count = (field: "isFound" | "isSmall" | "isReliable"): number =>
  measurements.filter((measurement) => measurement[field]).length;
const shrinking =
  `, ${count("isSmall")} shrunk to at most ${MAX_OPERATIONS} operations, ` +
  `${count("isReliable")} reproduced at least 9 times in 10`;
console.log(
  options.correct
    ? `\n${count("isFound")} false alarms in ${measurements.length} searches`
    : `\n${count("isFound")} of ${measurements.length} found${options["search-only"] ? "" : shrinking}`,
);
process.exitCode = count("isFound") === (options.correct ? 0 : measurements.length) ? 0 : 1;
