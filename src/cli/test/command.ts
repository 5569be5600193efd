/** Parses and validates the command line of `eddy test`. */

import { isClient } from "../../node/message.ts";
import { isService } from "../../node/services.ts";
import {
  CHALLENGES,
  checkOptions,
  completeOptions,
  findPartitioningSeed,
  formatScenario,
  nodeNames,
  partitionsNetwork,
} from "../../tester/tester.ts";
import { readText } from "../../tester/system.ts";
import { NODE_OPTIONS } from "../node.ts";
import {
  splitNodeArgs,
  tokenize,
  applyOptions,
  groupByName,
  type OptionValues,
  type Token,
} from "../options.ts";
import { commaList, asUsageError, UsageError } from "../option-values.ts";
import { type SeededCommand } from "./instance.ts";
import { boundedCount, MAX_SEED, OPTIONS } from "./options.ts";
import { DEFAULTS, type Draft, type TestCommand } from "./settings.ts";
import { moveStrayWords } from "./stray-words.ts";

/** Returns undefined for `--help`. Throws a UsageError on invalid arguments. */
export function parseTestArgs(args: readonly string[]): SeededCommand | undefined {
  const split = splitNodeArgs(args);
  const typed = tokenizeTestArgs(split.commandArgs);
  const values = groupByName(typed);
  if (values.has("help")) return undefined;
  const { tokens, nodeArgs, notes } = moveStrayWords("test", OPTIONS, typed, split.nodeArgs);
  const draft = buildDraft(withChallenge(values));
  draft.notes.push(...notes);
  validate(draft);
  // The command that repeats this test contains the scenario's text rather than a file name,
  // because the file may change.
  const scenario = draft.scenario.length > 0 ? ["--scenario", formatScenario(draft.scenario)] : [];
  const repeated = tokens.filter(({ name }) => !OMITTED_FROM_REPEAT.has(name));
  const repeatArgs = [...repeated.flatMap((token) => token.args), ...scenario];
  return ensurePartition({ ...draft, nodeArgs, repeatArgs }, values.has("seed"));
}

/**
 * Ensures that a challenge with partitions really does partition the network. Some seeds cause no
 * partition. If such a seed was chosen at random, it is replaced by one that does cause a
 * partition. If the user gave such a seed, the seed is kept and the user is warned.
 */
function ensurePartition(command: TestCommand, isSeedGiven: boolean): SeededCommand {
  if (command.challenge === undefined) return command;
  const seed = findPartitioningSeed(command);
  if (seed === undefined) return command;
  if (!isSeedGiven) return { ...command, seed, choosesSeeds: true };
  if (partitionsNetwork(command)) return command;
  const note = `seed ${command.seed} does not partition the network; --seed ${seed} does`;
  return { ...command, notes: [...command.notes, note] };
}

/** The options that are not copied into the printed command that repeats a test. */
const OMITTED_FROM_REPEAT: ReadonlySet<string> = new Set(
  OPTIONS.filter(({ omitFromRepeat }) => omitFromRepeat).map(({ name }) => name),
);

function tokenizeTestArgs(args: readonly string[]): readonly Token[] {
  return tokenize(args, OPTIONS, (name) =>
    NODE_OPTIONS.some((option) => option.name === name)
      ? "; it is an option of eddy's built-in node, so pass it after --"
      : undefined,
  );
}

const NODE_NAME_OPTIONS = ["node", "nodes", "nodes-file"] as const;

/**
 * Adds the preset options of the challenge that `--challenge` names. Options on the command line
 * override the preset. If the command line gives node names, the preset's node count is dropped.
 */
function withChallenge(values: OptionValues): OptionValues {
  const challengeName = values.get("challenge")?.at(-1)?.toLowerCase();
  const args = CHALLENGES.find(({ name }) => name === challengeName)?.args;
  const preset = new Map(groupByName(tokenizeTestArgs(args ?? [])));
  if (NODE_NAME_OPTIONS.some((name) => values.has(name))) preset.delete("node-count");
  return new Map([...preset, ...values]);
}

function buildDraft(values: OptionValues): Draft {
  const nodes = readNodes(values);
  const draft: Draft = {
    ...DEFAULTS,
    ...(nodes && { nodes }),
    // 32 bits, so that the seed is short enough to retype.
    seed: crypto.getRandomValues(new Uint32Array(1))[0] ?? 0,
    notes: [],
  };
  const [first = ""] = draft.nodes;
  if (draft.nodes.length === 1 && /^\d+$/u.test(first)) {
    draft.notes.push(
      `testing a single node named ${first}; for ${first} nodes, use --node-count ${first}`,
    );
  }
  if (values.has("node-count") && NODE_NAME_OPTIONS.some((name) => values.has(name))) {
    draft.notes.push("--node-count overrides the given node names");
  }
  applyOptions(OPTIONS, values, draft);
  if (!values.has("concurrency")) {
    const { workload, nodes } = draft;
    draft.concurrency = completeOptions({ workload, nodes }).concurrency;
  }
  return draft;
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
  for (const name of names) {
    // The name becomes a log file name. A leading dot would hide the file or refer to a directory.
    if (!/^[\w:-][\w.:-]*$/u.test(name)) {
      const hint = /\s/u.test(name) ? "; separate names with commas" : "";
      throw new UsageError(`invalid node name "${name}"${hint}`);
    }
    if (isClient(name)) {
      throw new UsageError(
        `invalid node name "${name}": names starting with c are reserved for clients`,
      );
    }
    if (isService(name)) {
      throw new UsageError(`invalid node name "${name}": it is reserved for a Maelstrom service`);
    }
  }
  if (new Set(names).size < names.length) throw new UsageError("node names must be unique");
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
function validate(draft: Draft): void {
  const { isVirtual, bin, shellCommand, testCount, seed } = draft;
  if (shellCommand !== undefined && bin !== undefined) {
    throw new UsageError("--bin and --command both specify the node; use only one");
  }
  if (!draft.hasJitter && !isVirtual) {
    throw new UsageError("--no-jitter requires --virtual: real-time runs always have jitter");
  }
  asUsageError(String, () => checkOptions(draft));
  if (seed > MAX_SEED - testCount + 1) {
    throw new UsageError(
      `--test-count ${testCount} from seed ${seed} would need seeds above ${MAX_SEED}`,
    );
  }
}
