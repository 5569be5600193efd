/** The caveat for an operation that never succeeded because its nodes were down. */

import { expect, test } from "bun:test";
import { makeNode, NODE_DEFAULTS } from "../../../src/broadcast/make-node.ts";
import { simulate } from "../../../src/harness/simulate.ts";
import { type Host } from "../../../src/node/host.ts";
import { Node } from "../../../src/node/node.ts";
import { runTrial } from "../../support/runs.ts";
import { parseSpec } from "../../support/spec.ts";
import { checkBroadcast } from "./histories.ts";

const CAVEAT = "every broadcast timed out on a node that was killed or paused";

const builtIn = (host: Host): Node => makeNode(host, NODE_DEFAULTS);

test.each(["pause --seed 108", "kill --seed 102"])(
  "a correct node fails a short test of --nemesis %s, with advice that works",
  async (faultArgs) => {
    const run = (options: string) =>
      runTrial(parseSpec(`--virtual --nemesis ${faultArgs} ${options}`), builtIn);
    const { summary, spec } = await run("--time-limit 10");
    expect(summary.validity).toBe(false);
    expect(summary.reasons[0]?.text).toStartWith("no broadcast succeeded");
    expect(summary.caveats).toEqual([expect.stringContaining(CAVEAT)]);
    const { faults, seed, timeLimitSeconds } = spec;
    const { problems } = await simulate({ faults, seed, timeLimitSeconds }, builtIn);
    expect(problems).toEqual(summary.reasons.map(({ text }) => text));
    for (const advice of ["--time-limit 60", "--time-limit 10 --nemesis-interval 2"]) {
      expect((await run(advice)).summary).toMatchObject({ validity: true, caveats: [] });
    }
  },
);

test.each(Array.from({ length: 30 }, (_, index) => index + 1))(
  "short pauses do not excuse a node that ignores broadcasts, with seed %d",
  async (seed) => {
    const options = `--virtual --nemesis pause --nemesis-interval 1 --time-limit 10 --seed ${seed}`;
    const { summary } = await runTrial(parseSpec(options), (host) => {
      const node = new Node(host);
      node.on("topology", (request) => node.reply(request, { type: "topology_ok" }));
      node.on("broadcast", () => {});
      node.on("read", (request) => node.reply(request, { type: "read_ok", messages: [] }));
      return node;
    });
    expect(summary.validity).toBe(false);
    expect(summary.caveats.join("\n")).not.toContain(CAVEAT);
  },
);

function nemesis(f: string, result: string, node = "n0"): string {
  return `n info ${f} ["${node}"]\nn info ${f} {"${node}" :${result}}`;
}

const KILL = nemesis("kill", "killed");
const RESTART = nemesis("start", "started");
const PAUSE = nemesis("pause", "paused");
const RESUME = nemesis("resume", "resumed");
const REQUEST = "0 invoke broadcast 0";
const TIMEOUT = "0 info broadcast 0 |:error :net-timeout";
const ERROR = '0 info broadcast 0 |:error [:crash "oh"]';
const TIMEOUT_ON_N1 = "1 invoke broadcast 1\n1 info broadcast 1 |:error :net-timeout";

function findBlocked(lines: readonly string[], nodes?: readonly string[]): readonly string[] {
  return checkBroadcast(lines.join("\n"), { nodes, concurrency: 2 }).blockedOperations;
}

test.each([
  ["its node resumes after the timeout", [PAUSE, REQUEST, TIMEOUT, RESUME]],
  ["its node never resumes", [PAUSE, REQUEST, TIMEOUT]],
  ["its node restarts after missing the request", [KILL, REQUEST, RESTART, TIMEOUT]],
  ["another type succeeds", [KILL, REQUEST, TIMEOUT, "1 does read []"]],
])("an operation is blocked when %s", (_, lines) => {
  expect(findBlocked(lines, ["n0", "n1"])).toEqual(["broadcast"]);
});

test.each([
  ["its node resumes in time to answer", [PAUSE, REQUEST, RESUME, TIMEOUT]],
  ["its node is paused after the request", [REQUEST, PAUSE, TIMEOUT]],
  ["its node is killed after the request", [REQUEST, KILL, TIMEOUT]],
  ["its node restarts before the request", [KILL, RESTART, REQUEST, TIMEOUT]],
  ["its node answers with an error", [KILL, REQUEST, RESTART, ERROR]],
  ["only another node is down", [nemesis("kill", "killed", "n1"), REQUEST, TIMEOUT]],
  ["it also times out on a running node", [KILL, REQUEST, TIMEOUT, TIMEOUT_ON_N1]],
])("an operation is not blocked when %s", (_, lines) => {
  expect(findBlocked(lines, ["n0", "n1"])).toEqual([]);
});

test("an operation is not blocked when its node's name is unknown", () => {
  expect(findBlocked([KILL, REQUEST, TIMEOUT])).toEqual([]);
});
