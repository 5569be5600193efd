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
 *     --only REGEX    selects nodes by name; a held-out Raft bug runs only if REGEX spells it out
 *     --against EDDY  repeats each search with another eddy executable, or with --search-only
 *                     another checkout, for paired comparisons
 *     --time SECONDS  sets how long to fuzz each node
 *     --parallel N    fuzzes N nodes at once, to test the fuzzer on a busy machine
 *     --repeats N     runs each printed command N times
 *     --virtual       lets eddy use virtual time instead of forcing real time
 *     --seeds LIST    fuzzes each node once per seed, and prints its medians
 *     --search-only   stops each search at its first confirmed finding, without shrinking
 *     --verbose       prints the explanation of each finding
 *
 * Exits with 1 if this build's fuzzer misses a bug, or reports one in a correct node.
 */

import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { median } from "../median.ts";
import { executable } from "../../support/executable.ts";
import { BENCHMARK_NODES, programArgs } from "./nodes/index.ts";
import {
  compileRaft,
  HELD_OUT_RAFT_BUGS,
  RAFT_BUGS,
  raftArgs,
  type RaftBug,
} from "./raft/index.ts";

const { values: options } = parseArgs({
  options: {
    correct: { type: "boolean", default: false },
    only: { type: "string", default: "" },
    against: { type: "string" },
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

/** An eddy to measure, and the command that starts it. */
interface Build {
  readonly name: "this" | "other";
  readonly command: readonly string[];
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
  readonly build: Build;
  readonly name: string;
  /** The time until the first failure, without shrinking. Infinity if there was no finding. */
  readonly searchMs: number;
  /** The size of the finding. Infinity if there was none, or with --search-only. */
  readonly operationCount: number;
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

/** The options of a typical `maelstrom test` command for a Raft node. */
const MAELSTROM_OPTIONS = "--node-count 3 --concurrency 4n --rate 30 --time-limit 60".split(" ");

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

/** Removes --rate and --time-limit, which keep eddy 0.5.0 and earlier from varying the load. */
function withoutLoad(args: readonly string[]): readonly string[] {
  const load: ReadonlySet<string | undefined> = new Set(["--rate", "--time-limit"]);
  return args.filter((arg, index) => !load.has(arg) && !load.has(args[index - 1]));
}

function scriptSubjects(hasBug: boolean): readonly Subject[] {
  return BENCHMARK_NODES.map((node) => ({
    name: hasBug ? node.name : `twin ${node.name}`,
    args: [...withoutLoad(node.args), ...programArgs(node, hasBug)],
  }));
}

/** The Raft node, without and with Maelstrom's usual options. */
function raftSubjects(name: string, bug?: RaftBug): readonly Subject[] {
  const node = raftArgs(raft, bug);
  return [
    { name, args: [...RAFT_OPTIONS, ...node] },
    { name: `${name} maelstrom`, args: [...RAFT_OPTIONS, ...MAELSTROM_OPTIONS, ...node] },
  ];
}

function buggyNodes(): readonly Subject[] {
  const bugs = [...RAFT_BUGS, ...HELD_OUT_RAFT_BUGS.filter((bug) => options.only.includes(bug))];
  return [...scriptSubjects(true), ...bugs.flatMap((bug) => raftSubjects(`raft-${bug}`, bug))];
}

function correctNodes(): readonly Subject[] {
  const examples = join(ROOT, "src/examples");
  return [
    ...scriptSubjects(false),
    ...raftSubjects("twin raft"),
    { name: "raft only-leader", args: [...RAFT_OPTIONS, ...raftArgs(raft), "--", "--only-leader"] },
    ...EXAMPLES.map(([name, text]) => {
      const node = { file: join(examples, `${name}.ts`), args: text.split(" ") };
      return { name: `example ${name}`, args: [...node.args, ...programArgs(node)] };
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

function search(checkout: string): readonly string[] {
  return [process.execPath, resolve(checkout, "test/bench/fuzz/search.ts")];
}

function listBuilds(): readonly Build[] {
  const { against, "search-only": isSearchOnly } = options;
  const own: Build = { name: "this", command: isSearchOnly ? search(ROOT) : [executable()] };
  if (against === undefined) return [own];
  return [own, { name: "other", command: isSearchOnly ? search(against) : [resolve(against)] }];
}

async function measure(
  { name, args }: Subject,
  seed: string | undefined,
  build: Build,
): Promise<Measurement> {
  const startMs = performance.now();
  const clock = options.virtual ? [] : ["--real-time"];
  const seedArgs = seed === undefined ? [] : ["--seed", seed];
  const fuzzArgs = [...clock, ...seedArgs, "--time", options.time, "--store", store, ...args];
  const command = [...build.command, "fuzz", "--json", "--no-save", ...fuzzArgs];
  const child = Bun.spawn(command, { stdout: "pipe", stderr: "pipe" });
  const [stdout, stderr, exitCode] = await Promise.all([
    child.stdout.text(),
    child.stderr.text(),
    child.exited,
  ]);
  if (stdout === "") throw new Error(`eddy fuzz failed on ${name}:\n${stderr}`);
  const { fuzz, finding }: FuzzJson = JSON.parse(stdout);
  const effort = `${fuzz["run-count"]} runs, search ${seconds(fuzz["search-ms"])}, total ${seconds(performance.now() - startMs)}`;

  const repeats = Number(options.repeats);
  const { reproduce, "operation-count": operationCount = Infinity } = finding ?? {};
  const failedCount = reproduce === undefined ? 0 : await countFailures(reproduce, repeats);
  const size = operationCount === Infinity ? "" : `, ${operationCount} operations`;
  const reliability = reproduce && repeats > 0 ? `, reproduced ${failedCount}/${repeats}` : "";
  const result = finding
    ? `${finding.title} (${finding.status})${size}${reliability}`
    : "no finding";
  const label = seed === undefined ? name : `${name}, seed ${seed}`;
  console.log(`${heading(label, build)} exit ${exitCode}  ${effort}: ${result}`);
  if (options.verbose || (options.correct && exitCode !== 0)) console.log(stderr);
  return {
    build,
    name,
    operationCount,
    searchMs: finding === null ? Infinity : fuzz["search-ms"],
    isFound: finding !== null,
    isSmall: operationCount <= MAX_OPERATIONS,
    isReliable: finding !== null && failedCount >= 0.9 * repeats,
  };
}

function heading(label: string, build: Build): string {
  return label.padEnd(44) + (builds.length > 1 ? build.name.padEnd(6) : "");
}

function measurementsOf(build: Build, name?: string): readonly Measurement[] {
  return measurements.filter((each) => each.build === build && each.name === (name ?? each.name));
}

/** A search that found nothing counts as slower than any other. */
function medianSearchMs(name: string, build: Build): number {
  return median(measurementsOf(build, name).map(({ searchMs }) => searchMs));
}

function printMedians(name: string, build: Build): void {
  const all = measurementsOf(build, name);
  const medianMs = medianSearchMs(name, build);
  const time = medianMs === Infinity ? `over ${options.time} s` : seconds(medianMs);
  const sizes = all.map(({ operationCount }) => operationCount).filter(Number.isFinite);
  const size = sizes.length > 0 ? `, ${median(sizes)} operations` : "";
  const found = `found with ${all.filter(({ isFound }) => isFound).length} of ${all.length} seeds`;
  console.log(`${heading(name, build)} median search ${time}${size}, ${found}`);
}

/** In the total time, a bug that was not found counts as the whole of --time. */
function printTotals(build: Build): void {
  const all = measurementsOf(build);
  const count = (field: "isFound" | "isSmall" | "isReliable"): number =>
    all.filter((measurement) => measurement[field]).length;
  const totalMs = subjects
    .map(({ name }) => medianSearchMs(name, build))
    .reduce((total, ms) => total + (ms === Infinity ? Number(options.time) * 1000 : ms), 0);
  const isShrunk = !options["search-only"];
  const totals = options.correct
    ? [`${count("isFound")} false alarms in ${all.length} searches`]
    : [
        `${count("isFound")} of ${all.length} found`,
        `median searches total ${seconds(totalMs)}`,
        isShrunk && `${count("isSmall")} shrunk to at most ${MAX_OPERATIONS} operations`,
        isShrunk &&
          Number(options.repeats) > 0 &&
          `${count("isReliable")} reproduced at least 9 times in 10`,
      ];
  console.log(`${builds.length > 1 ? `${build.name}: ` : ""}${totals.filter(Boolean).join(", ")}`);
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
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
const builds = listBuilds();
const subjects = prepareSubjects();
const seeds = options.seeds?.split(",") ?? [undefined];
const queue = subjects
  .flatMap((subject) =>
    seeds.flatMap((seed) => builds.map((build) => [subject, seed, build] as const)),
  )
  .values();
const measurements: Measurement[] = [];
await Promise.all(
  Array.from({ length: Number(options.parallel) }, async () => {
    for (const job of queue) measurements.push(await measure(...job));
  }),
);

if (seeds.length > 1 && !options.correct) {
  console.log();
  for (const { name } of subjects) for (const build of builds) printMedians(name, build);
}

console.log();
for (const build of builds) printTotals(build);
const hasFailed = measurements.some(
  ({ build, isFound }) => build.name === "this" && isFound === options.correct,
);
process.exitCode = hasFailed ? 1 : 0;
