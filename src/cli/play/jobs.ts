/**
 * The jobs that the playground page can request for a user's node: running a test, and shrinking a
 * failed test. The page identifies a test by a URL fragment that encodes the test's settings.
 */

import { type RunDetails, type ServerUpdate } from "../../play/own-node.ts";
import { formatList, toSentence } from "../../harness/history/text.ts";
import { openPool } from "../../harness/pool/pool.ts";
import { type NetworkObserver } from "../../harness/run/network.ts";
import { combineObservers, type Phase, type RunObserver } from "../../harness/run/observer.ts";
import { decidingFailures } from "../../harness/triage/classify.ts";
import { apparentFailures, withFailureNamed } from "../../harness/triage/naming.ts";
import { shrink, type FailedRun, type Shrunk } from "../../harness/shrink/shrink.ts";
import { type RunSpec } from "../../harness/spec.ts";
import { makeJournal } from "../../harness/store/journal.ts";
import { toRunRecord } from "../../harness/verdict/run-record.ts";
import { toFragment, type PlayCommand } from "./arguments.ts";
import { type Builder } from "./builder.ts";
import { runNode } from "./run-node.ts";
import { type JobRequest, type Send } from "./server.ts";

const PROGRESS_INTERVAL_MS = 100;

/** The time budget for shrinking. It is short because the user is waiting for the result. */
const SHRINK_SECONDS = 40;

const OUT_OF_TIME =
  `No smaller run failed in the same way within ${SHRINK_SECONDS} s. For a longer search, run the test ` +
  "command from the Share panel, and then run eddy shrink with the --time option.";

/**
 * How many failed runs are kept for shrinking. The limit bounds memory use, and is high enough to
 * cover the runs that a user can return to with Undo.
 */
const MAX_FAILED_RUNS = 24;

export class Jobs {
  readonly #play: PlayCommand;
  readonly #builder: Builder;
  /**
   * Recent failed runs by URL fragment, oldest first. Several are kept, because any of them may
   * still be open in a tab, where the user can ask to shrink it.
   */
  readonly #failedRuns = new Map<string, FailedRun>();
  /**
   * The tests that shrinking has produced, by URL fragment. They are kept because they can have
   * options that a fragment cannot express.
   */
  readonly #shrunkTests = new Map<string, RunSpec>();

  constructor(play: PlayCommand, builder: Builder) {
    this.#play = play;
    this.#builder = builder;
  }

  /**
   * Runs a test and streams the run to the page as JSON lines. The journal (the run's network
   * events and node logs) and progress updates come first. The last line is the record of the
   * finished run.
   */
  async run({ fragment, clock, signal }: JobRequest, send: Send): Promise<void> {
    const lines = new LineBuffer(send);
    const journal = makeJournal(lines, lines);
    const progress = new Progress();
    const timer = setInterval(() => {
      lines.addUpdate(progress.report());
      lines.flush();
    }, PROGRESS_INTERVAL_MS);
    try {
      await this.#builder.finished();
      const spec = this.#shrunkTests.get(fragment) ?? this.#play.specFor(fragment);
      progress.isBuilding = false;
      const trial = await runNode(spec, clock, signal, {
        observer: combineObservers(journal, progress),
        onRealTimeStart(fallback) {
          if (fallback !== undefined) lines.addUpdate({ fallback });
          progress.start(spec.nodes);
        },
      });
      if (trial === undefined) return;
      journal.close();
      const failures = decidingFailures(apparentFailures(trial));
      const run = { spec: trial.spec, history: trial.history, failures };
      if (run.failures.length > 0) this.#rememberFailure(fragment, run);
      const record = toRunRecord(this.#play.node.name, withFailureNamed(trial));
      lines.add(stripLogPaths(JSON.stringify({ record, details: this.#describe(fragment, run) })));
    } finally {
      clearInterval(timer);
      lines.flush();
    }
  }

  /**
   * Shrinks a failed run and streams the progress to the page. The last update contains the URL
   * fragment of the minimal run and the cause of its failure.
   */
  async shrink({ fragment, clock, signal }: JobRequest, send: Send): Promise<void> {
    const sendUpdate = (update: ServerUpdate): void => send(`${JSON.stringify(update)}\n`);
    const run = this.#failedRuns.get(fragment);
    if (run === undefined) throw new Error("This run is too old to shrink. Run it again first.");
    await this.#builder.finished();
    await using pool = await openPool(run.spec, { isRealTime: clock === "real", signal });
    const progress = (text: string): void => sendUpdate({ status: `Shrinking: ${text}` });
    const found = await shrink(run, { pool, seconds: SHRINK_SECONDS, signal, progress });
    if (!("plan" in found)) {
      return sendUpdate({ problem: found.reason === "out-of-time" ? OUT_OF_TIME : found.text });
    }
    const shrunkFragment = toFragment(found.trial.spec);
    this.#shrunkTests.set(shrunkFragment, found.trial.spec);
    sendUpdate({
      shrunk: {
        fragment: shrunkFragment,
        heading: `${found.title[0]?.toUpperCase()}${found.title.slice(1)} (${found.summary})`,
        cause: describeCause(found),
        clock: found.trial.spec.clock,
      },
    });
  }

  #describe(fragment: string, { spec, failures }: FailedRun): RunDetails {
    return {
      fragment,
      clock: spec.clock,
      failures: [...new Set(failures.map(({ kind }) => kind))],
      isShrunk: this.#shrunkTests.has(fragment),
      ...this.#play.commandLines(spec),
    };
  }

  #rememberFailure(fragment: string, run: FailedRun): void {
    this.#failedRuns.delete(fragment);
    this.#failedRuns.set(fragment, run);
    const [oldest = ""] = this.#failedRuns.keys();
    if (this.#failedRuns.size > MAX_FAILED_RUNS) this.#failedRuns.delete(oldest);
  }
}

function describeCause({ plan, cause, failure, isFlaky, failedCount, rerunCount }: Shrunk): string {
  const [symptom = ""] = failure.text.split("\n");
  const sentence = cause || toSentence(symptom.replace(/:$/u, ""), plan.options.nodes);
  if (!isFlaky) return sentence;
  return `${sentence} The failure is flaky (${failedCount} of ${rerunCount} runs), so another seed may be needed.`;
}

/**
 * Removes the paths of node logs, which appear in parentheses in diagnostics. The paths are of no
 * use to the user, because the logs are deleted with the run's temporary directory.
 */
function stripLogPaths(json: string): string {
  return json.replaceAll(/ \((?:[^()"]*\/)?node-logs\/[\w.:-]+\.log\)/gu, "");
}

/** Collects lines, so that they are sent in a few large chunks. */
class LineBuffer {
  readonly #send: Send;
  #text = "";

  constructor(send: Send) {
    this.#send = send;
  }

  add(line: string): void {
    this.#text += `${line}\n`;
  }

  addUpdate(update: ServerUpdate): void {
    this.add(JSON.stringify(update));
  }

  flush(): void {
    if (this.#text !== "") this.#send(this.#text);
    this.#text = "";
  }
}

/**
 * Tracks the progress of the build, and then of a real-time run. A run in virtual time has no
 * progress to show, because its events become available only when it ends.
 */
class Progress implements RunObserver {
  isBuilding = true;
  /** Nodes that have not replied to `init` yet. */
  #awaitingInit = new Set<string>();
  /** When the clients started to send the workload's requests. Infinity until then. */
  #loadStartMs = Infinity;
  #phaseStartMs = performance.now();

  start(nodes: readonly string[]): void {
    this.#awaitingInit = new Set(nodes);
    this.#phaseStartMs = performance.now();
  }

  phase(phase: Phase): void {
    if (phase === "load") this.#loadStartMs = performance.now();
  }

  readonly network: NetworkObserver = (_event, { src, content }) => {
    if (content["type"] === "init_ok") this.#awaitingInit.delete(src);
  };

  report(): ServerUpdate {
    const nowMs = performance.now();
    const seconds = Math.floor((nowMs - this.#phaseStartMs) / 1000);
    return {
      reachedMs: Math.max(0, nowMs - this.#loadStartMs),
      status: this.#describeWait(seconds),
    };
  }

  /** Describes what is delaying the start of the run, if anything. */
  #describeWait(seconds: number): string | undefined {
    if (this.isBuilding) return `Building (${seconds} s)`;
    if (this.#awaitingInit.size === 0 || seconds === 0) return undefined;
    const have = this.#awaitingInit.size === 1 ? "has" : "have";
    return `${formatList([...this.#awaitingInit])} ${have} not replied to init after ${seconds} s`;
  }
}
