/**
 * The options of the built-in node. They are passed either directly to `eddy`, or to `eddy test`
 * after a `--`.
 */

import { NODE_DEFAULTS, type NodeOptions } from "../broadcast/make-node.ts";
import { SERVED_WORKLOADS } from "../broadcast/server.ts";
import { DEFAULT_STRATEGY, STRATEGIES, STRATEGY_NAMES } from "../broadcast/strategies/index.ts";
import { LOG_LEVELS, type LogLevel, DEFAULT_LOG_LEVEL } from "../node/host.ts";
import { type DataOptions } from "../node/stdio/data-file.ts";
import {
  parseOptions,
  rejectPositionals,
  defineOption,
  fieldSetter,
  enable,
  type Option,
} from "./options.ts";
import { integer, number, oneOf, anyString, UsageError } from "./option-values.ts";

/** The limit on `--flush-ms`. A value of more than an hour is almost certainly a typo. */
const MAX_FLUSH_MS = 3_600_000;

type Mutable<Fields> = { -readonly [Field in keyof Fields]: Fields[Field] };

interface NodeSettings extends Mutable<NodeOptions> {
  logLevel: LogLevel;
  dataDir?: string;
  runId?: string;
  isVersion?: boolean;
}

const DEFAULTS: NodeSettings = { ...NODE_DEFAULTS, logLevel: DEFAULT_LOG_LEVEL };

const set = fieldSetter<NodeSettings>(DEFAULTS);

const STRATEGY_LIST = Object.entries(STRATEGIES)
  .map(([name, { summary }]) => {
    const mark = name === DEFAULT_STRATEGY ? " (default)" : "";
    return `\n${name.padEnd(8)} ${summary}${mark}`;
  })
  .join("");

export const NODE_OPTIONS: readonly Option<NodeSettings>[] = [
  defineOption("--strategy NAME", `how values are disseminated:${STRATEGY_LIST}`, {
    ...set("strategy", oneOf(STRATEGY_NAMES)),
    default: undefined,
  }),
  defineOption(
    "--flush-ms MS",
    "for the tree strategy: how long a parent batches values before sending them to its " +
      "children (default: the measured round-trip time)",
    set("flushMs", number(0, MAX_FLUSH_MS, "milliseconds")),
  ),
  defineOption(
    "--fanout N",
    "for the tree strategy: the number of children per node (default: 32, but in a cluster of " +
      "up to 64 nodes, all nodes are direct children of the root)",
    set("fanout", integer(1)),
  ),
  defineOption(
    "--workload NAME",
    `workload to serve, which determines the format of read_ok: ${SERVED_WORKLOADS.join(", ")}`,
    {
      ...set("workload", oneOf(SERVED_WORKLOADS)),
      default: "broadcast",
    },
  ),
  defineOption(
    "--data-dir DIR",
    "persist values in DIR, so that acknowledged values survive a crash",
    set("dataDir", anyString),
  ),
  defineOption(
    "--run-id ID",
    "a unique name for this run, required with --data-dir. The node rejects data that was " +
      "stored by a different run",
    set("runId", anyString),
  ),
  defineOption(
    "--log LEVEL",
    `log level for stderr: ${LOG_LEVELS.join(", ")}`,
    set("logLevel", oneOf(LOG_LEVELS)),
  ),
  defineOption("-h, --help", "print this help"),
  defineOption("-V, --version", "print the version", set("isVersion", enable)),
];

export interface NodeCommand {
  readonly node: NodeOptions;
  readonly logLevel: LogLevel;
  /** Where to persist values. If undefined, the node keeps them in memory only. */
  readonly data: DataOptions | undefined;
  /** True if `--version` was given. */
  readonly isVersion: boolean | undefined;
}

/** Returns undefined for `--help`. Throws a UsageError on invalid arguments. */
export function parseNodeArgs(args: readonly string[]): NodeCommand | undefined {
  const settings = { ...DEFAULTS };
  const positionals = parseOptions(args, NODE_OPTIONS, settings);
  if (positionals === undefined) return undefined;
  rejectPositionals(positionals);
  const { logLevel, dataDir, runId, isVersion, ...node } = settings;
  return { node, logLevel, data: parseDataOptions(dataDir, runId), isVersion };
}

function parseDataOptions(
  directory: string | undefined,
  runId: string | undefined,
): DataOptions | undefined {
  if (directory === undefined && runId === undefined) return undefined;
  if (directory === undefined) throw new UsageError("--run-id requires --data-dir");
  if (directory === "") throw new UsageError("--data-dir must not be empty");
  if (runId !== undefined && runId !== "") return { directory, runId };
  throw new UsageError(
    "--data-dir requires a --run-id that is unique to each test; otherwise values from an earlier " +
      'test would reappear. Try: --run-id "$(date +%s)"',
  );
}
