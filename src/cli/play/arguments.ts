/**
 * Parses the command line of `eddy play --bin`. In the playground, the settings of a run are called
 * an experiment. The current experiment is encoded in the fragment of the page's URL. This file
 * also converts between those fragments and `eddy test` commands.
 */

import { basename } from "node:path";
import { formatFragment, parseFragment } from "../../play/url-fragment.ts";
import { OWN, SETTINGS, testArgs, type Experiment } from "../../play/experiment.ts";
import {
  DEFAULT_OWN_EXPERIMENT,
  firstSteps,
  type OwnNode,
  type RunDetails,
} from "../../play/own-node.ts";
import { CHALLENGES, shellQuote } from "../../tester/tester.ts";
import {
  POSITIONAL,
  tokenize,
  rejectPositionals,
  splitNodeArgs,
  defineOption,
  applyOptions,
  fieldSetter,
  groupByName,
  enable,
  type Option,
  type Token,
} from "../options.ts";
import { formatCommandLine } from "../self.ts";
import { parseTestArgs } from "../test/command.ts";
import { OPTIONS as TEST_OPTIONS } from "../test/options.ts";
import { type TestCommand } from "../test/settings.ts";
import { nonBlank, integer, UsageError } from "../option-values.ts";
import { findWatchTarget, type WatchTarget } from "./watch.ts";

export interface ServerSettings {
  port?: number;
  opensBrowser?: boolean;
  watchPath?: string;
  /** Shell command that builds the node. */
  build?: string;
  isRealTime?: boolean;
}

const set = fieldSetter<ServerSettings>();

const MAX_PORT = 65_535;

export const SERVER_OPTIONS: readonly Option<ServerSettings>[] = [
  defineOption(
    "--port N",
    "port to listen on (default: any free port)",
    set("port", integer(0, MAX_PORT)),
  ),
  defineOption("--open", "open the playground in the browser", set("opensBrowser", enable)),
];

/** The options for running a user's node. `eddy play` also accepts the options of `eddy test`. */
export const USER_NODE_OPTIONS: readonly Option<ServerSettings>[] = [
  defineOption("--bin FILE", "your node's executable"),
  defineOption(
    "--command LINE",
    "shell command that starts your node, run in the current directory",
  ),
  defineOption(
    "--watch PATH",
    "file or directory to watch for changes (default: the --bin file; with --command or " +
      "--build, the current directory)",
    set("watchPath", nonBlank("a file or a directory")),
  ),
  defineOption(
    "--build LINE",
    "shell command that builds your node; it runs at the start and after every save",
    set("build", nonBlank("a shell command, such as 'go build -o node .'")),
  ),
  defineOption(
    "--real-time",
    "run your node in real time (default: virtual time, unless it is unavailable or slower)",
    set("isRealTime", enable),
  ),
];

/** The `eddy test` options that the playground sets for each run. */
const EXPERIMENT_OPTION_NAMES: ReadonlySet<string> = new Set([
  ...Object.values(SETTINGS).map(({ option }) => option.slice("--".length)),
  "scenario",
  "node",
  "nodes",
  "nodes-file",
  "challenge",
]);

const PLAY_OPTION_NAMES: ReadonlySet<string> = new Set([
  "port",
  "open",
  "watch",
  "build",
  "real-time",
]);

const MAX_NODES = 25;

export function specifiesUserNode(args: readonly string[]): boolean {
  return splitNodeArgs(args).commandArgs.some((arg) => /^--(?:bin|command)\b/u.test(arg));
}

export interface PlayCommand {
  readonly settings: ServerSettings;
  /** The test that the playground runs first. */
  readonly initial: TestCommand;
  /** A description of the user's node, for the page. */
  readonly node: OwnNode;
  readonly watched: WatchTarget;
  /** Builds the test for the experiment encoded in a URL fragment. */
  commandFor(fragment: string): TestCommand;
  /** Returns two shell commands that repeat a test: one uses `eddy play`, the other `eddy test`. */
  commandLines(command: TestCommand): Pick<RunDetails, "playCommand" | "testCommand">;
}

/** Returns undefined for `--help`. Throws a UsageError on invalid arguments. */
export function parsePlayArgs(args: readonly string[]): PlayCommand | undefined {
  const { commandArgs, nodeArgs } = splitNodeArgs(args);
  const tokens = tokenize(commandArgs, [...TEST_OPTIONS, ...SERVER_OPTIONS, ...USER_NODE_OPTIONS]);
  const values = groupByName(tokens);
  if (values.has("help")) return undefined;
  rejectPositionals(values.get(POSITIONAL) ?? []);
  const settings: ServerSettings = {};
  applyOptions([...SERVER_OPTIONS, ...USER_NODE_OPTIONS], values, settings);
  if (settings.isRealTime && values.has("virtual")) {
    throw new UsageError("--real-time and --virtual select different clocks; use only one");
  }
  const goalName = values.get("challenge")?.at(-1)?.toLowerCase();
  const challenge = CHALLENGES.find(({ name }) => name === goalName);
  const testTokens = tokens.filter(({ name }) => !PLAY_OPTION_NAMES.has(name));
  // These arguments apply to every run, because the page has no controls for them. If there is a
  // challenge, they include the challenge's workload and checker options.
  const fixedArgs = [...tokenize(challenge?.args ?? [], TEST_OPTIONS), ...testTokens]
    .filter(({ name }) => !EXPERIMENT_OPTION_NAMES.has(name))
    .flatMap((token) => token.args);
  const commandWith = (options: readonly string[]): TestCommand => {
    const command = parseTestArgs([...fixedArgs, ...options, "--", ...nodeArgs]);
    if (command === undefined) throw new Error("Unexpected --help in a playground run");
    if (command.nodes.length <= MAX_NODES) return command;
    throw new UsageError(`the playground can run at most ${MAX_NODES} instances of your node`);
  };
  const userArgs = testTokens
    .filter(({ name }) => name !== "challenge")
    .flatMap((token) => token.args);
  const fullChallenge = goalName && commandWith(["--challenge", goalName, "--seed", "1"]);
  // Start with no more nodes than the challenge has. A solution to a single-node challenge would
  // fail on a larger cluster.
  const maxNodes = fullChallenge ? fullChallenge.nodes.length : Infinity;
  const nodeCount = Math.min(DEFAULT_OWN_EXPERIMENT.nodeCount, maxNodes);
  const initial = commandWith([...testArgs({ ...DEFAULT_OWN_EXPERIMENT, nodeCount }), ...userArgs]);
  // If the user gave neither a rate nor a scenario, the first run gets a few scripted requests.
  const hasCustomLoad = values.has("rate") || values.has("scenario");
  const steps = hasCustomLoad ? initial.scenario : firstSteps(initial.workload, initial.nodes);
  const goal = fullChallenge ? { name: goalName, fragment: toFragment(fullChallenge) } : undefined;
  const { bin, shellCommand = "", workload } = initial;
  const watched = findWatchTarget(settings, bin);
  const node: OwnNode = {
    // If the node is a shell command, such as `node src/node.js`, name it after the script.
    name: bin
      ? basename(bin)
      : (shellCommand.match(/[^\s/"']+\.\w+(?=["']|\s|$)/gu)?.at(-1) ?? shellCommand),
    workload,
    fragment: formatFragment({ ...toExperiment(initial), steps }),
    goal,
    clock: settings.isRealTime ? "real" : "virtual",
    hasFixedRecovery: values.has("recovery"),
    rerunHint: describeRerun(watched),
  };
  return {
    settings,
    initial,
    node,
    watched,
    commandLines: (command) => formatCommandLines(command, tokens),
    commandFor(fragment) {
      const { experiment, problems } = parseFragment(fragment);
      if (problems[0] !== undefined) throw new UsageError(problems[0]);
      const challengeArgs = goal?.fragment === fragment ? ["--challenge", goal.name] : [];
      // Use the grid topology if there is only one node. With the line topology, the `topology`
      // message would have no entry for that node, which makes many implementations crash.
      const topology = experiment.nodeCount === 1 ? "grid" : experiment.topology;
      return commandWith([...challengeArgs, ...testArgs({ ...experiment, topology })]);
    },
  };
}

/**
 * Options that cannot be recovered from a test's arguments. The printed `eddy play` command copies
 * them from the original command line.
 */
const REOPEN_OPTION_NAMES: ReadonlySet<string> = new Set(["build", "watch", "challenge"]);

/**
 * Formats the `eddy play` and `eddy test` commands that repeat a test. Each command is returned as
 * a list of parts, so that the page can break lines without separating an option from its value.
 */
function formatCommandLines(
  { repeatArgs, seed, nodeArgs, isVirtual }: TestCommand,
  playTokens: readonly Token[],
): Pick<RunDetails, "playCommand" | "testCommand"> {
  const test = tokenize([...repeatArgs, "--seed", `${seed}`], TEST_OPTIONS);
  const play = [
    ...playTokens.filter(({ name }) => REOPEN_OPTION_NAMES.has(name)),
    ...test.filter(({ name }) => name !== "virtual" && name !== "challenge"),
  ];
  const format = (start: readonly string[], tokens: readonly Token[]): readonly string[] => [
    formatCommandLine(start),
    ...tokens.map(({ args }) => args.map(shellQuote).join(" ")),
    ...(nodeArgs.length > 0 ? ["--", ...nodeArgs.map(shellQuote)] : []),
  ];
  return {
    playCommand: format(["play", "--open", ...(isVirtual ? [] : ["--real-time"])], play),
    testCommand: format(["test"], test),
  };
}

function describeRerun({ path, isDirectory, isBinary }: WatchTarget): string {
  if (isDirectory) return "Edit and save a source file to run your node again";
  return `${isBinary ? "Rebuild" : "Edit and save"} ${basename(path)} to run it again`;
}

export function toFragment(command: TestCommand): string {
  return formatFragment(toExperiment(command));
}

function toExperiment(command: TestCommand): Experiment {
  const { nodes, isDurable, scenario } = command;
  return {
    ...command,
    strategy: OWN,
    nodeCount: nodes.length,
    hasDisks: isDurable,
    steps: scenario,
  };
}
