/**
 * Measures `eddy fuzz` on the buggy nodes in nodes/: how many bugs it finds, and how small the
 * shrunk runs are. For each bug, the fuzzer prints a command to reproduce it, so this script also
 * measures how reliably that command works.
 *
 * With --correct, the script instead checks that the fuzzer reports nothing for correct nodes. The
 * correct nodes are the examples, the built-in node, and each buggy node's "twin", which is the
 * same node with its bug turned off.
 *
 *     bun test/fuzz/benchmark.ts              # the buggy nodes, in real time (about 20 minutes)
 *     bun test/fuzz/benchmark.ts --correct    # the correct nodes
 *     bun test/fuzz/benchmark.ts --only counter --time 20 --virtual
 *
 *     --only REGEX    selects nodes by name
 *     --time SECONDS  sets how long to fuzz each node
 *     --parallel N    fuzzes N nodes at once, to test the fuzzer on a busy machine
 *     --repeats N     runs each printed command N times
 *     --virtual       lets eddy use virtual time instead of forcing real time
 *     --seed N        sets the fuzzer's seed
 *     --verbose       prints the explanation of each finding
 *
 * Exits with 1 if the fuzzer misses a bug, or reports one in a correct node.
 */

import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { shellQuote } from "../../src/harness/history/text.ts";
import { runEddy } from "../support/process.ts";
import { BENCHMARK_NODES } from "./nodes/index.ts";

const { values: options } = parseArgs({
  options: {
    correct: { type: "boolean", default: false },
    only: { type: "string", default: "" },
    time: { type: "string", default: "60" },
    parallel: { type: "string", default: "1" },
    repeats: { type: "string", default: "10" },
    virtual: { type: "boolean", default: false },
    seed: { type: "string" },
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
    readonly "operation-count": number;
    readonly reproduce: string;
  } | null;
}

interface Measurement {
  /** True if the fuzzer reported a bug. */
  readonly isFound: boolean;
  /** True if the failing run was shrunk to at most MAX_OPERATIONS operations. */
  readonly isSmall: boolean;
  /** True if the printed command reproduced the bug at least 9 times in 10. */
  readonly isReliable: boolean;
}

const ROOT = join(import.meta.dir, "../..");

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
  return BENCHMARK_NODES.map(({ name, file, args }) => {
    return { name, args: [...withoutLoad(args), ...script(file, "--bug")] };
  });
}

function correctNodes(): readonly Subject[] {
  const examples = join(ROOT, "src/examples");
  return [
    ...BENCHMARK_NODES.map(({ name, file, args }) => {
      return { name: `twin ${name}`, args: [...withoutLoad(args), ...script(file)] };
    }),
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

async function measure({ name, args }: Subject, store: string): Promise<Measurement> {
  const startMs = performance.now();
  const clock = options.virtual ? [] : ["--real-time"];
  const seed = options.seed === undefined ? [] : ["--seed", options.seed];
  const fuzzArgs = [...args, ...clock, ...seed, "--time", options.time, "--store", store];
  const { stdout, stderr, exitCode } = await runEddy("", ["fuzz", "--json", ...fuzzArgs]);
  if (stdout === "") throw new Error(`eddy fuzz failed on ${name}:\n${stderr}`);
  const { fuzz, finding }: FuzzJson = JSON.parse(stdout);
  const effort = `${fuzz["run-count"]} runs, search ${seconds(fuzz["search-ms"])}, total ${seconds(performance.now() - startMs)}`;

  const repeats = Number(options.repeats);
  const failedCount = finding === null ? 0 : await countFailures(finding.reproduce, repeats);
  const result =
    finding === null
      ? "no finding"
      : `${finding.title} (${finding.status}), ${finding["operation-count"]} operations, ` +
        `reproduced ${failedCount}/${repeats}`;
  console.log(`${name.padEnd(34)} exit ${exitCode}  ${effort}: ${result}`);
  if (options.verbose || (options.correct && exitCode !== 0)) console.log(stderr);
  return {
    isFound: finding !== null,
    isSmall: finding !== null && finding["operation-count"] <= MAX_OPERATIONS,
    isReliable: finding !== null && failedCount >= 0.9 * repeats,
  };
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
const pattern = new RegExp(options.only, "u");
const subjects = (options.correct ? correctNodes() : buggyNodes()).filter(({ name }) =>
  pattern.test(name),
);
const queue = subjects.values();
const measurements: Measurement[] = [];
await Promise.all(
  Array.from({ length: Number(options.parallel) }, async () => {
    for (const subject of queue) measurements.push(await measure(subject, directory.path));
  }),
);

const count = (field: keyof Measurement): number =>
  measurements.filter((measurement) => measurement[field]).length;
console.log(
  options.correct
    ? `\n${count("isFound")} false alarms on ${subjects.length} correct nodes`
    : `\n${count("isFound")} of ${subjects.length} found, ${count("isSmall")} shrunk to at most ` +
        `${MAX_OPERATIONS} operations, ${count("isReliable")} reproduced at least 9 times in 10`,
);
process.exitCode = count("isFound") === (options.correct ? 0 : subjects.length) ? 0 : 1;
