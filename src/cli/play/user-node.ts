/** `eddy play --bin FILE`: runs a user's node in the playground, and reruns it on every save. */

import { basename, resolve } from "node:path";
import { formatFragment, parseFragment } from "../../play/url-fragment.ts";
import { OWN, SETTINGS, testArgs, type Experiment } from "../../play/experiment.ts";
import { DEFAULT_OWN_EXPERIMENT, firstSteps, type OwnNode } from "../../play/own-node.ts";
import { playHtml } from "../../play/play-page.ts";
import { CHALLENGES } from "../../tester/tester.ts";
import { ExitCode, abortOnSignal } from "../exit.ts";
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
} from "../options.ts";
import { formatCommandLine } from "../self.ts";
import { openInBrowser, printErr, printOut } from "../terminal.ts";
import { parseTestArgs } from "../test/command.ts";
import { OPTIONS as TEST_OPTIONS } from "../test/options.ts";
import { makeRunner } from "../test/runner.ts";
import { type TestCommand } from "../test/settings.ts";
import { nonBlank, integer, UsageError } from "../option-values.ts";
import { streamRun, streamShrink, type FinishedRun } from "./jobs.ts";
import { startServer } from "./server.ts";
import { Builder } from "./builder.ts";
import { watchSources } from "./watch.ts";

export interface ServerSettings {
  port?: number;
  opensBrowser?: boolean;
  watchPath?: string;
  /** Shell command that builds the node. */
  build?: string;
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

/** The options of `eddy test` are accepted as well. */
export const USER_NODE_OPTIONS: readonly Option<ServerSettings>[] = [
  defineOption("--bin FILE", "your node's executable"),
  defineOption(
    "--command LINE",
    "shell command that starts your node, run in the current directory",
  ),
  defineOption(
    "--watch PATH",
    "file or directory to watch for changes (default: the --bin file, or the current directory " +
      "with --command or --build)",
    set("watchPath", nonBlank("a file or a directory")),
  ),
  defineOption(
    "--build LINE",
    "shell command that builds your node, run once per save",
    set("build", nonBlank("a shell command, such as 'go build -o node .'")),
  ),
];

/** Test options that the playground sets for each run. */
const EXPERIMENT_OPTION_NAMES: ReadonlySet<string> = new Set([
  ...Object.values(SETTINGS).map(({ option }) => option.slice("--".length)),
  "scenario",
  "node",
  "nodes",
  "nodes-file",
  "challenge",
]);

const PLAY_OPTION_NAMES: ReadonlySet<string> = new Set(["port", "open", "watch", "build"]);

const MAX_NODES = 25;

export function specifiesUserNode(args: readonly string[]): boolean {
  return splitNodeArgs(args).commandArgs.some((arg) => /^--(?:bin|command)\b/u.test(arg));
}

/** Serves the playground until interrupted by a signal. */
export async function playUserNode(args: readonly string[], help: string): Promise<number> {
  const parsed = parse(args);
  if (parsed === undefined) {
    printOut(help);
    return ExitCode.valid;
  }
  const { settings, initial, node, commandFor } = parsed;
  const { port = 0, opensBrowser, build: buildCommand, watchPath } = settings;
  // Fail fast on an unusable program, unless it has yet to be built.
  if (buildCommand === undefined) await makeRunner(initial);
  const signal = abortOnSignal();
  const builder = new Builder(buildCommand);
  builder.rebuild();
  /** Invalid runs by link fragment. Any of them may still be open in a tab and get shrunk. */
  const failedRuns = new Map<string, FinishedRun>();
  const server = startServer({
    port,
    html: playHtml(node),
    jobs: {
      async run(address, send, signal) {
        const command = (): Promise<TestCommand> =>
          builder.finished().then(() => commandFor(address));
        const result = await streamRun(command, node.name, send, signal);
        if (result.checked.summary.validity === false) failedRuns.set(address, result);
      },
      async smallest(address, send, signal) {
        const run = failedRuns.get(address);
        if (run !== undefined) await streamShrink(run, toAddress, send, signal);
      },
    },
  });
  // With a build step, the executable is an output, so watch the sources instead.
  const defaultWatchPath = buildCommand === undefined ? (initial.bin ?? ".") : ".";
  watchSources(resolve(watchPath ?? defaultWatchPath), {
    onSave() {
      builder.rebuild();
      server.notifySaved();
    },
    onWarning: (text) => printErr(`eddy play: ${text}`),
  });
  printOut(server.url);
  if (opensBrowser) openInBrowser(server.url);
  await new Promise((done) => signal.addEventListener("abort", done));
  await Promise.all([builder.stop(), server.close()]);
  return signal.reason;
}

interface PlayCommand {
  readonly settings: ServerSettings;
  /** The test that the playground runs first. */
  readonly initial: TestCommand;
  readonly node: OwnNode;
  /** Builds the test for the experiment encoded in a link fragment. */
  readonly commandFor: (address: string) => TestCommand;
}

/** Returns undefined for `--help`. Throws a UsageError on invalid arguments. */
function parse(args: readonly string[]): PlayCommand | undefined {
  const { commandArgs, nodeArgs } = splitNodeArgs(args);
  const tokens = tokenize(commandArgs, [...TEST_OPTIONS, ...SERVER_OPTIONS, ...USER_NODE_OPTIONS]);
  const values = groupByName(tokens);
  if (values.has("help")) return undefined;
  rejectPositionals(values.get(POSITIONAL) ?? []);
  const settings: ServerSettings = {};
  applyOptions([...SERVER_OPTIONS, ...USER_NODE_OPTIONS], values, settings);
  const goalName = values.get("challenge")?.at(-1)?.toLowerCase();
  const challenge = CHALLENGES.find(({ name }) => name === goalName);
  const testTokens = tokens.filter(({ name }) => !PLAY_OPTION_NAMES.has(name));
  // A challenge also sets options that the playground does not control: the workload and the
  // checks.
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
  const initial = commandWith([...testArgs(DEFAULT_OWN_EXPERIMENT), ...userArgs]);
  // Add the default client requests only if the user specified no load.
  const hasCustomLoad = values.has("rate") || values.has("scenario");
  const steps = hasCustomLoad ? initial.scenario : firstSteps(initial.workload, initial.nodes);
  const fullChallenge = goalName && commandWith(["--challenge", goalName, "--seed", "1"]);
  const goal = fullChallenge ? { name: goalName, address: toAddress(fullChallenge) } : undefined;
  const { bin, shellCommand = "", workload } = initial;
  const node: OwnNode = {
    // Label a command such as `node src/node.js` with its script's name.
    name: bin
      ? basename(bin)
      : (shellCommand.match(/[^\s/"']+\.\w+(?=["']|\s|$)/gu)?.at(-1) ?? shellCommand),
    workload,
    address: formatFragment({ ...toExperiment(initial), steps }),
    goal,
    eddy: formatCommandLine([]),
  };
  return {
    settings,
    initial,
    node,
    commandFor(address) {
      const { experiment, problems } = parseFragment(address);
      if (problems[0] !== undefined) throw new UsageError(problems[0]);
      const limits = goal?.address === address ? ["--challenge", goal.name] : [];
      // A one-node line topology has no entry for that node, which crashes many implementations.
      const topology = experiment.nodeCount === 1 ? "grid" : experiment.topology;
      return commandWith([...limits, ...testArgs({ ...experiment, topology })]);
    },
  };
}

function toAddress(command: TestCommand): string {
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
