/** Parses the command line of `eddy play --bin`, and turns the page's experiments into specs. */

import { basename } from "node:path";
import { experimentFields, toExperiment } from "../../play/experiment.ts";
import {
  DEFAULT_OWN_EXPERIMENT,
  firstSteps,
  type OwnNode,
  type RunDetails,
} from "../../play/own-node.ts";
import { formatFragment, parseFragment } from "../../play/url-fragment.ts";
import { option, toArgGroups } from "../../harness/args.ts";
import { shellQuote } from "../../harness/history/text.ts";
import { completeSpec, withClock, type NodeSpec, type RunSpec } from "../../harness/spec.ts";
import { checkOptions } from "../../harness/workloads/test-options.ts";
import { asUsageError, nonBlank, integer, oneOf, UsageError } from "../option-values.ts";
import {
  splitNodeArgs,
  defineOption,
  applyOptions,
  fieldSetter,
  enable,
  type Option,
} from "../options.ts";
import { formatCommandLine } from "../self.ts";
import { buildTestCommand, hasTotalConcurrency, readCommandLine } from "../spec/parse.ts";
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

const MAX_NODES = 25;

export function specifiesUserNode(args: readonly string[]): boolean {
  return splitNodeArgs(args).commandArgs.some((arg) => /^--(?:bin|command)\b/u.test(arg));
}

export interface PlayCommand {
  readonly settings: ServerSettings;
  /** The run that the playground starts with. */
  readonly initial: RunSpec;
  /** A description of the user's node, for the page. */
  readonly node: OwnNode;
  readonly watched: WatchTarget;
  readonly notes: readonly string[];
  /** Builds the spec of the experiment encoded in a URL fragment. */
  specFor(fragment: string): RunSpec;
  /** Returns two shell commands that repeat a run: one uses `eddy play`, the other `eddy test`. */
  commandLines(spec: RunSpec): Pick<RunDetails, "playCommand" | "testCommand">;
}

/** Returns undefined for `--help`. Throws a UsageError on invalid arguments. */
export function parsePlayArgs(args: readonly string[]): PlayCommand | undefined {
  const ownOptions = [...SERVER_OPTIONS, ...USER_NODE_OPTIONS];
  const line = readCommandLine("play", args, ownOptions);
  if (line === undefined) return undefined;
  const { values } = line;
  const settings: ServerSettings = {};
  applyOptions(ownOptions, values, settings);
  if (settings.isRealTime && values.has("virtual")) {
    throw new UsageError("--real-time and --virtual select different clocks; use only one");
  }
  const goalName = values.get("challenge")?.at(-1)?.toLowerCase();
  const goalSpec =
    goalName === undefined ? undefined : completeSpec({ challenge: goalName, seed: 1 });
  // Start with no more nodes than the challenge has. A solution to a single-node challenge would
  // fail on a larger cluster.
  const nodeCount = Math.min(DEFAULT_OWN_EXPERIMENT.nodeCount, goalSpec?.nodes.length ?? Infinity);
  const defaults = experimentFields({ ...DEFAULT_OWN_EXPERIMENT, nodeCount });
  // The challenge still supplies the settings that the page has no controls for, such as the workload.
  const initial = { ...buildTestCommand(line, defaults).spec, challenge: undefined };
  validate(initial);
  // If the user gave neither a rate nor a scenario, the first run gets a few scripted requests.
  const hasCustomLoad = values.has("rate") || values.has("scenario");
  const scenario = hasCustomLoad ? initial.scenario : firstSteps(initial.workload, initial.nodes);
  const goal =
    goalName === undefined || goalSpec === undefined
      ? undefined
      : { name: goalName, fragment: toFragment({ ...goalSpec, node: initial.node }) };
  const watched = findWatchTarget(
    settings,
    initial.node.kind === "bin" ? initial.node.path : undefined,
  );
  const reopenArgs = [
    option("--build", settings.build),
    option("--watch", settings.watchPath),
  ].filter((group) => group.length > 0);
  return {
    settings,
    initial,
    node: {
      name: displayName(initial.node),
      workload: initial.workload,
      fragment: toFragment({ ...initial, scenario }),
      goal,
      clock: settings.isRealTime ? "real" : "virtual",
      hasFixedRecovery: values.has("recovery"),
      rerunHint: describeRerun(watched),
    },
    watched,
    notes: line.notes,
    commandLines: (spec) => ({
      playCommand: toPieces(
        ["play", "--open"],
        [...reopenArgs, ...playArgGroups({ ...spec, challenge: goalName }, spec.clock === "real")],
      ),
      testCommand: toPieces(["test"], toArgGroups(spec)),
    }),
    specFor(fragment) {
      const challenge = goal?.fragment === fragment ? goal.name : undefined;
      return { ...withFragment(initial, fragment, hasTotalConcurrency(values)), challenge };
    },
  };
}

/** Returns the arguments that make `eddy play` start with this run of a user's node. */
export function playArgGroups(spec: RunSpec, isRealTime: boolean): readonly (readonly string[])[] {
  // The playground prefers virtual time anyway, so only `--no-jitter` needs `--virtual`.
  const plain = isRealTime || spec.hasJitter ? withClock(spec, "real") : spec;
  return [...(isRealTime ? [["--real-time"]] : []), ...toArgGroups(plain, OWN_DEFAULT_FIELDS)];
}

/** The fields for which the playground has its own defaults. */
const OWN_DEFAULT_FIELDS = [
  "nodes",
  "topology",
  "latencyMs",
  "rate",
  "timeLimitSeconds",
  "recoverySeconds",
  "faults",
  "seed",
] as const;

function withFragment(base: RunSpec, fragment: string, keepsConcurrency: boolean): RunSpec {
  const { experiment, problems } = parseFragment(fragment);
  if (problems[0] !== undefined) throw new UsageError(problems[0]);
  const { nodeCount } = experiment;
  // Use the grid topology if there is only one node. With the line topology, the `topology`
  // message would have no entry for that node, which makes many implementations crash.
  const topology = nodeCount === 1 ? "grid" : experiment.topology;
  const concurrency = keepsConcurrency
    ? base.concurrency
    : (base.concurrency / base.nodes.length) * nodeCount;
  const spec = { ...base, ...experimentFields(experiment), topology, concurrency };
  validate(spec);
  return spec;
}

function validate(spec: RunSpec): void {
  const { nodes, isolatedNode } = spec;
  if (nodes.length > MAX_NODES) {
    throw new UsageError(`the playground can run at most ${MAX_NODES} instances of your node`);
  }
  if (isolatedNode !== undefined) oneOf(nodes)("isolated-node", isolatedNode);
  asUsageError(String, () => checkOptions(spec));
}

/** Formats a command in pieces, so that the page can break lines between options. */
function toPieces(
  start: readonly string[],
  groups: readonly (readonly string[])[],
): readonly string[] {
  return [formatCommandLine(start), ...groups.map((group) => group.map(shellQuote).join(" "))];
}

/** A shell command, such as `node src/node.js`, is named after its script. */
function displayName(node: NodeSpec): string {
  if (node.kind !== "command") return node.kind === "bin" ? basename(node.path) : "eddy";
  return node.line.match(/[^\s/"']+\.\w+(?=["']|\s|$)/gu)?.at(-1) ?? node.line;
}

function describeRerun({ path, isDirectory, isBinary }: WatchTarget): string {
  if (isDirectory) return "Edit and save a source file to run your node again";
  return `${isBinary ? "Rebuild" : "Edit and save"} ${basename(path)} to run it again`;
}

export function toFragment(spec: RunSpec): string {
  return formatFragment(toExperiment(spec));
}
