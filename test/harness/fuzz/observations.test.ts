/** A search or a replay that passes still says what its runs showed. */

import { describe, expect, test } from "bun:test";
import { Node } from "eddy";
import { describeReplay, replayExitCode } from "../../../src/cli/saved/output.ts";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { mergeObservations, observe } from "../../../src/harness/fuzz/observations.ts";
import { replayFinding, type SavedFinding } from "../../../src/harness/fuzz/replay.ts";
import { type Pool } from "../../../src/harness/pool/pool.ts";
import { type RunSpec } from "../../../src/harness/spec.ts";
import { inProcessPool, NEVER_ABORTED, runTrial } from "../../support/runs.ts";
import { search } from "../../support/search.ts";
import { scriptedSpec } from "../../support/spec.ts";
import { logNode, send } from "../triage/log-node.ts";

const ECHO = '0s ask n0 {"type":"echo","echo":"a"}';
const CRASH = { kind: "crash", type: "early-exit", title: "crash" } as const;
const STORM = { kind: "crash", type: "overload", title: "message storm" } as const;

/** Calls `onFirst` instead of replying to its first request. */
function echoNode(onFirst: (node: Node, reply: () => void) => void): NodeFactory {
  return (host) => {
    const node = new Node(host);
    let count = 0;
    node.on("gossip", () => {});
    node.on("echo", (request) => {
      const reply = (): void =>
        node.reply(request, { type: "echo_ok", echo: request.body["echo"] });
      if (count++ === 0) onFirst(node, reply);
      else reply();
    });
    return node;
  };
}

const clean = echoNode((_, reply) => reply());

const stumbling = echoNode((node, reply) => {
  node.log("error", `${new TypeError("not ready").stack}`);
  node.after(6000, reply);
});

const repeating = echoNode((node, reply) => {
  for (let round = 0; round < 30; round++) {
    node.after(round, () => node.send(["n0", "n0"], { type: "gossip" }));
  }
  reply();
});

describe.each(["virtual time", "real time", "both"])("with %s,", (mode) => {
  function poolOf(node: NodeFactory): Pool {
    const pool = inProcessPool(() => node, { hasRealTime: mode !== "virtual time" });
    if (mode === "real time") pool.fallBack("");
    return pool;
  }

  async function pass(spec: RunSpec, node: NodeFactory, failure: SavedFinding["failure"] = CRASH) {
    const saved = { path: "", spec, base: { ...spec, latencyMs: 0 }, failure, runCount: 2 };
    const replay = await replayFinding(saved, poolOf(node), NEVER_ABORTED, { runCount: 2 });
    expect(replayExitCode(replay)).toBe(0);
    return { ...replay, text: describeReplay(replay) };
  }

  test("a search prints an exception, a late reply and its timeouts once", async () => {
    const args = "-w echo --node-count 1 --latency 0 --time-limit 8 --test-count 14";
    const { text, exitCode } = await search(args, poolOf(stumbling));
    expect(exitCode).toBe(0);
    for (const part of ["TypeError: not ready", "had disconnected", "14 requests timed out"]) {
      expect(text.split(part), text).toHaveLength(2);
    }
    expect(text).toContain("Repeat: ");
    expect((await search(args, poolOf(clean))).text).toMatch(/faults +none$/u);
  });

  test.each([
    ["no fault", "0", [], 2],
    ["added latency", "10", [], undefined],
    ["a fault", "0", ["0s cut n0 from n1"], undefined],
  ])("a replay's count of timeouts with %s", async (_, latency, faults, count) => {
    const spec = scriptedSpec(`-w echo --node-count 2 --latency ${latency}`, ...faults, ECHO, ECHO);
    const { observations } = await pass(spec, stumbling);
    expect(observations.timeouts?.counts.get("echo")).toBe(count);
  });

  test.each([
    ["no fault", true, "0", []],
    ["added latency", false, "10", []],
    ["added latency and a fault", true, "10", ["0s cut n0 from n1"]],
  ])("that a late reply is cited from a run with %s is %p", async (_, isCited, latency, faults) => {
    const spec = scriptedSpec(`-w echo --node-count 2 --latency ${latency}`, ...faults, ECHO, ECHO);
    const { observations } = await pass({ ...spec, timeLimitSeconds: 8 }, stumbling);
    expect(observations.lateReply !== undefined).toBe(isCited);
  });

  test.each([11, 22])("a replay names an operation that always got error %d", async (errorCode) => {
    const spec = scriptedSpec("-w kafka --node-count 1", send("a", 1));
    const refusing = logNode({ errorCode, rejects: ({ type }) => type === "commit_offsets" });
    expect((await pass(spec, refusing)).text).toContain(
      "passed, although no poll succeeded, except",
    );
    expect((await pass(spec, logNode())).text).toContain("passed (");
  });

  test("the replay of a storm quotes an echo that stayed under the budget", async () => {
    const spec = scriptedSpec("-w echo --node-count 1 --latency 5", ECHO);
    expect((await pass(spec, repeating, STORM)).text).toMatch(/"gossip".*\n.*weak evidence/u);
    expect((await pass(spec, repeating)).text).not.toContain("weak evidence");
    expect((await pass(spec, clean, STORM)).text).not.toContain("weak evidence");
  });
});

test("each observation cites the run with the shortest script", async () => {
  const observed = [];
  for (const length of [3, 1, 2]) {
    const spec = scriptedSpec("-w echo --node-count 1", ...Array.from({ length }, () => ECHO));
    observed.push(observe(await runTrial({ ...spec, timeLimitSeconds: 8 }, stumbling), spec));
  }
  const { exception, lateReply, timeouts } = mergeObservations(observed);
  for (const cited of [exception, lateReply, timeouts])
    expect(cited?.spec.scenario).toHaveLength(1);
  expect(timeouts?.counts.get("echo")).toBe(3);
});

test.each([
  [4000, undefined],
  [6000, 1],
])("a run that stops %d ms after a request counts %p timeouts", async (stopMs, count) => {
  const spec = { ...scriptedSpec("-w echo --node-count 1", ECHO), timeLimitSeconds: 8 };
  const trial = await runTrial(spec, (host) =>
    echoNode((node) => node.after(stopMs, () => host.write("not JSON")))(host),
  );
  expect(trial.outcome.end).toBe("violation");
  expect(observe(trial, spec).timeouts?.counts.get("echo")).toBe(count);
});
