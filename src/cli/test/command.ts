/** The command line of `eddy test`, read by the rows of its table. */

import { isClient } from "../../node/message.ts";
import { isService } from "../../node/services.ts";
import {
  CHALLENGES,
  checkOptions,
  completeOptions,
  formatScenario,
  nodeNames,
  quoted,
} from "../../tester/tester.ts";
import { readText } from "../../tester/system.ts";
import { NODE_OPTIONS } from "../node.ts";
import { ARGUMENT, parseWords, setAll, toGiven, type Given, type Word } from "../options.ts";
import { shellLine } from "../self.ts";
import { list, refusing, UsageError } from "../option-values.ts";
import { count, LARGEST_SEED, OPTIONS } from "./options.ts";
import { DEFAULTS, type Draft, type TestCommand } from "./settings.ts";

/** Undefined if the command line asks for help. Throws a UsageError. */
export function parseTestArgs(args: readonly string[]): TestCommand | undefined {
  const end = [...args, "--"].indexOf("--");
  const words = parse(args.slice(0, end));
  const nodeArgs = args.slice(end + 1);
  const given = toGiven(words);
  if (given.has("help")) return undefined;
  refuseArguments(words, nodeArgs);
  const draft = read(withChallenge(given));
  check(draft);
  // The text itself, since its file may change.
  const scenario = draft.scenario.length > 0 ? ["--scenario", formatScenario(draft.scenario)] : [];
  const repeated = words.filter(({ name }) => !NOT_REPEATED.has(name));
  const repeatArgs = [...repeated.flatMap((word) => word.args), ...scenario];
  return { ...draft, nodeArgs, repeatArgs };
}

/** A repetition has its own seed, and the scenario itself instead of the name of its file. */
const NOT_REPEATED: ReadonlySet<string> = new Set(
  OPTIONS.filter(({ isNotRepeated }) => isNotRepeated).map(({ name }) => name),
);

function parse(args: readonly string[]): readonly Word[] {
  return parseWords(args, OPTIONS, (name) =>
    NODE_OPTIONS.some((option) => option.name === name)
      ? "; it is an option of eddy's built-in node, so pass it after --"
      : undefined,
  );
}

/**
 * Maelstrom passes them to the node. Here arguments of the node must follow `--`, so that a
 * mistyped option of the test is noticed.
 */
function refuseArguments(words: readonly Word[], nodeArgs: readonly string[]): void {
  const stray = toGiven(words).get(ARGUMENT) ?? [];
  if (stray.length === 0) return;
  const options = words.filter(({ name }) => name !== ARGUMENT).flatMap(({ args }) => args);
  const hasNode = words.some(({ name }) => name === "bin" || name === "command");
  const program = stray.length === 1 ? ["--bin", ...stray] : ["--command", stray.join(" ")];
  const passed = hasNode ? [...stray, ...nodeArgs] : nodeArgs;
  const command = ["test", ...options, ...(hasNode ? [] : program)];
  if (passed.length > 0) command.push("--", ...passed);
  throw new UsageError(
    `unexpected argument before --: ${stray.map(quoted).join(" ")}. ` +
      `To ${hasNode ? "pass it to the node" : "test that program"}:\n    ${shellLine(command)}`,
  );
}

/** The options that name nodes. */
const NAMING = ["node", "nodes", "nodes-file"] as const;

/** Given options replace those of the challenge; names of nodes replace their number. */
function withChallenge(given: Given): Given {
  const named = given.get("challenge")?.at(-1)?.toLowerCase();
  const args = CHALLENGES.find(({ name }) => name === named)?.args;
  const set = new Map(toGiven(parse(args ?? [])));
  if (NAMING.some((name) => given.has(name))) set.delete("node-count");
  return new Map([...set, ...given]);
}

/** Throws a UsageError. */
function read(given: Given): Draft {
  const nodes = readNodes(given);
  const draft: Draft = {
    ...DEFAULTS,
    ...(nodes && { nodes }),
    // Short enough to be typed again.
    seed: crypto.getRandomValues(new Uint32Array(1))[0] ?? 0,
    notes: [],
  };
  const [first = ""] = draft.nodes;
  if (draft.nodes.length === 1 && /^\d+$/u.test(first)) {
    draft.notes.push(
      `testing a single node named ${first}; for ${first} nodes, use --node-count ${first}`,
    );
  }
  if (given.has("node-count") && NAMING.some((name) => given.has(name))) {
    draft.notes.push("--node-count overrides the given node names");
  }
  setAll(OPTIONS, given, draft);
  if (!given.has("concurrency")) {
    const { workload, nodes } = draft;
    draft.concurrency = completeOptions({ workload, nodes }).concurrency;
  }
  return draft;
}

/** Undefined if none are given. Throws a UsageError. */
function readNodes(given: Given): readonly string[] | undefined {
  const [size, listed, file] = ["node-count", "nodes", "nodes-file"].map((name) =>
    given.get(name)?.at(-1),
  );
  // As in Maelstrom the number wins over names.
  if (size !== undefined) return nodeNames(count("node-count", size));
  // In Maelstrom's order: it decides who is a neighbour of whom.
  const names = [
    ...(file === undefined ? [] : readNodesFile(file)),
    ...(listed === undefined ? [] : list("nodes", listed)),
    ...(given.get("node") ?? []),
  ];
  if (names.length === 0) return undefined;
  for (const name of names) {
    // The log of a node has its name: with a dot in front it would be hidden, or a folder.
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

/** A name a line. */
function readNodesFile(path: string): readonly string[] {
  const text = refusing(
    (message) => `--nodes-file: ${message}`,
    () => readText(path),
  );
  const names = text.trim().split(/\s*\n\s*/u);
  if (names[0] !== "") return names;
  throw new UsageError(`--nodes-file: ${path} is empty; it must list one node name per line`);
}

/** Throws a UsageError if options do not go together. */
function check(draft: Draft): void {
  const { isVirtual, isDurable, bin, shellCommand, testCount, seed } = draft;
  if (shellCommand !== undefined && bin !== undefined) {
    throw new UsageError("--bin and --command both specify the node; use only one");
  }
  if (shellCommand !== undefined && isVirtual) {
    throw new UsageError("--command starts real processes; omit --virtual");
  }
  if (isDurable && isVirtual && bin !== undefined) {
    throw new UsageError(
      "--durable with --virtual works only for eddy's built-in node: --bin programs have no disk in virtual time",
    );
  }
  if (!draft.hasJitter && !isVirtual) {
    throw new UsageError("--no-jitter requires --virtual: real-time runs always have jitter");
  }
  refusing(String, () => checkOptions(draft));
  if (seed > LARGEST_SEED - testCount + 1) {
    throw new UsageError(
      `--test-count ${testCount} from seed ${seed} would need seeds above ${LARGEST_SEED}`,
    );
  }
}
