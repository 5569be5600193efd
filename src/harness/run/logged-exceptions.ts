/**
 * Collects exceptions that a node logged but that did not end its process. A dead background thread
 * is often the real cause of a failure that otherwise looks like a missing feature.
 */

import { excerpt, formatList } from "../history/text.ts";
import { type StackTrace, StackTraceScanner } from "./stack-traces.ts";
import { type Clock } from "./time.ts";

/** An exception that one or more nodes logged. Member names are part of the stored format. */
export interface LoggedException {
  /**
   * The exception's message from the log of `nodes[0]`, truncated and escaped. The other nodes
   * logged the same message, except that any numbers in it may differ.
   */
  readonly reason: string;
  readonly nodes: readonly string[];
  /** When the exception was first logged, on the test's clock. */
  readonly timeMs: number;
}

interface Occurrence {
  readonly trace: StackTrace;
  readonly timeMs: number;
}

/** The maximum number of distinct exceptions to report. */
const MAX_EXCEPTIONS = 3;

/**
 * Scans the nodes' logs and keeps one exception per node: the first one that the node's runtime
 * reported as uncaught. If the runtime reported none as uncaught, the first exception is kept.
 */
export class ExceptionCollector {
  readonly #clock: Pick<Clock, "now">;
  readonly #scanners = new Map<string, StackTraceScanner>();
  readonly #occurrences = new Map<string, Occurrence>();

  constructor(clock: Pick<Clock, "now">) {
    this.#clock = clock;
  }

  push(node: string, line: string): void {
    let scanner = this.#scanners.get(node);
    if (scanner === undefined) {
      scanner = new StackTraceScanner((trace) => this.#record(node, trace));
      this.#scanners.set(node, scanner);
    }
    scanner.push(line);
  }

  /**
   * Returns the distinct exceptions, each with the nodes that logged it. Uncaught exceptions come
   * before the others, and each of the two groups is ordered by time. An exception is omitted if
   * any node in `crashedNodes` logged it, because the crash report already quotes that node's log.
   */
  list(crashedNodes: readonly (string | undefined)[] = []): LoggedException[] {
    const occurrences = [...this.#occurrences]
      .map(([node, { trace, timeMs }]) => ({ node, trace, timeMs }))
      .toSorted(
        (a, b) => Number(b.trace.isUncaught) - Number(a.trace.isUncaught) || a.timeMs - b.timeMs,
      );
    // Ignore numbers when grouping, because the same bug reports different ids, indices and
    // addresses on each node.
    const groups = Map.groupBy(occurrences, ({ trace }) => trace.reason.replaceAll(NUMBER, "0"));
    return [...groups.values()]
      .filter((group) => !group.some(({ node }) => crashedNodes.includes(node)))
      .slice(0, MAX_EXCEPTIONS)
      .flatMap((group) => {
        const inOrder = group.toSorted((a, b) => a.node.localeCompare(b.node, "en", NUMERIC));
        const [first] = inOrder;
        if (first === undefined) return [];
        const timeMs = Math.min(...group.map((occurrence) => occurrence.timeMs));
        const nodes = inOrder.map(({ node }) => node);
        return [{ reason: excerpt(first.trace.reason), nodes, timeMs }];
      });
  }

  #record(node: string, trace: StackTrace): void {
    const kept = this.#occurrences.get(node)?.trace;
    // The scanner reports a trace again, with the same `start`, if it finds a better `reason`.
    const isBetter =
      kept === undefined || kept.start === trace.start || (trace.isUncaught && !kept.isUncaught);
    if (isBetter) this.#occurrences.set(node, { trace, timeMs: this.#clock.now() });
  }
}

const NUMBER = /0x[\da-f]+|\d+/giu;

const NUMERIC: Intl.CollatorOptions = { numeric: true };

/**
 * Describes an exception in one sentence, such as "n0 and n1 logged an exception
 * (node-logs/n0.log): KeyError: 'x'". `logDir` is the directory of the nodes' logs. The default
 * `logDir` is a path relative to the run directory, and null means that the run was not stored.
 */
export function describeException(
  { reason, nodes }: LoggedException,
  logDir: string | null = "node-logs",
): string {
  const path = logDir === null ? "" : ` (${logDir}/${nodes[0]}.log)`;
  return `${formatList(nodes)} logged an exception${path}: ${reason}`;
}
