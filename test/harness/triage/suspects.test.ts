import { expect, test } from "bun:test";
import { parseNodeArgs } from "../../../src/cli/node.ts";
import { type Trial } from "../../../src/harness/pool/pool.ts";
import { type Host, KV, Node } from "../../../src/index.ts";
import { suspectsIn } from "../../../src/harness/triage/suspects.ts";
import { decodeOutcome, encodeOutcome } from "../../../src/harness/pool/outcome-codec.ts";
import { runTrial } from "../../support/runs.ts";
import { parseSpec } from "../../support/spec.ts";
import { makeNode as makeBuiltInNode } from "../../../src/broadcast/make-node.ts";
import { formatResults } from "../../../src/harness/store/results.ts";

type MakeNode = (host: Host) => Node;

function run(makeNode: MakeNode, line: string, scenario = ""): Promise<Trial> {
  return runTrial(parseSpec([...line.split(" "), "--seed", "1", "--scenario", scenario]), makeNode);
}

/**
 * Returns the kinds of the failures that slowness does not explain, and "lost" for a lost request.
 * The fuzzer derives its runs from a base test. Here the base test has no latency, so all of the
 * run's latency counts as added by the fuzzer.
 */
function suspects(trial: Trial): string[] {
  return suspectsIn(trial, { ...trial.spec, latencyMs: 0 }).map(({ kind, isLost }) =>
    isLost ? "lost" : kind,
  );
}

/**
 * A node that replies to `generate` and `read` after `count` round trips to lin-kv. If `count` is
 * Infinity, the node never replies.
 */
function nodeWithRoundTrips(count: number): MakeNode {
  return (host) => {
    const node = new Node(host);
    const store = new KV(node, "lin-kv");
    const work = async (): Promise<void> => {
      if (count === Infinity) await new Promise(() => {});
      for (let trip = 0; trip < count; trip++) await store.write("key", trip);
    };
    node.on("read", async (request) => {
      await work();
      node.reply(request, { type: "read_ok", value: 0 });
    });
    node.on("generate", async (request) => {
      await work();
      node.reply(request, { type: "generate_ok", id: host.random() });
    });
    return node;
  };
}

const FINAL_READ = "-w g-counter --node-count 1 --rate 0 --time-limit 1 --latency 200";

test("a final read that the node never replies to is a suspect", async () => {
  expect(suspects(await run(nodeWithRoundTrips(Infinity), FINAL_READ))).toEqual(["hang"]);
});

const AVAILABLE = "-w unique-ids --node-count 2 --rate 0 --time-limit 9 --availability total";
const GENERATE = '0s ask n0 {"type":"generate"}';

test.each([
  ["the base test's own run", {}, Infinity, ["availability"]],
  ["more latency", { latencyMs: 199 }, Infinity, []],
  ["fewer clients than the base test", { concurrency: 6 }, Infinity, ["availability"]],
  ["more clients", { concurrency: 2 }, Infinity, []],
  ["more load than an explicit rate", {}, 1, []],
])("a late reply counts only if the run is mild: %s", async (_, changes, maxRate, kinds) => {
  const line = `${AVAILABLE} --latency 200 --concurrency 2n`;
  const trial = await run(nodeWithRoundTrips(15), line, `0s isolate n0; ${GENERATE}; ${GENERATE}`);
  const base = { ...trial.spec, scenario: [], ...changes };
  expect<readonly string[]>(suspectsIn(trial, base, maxRate).map(({ kind }) => kind)).toEqual(
    kinds,
  );
});

test("a silence is a suspect however harsh the run is", async () => {
  const line = `${AVAILABLE} --latency 200`;
  expect(suspects(await run(nodeWithRoundTrips(Infinity), line, GENERATE))).toEqual([
    "hang",
    "lost",
  ]);
});

/** A node that replies to `generate` only after n1 has replied to a ping. */
function makeDependentNode(host: Host): Node {
  const node = new Node(host);
  node.on("ping", (request) => node.reply(request, { type: "pong" }));
  node.on("generate", async (request) => {
    await node.rpc("n1", { type: "ping" }).catch(() => new Promise(() => {}));
    node.reply(request, { type: "generate_ok", id: 1 });
  });
  return node;
}

test("a timeout is a suspect if the node was waiting for its peer during a partition", async () => {
  expect(suspects(await run(makeDependentNode, AVAILABLE, `0s isolate n0; ${GENERATE}`))).toEqual([
    "availability",
    "hang",
    "lost",
  ]);
});

function makeLeaderlessNode(host: Host): Node {
  const node = new Node(host);
  node.on("cas", (request) => node.reply(request, { type: "error", code: 11, text: "no leader" }));
  return node;
}

test("a short run in which no cas succeeds gets an invalid verdict, but has no suspects", async () => {
  const cas = '0s ask n0 {"type":"cas","key":0,"from":1,"to":2}';
  const trial = await run(
    makeLeaderlessNode,
    "-w lin-kv --node-count 1 --rate 0 --time-limit 1",
    cas,
  );
  expect(trial.summary.validity).toBe(false);
  expect(suspects(trial)).toEqual([]);
});

test("an outcome gives the same results after being encoded, cloned and decoded", async () => {
  const line =
    "--node-count 3 --rate 20 --time-limit 3 --nemesis partition,kill --nemesis-interval 1";
  const trial = await run((host) => makeBuiltInNode(host, parseNodeArgs([])!.node), line);
  const outcome = decodeOutcome(structuredClone(encodeOutcome(trial.outcome)), trial.spec);
  const { verdict } = await runTrial(trial.spec, { run: async () => outcome });
  expect(formatResults(verdict!).edn).toBe(formatResults(trial.verdict!).edn);
});
