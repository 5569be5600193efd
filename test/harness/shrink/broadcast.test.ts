import { describe, expect, test } from "bun:test";
import { type Shrunk } from "../../../src/harness/shrink/shrink.ts";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { formatScenario } from "../../../src/harness/run/faults/scenario.ts";
import { makeGossipNode } from "../../cli/shrink/gossip.ts";
import { interceptAll, reply } from "../node-programs.ts";
import { expectShrunk, shrinkInProcess } from "./in-process.ts";

const LOAD = "--seed 3 --rate 10 --time-limit 3";
const PARTITIONS = `${LOAD} --nemesis partition --nemesis-interval 1`;
/** A longer workload, for bugs that `LOAD` is too short to expose reliably. */
const LONGER = `${LOAD} --time-limit 8`;

// Scenarios that the shrinker is expected to produce.
const ONE_BROADCAST = "0s broadcast 0 at n0";
const TWO_BROADCASTS = `${ONE_BROADCAST}; 0s broadcast 1 at n0`;
const CUT = `0s cut n0 from n1; ${ONE_BROADCAST}`;

const NOT_WITH_LARGE_VALUES = "The failure did not occur in reruns with values around 7 million.";

function gossip(bug?: string): NodeFactory {
  return (host) => makeGossipNode(host, bug);
}

async function shrink(args: string | readonly string[], bug?: string): Promise<Shrunk> {
  return expectShrunk(await shrinkInProcess(args, gossip(bug)));
}

function summarize({ failure, trial, cause }: Shrunk): readonly unknown[] {
  const { nodes, scenario } = trial.spec;
  return [failure.text, nodes.length, formatScenario(scenario), cause];
}

describe("shrinking a buggy broadcast node", () => {
  test.each([
    [
      "no-retry",
      "n1 is missing value 0",
      2,
      CUT,
      "n0 sent value 0 to n1 once, 11 s before n1's final read. That message was dropped",
    ],
    [
      "retry-limit",
      "n1 is missing value 0",
      2,
      CUT,
      "n0 made 3 attempts to send value 0 to n1. All were dropped",
    ],
    [
      "lost-update",
      "n0 is missing value 0",
      1,
      TWO_BROADCASTS,
      "n0 received value 0 from a client, but its final read returned [1].",
    ],
    [
      "dedup-by-msg-id",
      "n0 is missing value 1",
      1,
      TWO_BROADCASTS,
      "n0 received value 1 from a client, but its",
    ],
    [
      "ack-before-store",
      "n0 is missing value 0",
      1,
      TWO_BROADCASTS,
      "n0 received value 0 from a client, but its",
    ],
    [
      "children-only",
      "n0 is missing value 0",
      2,
      "0s broadcast 0 at n1",
      "n1 received value 0 from a client, but sent nothing to its peers before n0's final read",
    ],
    ["falsy-zero", "n0 is missing value 0", 1, ONE_BROADCAST, "with values around 7 million"],
    [
      "blocking-rpc",
      "The final read at n0 timed out",
      2,
      CUT,
      "n0 sent nothing after its gossip to n1. When the run ended, it had not replied to a client's broadcast.",
    ],
  ])("finds the minimal run for the %s bug", async (bug, text, nodeCount, scenario, cause) => {
    // A lost update needs two overlapping broadcasts, which are rare at the low rate of `LOAD`.
    const args = bug === "lost-update" ? `${PARTITIONS} --rate 20 --time-limit 5` : PARTITIONS;
    const shrunk = await shrink(args, bug);
    expect(summarize(shrunk)).toEqual([text, nodeCount, scenario, expect.stringContaining(cause)]);
    expect(shrunk.trial.summary.validity).not.toBe(true);
  });

  test.each([
    ["says so if reruns with large values pass", false, NOT_WITH_LARGE_VALUES],
    ["says nothing of reruns with large values that read a phantom 0", true, ""],
  ])("when value 0 is repeated, %s", async (_, padsEveryValue, cause) => {
    const makeNode: NodeFactory = (host) => {
      const messages: unknown[] = [];
      return interceptAll((call) => {
        const { type, message } = call.message.body;
        if (type === "broadcast") messages.push(message);
        if (type === "broadcast" && (padsEveryValue || message === 0)) messages.push(0);
        if (type === "read") reply(call, { type: "read_ok", messages });
        else call.pass();
      })(host);
    };
    const args = [..."--node-count 1 --rate 0 --seed 1 --scenario".split(" "), ONE_BROADCAST];
    const shrunk = expectShrunk(await shrinkInProcess(args, makeNode));
    expect([shrunk.failure.type, shrunk.cause]).toEqual(["repeated", cause]);
  });

  test("keeps a kill and restart if the bug is that a restarted node has no topology", async () => {
    expect(summarize(await shrink(`${LONGER} --nemesis kill --nemesis-interval 2`))).toEqual([
      "n1 is missing value 0",
      2,
      "0s kill n0; 0s restart n0; 500ms broadcast 0 at n0",
      "n0 was killed, received no topology after restarting, and sent nothing to its peers before n1's final read.",
    ]);
  });

  test("if a killed node lost a value, says that the value came from a client, not from a peer whose ack quoted it", async () => {
    const args = [
      ..."--node-count 2 --rate 0 --time-limit 1 --seed 1".split(" "),
      "--scenario",
      `${ONE_BROADCAST}; 500ms kill n0`,
    ];
    const { cause } = await shrink(args, "value-in-ack");
    expect(cause).toBe(
      "n0 received value 0 from a client and was then killed. Between its restart and its final read, it received no message that contains the value.",
    );
  });

  test("keeps thirteen broadcasts if the node can store only twelve values", async () => {
    const { failure, plan } = await shrink(`${LOAD} --time-limit 4`, "capacity-12");
    expect([failure.text, plan.options.nodes.length, plan.operations.length]).toEqual([
      "n0 is missing value 12",
      1,
      13,
    ]);
  });

  test("names the senders of a duplicated value", async () => {
    const { failure, plan, cause } = await shrink(`${LOAD} --time-limit 1`, "no-dedup");
    expect(failure.text).toBe("A read returned value 0 twice");
    expect([plan.options.nodes.length, plan.operations.length]).toEqual([4, 1]);
    expect(cause).toMatch(/^n\d received value 0 from n\d and from n\d, \d\S* ms apart\.$/u);
  });

  test("quotes the message that a phantom value came from", async () => {
    expect(summarize(await shrink(LOAD, "stores-msg-id"))).toEqual([
      "A read returned value 1, which no client had added",
      2,
      "0s broadcast 7000000 at n0",
      'n1 returned value 1 to a client after receiving this from n0:\n    {"type":"gossip","message":7000000,"msg_id":1}',
    ]);
  });

  test("reduces a protocol violation to a single broadcast", async () => {
    const shrunk = await shrink(LOAD, "logs-to-stdout");
    expect(summarize(shrunk)).toEqual([
      expect.stringContaining("    0 is new"),
      2,
      ONE_BROADCAST,
      "",
    ]);
  });

  test("reports when a node might be merely slow rather than incorrect", async () => {
    const args = [
      ..."--seed 2 --rate 10 --time-limit 5 --recovery 1".split(" "),
      "--scenario",
      "1s cut n1 from rest",
    ];
    expect(await shrinkInProcess(args, gossip("slow"))).toMatchObject({ reason: "slow" });
  });
});

describe("checking a failure in real time", () => {
  const SMALL = "--seed 3 --rate 10 --time-limit 1 --node-count 2";
  const SMALL_CUT = [...SMALL.split(" "), "--scenario", "0s cut n0 from n1"];

  test("keeps a lost-update failure even if it does not reproduce in real time, and says whether it reproduced", async () => {
    const buggy = gossip("lost-update");
    const args = `${SMALL} --rate 100`;
    expect(await shrinkInProcess(args, buggy, { realTimeNode: buggy })).toMatchObject({
      realTime: "seen-early",
      needsRealTime: false,
    });
    expect(
      await shrinkInProcess(args, buggy, { realTimeNode: gossip(), originalNode: buggy }),
    ).toMatchObject({ realTime: "not-reproduced" });
  });

  test("discards a timeout that does not reproduce in real time", async () => {
    const hangs = gossip("blocking-rpc");
    const result = await shrinkInProcess(SMALL_CUT, hangs, {
      realTimeNode: gossip(),
      originalNode: hangs,
    });
    expect(result).toMatchObject({ reason: "not-reproduced" });
  });

  test("falls back to real time if the failure does not occur in virtual time", async () => {
    const lines: string[] = [];
    const shrunk = expectShrunk(
      await shrinkInProcess(SMALL_CUT, gossip(), {
        realTimeNode: gossip("no-retry"),
        onFallback: (line) => lines.push(line),
      }),
    );
    expect([shrunk.needsRealTime, formatScenario(shrunk.trial.spec.scenario)]).toEqual([true, CUT]);
    expect(shrunk.trial.spec.clock).toBe("real");
    expect(lines).toEqual([expect.stringMatching(/^No failure was confirmed in virtual time/u)]);
  });

  test("reports an interruption instead of falling back to real time", async () => {
    const stop = new AbortController();
    const lines: string[] = [];
    const result = await shrinkInProcess(SMALL_CUT, gossip(), {
      realTimeNode: gossip("no-retry"),
      signal: stop.signal,
      onTrial: () => stop.abort(),
      onFallback: (line) => lines.push(line),
    });
    expect(result).toMatchObject({ reason: "interrupted" });
    expect(lines).toEqual([]);
  });
});

test("if the shrinker is interrupted in virtual time, it confirms the smallest failing run so far", async () => {
  const stop = new AbortController();
  const result = await shrinkInProcess(LOAD, gossip("no-forward"), {
    signal: stop.signal,
    onTrial: ({ verdict }) => verdict?.values?.missing.length && stop.abort(),
  });
  const { plan, status } = expectShrunk(result);
  expect([plan.operations.length, status]).toEqual([1, "confirmed"]);
});
