/** Parses and validates the command line of `eddy test`. `fuzz` and `play` accept its options too. */

import { allOptions, FIELD_RULES } from "../../harness/args.ts";
import { scenarioWarnings } from "../../harness/plan/requests.ts";
import { completeSpec, type NodeSpec, type RunSpec } from "../../harness/spec.ts";
import { readText } from "../../harness/store/text-file.ts";
import { findPartitioningSeed, partitionsNetwork } from "../../harness/workloads/seeds.ts";
import { checkNodeNames, checkOptions, nodeNames } from "../../harness/workloads/test-options.ts";
import { NODE_OPTIONS, parseNodeArgs } from "../node.ts";
import { commaList, asUsageError, UsageError } from "../option-values.ts";
import {
  splitNodeArgs,
  tokenize,
  applyOptions,
  groupByName,
  type Option,
  type OptionValues,
} from "../options.ts";
import { boundedCount, MAX_SEED, OPTIONS, OUTPUT, REPLAY_OPTIONS } from "./options.ts";
import { DEFAULT_OUTPUT, DEFAULT_STORE, type Draft, type TestCommand } from "./settings.ts";
import { moveStrayWords } from "./stray-words.ts";
import { isWorkloadPath, workloadNameOrFile } from "./workload.ts";

/** A command line that has been split into options, but not yet interpreted. */
export interface CommandLine {
  readonly values: OptionValues;
  readonly nodeArgs: readonly string[];
  readonly notes: readonly string[];
  /** Set by `withWorkload`. */
  readonly workloadFile?: string;
}

/**
 * Parses recorded arguments. `workload` takes the place of a workload file that they name. Returns
 * undefined for `--help`. Throws a UsageError on invalid arguments.
 */
export function parseTestArgs(args: readonly string[], workload?: string): TestCommand | undefined {
  const line = readCommandLine("test", args, REPLAY_OPTIONS);
  return line && buildTestCommand(withWorkload(line, workload));
}

/**
 * Reads the arguments of a command that has `ownOptions` besides those of `eddy test`. Returns
 * undefined for `--help`.
 */
export function readCommandLine(
  subcommand: string,
  args: readonly string[],
  ownOptions: readonly Option<never>[] = [],
): CommandLine | undefined {
  const options = [...ownOptions, ...OPTIONS];
  const { commandArgs, nodeArgs } = splitNodeArgs(args);
  const tokens = tokenize(commandArgs, options, (name) =>
    NODE_OPTIONS.some((option) => option.name === name)
      ? "; it is an option of eddy's built-in node, so pass it after --"
      : undefined,
  );
  const values = groupByName(tokens);
  if (values.has("help")) return undefined;
  return { values, ...moveStrayWords(subcommand, options, tokens, nodeArgs) };
}

/**
 * If `input` is a path, runs that file and selects its workload. `input` must be the `-w` that the
 * user typed, never a stored one.
 */
export function withWorkload(line: CommandLine, input: string | undefined): CommandLine {
  if (input === undefined || !isWorkloadPath(input)) return line;
  const values = new Map(line.values).set("workload", [workloadNameOrFile("workload", input)]);
  return { ...line, values, workloadFile: input };
}

/** Like `readCommandLine`, but for the user's own command line, whose `-w` may load a file. */
export function readUserCommandLine(
  subcommand: string,
  args: readonly string[],
  ownOptions: readonly Option<never>[],
): CommandLine | undefined {
  const line = readCommandLine(subcommand, args, ownOptions);
  return line && withWorkload(line, line.values.get("workload")?.at(-1));
}

/**
 * Options override `defaults`, which override the challenge's preset. Throws a UsageError if the
 * options are invalid.
 */
export function buildTestCommand(line: CommandLine, defaults: Partial<RunSpec> = {}): TestCommand {
  const isSeedGiven = line.values.has("seed") || defaults.seed !== undefined;
  return ensurePartition(buildCommand(line, defaults), isSeedGiven);
}

/** The base test of a search, which partitions the network whatever its seed. */
export function buildBaseTest(line: CommandLine): TestCommand {
  const command = buildCommand(line, {});
  return line.values.has("seed") ? command : ensurePartition(command, false);
}

function buildCommand(line: CommandLine, defaults: Partial<RunSpec>): TestCommand {
  const { values, nodeArgs, workloadFile } = line;
  const draft = buildDraft(line, defaults);
  validate(draft, values);
  const { spec, store, testCount, notes } = draft;
  const flags = OUTPUT.filter(({ name, isFlag }) => isFlag && values.has(name));
  return {
    spec: { ...spec, workloadFile, node: withArgs(spec.node, nodeArgs) },
    testCount,
    choosesSeeds: false,
    output: { ...draft.output, store, flags: flags.map(({ name }) => `--${name}`) },
    notes: [...notes, ...scenarioWarnings(spec).map((text) => `--scenario: ${text}`)],
  };
}

/** True for `--concurrency 6`, which suits only one cluster size, unlike `--concurrency 2n`. */
export function hasTotalConcurrency(values: OptionValues): boolean {
  return /\d$/u.test(values.get("concurrency")?.at(-1) ?? "");
}

export const NODE_NAME_OPTIONS: readonly string[] = allOptions(FIELD_RULES.nodes).filter(
  (name) => name !== "node-count",
);

function buildDraft({ values, notes }: CommandLine, defaults: Partial<RunSpec>): Draft {
  const challenge = values.get("challenge")?.at(-1)?.toLowerCase();
  const nodes = readNodes(values);
  // 32 bits, so that the seed is short enough to retype.
  const seed = crypto.getRandomValues(new Uint32Array(1))[0] ?? 0;
  const draft: Draft = {
    spec: completeSpec({ challenge, seed, ...defaults, ...(nodes && { nodes }) }),
    output: { ...DEFAULT_OUTPUT },
    store: { ...DEFAULT_STORE },
    notes: [...notes],
    testCount: 1,
  };
  const { spec } = draft;
  const [first = ""] = spec.nodes;
  if (spec.nodes.length === 1 && /^\d+$/u.test(first)) {
    draft.notes.push(
      `testing a single node named ${first}; for ${first} nodes, use --node-count ${first}`,
    );
  }
  if (values.has("node-count") && NODE_NAME_OPTIONS.some((name) => values.has(name))) {
    draft.notes.push("--node-count overrides the given node names");
  }
  applyOptions(OPTIONS, values, draft);
  if (!values.has("concurrency")) {
    const { workload, nodes } = spec;
    spec.concurrency = completeSpec({ challenge, workload, nodes }).concurrency;
  }
  return draft;
}

function withArgs(node: NodeSpec, args: readonly string[]): NodeSpec {
  if (node.kind !== "built-in") return { ...node, args };
  const parsed = asUsageError(
    (message) => `node arguments: ${message}`,
    () => parseNodeArgs(args),
  );
  if (parsed === undefined) {
    throw new UsageError("node arguments: --help cannot be passed to the node; run eddy --help");
  }
  return { kind: "built-in", options: parsed.node, logLevel: parsed.logLevel, data: parsed.data };
}

/**
 * Ensures that a challenge with partitions really does partition the network. Some seeds cause no
 * partition. If such a seed was chosen at random, it is replaced by one that does cause a
 * partition. If the user gave such a seed, the seed is kept and the user is warned.
 */
function ensurePartition(command: TestCommand, isSeedGiven: boolean): TestCommand {
  const { spec, notes } = command;
  if (spec.challenge === undefined) return command;
  const seed = findPartitioningSeed(spec);
  if (seed === undefined) return command;
  if (!isSeedGiven) return { ...command, spec: { ...spec, seed }, choosesSeeds: true };
  if (partitionsNetwork(spec)) return command;
  const note = `seed ${spec.seed} does not partition the network; --seed ${seed} does`;
  return { ...command, notes: [...notes, note] };
}

/** Returns the node names, or undefined if no option specifies them. */
function readNodes(values: OptionValues): readonly string[] | undefined {
  const size = values.get("node-count")?.at(-1);
  const listed = values.get("nodes")?.at(-1);
  const file = values.get("nodes-file")?.at(-1);
  // As in Maelstrom, a count overrides names.
  if (size !== undefined) return nodeNames(boundedCount("node-count", size));
  // Concatenate in the same order as Maelstrom, because the order determines the topology.
  const names = [
    ...(file === undefined ? [] : readNodesFile(file)),
    ...(listed === undefined ? [] : commaList("nodes", listed)),
    ...(values.get("node") ?? []),
  ];
  if (names.length === 0) return undefined;
  const problem = checkNodeNames(names);
  if (problem !== undefined) throw new UsageError(problem);
  return names;
}

/** Reads one node name per line. */
function readNodesFile(path: string): readonly string[] {
  const text = asUsageError(
    (message) => `--nodes-file: ${message}`,
    () => readText(path),
  );
  const names = text.trim().split(/\s*\n\s*/u);
  if (names[0] !== "") return names;
  throw new UsageError(`--nodes-file: ${path} is empty; it must list one node name per line`);
}

/** Throws a UsageError if options conflict. */
function validate({ spec, testCount }: Draft, values: OptionValues): void {
  const { seed } = spec;
  if (values.has("bin") && values.has("command")) {
    throw new UsageError("--bin and --command both specify the node; use only one");
  }
  if (!spec.hasJitter && spec.clock === "real") {
    throw new UsageError("--no-jitter requires --virtual: real-time runs always have jitter");
  }
  asUsageError(String, () => checkOptions(spec));
  if (seed > MAX_SEED - testCount + 1) {
    throw new UsageError(
      `--test-count ${testCount} from seed ${seed} would need seeds above ${MAX_SEED}`,
    );
  }
}
