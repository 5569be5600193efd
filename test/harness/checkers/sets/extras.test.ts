import { type CheckOptions, type Verdict } from "../../../../src/harness/verdict/verdict.ts";
import { describe, expect, test } from "bun:test";
import { resultField, checkBroadcast, reasonTexts } from "../../verdict/histories.ts";
import { summarizeVerdict } from "../../../../src/harness/verdict/summary.ts";

/**
 * A history in which both nodes return the value 1, and then `victims` are killed. Each node's next
 * read omits the value.
 */
function afterKill(victims: string): string {
  return `
    0 does broadcast 1
    0 does read [1]
    1 does read [1]
    n info kill ${victims}
    n info kill nil
    0 does read []
    0 does read [1]
    1 does read []`;
}

/**
 * Checks a history in which the nodes in `names` are killed. The last read lacks the value 1, which
 * was broadcast to n1, and the value 2, which was broadcast to n2.
 */
function checkWithKills(names: string, isDurable = false): Verdict {
  return checkBroadcast(
    `
        0 does broadcast 1
        1 does broadcast 2
        1 does broadcast 3
        n info kill :some
        n info kill {${names}}
        0 does read [3]`,
    { nodes: ["n1", "n2"], isDurable },
  );
}

describe("checks that Maelstrom lacks", () => {
  test("a value is a phantom if a read returns it before it has been broadcast", () => {
    const verdict = checkBroadcast(`
      0 does read [1 7]
      0 does broadcast 1
      0 does read [1 7]`);
    expect(resultField(verdict, "eddy", "phantoms")).toBe("(1 7)");
    expect(reasonTexts(verdict.workloadVerdict)).toEqual([
      "1 value read but never broadcast: 7",
      "1 value read before being broadcast: 1",
    ]);
    expect(verdict.validity).toBe(false);
    expect(resultField(verdict, "workload", "valid?")).toBe("true");
  });

  test("all phantoms and duplicates are counted, but only 1,000 are listed", () => {
    const phantoms = Array.from({ length: 1200 }, (_, value) => value).join(" ");
    const verdict = checkBroadcast(`
      0 does broadcast 1
      0 does read [${phantoms} ${phantoms}]`);
    expect(resultField(verdict, "eddy", "phantom-count")).toBe("1199");
    expect(resultField(verdict, "eddy", "phantoms")).toEndWith(" 999 1000)");
    expect(resultField(verdict, "eddy", "duplicate-count")).toBe("1200");
    expect(resultField(verdict, "eddy", "duplicates")).toEndWith(" 999 2}");
  });

  test("a value that occurs twice in one read is a duplicate", () => {
    const verdict = checkBroadcast(`
      0 does broadcast 1
      0 does read [1 1]
      0 does read [1 1 1]
      0 does read [1 1]
      0 does read [1]`);
    expect(resultField(verdict, "eddy", "duplicates")).toBe("{1 3}");
    expect(resultField(verdict, "workload", "duplicated")).toBe("{}");
    expect([verdict.validity, verdict.values?.validity]).toEqual([false, true]);
  });

  const nodes = ["n0", "n1"];
  const vanishing = `
    0 does broadcast 1
    0 does read [1]
    2 does read []
    1 does read [1]`;

  test("a value has vanished if a node returns it and later omits it, even in a reply to another client", () => {
    const verdict = checkBroadcast(vanishing, { nodes, concurrency: 4 });
    expect(resultField(verdict, "eddy", "vanished")).toBe(
      '({:element 1, :node "n0", :shown-at 3, :missing-at 5})',
    );
    expect([verdict.validity, verdict.values?.validity]).toEqual([false, true]);
  });

  test("without node names, each worker (client thread) counts as a separate node", () => {
    expect(resultField(checkBroadcast(vanishing, { concurrency: 4 }), "eddy", "vanished")).toBe(
      "()",
    );
    expect(resultField(checkBroadcast(vanishing, { concurrency: 2 }), "eddy", "vanished")).toBe(
      "({:element 1, :worker 0, :shown-at 3, :missing-at 5})",
    );
  });

  test("a value has not vanished if the read that omits it overlaps the read that returns it", () => {
    const lines = `
      0 does broadcast 1
      2 invoke read nil
      0 does read [1]
      2 ok read []`;
    expect(
      resultField(checkBroadcast(lines, { nodes, concurrency: 4 }), "eddy", "vanished-count"),
    ).toBe("0");
  });

  test.each([
    ['{"n0" :killed}', '({:element 1, :node "n1", :shown-at 5, :missing-at 13})'],
    ['["n1"]', '({:element 1, :node "n0", :shown-at 3, :missing-at 9})'],
    ['#{"n0" "n1"}', "()"],
    [":one", "()"],
  ])("a value does not count as vanished on a node that was killed: %s", (victims, vanished) => {
    expect(resultField(checkBroadcast(afterKill(victims), { nodes }), "eddy", "vanished")).toBe(
      vanished,
    );
  });

  test("a durable node must keep its values across a kill", () => {
    const verdict = checkBroadcast(afterKill('["n0" "n1"]'), { nodes, isDurable: true });
    expect(resultField(verdict, "eddy", "vanished")).toBe(
      '({:element 1, :node "n0", :shown-at 3, :missing-at 9} {:element 1, :node "n1", :shown-at 5, :missing-at 13})',
    );
    expect(verdict.validity).toBe(false);
  });

  test("a value has vanished if a restarted node returns it and later omits it", () => {
    const lines = `${afterKill('["n0" "n1"]')}
    0 does read []`;
    expect(resultField(checkBroadcast(lines, { nodes }), "eddy", "vanished")).toBe(
      '({:element 1, :node "n0", :shown-at 11, :missing-at 15})',
    );
  });

  test("a read concurrent with a kill is not evidence that the node held a value", () => {
    const lines = `
      0 does broadcast 1
      0 invoke read nil
      n info kill ["n0"]
      n info kill {"n0" :killed}
      0 ok read [1]
      0 does read []
      0 does read [1]
      1 does read [1]`;
    expect(resultField(checkBroadcast(lines, { nodes }), "eddy", "vanished")).toBe("()");
  });

  test("losing a value when its node is killed fails the run only if nodes must be durable", () => {
    const verdict = checkWithKills('"n1" :killed');
    expect(resultField(verdict, "workload", "lost")).toBe("(2)");
    expect(resultField(verdict, "eddy", "lost-with-node")).toBe("(1)");
    const both = '"n1" :killed, "n2" :killed';
    const inMemory = checkWithKills(both);
    expect(inMemory.validity).toBe(true);
    expect(resultField(inMemory, "workload", "lost-latencies")).toBe("nil");
    const durable = checkWithKills(both, true);
    expect(durable.validity).toBe(false);
    expect(resultField(durable, "workload", "lost")).toBe("(1 2)");
    expect(resultField(durable, "eddy", "lost-with-node")).toBe("(1 2)");
  });
});

/** A history that ends with two concurrent final reads, which return `first` and `second`. */
function endingWith(first: string, second: string): string {
  return `
    0 does broadcast 7
    0 invoke read nil | :final? true
    1 invoke read nil | :final? true
    0 ok read ${first} | :final? true
    1 ok read ${second} | :final? true`;
}

const NODES = { nodes: ["n1", "n2"], concurrency: 2 };

/** Broadcasts 7 and 8, makes one final read per node, and returns the summary's caveats. */
function caveatsFor(
  reads: readonly string[],
  options: Partial<CheckOptions> = {},
): readonly string[] {
  const verdict = checkBroadcast(
    ["0 does broadcast 7", "0 does broadcast 8"]
      .concat(reads.map((_, node) => `${node} invoke read nil | :final? true`))
      .concat(reads.map((read, node) => `${node} ok read ${read} | :final? true`))
      .join("\n"),
    { nodes: reads.map((_, node) => `n${node}`), concurrency: reads.length, ...options },
  );
  return summarizeVerdict(verdict).caveats;
}

const NO_MESSAGES = { sent: 0, received: 0, messages: 0 };

test("a number that is returned as a string gets one report, instead of being both lost and a phantom", () => {
  const verdict = checkBroadcast(`
    0 does broadcast 7
    0 does broadcast 8
    0 invoke read nil | :final? true
    0 ok read ["7" "8"] | :final? true`);
  expect(reasonTexts(summarizeVerdict(verdict))).toEqual([
    'reads returned the string "7", but the client sent the number 7 (and likewise for 1 more value)',
  ]);
});

describe("a value missing from a final read", () => {
  test("is reported even if Maelstrom counts it as stable", () => {
    const verdict = checkBroadcast(endingWith("[]", "[7]"), NODES);
    expect(verdict.validity).toBe(true);
    expect(resultField(verdict, "eddy", "missing-at-end")).toBe('{"n1" 1}');
    const { headline, reasons, caveats } = summarizeVerdict(verdict);
    expect(headline).toBe("Valid by Maelstrom's rules: n1 ended without value 7.");
    expect(reasons).toEqual([]);
    expect(caveats).toEqual([
      "missing from the final reads: 7 on n1. Maelstrom counts a value as lost only if a read that lacks it began after every read that returned it",
    ]);
  });

  test("is reported with the node that lacks it, even if Maelstrom already counts it as lost", () => {
    const verdict = checkBroadcast(endingWith("[7]", "[]"), NODES);
    expect(verdict.validity).toBe(false);
    expect(summarizeVerdict(verdict).caveats).toEqual(["missing from the final reads: 7 on n2"]);
  });

  test("is reported once for each group of nodes that lack the same values", () => {
    expect(caveatsFor(["[]", "[7]", "[7]"])).toEqual([
      "missing from the final reads: 7–8 on n0; 8 on n1, n2",
    ]);
    expect(caveatsFor(Array(6).fill("[7]"))).toEqual([
      "missing from the final reads: 8 on 6 nodes",
    ]);
  });

  test("is blamed on a lack of communication if the nodes sent each other no messages", () => {
    const net = { all: NO_MESSAGES, clients: NO_MESSAGES, servers: NO_MESSAGES };
    expect(caveatsFor(["[]", "[7 8]"], { net })).toEqual(["the nodes sent each other no messages"]);
  });

  test("is not reported if the history does not mark its final reads", () => {
    const verdict = checkBroadcast(endingWith("[]", "[7]").replaceAll("| :final? true", ""), NODES);
    expect(resultField(verdict, "eddy", "missing-at-end")).toBe("nil");
  });
});

test("a read concurrent with a kill is not evidence that a value vanished", () => {
  const verdict = checkBroadcast(
    `
      0 does broadcast 1
      0 does read [1]
      0 invoke read nil
      n info kill ["n1"]
      n info kill {"n1" :killed}
      0 ok read []`,
    { nodes: ["n1"], isDurable: false },
  );
  expect(resultField(verdict, "eddy", "vanished")).toBe("()");
});
