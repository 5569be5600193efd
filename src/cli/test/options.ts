/**
 * The options of `eddy test`, by topic: how help shows each, what it means, and what it sets.
 * Maelstrom's have the same names here.
 */

import { existsSync } from "node:fs";
import {
  CHALLENGES,
  DEFAULT_OPTIONS,
  FAULTS,
  GROUP_KINDS,
  LATENCY_DISTRIBUTIONS,
  parseModels,
  parseScenario,
  PARTITION_KINDS,
  quoted,
  TARGET_KINDS,
  TOPOLOGIES,
  WORKLOAD_NAMES,
  type AvailabilityGoal,
  type FaultName,
  type Scenario,
} from "../../tester/tester.ts";
import { HISTORY_FORMS, readText } from "../../tester/system.ts";
import { HELP_OPTION, no, row, setterOf, yes, type Effect, type Option } from "../options.ts";
import {
  filled,
  integer,
  number,
  oneOf,
  refusing,
  someOf,
  UsageError,
  type Read,
} from "../option-values.ts";
import { DEFAULTS, type Draft } from "./settings.ts";

const set = setterOf<Draft>(DEFAULTS);

export const LARGEST_SEED: number = Number.MAX_SAFE_INTEGER;

/** Far more nodes, workers or keys would take the memory of a machine without a word. */
const LARGEST_COUNT = 100_000;
export const count: Read<number> = integer(1, LARGEST_COUNT);

/** Shorter than this is a mistake, and zero would never let time pass. */
const SHORTEST_INTERVAL_SECONDS = 0.001;

/** `total`, or a fraction of the operations. */
export const availability: Read<AvailabilityGoal> = (option, given) =>
  given === "total" ? given : number(0, 1, "fraction", ' or "total"')(option, given);

export const AVAILABILITY_HELP =
  "fraction of operations that must succeed, such as 0.99, or total for all of them";

/** Names of Elle's, such as `snapshot-isolation,read-committed`. */
export const models: Read<readonly string[]> = (option, given) =>
  refusing(
    (message) => `--${option}: ${message}`,
    () => parseModels(given),
  );

const seconds = (least: number): Read<number> => number(least, Infinity, "seconds");

/** The options that one needs first. */
export const FIRST: readonly Option<Draft>[] = [
  row(
    "--bin FILE",
    "node executable (default: eddy's built-in node). Its child processes are killed with it, " +
      "unless they call setsid",
    set("bin", filled("the path of an executable file, such as ./my-node")),
  ),
  row(
    "--command LINE",
    "shell command that starts a node, run in the current directory",
    set("shellCommand", filled("a shell command, such as 'go run .'")),
  ),
  row(
    "--challenge NAME",
    "use the settings and limits of a Gossip Glomers challenge (listed below)",
    set("challenge", oneOf(CHALLENGES.map(({ name }) => name))),
  ),
  row(
    "--nemesis LIST",
    `faults to inject: ${FAULTS.join(", ")}. Released Maelstrom has only partition; its ` +
      "development version adds kill and pause",
    { ...set("faults", someOf(FAULTS)), isList: true },
  ),
  row(
    "--time-limit SECONDS",
    "how long to run the workload",
    set("timeLimitSeconds", integer(0, Infinity, "seconds")),
  ),
  row("--seed N", "seed for the workload, faults and latencies", {
    ...set("seed", integer(0, LARGEST_SEED)),
    isNotRepeated: true,
    default: "random",
  }),
];

/** The options of the nodes; those that name them are read before all others (command.ts). */
const NODES: readonly Option<Draft>[] = [
  row("--node-count N", "run N nodes, named n0 to n(N-1) (default: 5 nodes, named n1 to n5)"),
  row("-n, --node NAME", "add a node with this name; may be repeated"),
  row("--nodes LIST", "comma-separated node names, such as n1,n2"),
  row("--nodes-file FILE", "read node names from FILE, one per line"),
  row("--topology NAME", TOPOLOGIES.join(", "), set("topology", oneOf(TOPOLOGIES))),
  row(
    "--init-timeout SECONDS",
    "how long to wait for init_ok",
    set("initTimeoutSeconds", seconds(0)),
  ),
];

const LOAD: readonly Option<Draft>[] = [
  row("-w, --workload NAME", WORKLOAD_NAMES.join(", "), set("workload", oneOf(WORKLOAD_NAMES))),
  row("--rate HZ", "operations per second across all clients", set("rate", number(0))),
  row("--concurrency N", "number of clients; 2n means two per node", {
    set: setConcurrency,
    default: "1n, or 2n for lin-kv",
  }),
  row(
    "--recovery SECONDS",
    "recovery period between healing all faults and the final reads",
    set("recoverySeconds", seconds(0)),
  ),
  row(
    "--key-count N",
    "number of active keys in the kafka and txn workloads",
    set("keyCount", count),
  ),
  row(
    "--max-writes-per-key N",
    "writes to a key before it is retired",
    set("maxWritesPerKey", integer(1)),
  ),
  row("--max-txn-length N", "maximum reads and writes per transaction", set("maxTxnLength", count)),
];

const NETWORK: readonly Option<Draft>[] = [
  row(
    "--latency MS",
    "mean latency between nodes",
    set("latencyMs", number(0, Infinity, "milliseconds")),
  ),
  row(
    "--latency-dist NAME",
    LATENCY_DISTRIBUTIONS.join(", "),
    set("latencyDistribution", oneOf(LATENCY_DISTRIBUTIONS)),
  ),
];

/** Tunes a fault, without which it has no effect. */
function tuning(fault: FaultName, effect: Effect<Draft>): Effect<Draft> {
  return {
    ...effect,
    set(draft, given, option) {
      effect.set?.(draft, given, option);
      if (draft.faults.includes(fault)) return;
      draft.notes.push(`--${option} has no effect without --nemesis ${fault}`);
    },
  };
}

const NEMESIS: readonly Option<Draft>[] = [
  row(
    "--nemesis-interval S",
    "mean duration of a fault, and of the gap before the next, in seconds; kill and pause share one schedule",
    set("nemesisIntervalSeconds", seconds(SHORTEST_INTERVAL_SECONDS)),
  ),
  row("--partition-kinds LIST", PARTITION_KINDS.join(", "), {
    ...tuning("partition", set("partitionKinds", someOf(PARTITION_KINDS))),
    default: "all",
  }),
  row("--isolated-node NAME", 'node to isolate in partitions of kind "one"', {
    ...tuning("partition", { set: setIsolatedNode }),
    default: "any",
  }),
  row("--kill-groups LIST", `how many nodes to kill: ${TARGET_KINDS.join(", ")}`, {
    ...tuning("kill", set("killGroups", someOf(TARGET_KINDS))),
    default: "any of these",
  }),
  row(
    "--pause-groups LIST",
    "how many nodes to pause; same values as --kill-groups",
    tuning("pause", set("pauseGroups", someOf(TARGET_KINDS))),
  ),
  row(
    "--one-way-groups LIST",
    `how many nodes lose their inbound or outbound links: ${GROUP_KINDS.join(", ")}`,
    {
      ...tuning("one-way", set("oneWayGroups", someOf(GROUP_KINDS))),
      default: "any of these",
    },
  ),
  row(
    "--loss-probability P",
    "probability of dropping a message during a loss fault",
    tuning("loss", set("lossProbability", number(0, 1, "fraction"))),
  ),
  row(
    "--duplicate-probability P",
    "probability of delivering a message twice during a duplicate fault",
    tuning("duplicate", set("duplicateProbability", number(0, 1, "fraction"))),
  ),
];

const SCENARIO: readonly Option<Draft>[] = [
  row(
    "--scenario FILE|TEXT",
    `timed steps, separated by newlines or semicolons:
2s cut n1,n2 from rest; 6s heal
7s kill n3; 9s restart n3
3s pause n2; 5s resume n2
1500ms isolate n4; 4s cut n1 to n2
2s drop n1 to n2; 3s lose 20%; 3s duplicate 20%
4s broadcast 1000 at n3; 5s broadcast "text" at n1
Times are relative to the start of the workload. "cut A to B" drops everything that A sends to B; \
"drop" drops only the next message; "heal" ends the scenario's network faults. If the argument \
names a file, the steps are read from it`,
    {
      set(draft, given) {
        draft.scenario = readScenario(given, draft.nodes);
        if (draft.scenario.length > 0) return;
        draft.notes.push(`--scenario ${quoted(given)} has no steps`);
      },
      isNotRepeated: true,
    },
  ),
];

const VERDICT: readonly Option<Draft>[] = [
  row("--availability GOAL", AVAILABILITY_HELP, set("availability", availability)),
  row(
    "--consistency-models LIST",
    "consistency models that transactions must satisfy, as named by Elle",
    {
      set: setModels,
      default: DEFAULT_OPTIONS.consistencyModels.join(),
    },
  ),
  row(
    "--durable",
    "require that killed nodes lose no data; passes --data-dir and --run-id to the built-in node",
    set("isDurable", yes),
  ),
  row(
    "--faithful",
    "mute a node that violates the protocol and continue, as Maelstrom does",
    set("isFaithful", yes),
  ),
];

const RUN: readonly Option<Draft>[] = [
  row(
    "--virtual",
    "simulate in virtual time, as fast as possible; deterministic for given options and seed. " +
      "--bin must then be a TypeScript or JavaScript file that exports makeNode(host), which eddy " +
      "calls for each node",
    set("isVirtual", yes),
  ),
  row(
    "--no-jitter",
    "with --virtual, do not simulate the small delays of a real machine",
    set("hasJitter", no),
  ),
  row(
    "--test-count N",
    "run N tests with consecutive seeds, stopping at the first that is not valid",
    { ...set("testCount", integer(1, LARGEST_SEED)), isNotRepeated: true },
  ),
];

const RESULTS: readonly Option<Draft>[] = [
  row("--open", "open the run's report.html in the browser", set("opensReport", yes)),
  row(
    "--store DIR",
    "directory for results",
    set("storeFolder", filled("a directory, such as store")),
  ),
  row(
    "--history FORMAT",
    "full (Maelstrom's format), compact (for long runs: set reads record only what is new), " +
      "or none",
    set("historyForm", oneOf(HISTORY_FORMS)),
  ),
  row("--edn", "print the results as EDN before the summary", set("printsEdn", yes)),
  row(
    "--json",
    "print one JSON object on stdout, with the contents of results.json and details of the run; " +
      "send all other output to stderr",
    set("isJson", yes),
  ),
  row("--verbose", "log operations", set("isVerbose", yes)),
  row("--log-stderr", "log the nodes' stderr", set("logsStderr", yes)),
  row("--log-net-send", "log messages sent", set("logsNetSend", yes)),
  row("--log-net-recv", "log messages received or dropped", set("logsNetRecv", yes)),
];

/** All other options by topic, as help shows them. */
export const TOPICS: readonly (readonly [title: string, options: readonly Option<Draft>[]])[] = [
  ["nodes", NODES],
  ["workload", LOAD],
  ["network", NETWORK],
  ["random faults (with --nemesis)", NEMESIS],
  ["scripted faults (with or without --nemesis)", SCENARIO],
  ["checking", VERDICT],
  ["execution", RUN],
  ["output", RESULTS],
];

const NO_HICCUPS =
  "use --nemesis pause, with --nemesis-interval for the duration and --pause-groups for the number of nodes";

/**
 * What a real Maelstrom, or an earlier eddy, has besides (Maelstrom's core.clj, Jepsen's cli.clj).
 * The first mean nothing: Maelstrom does not use SSH either. eddy cannot do the others.
 */
const MAELSTROM: readonly Option<Draft>[] = [
  ...[
    "--username NAME",
    "--password TEXT",
    "--ssh-private-key FILE",
    "--strict-host-key-checking",
    "--no-ssh",
    // One of them may be a password, so the command that repeats a test leaves them out.
  ].map((heading) => row<Draft>(heading, "", { isNotRepeated: true })),
  ...["--hiccup-interval S", "--hiccup-length MS", "--hiccup-targets LIST"].map((heading) =>
    row<Draft>(heading, "", {
      set: ({ notes }, _, name) => void notes.push(`--${name} has no effect: ${NO_HICCUPS}`),
    }),
  ),
  refused(
    "--leave-db-running",
    "eddy always stops the nodes when the test ends. Their stderr is saved in node-logs/, and " +
      "every message in journal.jsonl",
  ),
  refused(
    "--logging-json",
    "the harness writes no log of its own. Use --json for the results as JSON; every message " +
      "is saved in journal.jsonl",
  ),
];

/** In the order in which they are read. */
export const OPTIONS: readonly Option<Draft>[] = [
  ...FIRST,
  ...TOPICS.flatMap(([, options]) => options),
  ...MAELSTROM,
  HELP_OPTION,
];

function refused(heading: string, why: string): Option<Draft> {
  const set: Effect<Draft>["set"] = (_, _given, name) => {
    throw new UsageError(`--${name} is a Maelstrom option that eddy does not support: ${why}`);
  };
  return row(heading, "", { set });
}

/** `10`, or `2n` for two workers a node. */
function setConcurrency(draft: Draft, given: string): void {
  const [, digits, n] = /^(\d+)(n?)$/iu.exec(given) ?? [];
  draft.concurrency = Number(digits) * (n ? draft.nodes.length : 1);
  if (draft.concurrency >= 1 && draft.concurrency <= LARGEST_COUNT) return;
  throw new UsageError(
    "--concurrency must be a number of clients such as 10, or a multiple of the node count such " +
      `as 2n, up to ${LARGEST_COUNT} in total, not "${given}"`,
  );
}

function setIsolatedNode(draft: Draft, given: string, option: string): void {
  draft.isolatedNode = oneOf(draft.nodes)(option, given);
  if (draft.partitionKinds.includes("one")) return;
  draft.notes.push(`--${option} has no effect without --partition-kinds one`);
}

function setModels(draft: Draft, given: string, option: string): void {
  if (draft.workload.startsWith("txn-")) draft.consistencyModels = models(option, given);
  else draft.notes.push(`--${option} has no effect on the ${draft.workload} workload`);
}

/** FILE or TEXT: if there is a file of that name, it is read. Throws a UsageError. */
function readScenario(given: string, nodes: readonly string[]): Scenario {
  const isFile = existsSync(given);
  const source = isFile ? `--scenario ${given}` : "--scenario";
  const also = isFile ? "" : ` (no such file exists, so the argument was parsed as a scenario)`;
  return refusing(
    (message) => `${source}: ${message}${also}`,
    () => parseScenario(isFile ? readText(given) : given, nodes),
  );
}
