/** Tests that the fuzzer claims no more than its runs have shown. */

import { describe, expect, test } from "bun:test";
import { parseFuzzArgs } from "../../../src/cli/fuzz/command.ts";
import { parseTestArgs } from "../../../src/cli/spec/parse.ts";
import { startShrinking } from "../../../src/harness/fuzz/conclude.ts";
import { findingToJson } from "../../../src/cli/fuzz/finding.ts";
import { confirm } from "../../../src/harness/triage/confirm.ts";
import { fuzz } from "../../../src/harness/fuzz/fuzz.ts";
import { replayFinding } from "../../../src/harness/fuzz/replay.ts";
import { Search } from "../../../src/harness/fuzz/search.ts";
import { suspectsIn } from "../../../src/harness/triage/suspects.ts";
import { inProcessBackend } from "../../../src/harness/clusters/in-process/backend.ts";
import { type Backend } from "../../../src/harness/clusters/backend.ts";
import { type TestOptions } from "../../../src/harness/workloads/test-options.ts";
import { type Host, Node } from "../../../src/index.ts";
import { inProcessPool, NEVER_ABORTED, runTrial } from "../../support/runs.ts";
import { search as fuzzCommand } from "../../support/search.ts";
import { parseSpec } from "../../support/spec.ts";

const ECHO = inProcessBackend((host) => {
  const node = new Node(host);
  node.on("echo", (request) => node.reply(request, { ...request.body, type: "echo_ok" }));
  return node;
});

/** An echo node that crashes if `when` says so: during start-up, or at the end of the run. */
function crashing(
  when: (run: TestOptions) => "start" | "end" | false,
  message = "oops",
  kind: "early-exit" | "no-start" = "early-exit",
): Backend {
  return {
    async run(options, context) {
      const moment = when(options);
      const outcome = await ECHO.run(options, moment === "start" ? {} : context);
      if (moment === false) return outcome;
      const violations = [{ kind, node: "n0", timeMs: 0, message }];
      const history = moment === "start" ? [] : outcome.history;
      return { ...outcome, history, violations, end: "violation" };
    },
  };
}

const OPTIONS = parseFuzzArgs("-w echo --node-count 2 --time-limit 1 --seed 1".split(" "))!;

function contextFor(node: Backend) {
  return { base: OPTIONS.space.base, pool: inProcessPool(() => node), signal: NEVER_ABORTED };
}

async function suspectOn(node: Backend, mayHaveSharedFiles = false) {
  const spec = { ...OPTIONS.space.base, clock: "virtual", latencyMs: 50, seed: 100 } as const;
  const trial = { ...(await runTrial(spec, node)), mayHaveSharedFiles };
  const failure = suspectsIn(trial, OPTIONS.space.base)[0]!;
  return { runNumber: 1, trial, failure };
}

test.each([
  ["no such file", true, "inconclusive"],
  ["no such file", false, "seen-once"],
  ["fatal error: concurrent map writes", true, "seen-once"],
])(
  "a crash with %j that does not recur, with shared files %p, is %s",
  async (text, shares, status) => {
    const suspect = await suspectOn(
      crashing(() => "end", text),
      shares,
    );
    const result = await confirm(suspect, contextFor(ECHO));
    expect<string>(typeof result === "string" ? result : result.status).toBe(status);
  },
);

async function search(node: Backend, skipsStartupFailures: boolean) {
  const options = { ...OPTIONS, maxRuns: 12, skipsStartupFailures };
  const run = new Search(
    options,
    inProcessPool(() => node),
  );
  await run.run(NEVER_ABORTED);
  return run.result();
}

/** Returns what `eddy fuzz` prints for a base test of five echo nodes. */
async function output(node: Backend, args = "--test-count 1"): Promise<string> {
  const pool = inProcessPool(() => node);
  return (await fuzzCommand(`-w echo ${args}`, pool)).text;
}

describe("a failure during start-up", () => {
  test.each([false, true])(
    "is reported unshrunk if no run starts (skipping: %p)",
    async (skips) => {
      const node = crashing(() => "start");
      const { finding } = await search(node, skips);
      expect(finding).toMatchObject({ runNumber: 1, status: "confirmed", startup: "always" });
      expect(await startShrinking(finding!, contextFor(node), 60, () => {}).shrunk).toBeUndefined();
    },
  );

  test("is a race if other runs start, and can then be skipped", async () => {
    const node = crashing(({ seed }) => seed % 2 === 0 && "start");
    expect((await search(node, false)).finding?.startup).toBe("sometimes");
    const { finding, failedStartCount } = await search(node, true);
    expect(finding).toBeUndefined();
    expect(failedStartCount).toBeGreaterThan(0);
  });

  test("in a smaller cluster gives both sizes, and no advice", async () => {
    const node = crashing(({ nodes }) => nodes.length < 5 && "start");
    const text = await output(node);
    expect(text).toContain("This run has 2 nodes, and your test has 5.");
    expect(text).not.toContain("--node-count");
    expect(await output(node, "--test-count 1 --node-count 5")).toContain("no finding");
  });

  test("in a smaller cluster gives both sizes if it is a race, too", async () => {
    const node = crashing(({ nodes, seed }) => nodes.length < 5 && seed % 2 === 0 && "start");
    const text = await output(node, "--test-count 12");
    expect(text).toContain("This run has 1 node, and your test has 5.");
    expect(text).not.toContain("--node-count");
  });

  test.each([
    ["the cluster has the base test's size", "early-exit", "--test-count 1 --node-count 5"],
    ["the program could not be started", "no-start", "--test-count 1"],
  ] as const)("does not mention the size if %s", async (_, kind, args) => {
    const text = await output(
      crashing(() => "start", "oops", kind),
      args,
    );
    expect(text).toContain("No attempt to start the nodes succeeded");
    expect(text).not.toContain("This run has");
  });

  test("does not mention the size in a replay", async () => {
    const { base } = OPTIONS.space;
    const spec = parseSpec("-w echo --virtual --node-count 1 --time-limit 1 --seed 1");
    const failure = { kind: "crash", type: "early-exit", title: "crash" } as const;
    const { conclusion } = await replayFinding(
      { spec, base, failure, runCount: 1, path: "" },
      inProcessPool(() => crashing(() => "start")),
      NEVER_ABORTED,
    );
    expect(conclusion?.finding.startup).toBe("always");
    expect(conclusion?.trial.spec.nodes.length).toBeLessThan(base.nodes.length);
    expect(findingToJson(conclusion!, OPTIONS, undefined)).toMatchObject({
      explanation: expect.not.stringContaining("This run has"),
    });
  });
});

test("a crash after start-up does not mention the size of a smaller cluster", async () => {
  const pool = inProcessPool(() => crashing(() => "end"));
  const { conclusion, text } = await fuzzCommand("-w echo --test-count 1", pool);
  expect(conclusion?.finding.trial.spec.nodes.length).toBeLessThan(5);
  expect(text).toContain("oops");
  expect(text).not.toContain("This run has");
});

/** Acknowledges every send. `rejects` chooses the polls that fail, and the others are empty. */
async function titles(rejects: (pollNumber: number) => boolean, latencyMs: number) {
  const makeNode = (host: Host): Node => {
    const node = new Node(host);
    let pollCount = 0;
    node.on("send", (request) => node.reply(request, { type: "send_ok", offset: 0 }));
    node.on("poll", (request) => {
      const error = { type: "error", code: 0, text: "deadline exceeded" };
      node.reply(request, rejects(++pollCount) ? error : { type: "poll_ok", msgs: {} });
    });
    return node;
  };
  const scenario = ["--scenario", '0s ask n0 {"type":"send","key":"0","msg":1}'];
  const base = parseSpec([..."--challenge 5a --rate 0 --time-limit 1".split(" "), ...scenario]);
  const trial = await runTrial({ ...base, latencyMs }, makeNode);
  return suspectsIn(trial, base).map(({ title }) => title);
}

describe("a message that no final poll returned", () => {
  test("counts as missing only if every final poll succeeded", async () => {
    expect(await titles(() => false, 300)).toEqual(["message never polled"]);
    expect(await titles((pollNumber) => pollNumber === 1, 0)).toEqual([]);
  });

  test("is blamed on the polls if they all fail, unless added latency can explain that", async () => {
    expect(await titles(() => true, 0)).toEqual(["failed final poll"]);
    expect(await titles(() => true, 300)).toEqual([]);
  });
});

/** Ignores a broadcast whose msg_id it has seen before, even if another client sent it. */
function confusesClients(host: Host): Node {
  const node = new Node(host);
  const values = new Map<unknown, unknown>();
  node.on("topology", (request) => node.reply(request, { type: "topology_ok" }));
  node.on("broadcast", (request) => {
    values.getOrInsert(request.body["msg_id"], request.body["message"]);
    node.reply(request, { type: "broadcast_ok" });
  });
  node.on("read", (request) =>
    node.reply(request, { type: "read_ok", messages: [...values.values()] }),
  );
  return node;
}

test("a shrunk run that still has a second client names the option that turns it off", async () => {
  const options = parseFuzzArgs("--challenge 3a --seed 1 --time 600".split(" "))!;
  const { conclusion } = await fuzz(
    options,
    inProcessPool(() => confusesClients),
    NEVER_ABORTED,
  );
  expect(findingToJson(conclusion!, options, undefined)).toMatchObject({
    "ruled-out-by": [["--concurrency", "1n"]],
  });
});

test("a search does not say that its seed fails to partition the network", () => {
  const args = "--challenge 6c --seed 2 --command node".split(" ");
  expect(parseTestArgs(args)?.notes).toHaveLength(1);
  expect(parseFuzzArgs(args)?.notes).toEqual([]);
});
