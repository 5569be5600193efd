import { describe, expect, test } from "bun:test";
import { makeJournal, type EventJournal } from "../../../src/harness/store/journal.ts";
import { type Packet } from "../../../src/harness/run/network.ts";

function packet(body: string, names: Partial<Packet> = {}): Packet {
  const content: Record<string, unknown> = JSON.parse(body);
  return { id: 7, src: "n1", dest: "n2", body, content, ...names };
}

/**
 * Calls `record` with a new journal. Returns the parsed lines of journal.jsonl, followed by those
 * of logs.jsonl.
 */
function written(
  record: (journal: EventJournal) => void,
  maxEvents?: number,
  longBodyBudget?: number,
): unknown[] {
  const events: string[] = [];
  const logs: string[] = [];
  const journal = makeJournal(
    { add: (line) => events.push(line), flush() {} },
    { add: (line) => logs.push(line), flush() {} },
    maxEvents,
    longBodyBudget,
  );
  record(journal);
  journal.close();
  return [...events, ...logs].map((line): unknown => JSON.parse(line));
}

describe("the journal", () => {
  test("includes the body only in the send event", () => {
    const message = packet('{"type":"broadcast","message":1}');
    const lines = written((journal) => {
      journal.network("send", message, 12.34567);
      journal.network("recv", message, 22.5);
      journal.network("drop", message, 23);
    });
    const common = { id: 7, src: "n1", dest: "n2", type: "broadcast" };
    expect(lines).toEqual([
      { time: 12.346, event: "send", ...common, body: { type: "broadcast", message: 1 } },
      { time: 22.5, event: "recv", ...common },
      { time: 23, event: "drop", ...common },
    ]);
  });

  test.each([
    ["{}", null],
    ['{"type":null}', null],
    ['{"type":5}', 5],
    ['{"type":["a",{"b":1}]}', ["a", { b: 1 }]],
    ['{"type":"\\"\\u0000\\ud800"}', '"\u0000\ud800'],
    ['{"type":"x","more":"\u2028"}', "x"],
  ])("writes valid JSON for the body %s", (body, type) => {
    const lines = written((journal) => {
      journal.network("send", packet(body), 0);
      journal.network("recv", packet(body), 0);
    });
    expect(lines).toMatchObject([{ event: "send", type, body: JSON.parse(body) }, { type }]);
  });

  test("writes log lines and violations to logs.jsonl, and omits the log excerpt from a violation", () => {
    const violation = { kind: "bad-line", node: "n1", timeMs: 1.23456 } as const;
    const message = "It is not a message:\n    hello\nThe end of its log:\n  bye";
    const lines = written((journal) => {
      journal.log("n1", "\u001b[1mup", 1);
      journal.end({ violations: [{ ...violation, message }] });
      journal.network("recv", packet("{}"), 2);
    });
    expect(lines.slice(1)).toEqual([
      { time: 1, event: "log", node: "n1", text: "\u001b[1mup" },
      { time: 1.235, event: "wrong", node: "n1", text: "It is not a message: hello" },
    ]);
  });

  test("escapes node names", () => {
    const names = { src: 'a"\\\n', dest: "\u0001" };
    expect(written((journal) => journal.network("send", packet("{}", names), 0))).toMatchObject([
      names,
    ]);
  });
});

describe("the journal's size limits", () => {
  const bodies = [981, 982].map((length) => `{"type":"t","m":"${"x".repeat(length)}"}`);

  test.each([["c1", "n1"] as const, ["n1", "c1"] as const])(
    "a message from %s to %s is recorded without its body if the body exceeds 1000 characters",
    (src, dest) => {
      const lines = written((journal) => {
        for (const body of bodies) journal.network("send", packet(body, { src, dest }), 0);
      });
      expect(bodies.map(({ length }) => length)).toEqual([1000, 1001]);
      expect(lines[0]).toHaveProperty("body");
      expect(lines[1]).not.toHaveProperty("body");
    },
  );

  test("long bodies sent between servers are kept until their total size exceeds a budget", () => {
    const [, long = ""] = bodies;
    const lines = written(
      (journal) => {
        for (let time = 0; time < 3; time++) journal.network("send", packet(long), time);
      },
      undefined,
      2 * long.length,
    );
    expect(lines[1]).toHaveProperty("body");
    expect(lines[2]).not.toHaveProperty("body");
  });

  test("once log lines exceed their size budget, a single logs-truncated event replaces the rest", () => {
    const lines = written((journal) => {
      journal.log("n1", "kept", 1);
      journal.log("n1", "x".repeat(16_000_000), 2);
      journal.log("n2", "omitted", 3);
    });
    expect(lines).toEqual([
      { time: 1, event: "log", node: "n1", text: "kept" },
      { time: 2, event: "logs-truncated" },
    ]);
  });

  test("events beyond the limit are counted but not written", () => {
    const lines = written((journal) => {
      for (let time = 0; time < 5; time++) journal.network("send", packet("{}"), time);
    }, 3);
    expect(lines.slice(0, 3)).toMatchObject([{ time: 0 }, { time: 1 }, { time: 2 }]);
    expect(lines.slice(3)).toEqual([{ event: "truncated", missing: 2 }]);
  });
});
