/** Scripts what each rerun shows, and checks that no weaker run overrules a failure. */

import { describe, expect, test } from "bun:test";
import { type Body, type Message, Node } from "eddy";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { replayFinding, type Replay } from "../../../src/harness/fuzz/replay.ts";
import { type Pool } from "../../../src/harness/pool/pool.ts";
import { withClock, type RunSpec } from "../../../src/harness/spec.ts";
import { confirm, isDismissed, type Suspect } from "../../../src/harness/triage/confirm.ts";
import { rerunInRealTime } from "../../../src/harness/triage/rerun.ts";
import { suspectsIn } from "../../../src/harness/triage/suspects.ts";
import { inProcessPool, NEVER_ABORTED, runTrial } from "../../support/runs.ts";
import { parseSpec } from "../../support/spec.ts";

/** In one run, the bug strikes, does not strike, or only delays the replies. */
type Result = "fails" | "passes" | "is late";

const RESULTS: readonly Result[] = ["fails", "passes", "is late"];
const LATE_MS = 6000;

/** A bug that affects the requests for which `strikes` is true. */
interface Bug {
  readonly args: string;
  readonly steps: readonly string[];
  strikes(type: string, count: number, nowMs: number): boolean;
  /** What such a request gets instead of the right reply. By default, nothing. */
  readonly reply?: Body;
}

const ADD = 'ask n0 {"type":"add","delta":0}';
const GENERATE = 'ask n0 {"type":"generate"}';

const BUGS: Readonly<Record<string, Bug>> = {
  "a hang that begins during the recovery period": {
    args: "-w g-counter",
    steps: [`0s ${ADD}`],
    strikes: (_, __, nowMs) => nowMs > 4000,
  },
  "a silent node": { args: "-w unique-ids", steps: [`0s ${GENERATE}`], strikes: () => true },
  "a silent type of request": {
    args: "-w g-counter",
    steps: [`0s ${ADD}`, `100ms ${ADD}`],
    strikes: (type, count) => type === "add" && count > 1,
  },
  "a lost request": {
    args: "-w unique-ids --availability total",
    steps: [`0s ${GENERATE}`, `0s ${GENERATE}`],
    strikes: (_, count) => count === 1,
  },
  "a write that expires during the recovery period": {
    args: "-w g-counter --node-count 2",
    steps: [`0s ${ADD}`],
    strikes: (type, _, nowMs) => type === "read" && nowMs > 6000,
    reply: { type: "read_ok", value: -1 },
  },
};

/** `startMs` delays the reply to `init`, as a slow machine does. */
function nodeFor(bug: Bug, result: Result, startMs = 0): NodeFactory {
  return (host) => {
    const node = new Node(host);
    let count = 0;
    const serve = (request: Message, body: Body): void => {
      const isStruck = result !== "passes" && bug.strikes(request.body.type, ++count, host.now());
      if (!isStruck) node.reply(request, body);
      else if (bug.reply) node.reply(request, bug.reply);
      else if (result === "is late") node.after(LATE_MS, () => node.reply(request, body));
    };
    node.on("add", (request) => serve(request, { type: "add_ok" }));
    node.on("read", (request) => serve(request, { type: "read_ok", value: 0 }));
    node.on("generate", (request) => serve(request, { type: "generate_ok", id: node.random() }));
    if (startMs === 0) return node;
    return {
      wake: () => node.wake(),
      receive: (line) =>
        line.includes('"init"')
          ? void node.after(startMs, () => node.receive(line))
          : node.receive(line),
    };
  };
}

type Mode = "virtual time" | "real time" | "both";

interface Script {
  readonly pool: Pool;
  /** The runs so far, in order. */
  readonly runs: readonly { readonly result: Result; readonly spec: RunSpec }[];
}

/** The last result repeats for ever. `startsMs` has the start-up time of each of the first runs. */
function script(
  bug: Bug,
  mode: Mode,
  results: readonly Result[],
  startsMs: readonly number[] = [],
): Script {
  const runs: { result: Result; spec: RunSpec }[] = [];
  const inner = inProcessPool(() => nodeFor(bug, runs.at(-1)!.result, startsMs[runs.length - 1]), {
    hasRealTime: mode !== "virtual time",
  });
  if (mode === "real time") inner.fallBack("");
  const run: Pool["run"] = (spec, signal, options) => {
    runs.push({ result: results[runs.length] ?? results.at(-1)!, spec });
    return inner.run(spec, signal, options);
  };
  return { pool: { ...inner, run }, runs };
}

interface Case extends Suspect {
  readonly base: RunSpec;
}

async function firstFailure(bug: Bug, mode: Mode): Promise<Case> {
  const options = `--node-count 1 --rate 0 --time-limit 1 --seed 1 ${bug.args}`;
  const base = parseSpec(options);
  const spec = parseSpec([...options.split(" "), "--scenario", bug.steps.join("; ")]);
  const clock = mode === "real time" ? "real" : "virtual";
  const trial = await runTrial(withClock(spec, clock), nodeFor(bug, "fails"));
  return { runNumber: 1, trial, failure: suspectsIn(trial, base)[0]!, base };
}

/** With one job, the replay's own run is the first to start. */
function replay({ trial: { spec }, failure, base }: Case, pool: Pool): Promise<Replay> {
  const saved = { spec, base, failure, runCount: 1, path: "" };
  return replayFinding(saved, pool, NEVER_ABORTED, { runCount: 1, jobs: 1 });
}

function hasPassed({ finding, undecided, isComplete }: Replay): boolean {
  return finding === undefined && undecided === undefined && isComplete;
}

function sequences(results: readonly Result[], length: number): (readonly Result[])[] {
  if (length === 0) return [[]];
  return sequences(results, length - 1).flatMap((rest) => results.map((one) => [one, ...rest]));
}

describe.each<Mode>(["virtual time", "real time", "both"])("with %s", (mode) => {
  describe.each(Object.entries(BUGS))("%s", (_, bug) => {
    const all = sequences(bug.reply ? ["fails", "passes"] : RESULTS, 3);

    test("is dismissed, or denied in real time, only by a full run without the bug", async () => {
      const suspect = await firstFailure(bug, mode);
      const { recoverySeconds, timeLimitSeconds } = suspect.trial.spec;
      const isFullPass = ({ result, spec }: Script["runs"][number]): boolean =>
        result !== "fails" &&
        spec.timeLimitSeconds + spec.recoverySeconds >= timeLimitSeconds + recoverySeconds;
      for (const results of all) {
        const { pool, runs } = script(bug, mode, results);
        const context = { pool, signal: NEVER_ABORTED, base: suspect.base, jobs: 1 };
        const confirmation = await confirm(suspect, context);
        if (isDismissed(confirmation)) expect(runs.some(isFullPass), `${results}`).toBe(true);
        if (results.some((result) => result !== "fails")) continue;
        expect(confirmation).toMatchObject({ status: "confirmed" });
      }
      for (const results of mode === "both" ? all : []) {
        const { pool, runs } = script(bug, mode, results);
        const context = { pool, signal: NEVER_ABORTED, base: suspect.base, jobs: 1 };
        const isDenied = (await rerunInRealTime(suspect, context, true)) === "not-reproduced";
        if (isDenied) expect(runs.some(isFullPass), `${results}`).toBe(true);
      }
    });

    test("once seen, passes a replay only if a rerun timed out and then had a reply", async () => {
      const suspect = await firstFailure(bug, mode);
      expect(hasPassed(await replay(suspect, script(bug, mode, ["passes"]).pool))).toBe(true);
      let passedCount = 0;
      for (const results of all) {
        const { pool, runs } = script(bug, mode, ["fails", ...results]);
        if (!hasPassed(await replay(suspect, pool))) continue;
        passedCount++;
        expect(
          runs.map(({ result }) => result),
          `${results}`,
        ).toContain("is late");
      }
      expect(passedCount > 0).toBe(bug.reply === undefined);
    });
  });
});

describe.each(Object.entries(BUGS))("%s that shows once on a slow machine", (_, bug) => {
  test.each<[string, Mode, number[], boolean]>([
    ["is cleared by quick reruns", "real time", [3000], true],
    ["is not cleared if the node is always as slow", "real time", Array(20).fill(3000), false],
    ["is not cleared in virtual time", "both", [3000], false],
  ])("%s", async (__, mode, startsMs, isCleared) => {
    const { pool } = script(bug, mode, ["fails", "passes"], startsMs);
    expect(hasPassed(await replay(await firstFailure(bug, mode), pool))).toBe(isCleared);
  });

  test("is not cleared if it recurs in the last rerun", async () => {
    const suspect = await firstFailure(bug, "real time");
    const clean = script(bug, "real time", ["fails", "passes"], [3000]);
    await replay(suspect, clean.pool);
    // A harsh run is followed by its mild form.
    const index = clean.runs.findLastIndex(({ spec }) => Bun.deepEquals(spec, suspect.trial.spec));
    const results = clean.runs.map(({ result }) => result).with(index, "fails");
    const { pool } = script(bug, "real time", [...results, "passes"], [3000]);
    expect(hasPassed(await replay(suspect, pool))).toBe(false);
  });
});
