/** `eddy play --bin FILE`: somebody's own node in the page, which runs again each time they save it. */

import { basename, resolve } from "node:path";
import { addressOf, readAddress } from "../../play/address.ts";
import { OWN, SETTINGS, testArgsOf, type Experiment } from "../../play/experiment.ts";
import { FIRST_OF_OWN, firstSteps, type OwnNode } from "../../play/own.ts";
import { playHtml } from "../../play/play-page.ts";
import { CHALLENGES } from "../../tester/tester.ts";
import { ExitCode, listenToSignals } from "../exit.ts";
import {
  ARGUMENT,
  parseWords,
  refuseOthers,
  row,
  setAll,
  setterOf,
  toGiven,
  yes,
  type Option,
} from "../options.ts";
import { shellLine } from "../self.ts";
import { openPage, say } from "../terminal.ts";
import { parseTestArgs } from "../test/command.ts";
import { OPTIONS as TEST_OPTIONS } from "../test/options.ts";
import { makeRunner } from "../test/runner.ts";
import { type TestCommand } from "../test/settings.ts";
import { filled, integer, UsageError } from "../option-values.ts";
import { runForPage, shrinkForPage, type Judged } from "./run-own.ts";
import { servePage } from "./server.ts";
import { makeBuilder, watchSources } from "./watch.ts";

export interface PageSettings {
  port?: number;
  isOpened?: boolean;
  /** What somebody edits. */
  watched?: string;
  /** A line for the shell that builds it. */
  build?: string;
}

const set = setterOf<PageSettings>();

const HIGHEST_PORT = 65_535;

export const PAGE_OPTIONS: readonly Option<PageSettings>[] = [
  row(
    "--port N",
    "port to listen on (default: any free port)",
    set("port", integer(0, HIGHEST_PORT)),
  ),
  row("--open", "open the playground in the browser", set("isOpened", yes)),
];

/** Besides these it takes those of `eddy test`. */
export const OWN_OPTIONS: readonly Option<PageSettings>[] = [
  row("--bin FILE", "your node's executable"),
  row("--command LINE", "shell command that starts your node, run in the current directory"),
  row(
    "--watch PATH",
    "file or directory to watch for changes (default: the --bin file, or the current directory " +
      "with --command or --build)",
    set("watched", filled("a file or a directory")),
  ),
  row(
    "--build LINE",
    "shell command that builds your node, run once per save",
    set("build", filled("a shell command, such as 'go build -o node .'")),
  ),
];

/** What the page chooses for each run. */
const OF_EXPERIMENT: ReadonlySet<string> = new Set([
  ...Object.values(SETTINGS).map(({ option }) => option.slice("--".length)),
  "scenario",
  "node",
  "nodes",
  "nodes-file",
  "challenge",
]);

const OF_PAGE: ReadonlySet<string> = new Set(["port", "open", "watch", "build"]);

const NODES_AT_MOST = 25;

/** Whether the arguments name a node. */
export function isOwn(args: readonly string[]): boolean {
  const own = args.slice(0, [...args, "--"].indexOf("--"));
  return own.some((arg) => /^--(?:bin|command)\b/u.test(arg));
}

/** Serves the page until a signal comes. */
export async function playOwn(args: readonly string[], help: string): Promise<number> {
  const parsed = parse(args);
  if (parsed === undefined) {
    say(help);
    return ExitCode.valid;
  }
  const { settings, first, own, commandOf } = parsed;
  const { port = 0, isOpened, build: line, watched } = settings;
  // What is wrong with the file is said at once, unless it has yet to be built.
  if (line === undefined) await makeRunner(first);
  const signal = listenToSignals();
  const build = makeBuilder(line);
  let built = build();
  /** The runs that were invalid, by the address of their experiment: a page may show any of them. */
  const failed = new Map<string, Judged>();
  const server = servePage({
    port,
    html: playHtml(own),
    jobs: {
      async run(address, send, signal) {
        const done = built;
        const command = (): Promise<TestCommand> => done.then(() => commandOf(address));
        const judged = await runForPage(command, own.name, send, signal);
        if (judged.judged.summary.validity === false) failed.set(address, judged);
      },
      async smallest(address, send, signal) {
        const run = failed.get(address);
        if (run !== undefined) await shrinkForPage(run, addressFor, send, signal);
      },
    },
  });
  watchSources(resolve(watched ?? ((line === undefined && first.bin) || ".")), () => {
    built = build();
    server.saved();
  });
  say(server.url);
  if (isOpened) openPage(server.url);
  await new Promise((done) => signal.addEventListener("abort", done));
  await server.close();
  return signal.reason;
}

/** Undefined if the arguments ask for help. Throws a UsageError. */
function parse(args: readonly string[]) {
  const end = [...args, "--"].indexOf("--");
  const words = parseWords(args.slice(0, end), [...TEST_OPTIONS, ...PAGE_OPTIONS, ...OWN_OPTIONS]);
  const given = toGiven(words);
  if (given.has("help")) return undefined;
  refuseOthers(given.get(ARGUMENT) ?? []);
  const settings: PageSettings = {};
  setAll([...PAGE_OPTIONS, ...OWN_OPTIONS], given, settings);
  const goalName = given.get("challenge")?.at(-1)?.toLowerCase();
  const challenge = CHALLENGES.find(({ name }) => name === goalName);
  const ofTest = words.filter(({ name }) => !OF_PAGE.has(name));
  // A challenge says more than how large its run is: the workload, and what the verdict asks for.
  const kept = [...parseWords(challenge?.args ?? [], TEST_OPTIONS), ...ofTest]
    .filter(({ name }) => !OF_EXPERIMENT.has(name))
    .flatMap((word) => word.args);
  const commandFor = (options: readonly string[]): TestCommand => {
    const command = parseTestArgs([...kept, ...options, ...args.slice(end)]);
    if (command === undefined) throw new Error("Unexpected --help in a playground run");
    if (command.nodes.length <= NODES_AT_MOST) return command;
    throw new UsageError(`the playground can run at most ${NODES_AT_MOST} instances of your node`);
  };
  const chosen = ofTest.filter(({ name }) => name !== "challenge").flatMap((word) => word.args);
  const first = commandFor([...testArgsOf(FIRST_OF_OWN), ...chosen]);
  // Whoever chooses the load needs no requests of ours.
  const isChosen = given.has("rate") || given.has("scenario");
  const steps = isChosen ? first.scenario : firstSteps(first.workload, first.nodes);
  const whole = goalName && commandFor(["--challenge", goalName, "--seed", "1"]);
  const goal = whole ? { name: goalName, address: addressFor(whole) } : undefined;
  const { bin, shellCommand = "", workload } = first;
  const own: OwnNode = {
    // Of `node src/node.js` people know the file.
    name: bin
      ? basename(bin)
      : (shellCommand.match(/[^\s/"']+\.\w+(?=["']|\s|$)/gu)?.at(-1) ?? shellCommand),
    workload,
    address: addressOf({ ...experimentOf(first), steps }),
    goal,
    eddy: shellLine([]),
  };
  return {
    settings,
    first,
    own,
    /** The test that runs the experiment of an address. */
    commandOf(address: string): TestCommand {
      const { experiment, problems } = readAddress(address);
      if (problems[0] !== undefined) throw new UsageError(problems[0]);
      const limits = goal?.address === address ? ["--challenge", goal.name] : [];
      // A line of one node does not even tell it that it has no neighbours, and many nodes crash.
      const topology = experiment.nodeCount === 1 ? "grid" : experiment.topology;
      return commandFor([...limits, ...testArgsOf({ ...experiment, topology })]);
    },
  };
}

function addressFor(command: TestCommand): string {
  return addressOf(experimentOf(command));
}

/** The experiment that a test is. */
function experimentOf(command: TestCommand): Experiment {
  const { nodes, isDurable, scenario } = command;
  return {
    ...command,
    strategy: OWN,
    nodeCount: nodes.length,
    hasDisks: isDurable,
    steps: scenario,
  };
}
