import { describe, expect, test } from "bun:test";
import { isServer } from "../../src/node/services.ts";
import { nodeNames } from "../../src/harness/workloads/test-options.ts";
import { assignKindColours, type ColourName } from "../../src/view/palette.ts";
import { CLIENTS_LANE, layOutLanes } from "../../src/view/pictures/space-time.ts";
import { faultsAt, clusterStatusAt, parentsAt } from "../../src/view/run/cluster.ts";
import { readJournal } from "../../src/view/run/journal.ts";
import { type NetworkEvent } from "../../src/view/run/messages.ts";
import { makeRunView, type RunView } from "../../src/view/run/run.ts";
import { advancePlayback, selectMessages } from "../../src/view/run/selection.ts";
import { findValue, valueFromJson, extractValues } from "../../src/view/run/carried-values.ts";
import {
  holdersAt,
  messagesCarrying,
  getPropagation,
  trimTrace,
} from "../../src/view/run/trace.ts";
import { isRecord } from "../support/json.ts";
import { readEvents, recordRun } from "../support/view-run.ts";

const TREE = { nodes: nodeNames(9), latencyMs: 100, rate: 60, timeLimitSeconds: 5, seed: 1 };

describe("tracing a value", () => {
  test("includes a `push` message in the trace of every value in its batch", async () => {
    const { run, events } = await recordRun(TREE, "tree");
    const carriers = new Map<string, Set<number>>();
    for (const { event, type, id, body } of events) {
      if (event !== "send" || type !== "push") continue;
      for (const value of pushedValues(body)) {
        const ids = carriers.get(`${value}`) ?? new Set();
        carriers.set(`${value}`, ids.add(id));
      }
    }
    expect(carriers.size).toBeGreaterThan(50);
    for (const [value, ids] of carriers) {
      const messages = messagesCarrying(run, findValue(run, value) ?? -1);
      const shown = messages.filter(({ type }) => type === "push");
      expect(shown.map(({ index }) => index)).toEqual(expect.arrayContaining([...ids]));
    }
  });

  test.each([
    ["tree", "broadcast", {}],
    ["tree", "add", { workload: "g-set" }],
    ["relay", "broadcast", { topology: "tree4" }],
  ] as const)(
    "with the %s strategy, a value from a client's %s request reaches every node and stays there",
    async (strategy, type, options) => {
      const { run } = await recordRun({ ...TREE, ...options }, strategy);
      const { broadcastMs = NaN, changes } = getPropagation(run, 10);
      expect(new Set(changes.map(({ node }) => node)).size).toBe(9);
      expect(changes.every(({ isGain }) => isGain)).toBeTrue();
      expect(holdersAt(run, 10, changes[0]?.timeMs).size).toBe(1);
      // A client request can queue behind a server message for up to one network latency.
      expect((changes[0]?.timeMs ?? NaN) - broadcastMs).toBeLessThan(110);
      expect(messagesCarrying(run, 10)[0]).toMatchObject({ type, kind: { isClient: true } });
    },
  );

  test("ignores retransmissions that are sent long after every node has the value", async () => {
    const { run } = await recordRun(TREE, "flood");
    const messages = messagesCarrying(run, 10);
    expect(trimTrace(run, 10, messages)).toEqual(messages);
    expect(trimTrace(run, 10, [...messages, ...run.messages.slice(-1)])).toEqual(messages);
  });
});

test.each([20, 100, 5000])(
  "playback takes a second to show a %d ms hop, and under two seconds to show an idle minute",
  async (latencyMs) => {
    const scenario = [0, 60_000].map((atMs) => {
      return { atMs, action: "broadcast", node: "n0", value: atMs } as const;
    });
    const options = { ...TREE, nodes: nodeNames(2), rate: 0, latencyMs, scenario };
    const { run } = await recordRun({ ...options, timeLimitSeconds: 61 }, "relay");
    const hiddenKinds = new Set(
      run.kinds.flatMap(({ id, name }) => (name === "broadcast" ? [] : id)),
    );
    const filter = {
      hiddenKinds,
      nodeFilter: "",
      tracedValue: undefined,
      pinnedMessages: undefined,
    };
    const selected = selectMessages(run, filter);
    expect(selected.hopMs).toBeWithin(latencyMs * 0.9, latencyMs + 3);
    let cursorMs = 0;
    /**
     * Plays 20 ms frames until the cursor reaches `endMs`. Returns the wall-clock time that those
     * frames would take.
     */
    const playTo = (endMs: number): number => {
      let frames = 0;
      for (; cursorMs < endMs && frames < 1000; frames++) {
        cursorMs = advancePlayback(run, selected, cursorMs, 20);
      }
      return frames * 20;
    };
    const arrivals = selected.selection.filter(({ kind, end }) => !kind.isClient && end === "recv");
    expect(playTo(arrivals[0]?.endMs ?? NaN)).toBeWithin(900, 1200);
    expect(playTo(60_000)).toBeLessThan(2000);
    expect(playTo(arrivals[1]?.endMs ?? NaN)).toBeWithin(900, 1200);
  },
);

test("findValue looks up values of any JSON type", () => {
  const samples = [1.5, 7, "7", null, 1e21, { a: [1] }];
  const values = new Map(samples.map((json) => [valueFromJson(json), json]));
  const found = samples.map((json) => findValue({ values }, JSON.stringify(json)));
  expect(found).toEqual([...values.keys()]);
  expect(findValue({ values }, "1.25")).toBeUndefined();
});

test("extractValues reads the `value` key only when it holds a list", () => {
  expect(extractValues({ type: "read_ok", value: [3, "x"] })).toEqual([3, '"x"']);
  expect(extractValues({ type: "add", element: 3 })).toEqual([3]);
  expect(extractValues({ type: "write", value: 3 })).toEqual([]);
});

test("faults have a time span and name the affected nodes", async () => {
  const faults = ["partition", "kill"] as const;
  const { run } = await recordRun(
    { ...TREE, timeLimitSeconds: 20, faults, nemesisIntervalSeconds: 3, killGroups: ["one"] },
    "tree",
  );
  const kinds = new Set(run.faults.map(({ kind }) => kind));
  expect([...kinds].toSorted()).toEqual(["kill", "partition"]);
  for (const fault of run.faults) {
    expect(fault.endMs).toBeGreaterThanOrEqual(fault.startMs);
    expect(faultsAt(run, fault.endMs)).not.toContain(fault);
    if (fault.kind === "kill") expect(fault.nodes).toHaveLength(1);
    if (fault.kind === "partition") expect(fault.cuts.length).toBeGreaterThan(0);
  }
});

test("a node with a protocol violation is shown as down for the rest of the run", async () => {
  const { record, events } = await recordRun({ ...TREE, timeLimitSeconds: 1 }, "tree");
  const reader = readEvents(events.filter(({ timeMs }) => timeMs < 800));
  reader.log({ timeMs: 800, node: "n1", text: "Node n1 exited", isViolation: true });
  const run = makeRunView({ ...record, lastOperationMs: 0 }, reader);
  const [stop, ...others] = run.faults;
  expect(others).toEqual([]);
  const { startMs = NaN, endMs = NaN, nodes = [] } = stop ?? {};
  expect([stop?.kind, nodes]).toEqual(["stop", ["n1"]]);
  expect(startMs).toBeCloseTo(800 - (record.originMs ?? NaN));
  expect(endMs).toBe(run.endMs);
  expect([...clusterStatusAt(run, startMs).killed]).toEqual([...nodes]);
  expect(clusterStatusAt(run, startMs - 1).killed.size).toBe(0);
});

test("a message keeps its type when its body is oddly formatted or missing", async () => {
  const { record } = await recordRun({ ...TREE, timeLimitSeconds: 0 }, "tree");
  const head = { time: 1, event: "send", src: "n1", dest: "c1" };
  const prefix = JSON.stringify({ ...head, id: 1, type: "read_ok" }).slice(0, -1);
  const withSpaces = `${prefix},"body":{ "in_reply_to": 1, "type": "read_ok" }}`;
  const withoutBody = JSON.stringify({ ...head, id: 2, type: "broadcast_ok" });
  const journal = `${withSpaces}\n${withoutBody}\n`;
  const { messages, kinds } = makeRunView(record, readJournal(journal));
  expect(messages.map(({ type }) => type)).toEqual(["read_ok", "broadcast_ok"]);
  expect(kinds.map(({ name }) => name)).toEqual(["read", "broadcast"]);
});

test("nodes have parents with the tree strategy but not with relay, even when nodes are killed", async () => {
  const killGroups = ["one"] as const;
  const options = { ...TREE, faults: ["kill"], killGroups, nemesisIntervalSeconds: 1 } as const;
  const hasTree = async (strategy: "tree" | "relay"): Promise<boolean> =>
    parentsAt((await recordRun(options, strategy)).run, [], Infinity).size > 0;
  expect([await hasTree("tree"), await hasTree("relay")]).toEqual([true, false]);
});

function push(timeMs: number, src: string, dest: string, ack?: true): NetworkEvent {
  const body = { type: "push", runs: [], ...(ack && { ack }) };
  return { timeMs, event: "send", id: timeMs, src, dest, type: "push", body };
}

function parentsObject(run: RunView, atMs: number): unknown {
  return Object.fromEntries(parentsAt(run, [], atMs));
}

test("a peer is a node's parent for as long as the node requests acks from that peer", async () => {
  const { record: base } = await recordRun({ ...TREE, timeLimitSeconds: 0 }, "local");
  const record = { ...base, originMs: 0 };
  const ackRequests = [push(0, "n1", "n0", true), push(1, "n2", "n1", true)];
  const run = makeRunView(
    record,
    readEvents([...ackRequests, push(2, "n0", "n1"), push(3, "n1", "n0")]),
  );
  expect(parentsObject(run, 2)).toEqual({ n1: "n0", n2: "n1" });
  expect(parentsObject(run, 3)).toEqual({ n1: undefined, n2: "n1" });
  // If every push requests an ack, there is no tree.
  expect(parentsObject(makeRunView(record, readEvents(ackRequests)), 3)).toEqual({});
});

test("message kinds named after Object.prototype members get a colour too", () => {
  const kinds: { id: string; colour: ColourName }[] = ["constructor", "push", "toString"].map(
    (name) => ({ id: `node ${name}`, colour: "muted" }),
  );
  assignKindColours(kinds);
  expect(kinds.map(({ colour }) => colour)).toEqual(["kind-1", "kind-0", "kind-2"]);
});

test("readJournal skips a partial last line and counts the events lost to truncation", () => {
  const line =
    '{"time":1,"event":"send","id":0,"src":"n1","dest":"n2","type":"x","body":{"type":"x"}}';
  const text = `${line}\n{"event":"truncated","missing":7}\n{"time":2,"eve`;
  const { messages, missingEvents } = readJournal(text, 2).finish();
  expect(messages.map(({ body }) => body)).toEqual(['{"type":"x"}']);
  expect(missingEvents).toBe(9);
});

test("a run without a journal has nodes and values but no messages", async () => {
  const { record } = await recordRun(TREE, "tree");
  const run = makeRunView(record);
  expect([run.hasJournal, run.messages.length]).toEqual([false, 0]);
  expect(run.nodes).toEqual(TREE.nodes);
  expect(getPropagation(run, 10).changes).toHaveLength(9);
});

/** The values in a push, extracted independently of `extractValues`. */
function pushedValues(body: unknown): readonly unknown[] {
  const runs = isRecord(body) ? body["runs"] : undefined;
  if (!Array.isArray(runs)) return [];
  return runs.flatMap((run: unknown) => (Array.isArray(run) ? run[3] : []));
}

test("a service is not counted as a node, and gets the last lane of the space-time diagram", async () => {
  const { record } = await recordRun({ ...TREE, timeLimitSeconds: 1 }, "local");
  const reader = readEvents([
    { timeMs: 0, event: "send", id: 0, src: "c1", dest: "n1", type: "read" },
    { timeMs: 1, event: "send", id: 1, src: "n1", dest: "lin-kv", type: "read" },
    { timeMs: 2, event: "send", id: 2, src: "n2", dest: "n1", type: "read" },
  ]);
  const run = makeRunView({ ...record, nodes: undefined }, reader);
  expect([run.clients, run.nodes, run.services]).toEqual([["c1"], ["n1", "n2"], ["lin-kv"]]);
  const { labels, laneY } = layOutLanes(run, [CLIENTS_LANE], 5, () => 20);
  expect(labels).toEqual(["clients", "n1", "n2", "lin-kv"]);
  expect(labels.filter(isServer)).toEqual(["n1", "n2"]);
  expect(["c1", "n1"].map(laneY)).toEqual([15, 35]);
});

test("a killed node regains its parent after a restart", async () => {
  const scenario = [
    { atMs: 1000, action: "kill", nodes: ["n1"] },
    { atMs: 2000, action: "restart", nodes: ["n1"] },
  ] as const;
  const { run } = await recordRun({ ...TREE, scenario }, "tree");
  const parents = [1500, run.endMs].map((atMs) => parentsAt(run, [], atMs).get("n1"));
  expect(parents).toEqual([undefined, "n0"]);
});
