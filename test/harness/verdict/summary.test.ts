import { describe, expect, test } from "bun:test";
import { formatSummary } from "../../../src/cli/text.ts";
import { type MetricId } from "../../../src/harness/verdict/summary-rows.ts";
import { EdnMap, Keyword, type Edn } from "../../../src/harness/history/edn.ts";
import { type Operation } from "../../../src/harness/history/history.ts";
import { formatRanges } from "../../../src/harness/history/text.ts";
import { type MessageCounts, type NetCounts } from "../../../src/harness/run/network.ts";
import { summarizeVerdict } from "../../../src/harness/verdict/summary.ts";
import {
  checkHistory,
  type CheckOptions,
  type Verdict,
} from "../../../src/harness/verdict/verdict.ts";
import { parseShorthand, checkBroadcast, reasonTexts } from "./histories.ts";

/** Builds a history with a single client. Consecutive entries are 50 ms apart. */
class HistoryBuilder {
  readonly #operations: Operation[] = [];

  broadcast(value: number): this {
    return this.#append("invoke", "broadcast", value).#append("ok", "broadcast", value);
  }

  read(...values: number[]): this {
    return this.#append("invoke", "read", null).#append("ok", "read", values);
  }

  /** Adds a failed operation. `code` and `text` are the fields of the node's error reply. */
  fail(f: string, code?: string, text: Edn = null): this {
    const error = code === undefined ? undefined : [Keyword.of(code), text];
    return this.#append("invoke", f, null).#append("fail", f, null, 0, error);
  }

  timeOut(f: string): this {
    return this.#append("invoke", f, null).#append("info", f, null, 0, Keyword.of("net-timeout"));
  }

  nemesis(f: string, value: Edn): this {
    return this.#append("info", f, value, "nemesis");
  }

  kill(...nodes: string[]): this {
    const results = new EdnMap(nodes.map((node) => [node, Keyword.of("killed")]));
    return this.nemesis("kill", nodes).nemesis("kill", results);
  }

  partitionAndHeal(): this {
    this.nemesis("start-partition", null);
    return this.nemesis("stop-partition", Keyword.of("network-healed"));
  }

  /** Checks the history as a broadcast run with 20 server messages. */
  check(options: Partial<CheckOptions> = {}): Verdict {
    return checkHistory(this.#operations, {
      workload: "broadcast",
      net: netCounts(20),
      ...options,
    });
  }

  #append(
    type: Operation["type"],
    f: string,
    value: Edn,
    process: number | string = 0,
    error?: Edn,
  ): this {
    const index = this.#operations.length;
    const operation = { index, timeNs: index * 50e6, type, process, f, value };
    this.#operations.push(error === undefined ? operation : { ...operation, error });
    return this;
  }
}

function history(): HistoryBuilder {
  return new HistoryBuilder();
}

function messageCounts(messages: number): MessageCounts {
  return { sent: messages, received: messages, messages };
}

function netCounts(serverMessages: number): NetCounts {
  return {
    all: messageCounts(serverMessages + 10),
    clients: messageCounts(10),
    servers: messageCounts(serverMessages),
  };
}

function headline(verdict: Verdict): string {
  return summarizeVerdict(verdict).headline;
}

/** The headline, followed by the reasons and the caveats. */
function findings(verdict: Verdict): string[] {
  const summary = summarizeVerdict(verdict);
  return [summary.headline, ...reasonTexts(summary), ...summary.caveats];
}

function row(verdict: Verdict, id: MetricId): string | undefined {
  return summarizeVerdict(verdict).metrics[id];
}

const ONE_VALUE_VALID = "Valid: no values lost (1 broadcast).";
const ONE_NODE = { nodes: ["n0"], concurrency: 1 };

const KAFKA_HISTORY = `
  0 invoke send [[:send "k" 1]]
  0 ok send [[:send "k" [0 1]]]
  1 invoke poll [[:poll]]
  1 ok poll [[:poll {"k" [[0 1]]}]]
  2 invoke crash nil
  2 info crash nil`;

describe("terminal output", () => {
  test("aligns the rows below the headline", () => {
    const pace = { askedRate: 100, reachedRate: 101.2, busyFraction: 0, lateFraction: 0 };
    const verdict = history().broadcast(0).read().broadcast(1).read(0, 1).check({ pace });
    expect(formatSummary(summarizeVerdict(verdict)).split("\n")).toEqual([
      "Valid: no values lost (2 broadcast).",
      "",
      "  operations       4 ok, 0 failed, 0 indeterminate (101/s, target 100/s)",
      "  server messages  5 per operation, 10 per broadcast",
      "  stable latency   p50 50 ms, p95 50 ms, p99 50 ms, max 50 ms",
    ]);
  });

  test("lists the reasons as bullets and wraps at 80 columns", () => {
    const builder = history();
    for (let value = 0; value < 6; value++) builder.broadcast(value);
    const lines = formatSummary(summarizeVerdict(builder.read(0).read(0, 4).check())).split("\n");
    expect(lines.slice(0, 4)).toEqual([
      "Invalid:",
      "  - 4 of 6 values lost (acknowledged or read, but missing from the last read):",
      "    1–3, 5",
      "",
    ]);
  });

  test.each([
    ["success", history().broadcast(0).read(0)],
    ["failure", history().broadcast(0).read()],
    ["warning", history()],
  ])("colours the headline by validity: %s", (tone, builder) => {
    const verdict = builder.check();
    const text = formatSummary(
      summarizeVerdict(verdict),
      (name, line) => `<${name}>${line}</${name}>`,
    );
    expect(text).toStartWith(`<${tone}>${headline(verdict)}</${tone}>\n`);
  });
});

describe("headline", () => {
  test.each([
    [
      "a read returned the same value more than once",
      history().broadcast(0).read(0, 0),
      "1 value duplicated within a single read: 0",
    ],
    [
      "clients read values that had not been broadcast",
      history().broadcast(0).read(0, 7),
      "1 value read but never broadcast: 7",
    ],
    [
      "a value vanished from a node that had already returned it",
      history().broadcast(0).read(0).read().read(0),
      "worker 0 returned value 0 to a read at 0.100 s, but not to a later read at 0.200 s",
    ],
  ])("explains why eddy is stricter than Maelstrom: %s", (explanation, builder, reason) => {
    expect(findings(builder.check())).toEqual([
      `Invalid: Maelstrom would report valid, but ${explanation}.`,
      reason,
    ]);
  });

  test("mentions Maelstrom's verdict only if it differs from eddy's", () => {
    const unavailable = history().broadcast(0).read(0, 0).fail("broadcast");
    expect(headline(unavailable.check({ availability: 1 }))).toBe("Invalid:");
    const lostWithNode = history().broadcast(1).kill("n1").broadcast(0).read(0, 0);
    expect(headline(lostWithNode.check({ nodes: ["n1"], isDurable: false }))).toBe("Invalid:");
    expect(headline(history().read(7).check())).toStartWith(
      "Invalid: Maelstrom would report unknown, but clients read values that",
    );
  });

  test("notes when Maelstrom's checker would crash, whether the run is valid or not", () => {
    const crash =
      'its checker crashes because it cannot compare IDs 1 and "a". ' +
      "Use only numbers or only strings as IDs.";
    const [valid, invalid] = ["2", "1"].map((lastId) => {
      const lines = [1, '"a"', lastId].map((id) => `0 does generate ${id}`);
      return findings(checkHistory(parseShorthand(lines.join("\n")), { workload: "unique-ids" }));
    });
    const remark = `Maelstrom would report unknown: ${crash}`;
    expect(valid).toEqual([`Valid: no duplicates among 3 IDs. ${remark}`]);
    expect([invalid?.[0], invalid?.at(-1)]).toEqual(["Invalid:", remark]);
  });

  test("says first that every Kafka poll was empty, and last that Maelstrom would crash", () => {
    const operations = parseShorthand(`
      0 invoke send [[:send "k" 1]]
      0 ok send [[:send "k" [0 1]]]
      0 invoke send [[:send "k" 2]]
      0 ok send [[:send "k" [1 2]]]
      0 invoke poll [[:poll]]
      0 ok poll [[:poll {"k" []}]]`);
    expect(findings(checkHistory(operations, { workload: "kafka", nodes: ["n0"] }))).toEqual([
      "Invalid: no completed poll returned any message (2 acknowledged).",
      expect.stringContaining(
        'every message, starting with message 1 of key "k", sent by process 0',
      ),
      expect.stringMatching(/^Maelstrom would report unknown: its checker crashes/u),
    ]);
  });

  test("explains why a run had nothing to check", () => {
    const noOperations = "no operations ran, so there was nothing to check.";
    expect(headline(history().check())).toBe(`Unknown: ${noOperations}`);
    expect(headline(history().check({ workload: "echo" }))).toBe(`Valid: ${noOperations}`);
    expect(headline(history().read().check())).toStartWith("Unknown: no value became stable");
  });

  test("counts a value as never read only if no read returned it", () => {
    const broadcasts = "3 does broadcast 1\n 0 invoke broadcast 7\n 0 info broadcast 7";
    const withFirstRead = (values: string): string => {
      const reads = `1 invoke read nil\n 2 invoke read nil\n 1 ok read [${values}]\n 2 ok read [1]`;
      return headline(checkBroadcast(`${broadcasts}\n${reads}`));
    };
    expect(withFirstRead("1")).toBe("Valid: no values lost (2 broadcast, 1 never read).");
    expect(withFirstRead("1 7")).toBe("Valid: no values lost (2 broadcast).");
  });

  test("does not repeat the reason for an unknown verdict as a caveat", () => {
    const verdict = history().broadcast(0).check();
    const workloadVerdict: Verdict["workloadVerdict"] = {
      ...verdict.workloadVerdict,
      validity: "unknown",
      unknownText: "gave up",
      caveats: ["gave up"],
    };
    expect(findings({ ...verdict, validity: "unknown", workloadVerdict })).toEqual([
      "Unknown: gave up.",
    ]);
  });
});

/**
 * Returns the caveats of a run in which n0 is killed and then gets one more request. `completion`
 * is the result of that request, in the history shorthand.
 */
function caveatsAfterKill(completion: string): readonly string[] {
  const operations = parseShorthand(`
    0 does generate 1
    n info kill ["n0"]
    n info kill {"n0" :killed}
    1 does generate 2
    0 invoke generate nil
    0 ${completion}`);
  const options = { workload: "unique-ids", nodes: ["n0", "n1"], concurrency: 2 } as const;
  return summarizeVerdict(checkHistory(operations, options)).caveats;
}

describe("reasons and caveats", () => {
  const NO_SERVER_MESSAGES = "the nodes sent each other no messages";

  test("lists the workload's findings before missed targets", () => {
    const builder = history().broadcast(0).read(0, 0, 7).read().fail("broadcast").read(0);
    expect(findings(builder.check({ availability: 1 }))).toEqual([
      "Invalid:",
      "1 value read but never broadcast: 7",
      "1 value duplicated within a single read: 0",
      "worker 0 returned value 0 to a read at 0.100 s, but not to a later read at 0.200 s (the first of 2 such cases)",
      "only 80.0% of operations succeeded, below the --availability target. First unsuccessful operation: broadcast, sent to worker 0 at 0.300 s, which failed",
    ]);
  });

  test("reports a Kafka message that was never polled", () => {
    const lines = KAFKA_HISTORY.replace('{"k" [[0 1]]}', "{}");
    const verdict = checkHistory(parseShorthand(lines), { workload: "kafka", nodes: ["n0", "n1"] });
    expect(findings(verdict)).toEqual([
      "Invalid: no completed poll returned any message (1 acknowledged).",
      'Acknowledged but never polled: message 1 of key "k".',
    ]);
  });

  test.each([
    { type: "ok", value: "two", received: '"two"' },
    { type: "fail", value: "one", received: "an error" },
  ] as const)("reports the first wrong echo reply: $received", ({ received, ...completion }) => {
    const operations: Operation[] = [
      { index: 0, timeNs: 0, type: "invoke", process: 0, f: "echo", value: "one" },
      { index: 1, timeNs: 1, process: 0, f: "echo", ...completion },
    ];
    expect(findings(checkHistory(operations, { workload: "echo" }))).toContain(
      `1 request not echoed correctly. First mismatch: sent "one", received ${received}`,
    );
  });

  test("escapes terminal control characters in values", () => {
    const verdict = checkBroadcast('0 does broadcast 0\n0 does read [0 "\u001b[2J"]');
    expect(findings(verdict)[1]).toBe('1 value read but never broadcast: "\\u001b[2J"');
  });

  test.each([
    [10_000, 1, "99.9%"],
    [3, 1, "66.6%"],
    [10, 0.95, "90.0%"],
    [2, 1, "50.0%"],
    [1000, "total", "99.9%"],
  ] as const)(
    "rounds availability down if 1 of %d requests fails",
    (count, availability, percent) => {
      const builder = history().fail("read");
      for (let value = 1; value < count; value++) builder.broadcast(value);
      expect(findings(builder.check({ availability }))).toContainEqual(
        expect.stringContaining(
          `only ${percent} of operations succeeded, below the --availability target`,
        ),
      );
    },
  );

  test.each([
    [":net-timeout", "timed out"],
    ['[:crash "no quorum"]', 'failed: crash "no quorum"'],
  ])("names the first unsuccessful request if availability is too low: %s", (error, result) => {
    const lines = `
      0 does broadcast 0
      1 invoke broadcast 1
      0 invoke broadcast 2
      0 fail broadcast 2 |:error [:abort nil]
      1 info broadcast 1 |:error ${error}
      0 does read [0]`;
    const options = { availability: "total", nodes: ["n0", "n1"], concurrency: 2 } as const;
    const [reason] = summarizeVerdict(checkBroadcast(lines, options)).reasons;
    expect(reason?.text).toEndWith(`: broadcast 1, sent to n1 at 0.002 s, which ${result}`);
    expect(reason?.calls?.map(({ invocation }) => invocation.index)).toEqual([2]);
  });

  test("quotes a logged exception as the first reason of an invalid run, or as a caveat of a valid one", () => {
    const exceptions = [{ reason: "KeyError: 7", nodes: ["n0", "n1"], timeMs: 5 }];
    const text = "n0 and n1 logged an exception (run/logs/n0.log): KeyError: 7";
    const summarize = (builder: HistoryBuilder): unknown =>
      summarizeVerdict(builder.check({ exceptions }), undefined, "run/logs");
    const invalid = summarize(history().broadcast(0).read());
    const valid = summarize(history().broadcast(0).read(0));
    expect(invalid).toMatchObject({ reasons: [{ text }, {}], caveats: [] });
    expect(valid).toMatchObject({ reasons: [], caveats: [text] });
  });

  test("quotes an error without a stack trace as a caveat, even in an invalid run", () => {
    const exceptions = [
      { reason: "KeyError: 7", nodes: ["n0"], timeMs: 5 },
      { reason: "bad", nodes: ["n1"], timeMs: 1, isUntraced: true },
    ];
    const verdict = history().broadcast(0).read().check({ exceptions });
    expect(summarizeVerdict(verdict)).toMatchObject({
      reasons: [{ text: "n0 logged an exception (node-logs/n0.log): KeyError: 7" }, {}],
      caveats: ["n1 logged an error (node-logs/n1.log): bad"],
    });
  });

  test("names a type of operation that never succeeded", () => {
    const verdict = history().broadcast(0).fail("read").check();
    expect(findings(verdict).slice(0, 2)).toEqual(["Invalid:", "no read succeeded"]);
  });

  test("if a type of operation never succeeded, lists its errors among the reasons and not in the errors row", () => {
    const builder = history();
    for (let i = 0; i < 20; i++) builder.fail("broadcast", "txn-conflict", "CAS failed");
    const verdict = builder.fail("broadcast", "crash").timeOut("broadcast").read().check();
    expect(findings(verdict)).toEqual([
      "Invalid:",
      'no broadcast succeeded: 20 × txn-conflict "CAS failed" (worker 0); 1 × crash (worker 0); 1 × timeout (worker 0)',
    ]);
    expect(row(verdict, "errors")).toBeUndefined();
  });

  test("gives the lack of server messages as the first reason, unless there is only one node", () => {
    const operations = parseShorthand(`
      0 does add 1
      1 invoke read nil |:final? true
      1 ok read 0 |:final? true`);
    const reasons = (nodes: readonly string[]): readonly string[] =>
      reasonTexts(
        summarizeVerdict(
          checkHistory(operations, { workload: "g-counter", net: netCounts(0), nodes }),
        ),
      );
    expect(reasons(["n0", "n1"])[0]).toBe(NO_SERVER_MESSAGES);
    expect(reasons(["n0"])).not.toContain(NO_SERVER_MESSAGES);
  });

  test("warns about the lack of server messages in a valid run", () => {
    const verdict = checkHistory(parseShorthand("0 does txn [[:w 1 1]]\n 0 does txn [[:r 1 1]]"), {
      workload: "txn-rw-register",
      net: netCounts(0),
      nodes: ["n0", "n1"],
    });
    expect(verdict.validity).toBe(true);
    expect(summarizeVerdict(verdict).caveats).toEqual([NO_SERVER_MESSAGES]);
  });

  test("warns if no operation succeeded on a node after the node was killed", () => {
    expect(caveatsAfterKill("info generate nil")).toEqual([
      "no operation succeeded on n0 after a kill, so this run did not test recovery there",
    ]);
    expect(caveatsAfterKill("ok generate 3")).toEqual([]);
  });

  test("warns about nodes on which no final read completed", () => {
    const lines = `
      0 does broadcast 0
      0 invoke read nil |:final? true
      1 invoke read nil |:final? true
      0 ok read [0] |:final? true
      1 info read nil |:final? true`;
    expect(findings(checkBroadcast(lines, { nodes: ["n0", "n1", "n2"], concurrency: 2 }))).toEqual([
      ONE_VALUE_VALID,
      "no final read completed on n1, n2, so the final state there is unknown",
    ]);
  });

  test("warns if no fault took effect", () => {
    const verdict = history()
      .broadcast(0)
      .nemesis("stop-partition", Keyword.of("network-healed"))
      .read(0)
      .check({ faultCounts: { dropped: 0, doubled: 0 } });
    expect(findings(verdict)).toEqual([
      ONE_VALUE_VALID,
      "no fault took effect, so this run did not test fault tolerance",
    ]);
    expect(row(verdict, "faults")).toBe("none, 0 messages dropped");
  });

  test("does not warn about a partition that cut links but dropped no messages", () => {
    const verdict = history()
      .broadcast(0)
      .nemesis("start-partition", Keyword.of("one"))
      .nemesis("start-partition", [Keyword.of("isolated"), new EdnMap([["n1", ["n2"]]])])
      .read(0)
      .check({ faultCounts: { dropped: 0, doubled: 0 } });
    expect(findings(verdict)).toEqual([ONE_VALUE_VALID]);
  });
});

describe("the summary's rows", () => {
  test("leave out Kafka's poll lag, and count deliberate client crashes separately", () => {
    const verdict = checkHistory(parseShorthand(KAFKA_HISTORY), { workload: "kafka" });
    expect(headline(verdict)).toBe(
      "Valid: every acknowledged message was polled, in order (1 sent).",
    );
    expect(summarizeVerdict(verdict).rows).toEqual([
      ["operations", "2 ok, 0 failed, 0 indeterminate; 1 client crashed on purpose"],
      ["server messages", "not counted"],
      ["request latency", "p50 1 ms, p95 1 ms, p99 1 ms, max 1 ms"],
    ]);
  });

  test("omit metrics that were not measured", () => {
    expect(summarizeVerdict(history().broadcast(0).read(0).check({ net: undefined })).rows).toEqual(
      [
        ["operations", "2 ok, 0 failed, 0 indeterminate"],
        ["server messages", "not counted"],
        ["stable latency", "p50 0 ms, p95 0 ms, p99 0 ms, max 0 ms"],
      ],
    );
  });

  test("show the message total for a run without operations", () => {
    expect(summarizeVerdict(history().check({ workload: "echo" })).rows).toEqual([
      ["operations", "none"],
      ["server messages", "20 in total"],
    ]);
  });

  test("count failures and timeouts", () => {
    const verdict = history().broadcast(0).fail("read").timeOut("broadcast").check();
    expect(row(verdict, "operations")).toBe("1 ok, 1 failed, 1 indeterminate; 1 timed out");
    expect(row(verdict, "serverMessages")).toBe("6.67 per operation, 10 per broadcast");
  });

  test.each([
    [4.856, "4.86"],
    [48.26, "48.3"],
    [1012.4, "1012"],
  ])("show a rate of %p as %s/s", (reachedRate, text) => {
    const pace = { askedRate: 50, reachedRate, busyFraction: 0, lateFraction: 0 };
    const verdict = history().broadcast(0).read(0).check({ pace });
    expect(row(verdict, "operations")).toEndWith(`(${text}/s, target 50/s)`);
  });

  test("list the most frequent errors, excluding timeouts", () => {
    const builder = history().broadcast(0).fail("read", "crash", "boom").read(0);
    for (const text of ["a", "a", "b", "b", "c", "d", "\u001b"]) {
      builder.fail("broadcast", "abort", text);
    }
    expect(row(builder.timeOut("read").check({ nodes: ["n1"] }), "errors")).toBe(
      '2 × broadcast: abort "a" (n1); 2 × broadcast: abort "b" (n1); 1 × read: crash "boom" (n1); 3 other errors',
    );
  });

  test("summarise the faults, and name the affected nodes unless a fault affected the whole cluster", () => {
    const nodes = ["n0", "n1", "n2", "n3", "n4", "n5"];
    const builder = history()
      .broadcast(0)
      .nemesis("start-cut", "cut n1 from rest")
      .nemesis("start-cut", [Keyword.of("isolated"), new EdnMap([["n1", ["n2", "n3"]]])])
      .kill(...nodes)
      .read(0);
    const faults = (options: Partial<CheckOptions>): string | undefined =>
      row(builder.check(options), "faults");
    expect(faults({})).toBe("1 partition (0.2 s, affecting n1), 1 kill (0.1 s, affecting 6 nodes)");
    expect(faults({ nodes, faultCounts: { dropped: 116, doubled: 0 } })).toBe(
      "1 partition (0.2 s, affecting n1), 1 kill (0.1 s), 116 messages dropped",
    );
    expect(faults({ faultCounts: { dropped: 0, doubled: 3 } })).toEndWith(
      ", 0 messages dropped, 3 duplicated",
    );
  });

  test("list values that were lost because only a killed node held them", () => {
    const builder = history().broadcast(1).kill("n1").broadcast(0).read(0);
    const verdict = builder.check({ nodes: ["n1"], isDurable: false });
    expect(headline(verdict)).toBe(
      "Valid: no values lost, except 1 seen only on killed nodes (2 broadcast).",
    );
    expect(row(verdict, "lostWithNode")).toBe(
      "1 value seen only on killed nodes (lost by Maelstrom's rules): 1",
    );
  });

  test("count the failed CAS requests to each service", () => {
    const casCounts = [{ service: "lin-kv", count: 200, failedCount: 75 }];
    const verdict = checkHistory(parseShorthand("0 does add 1"), {
      workload: "g-counter",
      casCounts,
    });
    expect(row(verdict, "cas")).toBe("200 requests to lin-kv, 75 failed");
  });

  test("quote an error as an example if the others in its group differ", () => {
    const rows = [3, 4].map((other) => {
      const refusals = [3, other].map(
        (value) => `0 invoke add 1\n0 fail add 1 |:error [:abort "not ${value}"]\n`,
      );
      return row(
        checkBroadcast(`0 does add 2\n${refusals.join("")}`, { workload: "g-set" }),
        "errors",
      );
    });
    expect(rows).toEqual([
      '2 × add: abort "not 3" (worker 0)',
      '2 × add: abort "not 3" or similar (worker 0)',
    ]);
  });

  test("count a g-set's messages per add", () => {
    const counts = { sent: 4, received: 4, messages: 4 };
    const net = { all: counts, clients: counts, servers: counts };
    const verdict = checkBroadcast("0 does add 1\n0 does read [1]", { workload: "g-set", net });
    expect(row(verdict, "serverMessages")).toBe("2 per operation, 4 per add");
  });
});

describe("the convergence time", () => {
  test("is bounded by the last stale read and the first up-to-date read", () => {
    const fresh = history().broadcast(0).partitionAndHeal().read(0);
    expect(row(fresh.check(ONE_NODE), "convergence")).toBe(
      "no stale reads after a heal, converged within 100 ms",
    );
    const stale = history().broadcast(0).partitionAndHeal().read().read(0);
    expect(row(stale.check(ONE_NODE), "convergence")).toBe(
      "last stale read 50 ms after a heal, converged within 200 ms",
    );
  });

  test("is reported as not observed if some node is never read after the heal", () => {
    const builder = history().broadcast(0).partitionAndHeal().read(0);
    const verdict = builder.check({ nodes: ["n0", "n1"], concurrency: 2 });
    expect(row(verdict, "convergence")).toBe("not observed after the heal");
  });

  test("is tracked for each heal separately", () => {
    const builder = history();
    for (const value of [0, 1]) builder.broadcast(value).partitionAndHeal().read(0);
    expect(row(builder.check(ONE_NODE), "convergence")).toBe("not observed after 1 of 2 heals");
  });
});

/**
 * Builds a history of ten operations, with a stable latency of 750 ms. The stable latency is the
 * time from a value's acknowledgement until every later read returns the value.
 */
function slowHistory(): HistoryBuilder {
  const builder = history().broadcast(0);
  for (let i = 0; i < 8; i++) builder.read();
  return builder.read(0);
}

describe("challenge limits", () => {
  const challenge = "3d";

  test("are reported as passed, with the measured values, if the run stays below every limit", () => {
    const verdict = history().broadcast(0).read().read(0).check({ challenge });
    expect(row(verdict, "challenge")).toBe(
      "passed: 6.67 messages per operation, 50 ms p50 latency, 50 ms max latency",
    );
  });

  test("make an otherwise valid run invalid if it reaches or exceeds them", () => {
    const net = netCounts(300);
    expect(slowHistory().check({ net }).validity).toBe(true);
    expect(findings(slowHistory().check({ net, challenge }))).toEqual([
      "Invalid: Maelstrom would report valid, but the run exceeds the limits of challenge 3d.",
      "messages per operation: 30 (must be below 30)",
      "p50 latency: 750 ms (must be below 400 ms)",
      "max latency: 750 ms (must be below 600 ms)",
    ]);
  });

  test("give an unknown verdict if a lagging harness may have inflated the latencies", () => {
    const pace = { askedRate: 50, reachedRate: 45, busyFraction: 0, lateFraction: 0.1349 };
    const verdict = slowHistory().check({ pace, challenge });
    expect(findings(verdict)).toEqual([
      "Unknown: the harness ran behind schedule 13.4% of the time, which may have inflated the latencies and message counts. A busy machine or the nodes' own traffic can cause that. Check whether they send too many messages, or try a less busy machine. On Linux, eddy test --virtual measures both without lag.",
      "p50 latency: 750 ms (must be below 400 ms)",
      "max latency: 750 ms (must be below 600 ms)",
    ]);
    expect(summarizeVerdict(verdict)).toMatchObject({ validity: "unknown", reasons: [] });
  });

  test("give an unknown verdict if a metric was not measured", () => {
    expect(findings(history().broadcast(0).read(0).check({ net: undefined, challenge }))).toEqual([
      "Unknown: the run lacks some of the metrics that challenge 3d requires.",
      "messages per operation: not measured (must be below 30)",
    ]);
  });
});

test("formatRanges collapses consecutive integers and truncates a long list", () => {
  expect(formatRanges([])).toBe("");
  expect(formatRanges([1])).toBe("1");
  expect(formatRanges([1, 2, 3, 5, 7, 8])).toBe("1–3, 5, 7–8");
  expect(formatRanges(["a", "b"])).toBe('"a", "b"');
  const evens = Array.from({ length: 100 }, (_, index) => 2 * index);
  expect(formatRanges(evens)).toBe("0, 2, 4, 6, 8, 10, 12, 14, 16, 18, 20, 22, …");
});
