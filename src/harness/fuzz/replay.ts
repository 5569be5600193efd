/**
 * Judges a given run by the fuzzer's rules for a finding. Maelstrom's rules for a whole test do not
 * suit a small run: they reject one in which no cas succeeds, and pass one in which a node hangs.
 */

import { type ExplainedRun } from "../explain/explain.ts";
import { type Pool, type Trial } from "../pool/pool.ts";
import { startsFault } from "../run/faults/scenario.ts";
import { type StormMessage } from "../run/storm-traffic.ts";
import { isSameFailure } from "../triage/classify.ts";
import { type ClockKind, type RunSpec } from "../spec.ts";
import { ClusterFloor, type MissingPeer } from "../triage/missing-peers.ts";
import { canOverlap, realTimeSeeds, type RerunContext, type WaitResult } from "../triage/rerun.ts";
import { mayNeedWait, mayRecover, waitInCopies } from "../triage/wait.ts";
import { seedsFrom } from "../plan/plan.ts";
import { type Failure } from "../workloads/failure.ts";
import { explainSuspect, withoutShrinking, type Conclusion } from "./conclude.ts";
import { type ConfirmOptions, type Finding, type Suspect } from "../triage/confirm.ts";
import { isUnchecked } from "./coverage.ts";
import { Examiner, isSaved, type FailureFilter } from "./examiner.ts";
import { mergeObservations, observe, type Observations } from "./observations.ts";
import { type Reproduction } from "./reproduce.ts";
import { couldResume, mayBeDueToResume, RESUMED_TEXT, withResume } from "./resume.ts";
import { type Undecided } from "./search.ts";
import { isServed, ServedTypes } from "./served.ts";
import { type FuzzOptions } from "./space.ts";
import { failedAtStartup, mayBeDueToSharedFiles, suspectsIn } from "../triage/suspects.ts";

type SearchOptions = Pick<FuzzOptions, "jobs" | "skipsStartupFailures">;

export interface ReplayOptions extends Partial<Omit<Reproduction, "spec"> & SearchOptions> {
  /** Selects the failures to examine. By default, all of them count. */
  readonly counts?: FailureFilter;
  readonly floor?: ClusterFloor;
  /** Receives each run that is examined. */
  readonly onTrial?: ((trial: Trial) => void) | undefined;
}

export interface Judgement {
  /** The failure to report. It need not be the expected one. */
  readonly finding: Finding | undefined;
  /** The finding, explained. */
  readonly conclusion: Conclusion | undefined;
  /** A failure that was neither confirmed nor dismissed. */
  readonly undecided: Undecided | undefined;
  /** The number of failures that were cleared, or that did not recur and are not the saved one. */
  readonly dismissedCount: number;
  /** The clock of each run that finished. */
  readonly clocks: readonly ClockKind[];
  /** False if no node served a request in any run, in which case a wrong result could not show. */
  readonly wasServed: boolean;
  /** False if there is no finding, but a run was aborted, skipped or too hard to check. */
  readonly isComplete: boolean;
}

/**
 * Runs `spec` until a failure is confirmed, at most `runCount` times. Uses the spec's clock if the
 * pool has it.
 */
export async function judge(
  spec: RunSpec,
  pool: Pool,
  signal: AbortSignal,
  options: ReplayOptions = {},
): Promise<Judgement> {
  const first = await judgeRuns(spec, pool, signal, options, false);
  const { finding, undecided } = first;
  if (finding !== undefined || undecided === undefined || signal.aborted) return first;
  if (!mayBeDueToSharedFiles(undecided.trial, undecided.failure)) return first;
  // The runs may have failed only because they overlapped, so start again, one run at a time.
  const alone = await judgeRuns(spec, pool, signal, options, true);
  return isSaved(undecided.failure, options.failure && toFailure(options.failure))
    ? combine(first, alone)
    : alone;
}

/** Later runs can confirm a failure, but do not erase the doubt that earlier ones left. */
function combine(earlier: Judgement, later: Judgement): Judgement {
  if (later.finding !== undefined) return later;
  return {
    ...later,
    undecided: earlier.undecided ?? later.undecided,
    dismissedCount: earlier.dismissedCount + later.dismissedCount,
    clocks: [...earlier.clocks, ...later.clocks],
  };
}

async function judgeRuns(
  planned: RunSpec,
  pool: Pool,
  signal: AbortSignal,
  options: ReplayOptions,
  isExclusive: boolean,
): Promise<Judgement> {
  const { base = planned, runCount = 1, jobs, skipsStartupFailures } = options;
  const { floor = new ClusterFloor(base) } = options;
  const spec = floor.fit(planned);
  const expected = options.failure && toFailure(options.failure);
  const isRealTime = usesRealTime(spec, pool);
  const over = new AbortController();
  const context = { base, jobs, pool, signal: AbortSignal.any([signal, over.signal]) };
  const overlaps = isRealTime && expected !== undefined && canOverlap(expected, context);
  const waits = overlaps && mayNeedWait(spec, expected, base);
  const wait = waits ? waitInCopies(spec, expected, context) : undefined;
  const seeds = (isRealTime ? realTimeSeeds : seedsFrom)(spec.seed, runCount);
  const start = (seed: number): Promise<Trial | undefined> =>
    pool.run({ ...spec, seed }, context.signal, { isRealTime, isExclusive });
  // In real time, to which a pool may yet fall back, runs that share the processor hide a storm.
  const alone = expected?.type === "overload" ? start(spec.seed) : undefined;
  const runs = seeds.map((seed, index) =>
    alone === undefined ? start(seed) : index === 0 ? alone : alone.then(() => start(seed)),
  );
  const started: Promise<unknown>[] = [Promise.allSettled([...runs, wait])];
  const examiner = new Examiner(expected, context, options.counts);
  const clocks: ClockKind[] = [];
  let conclusion: Conclusion | undefined;
  let larger: RunSpec | undefined;
  let checkedCount = 0;
  let wasServed = false;
  try {
    // Suspects are confirmed one at a time, so that their reruns cannot overload each other.
    for (const run of runs) {
      const trial = await run;
      if (trial === undefined) break;
      larger = floor.learnFrom(trial) ? floor.fit(spec) : undefined;
      if (larger !== undefined) break;
      if (skipsStartupFailures === true && failedAtStartup(trial)) continue;
      const runNumber = clocks.push(trial.spec.clock);
      options.onTrial?.(trial);
      if (!isUnchecked(trial)) checkedCount++;
      wasServed ||= trial.history.some(isServed);
      let explaining: Promise<ExplainedRun | undefined> | undefined;
      const finding = await examiner.examine(runNumber, trial, async (suspect) => {
        const isFirst = examiner.undecided === undefined && examiner.dismissedCount === 0;
        explaining = undefined;
        if (!(overlaps && isFirst && isSaved(suspect.failure, expected))) return {};
        explaining = explainSuspect(suspect, { ...context, signal });
        started.push(Promise.allSettled([explaining]));
        const others = runs.slice(0, MIN_REAL_TIME_RUNS).filter((other) => other !== run);
        return gatherEvidence(suspect, others, wait, context);
      });
      if (finding !== undefined) {
        over.abort();
        conclusion = await withoutShrinking(finding, { ...context, signal }, explaining);
        break;
      }
      if (examiner.hasClashed) break;
    }
  } finally {
    over.abort();
    await Promise.all(started);
  }
  conclusion ??= examiner.slow && (await withoutShrinking(examiner.slow, { ...context, signal }));
  const finding = conclusion?.finding;
  const { undecided, dismissedCount } = examiner;
  const isComplete = finding !== undefined || (checkedCount === runCount && !signal.aborted);
  const result = { finding, conclusion, undecided, dismissedCount, clocks, wasServed, isComplete };
  const next = larger ?? (isComplete ? examiner.milder : undefined);
  if (next === undefined || finding !== undefined) return result;
  return combine(result, await judgeRuns(next, pool, signal, options, isExclusive));
}

/** What the replay's other runs, and its longer wait, show about a suspect. */
async function gatherEvidence(
  suspect: Suspect,
  others: readonly Promise<Trial | undefined>[],
  wait: Promise<WaitResult> | undefined,
  { base }: RerunContext,
): Promise<ConfirmOptions> {
  const trials = (await Promise.all(others)).filter((trial) => trial !== undefined);
  const failed = trials.filter((trial) =>
    suspectsIn(trial, base).some((other) => isSameFailure(suspect.failure, other)),
  );
  return {
    rate: trials.length > 0 ? failed.length / trials.length : undefined,
    wait: mayRecover(suspect, base) ? await wait : undefined,
  };
}

function usesRealTime({ clock }: RunSpec, pool: Pool): boolean {
  return clock === "real" ? pool.hasRealTime : pool.clock === "real";
}

function toFailure(saved: Reproduction["failure"]): Failure {
  return { ...saved, text: "", atFault: [], proof: [] };
}

/** A reproduction that was read from a file. */
export interface SavedFinding extends Reproduction {
  readonly path: string;
}

export interface Replay extends Judgement {
  readonly saved: SavedFinding;
  readonly conclusion: ReplayConclusion | undefined;
  readonly observations: Observations;
  /** Set if runs were moved to a larger cluster. */
  readonly missingPeer: MissingPeer | undefined;
  readonly types: ServedTypes;
  /** The first echo in any run. */
  readonly echo: StormMessage | undefined;
}

export interface ReplayConclusion extends Conclusion {
  readonly saved: SavedFinding;
  /** False if the replay failed in another way than the saved run did. */
  readonly isExpected: boolean;
}

/**
 * The fewest real-time runs of a saved finding, however reliably it failed. The search loaded the
 * machine heavily or used virtual time, and a race may be rarer here.
 */
const MIN_REAL_TIME_RUNS = 8;

/** Judges a saved finding, and explains its failure if it has one. */
export async function replayFinding(
  saved: SavedFinding,
  pool: Pool,
  signal: AbortSignal,
  options: Pick<ReplayOptions, "runCount" | keyof SearchOptions> = {},
): Promise<Replay> {
  const isRealTime = usesRealTime(saved.spec, pool);
  const { runCount = Math.max(saved.runCount, isRealTime ? MIN_REAL_TIME_RUNS : 1) } = options;
  const floor = new ClusterFloor(saved.base);
  const types = new ServedTypes();
  let observations: Observations = {};
  let echo: StormMessage | undefined;
  const onTrial = (trial: Trial): void => {
    types.record(trial);
    observations = mergeObservations([observations, observe(trial, saved.base)]);
    echo ??= trial.outcome.storm?.echo;
  };
  const judgement = await judgeSaved(
    { ...saved, ...options, runCount, floor, onTrial },
    pool,
    signal,
  );
  const conclusion = judgement.conclusion && {
    ...judgement.conclusion,
    saved,
    isExpected: isSaved(judgement.conclusion.finding.failure, toFailure(saved.failure)),
  };
  return { ...judgement, saved, conclusion, observations, types, echo, missingPeer: floor.peer };
}

/**
 * If the steps pass as written, judges them again with `resume`. Maelstrom cannot send those polls,
 * so only the saved failure counts there, and `onTrial` does not get those runs.
 */
async function judgeSaved(
  saved: Reproduction & ReplayOptions,
  pool: Pool,
  signal: AbortSignal,
): Promise<Judgement> {
  const resuming = withResume(saved.spec, true);
  if (resuming === saved.spec) return judge(saved.spec, pool, signal, saved);
  let mayDiffer = false;
  const onTrial = (trial: Trial): void => {
    saved.onTrial?.(trial);
    mayDiffer ||= couldResume(trial);
  };
  const first = await judge(saved.spec, pool, signal, { ...saved, onTrial });
  if (!mayDiffer || !isClean(first)) return first;
  const counts: FailureFilter = (trial, failure) =>
    isSaved(failure, toFailure(saved.failure)) && !mayBeDueToResume(trial, failure);
  const second = await judge(resuming, pool, signal, { ...saved, counts, onTrial: undefined });
  if (isClean(second)) return first;
  const undecided = second.undecided && { ...second.undecided, hasResumed: true };
  if (second.conclusion === undefined) return combine(first, { ...second, undecided });
  const paragraphs = [...second.conclusion.paragraphs, RESUMED_TEXT];
  return { ...second, conclusion: { ...second.conclusion, paragraphs } };
}

/** True if every run was checked, and no failure remains. */
export function isClean({ finding, undecided, isComplete }: Judgement): boolean {
  return finding === undefined && undecided === undefined && isComplete;
}

/**
 * True if the replay tested nothing: the saved failure is about the data, but no request was served.
 * A correct node may refuse every request during a fault, so a run with faults is never vacuous.
 */
export function isVacuous({ saved: { spec, failure }, wasServed }: Replay): boolean {
  const hasFaults = spec.faults.length > 0 || spec.scenario.some(startsFault);
  return !wasServed && !hasFaults && (failure.kind === "safety" || failure.kind === "missing");
}
