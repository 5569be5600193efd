/** Tests how a failure's cause is found in the nodes' requests to a key-value service. */

import { describe, expect, test } from "bun:test";
import { findExchanges } from "../../../src/harness/journal/exchanges.ts";
import { type LinkedRun } from "../../../src/harness/explain/operations.ts";
import { serviceCause, type Cause } from "../../../src/harness/explain/service-cause.ts";
import { type Call } from "../../../src/harness/history/calls.ts";
import { type Trial } from "../../../src/harness/pool/pool.ts";
import { type PacketContent } from "../../../src/harness/run/network.ts";
import { completeSpec, type RunSpec } from "../../../src/harness/spec.ts";
import { deliver, type Sent } from "./journal.ts";

let lastId = 0;

function exchange(node: string, content: PacketContent, reply: PacketContent): Sent[] {
  return [
    [node, "lin-kv", { ...content, msg_id: ++lastId }],
    ["lin-kv", node, { ...reply, in_reply_to: lastId }],
  ];
}

function read(node: string, value?: unknown): Sent[] {
  const reply = value === undefined ? { type: "error" } : { type: "read_ok", value };
  return exchange(node, { type: "read", key: "k" }, reply);
}

function write(node: string, value: unknown): Sent[] {
  return exchange(node, { type: "write", key: "k", value }, { type: "write_ok" });
}

/** Both requests are sent before either reply. */
function overlap(first: Sent[], second: Sent[]): Sent[] {
  return [0, 1].flatMap((step) => [first, second].flatMap((sent) => sent.slice(step, step + 1)));
}

function link(workload: RunSpec["workload"], messages: readonly Sent[]): LinkedRun {
  return {
    trial: { spec: completeSpec({ workload }) } as Trial,
    failure: { kind: "safety", title: "", text: "", atFault: [], proof: [] },
    exchanges: findExchanges(deliver(messages)),
    calls: [],
    requests: new Map(),
    failed: new Map(),
    atFault: [],
    proof: [],
  };
}

function call(f: string, value: number): Call {
  const invocation = { index: 0, timeNs: 0, type: "invoke", process: 0, f, value } as const;
  return { process: 0, node: "n0", type: "ok", invocation, completion: invocation };
}

/**
 * Returns the cause that is found when clients add `deltas` to a counter, the nodes make `accesses`
 * to lin-kv, and n0's final read, during which it makes `finalAccesses`, wrongly returns `total`.
 */
function explainTotal(
  deltas: number[],
  total: number,
  accesses: Sent[][],
  finalAccesses: Sent[] = [],
): Cause | undefined {
  const run = link("g-counter", [
    ...accesses.flat(),
    ["c1", "n0", { type: "read", msg_id: 1 }],
    ...finalAccesses,
    ["n0", "c1", { type: "read_ok", value: total, in_reply_to: 1 }],
  ]);
  const finalRead = call("read", total);
  const sent = run.exchanges.filter(({ request }) => request.src === "c1");
  return serviceCause({
    ...run,
    failure: { ...run.failure, node: "n0", value: deltas.reduce((sum, delta) => sum + delta) },
    calls: deltas.map((delta) => call("add", delta)),
    requests: new Map(sent.map((request) => [finalRead, request])),
    atFault: [finalRead],
  });
}

describe("the cause of a wrong counter total", () => {
  test("is a lost update if the overwritten increase equals the amount missing from the stored total", () => {
    const race = [read("n0"), read("n1"), write("n0", 1), write("n1", 2)];
    expect(explainTotal([1, 2], 2, race)?.title).toBe("lost update");
    expect(explainTotal([1, 2], 0, race)?.title).toBe("lost update");
    const cached = [read("n0"), read("n0"), write("n0", 1), write("n0", 3)];
    expect(explainTotal([1, 2], 0, cached)).toBeUndefined();
  });

  test("is a lost update if two nodes race more than once", () => {
    const first = [read("n0"), read("n1"), write("n0", 1), write("n1", 2)];
    const second = [read("n0", 2), read("n1", 2), write("n0", 5), write("n1", 6)];
    expect(explainTotal([1, 2, 3, 4], 6, [...first, ...second])?.title).toBe("lost update");
  });

  test("is not a lost update if two nodes initialise the key", () => {
    const race = [read("n0"), read("n1"), write("n0", 0), write("n1", 0)];
    expect(explainTotal([1], 0, race)).toBeUndefined();
  });

  test("is a repeated add only if the extra additions account for the whole error", () => {
    const twice = [write("n0", 1), write("n0", 2)];
    expect(explainTotal([1], 2, twice)?.text).toBe('One add was applied to "k" in lin-kv twice.');
    expect(explainTotal([1], 5, twice)).toBeUndefined();
  });

  test("is a rejected cas only if the node sent no later update and the stored total lacks its change", () => {
    const cas = { type: "cas", key: "k", from: 0, to: 2 };
    const rejected = exchange("n1", cas, { type: "error", code: 22 });
    const inFlight = rejected.slice(0, 1);
    expect(explainTotal([1, 2], 1, [write("n0", 1), rejected])?.title).toBe("cas not retried");
    expect(explainTotal([1, 2], 1, [write("n0", 1), rejected, inFlight])).toBeUndefined();
    expect(explainTotal([1, 2], 1, [write("n0", 3), rejected])).toBeUndefined();
  });

  test("is not a cas that was rejected during the final read", () => {
    const cas = { type: "cas", key: "k", from: 0, to: 2 };
    const rejected = exchange("n1", cas, { type: "error", code: 22 });
    expect(explainTotal([1, 2], 1, [write("n0", 1)], rejected)).toBeUndefined();
  });

  // Each exchange takes 2 ms, and so does the gap between two attempts.
  test.each([
    ["was still retrying", 2, 0, undefined],
    ["may have doubled its delay", 2, 1, undefined],
    ["gave up after a few tries", 3, 2, "cas not retried"],
    ["tried once, just after a successful update", 1, 0, "cas not retried"],
  ])("is a rejected cas only if the node has stopped: one that %s", (_, tries, reads, title) => {
    const cas = { type: "cas", key: "k", from: 0, to: 2 };
    const accesses = [
      write("n1", 1),
      ...Array.from({ length: tries }, () => exchange("n1", cas, { type: "error", code: 22 })),
      ...Array.from({ length: reads }, () => read("n0", 1)),
    ];
    expect(explainTotal([1, 2], 1, accesses)?.title).toBe(title);
  });

  test.each([[1], [{ total: 1 }], [{ total: 1, version: 5 }]])(
    "is a stale read of %j only if it was made during the final read and explains the error",
    (stored) => {
      expect(explainTotal([1], 0, [write("n1", stored)], read("n0"))?.title).toBe("stale read");
      expect(explainTotal([1], 0, [write("n1", stored), read("n0")])).toBeUndefined();
      expect(explainTotal([1, 2], 0, [write("n1", stored)], read("n0"))).toBeUndefined();
    },
  );

  test("comes with the advice to wait for write_ok if it is a stale read", () => {
    expect(explainTotal([1], 0, [write("n1", 1)], read("n0"))?.text).toEndWith(
      "write a unique value and wait for write_ok.",
    );
  });
});

test.each([
  [
    "two nodes claim the same offset",
    true,
    [read("n0"), read("n1"), write("n0", 1), write("n1", 1)],
  ],
  ["a write drops a log entry", true, [read("n0"), read("n1"), write("n0", [1]), write("n1", [2])]],
  [
    "a write keeps every log entry",
    false,
    [read("n0"), read("n1"), write("n0", [1]), write("n1", [1, 2])],
  ],
  ["a key is initialised twice", false, [read("n0"), read("n1"), write("n0", []), write("n1", [])]],
  [
    "a node overwrites only its own write",
    false,
    [read("n0"), read("n0"), write("n0", 1), write("n0", 2)],
  ],
  [
    "a node's overlapping writes drop a log entry",
    true,
    [read("n0"), read("n0"), overlap(write("n0", [1]), write("n0", [2]))],
  ],
  [
    "a node replaces a list that it knows it has written",
    false,
    [read("n0"), read("n0"), write("n0", [1]), write("n0", [2])],
  ],
  [
    "two nodes read a pointer and then both replace it",
    true,
    [read("n0"), read("n1"), write("n1", "a"), write("n0", "b")],
  ],
  [
    "the overwritten value is neither an offset nor a log",
    false,
    [read("n0"), write("n1", "a"), write("n0", "b")],
  ],
])("when %s, a kafka failure is reported as a lost update: %p", (_, isLostUpdate, accesses) => {
  const explain = (...during: readonly Sent[]): string | undefined => {
    const run = link("kafka", [
      ...accesses.flat(),
      ["c1", "n2", { type: "poll", msg_id: 1 }],
      ...during,
    ]);
    const poll = call("poll", 0);
    const sent = run.exchanges.filter(({ request }) => request.src === "c1");
    const requests = new Map(sent.map((request) => [poll, request]));
    return serviceCause({ ...run, requests, atFault: [poll] })?.title;
  };
  expect(explain(...read("n2"))).toBe(isLostUpdate ? "lost update" : undefined);
  // The write is harmless as far as this failure shows, if the failing poll never read its key.
  expect(explain()).toBeUndefined();
});
