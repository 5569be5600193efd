/**
 * Collects the exceptions that nodes log while they keep running. A dead background thread is often
 * the real cause of a failure that otherwise looks like a missing feature.
 */

import { excerpt, formatList } from "../history/text.ts";
import { type StackTrace, StackTraceScanner } from "./nodes/stack-traces.ts";
import { type Clock } from "./time.ts";

/** An exception that one or more nodes logged. Member names are part of the stored format. */
export interface LoggedException {
  /** The first node's message, truncated and escaped. The other nodes' messages may contain other numbers. */
  readonly reason: string;
  readonly nodes: readonly string[];
  /** When it was first logged, on the test's clock. */
  readonly timeMs: number;
}

interface Occurrence {
  readonly trace: StackTrace;
  readonly timeMs: number;
}

const MAX_EXCEPTIONS = 3;

/** Keeps one exception per node: the first that is known to be uncaught, or else the first. */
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
   * Groups the nodes by exception, with uncaught ones first and then in order of time. Omits the
   * exceptions of `crashedNodes`, whose logs are quoted with the crash.
   */
  list(crashedNodes: readonly (string | undefined)[] = []): LoggedException[] {
    const occurrences = [...this.#occurrences]
      .map(([node, { trace, timeMs }]) => ({ node, trace, timeMs }))
      .toSorted(
        (a, b) => Number(b.trace.isUncaught) - Number(a.trace.isUncaught) || a.timeMs - b.timeMs,
      );
    // The same bug reports different ids, indices and addresses on each node.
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
    const isBetter =
      kept === undefined || kept.start === trace.start || (trace.isUncaught && !kept.isUncaught);
    if (isBetter) this.#occurrences.set(node, { trace, timeMs: this.#clock.now() });
  }
}

const NUMBER = /0x[\da-f]+|\d+/giu;

const NUMERIC: Intl.CollatorOptions = { numeric: true };

/**
 * Example: "n0 and n1 logged an exception and kept running (node-logs/n0.log): KeyError: 'x'".
 * `logDir` is the directory of the nodes' logs, by default relative to the run directory.
 */
export function describeException(
  { reason, nodes }: LoggedException,
  logDir: string = "node-logs",
): string {
  const path = `${logDir}/${nodes[0]}.log`;
  return `${formatList(nodes)} logged an exception and kept running (${path}): ${reason}`;
}
