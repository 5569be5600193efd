import { describe, expect, test } from "bun:test";
import { BUGS, generateHistory } from "./random-logs.ts";
import {
  checkWorkload,
  parseShorthand,
  reasonTexts,
  workloadResults,
  anomalyTypes,
} from "../../verdict/histories.ts";
import { type WorkloadVerdict } from "../../../../src/harness/checkers/checker.ts";
import {
  EdnMap,
  EdnSet,
  Keyword,
  Tagged,
  isEqual,
  toMapKey,
  getItems,
  readAllEdn,
  writeEdn,
  type Edn,
} from "../../../../src/harness/history/edn.ts";
import { toOperation } from "../../../../src/harness/history/history.ts";

const RECORDED = `${import.meta.dir}/../../../recorded/kafka`;

interface Case {
  readonly name: string;
  readonly verdict: WorkloadVerdict;
  /** Maelstrom's result for the same history. */
  readonly result: EdnMap;
}

const NODES = { nodes: ["n0", "n1"], concurrency: 2 };

function parseCases(source: Uint8Array): Map<string, Case> {
  const cases = [...readAllEdn(Buffer.from(source).toString())].map((form): [string, Case] => {
    if (!(form instanceof EdnMap)) throw new Error("Expected each case to be a map");
    const name = String(form.get("name"));
    const operations = (getItems(form.get("history") ?? null) ?? []).map(toOperation);
    const result = form.mapAt("result");
    if (result === undefined) throw new Error(`Case ${name} has no :result`);
    return [name, { name, verdict: checkWorkload("kafka", operations, NODES), result }];
  });
  return new Map(cases);
}

const RUNS = parseCases(Bun.zstdDecompressSync(await Bun.file(`${RECORDED}/runs.edn.zst`).bytes()));
const HANDMADE = parseCases(await Bun.file(`${RECORDED}/handmade.edn`).bytes());

/** True if Maelstrom's checker, which comes from Jepsen, threw an exception on this history. */
const jepsenCrashed = ({ result }: Case): boolean => result.get("error") !== undefined;

/**
 * Prepares a result for comparison with one recorded in handmade.edn. Removes all EDN tags, and the
 * two fields that are not compared directly.
 */
function normalize({ entries }: EdnMap): Edn {
  const omitted = new Set<Edn>([Keyword.of("worst-realtime-lag"), Keyword.of("info-txn-causes")]);
  return withoutTags(new EdnMap(entries.filter(([key]) => !omitted.has(key))));
}

function withoutTags(form: Edn): Edn {
  if (form instanceof Tagged) return withoutTags(form.value);
  if (form instanceof EdnMap) {
    return new EdnMap(form.entries.map(([key, value]) => [key, withoutTags(value)]));
  }
  return form instanceof EdnSet ? form : (getItems(form)?.map(withoutTags) ?? form);
}

function checkRecorded(name: string): WorkloadVerdict {
  const found = HANDMADE.get(name) ?? RUNS.get(name);
  if (found === undefined) throw new Error(`Unknown case ${name}`);
  return found.verdict;
}

function reasonsFor(name: string): string[] {
  return reasonTexts(checkRecorded(name));
}

describe("agreement with Maelstrom's kafka checker", () => {
  const comparable = [...RUNS.values()].filter((run) => !jepsenCrashed(run));

  test.each(comparable)(
    "$name has the same validity, lag and :info causes",
    ({ verdict, result }) => {
      for (const key of ["valid?", "info-txn-causes", "worst-realtime-lag"]) {
        const ours = workloadResults(verdict).get(key);
        const theirs = result.get(key);
        expect([key, toMapKey(ours ?? null)]).toEqual([key, toMapKey(theirs ?? null)]);
      }
    },
  );

  test("covers 13 recorded runs", () => expect(comparable.length).toBe(13));

  const small = [...HANDMADE.values()].filter((testCase) => !jepsenCrashed(testCase));
  test.each(small)("$name has the same result", ({ verdict, result }) => {
    expect(isEqual(normalize(workloadResults(verdict)), normalize(result))).toBe(true);
    expect(worstLag(workloadResults(verdict), 1e9)).toEqual(worstLag(result, 1));
  });

  test("covers 21 small histories", () => expect(small.length).toBe(21));
});

describe("histories that crash Maelstrom's checker", () => {
  test("a message that was never sent is reported as a phantom", () => {
    expect(reasonsFor("unknown-message")).toEqual([
      'Process 0 on n0 at 0.004 s polled message 7 of key "1", which was never sent.',
    ]);
    const { validity, maelstromCrash } = checkRecorded("unknown-message");
    expect([validity, maelstromCrash]).toEqual([
      false,
      "its checker crashes when a poll returns a message that was never sent",
    ]);
    expect(anomalyTypes(checkRecorded("ka-clair"))).toEqual([
      "G1c-realtime",
      "nonmonotonic-poll",
      "phantom",
      "strong-PL-2-cycle-exists",
    ]);
  });

  test("a history is valid even if every poll of one key was empty", () => {
    const { validity, validText, maelstromCrash } = checkWorkload(
      "kafka",
      parseShorthand(`
        0 invoke assign ["1" "2"]
        0 ok assign ["1" "2"]
        0 invoke send [[:send "1" 1]]
        0 ok send [[:send "1" [0 1]]]
        0 invoke poll [[:poll]]
        0 ok poll [[:poll {"1" [[0 1]], "2" []}]]
      `),
    );
    expect([validity, validText, maelstromCrash]).toEqual([
      true,
      "every acknowledged message was polled, in order (1 sent)",
      'its checker crashes when a key is polled but has no message at offset 0 or above (key "2")',
    ]);
    expect(anomalyTypes(checkRecorded("ka-shift"))).toEqual(["int-poll-skip", "nonmonotonic-send"]);
  });

  test("a message polled at a negative offset counts as seen", () => {
    const history = parseShorthand(`
      0 invoke send [[:send "0" 1]]
      0 info send [[:send "0" 1]]
      1 invoke poll [[:poll]]
      1 ok poll [[:poll {"0" [[-1 1]]}]]`);
    const { validity, maelstromCrash } = checkWorkload("kafka", history);
    expect([validity, maelstromCrash]).toEqual([
      true,
      'its checker crashes when a key is polled but has no message at offset 0 or above (key "0")',
    ]);
  });
});

test("accepts numeric keys in an assign, as in the final assign of a Maelstrom 0.2.3 run", () => {
  const history = parseShorthand(`
    0 does assign ["0"]
    0 does send [[:send "0" [0 1]]]
    0 does assign [0]
    0 invoke poll [[:poll]]
    0 ok poll [[:poll {"0" [[0 1]]}]]`);
  expect(checkWorkload("kafka", history).validity).toBe(true);
});

describe("anomaly descriptions", () => {
  test.each<[string, string[]]>([
    [
      "duplicate",
      [
        'Message 1 of key "1" is duplicated: at offset 0 (sent by process 0 on n0 at ' +
          "0.002 s) and at offset 1 (polled by process 0 on n0 at 0.006 s).",
      ],
    ],
    [
      "inconsistent-offsets",
      [
        'Offset 0 of key "1" holds conflicting messages: 1 (sent by process 0 on n0 at 0.002 s) and ' +
          "2 (sent by process 1 on n1 at 0.004 s).",
      ],
    ],
    [
      "lost-write",
      [
        'Message 2 of key "1" was lost: process 0 on n0 at 0.004 s sent it and got offset 1, and ' +
          "process 0 on n0 at 0.008 s polled up to offset 2, but no completed poll returned the message.",
      ],
    ],
    [
      "G1a",
      [
        'Process 0 on n0 at 0.004 s polled message 1 of key "1" at offset 0, although its send by ' +
          "process 0 on n0 at 0.002 s had failed, which means that it must not take effect.",
      ],
    ],
    [
      "nonmonotonic-poll-after-seek",
      [
        'Process 0 on n0 at 0.006 s polled message 2 of key "1" at offset 1 and then, at ' +
          "0.010 s, message 1 at offset 0: offsets must increase.",
      ],
    ],
    [
      "nonmonotonic-send",
      [
        'Process 0 on n0 at 0.002 s sent message 1 of key "1" at offset 1 and then, at ' +
          "0.004 s, message 2 at offset 0: offsets must increase.",
      ],
    ],
    [
      "poll-before-send-then-more",
      [
        'Process 0 on n0 at 0.002 s polled message 1 of key "1" before it was sent: the poll completed ' +
          "at 0.003 s, and the send by process 1 on n1 at 0.004 s was invoked after that.",
      ],
    ],
  ])("describes the history %s", (name, expected) => expect(reasonsFor(name)).toEqual(expected));

  test("gives a single reason if send and poll offsets differ by a constant", () => {
    const sends = [1, 2, 3].map(
      (at) => `0 invoke send [[:send "k" ${at}]]\n0 ok send [[:send "k" [${at} ${at}]]]`,
    );
    const { reasons } = checkWorkload(
      "kafka",
      parseShorthand(`
        ${sends.join("\n")}
        1 does assign ["k"]
        1 invoke poll [[:poll]]
        1 ok poll [[:poll {"k" [[0 1] [1 2] [2 3]]}]]
      `),
    );
    expect(reasonTexts({ reasons })).toEqual([
      "Every polled message had an offset 1 lower than the offset that its send returned. The first is message 1 of " +
        'key "k": process 0 on n0 at 0.000 s sent it and got offset 1, and process 1 on n1 at ' +
        "0.008 s polled it at offset 0.",
    ]);
  });

  test("attributes unseen messages to a final poll that timed out", () => {
    const { reasons } = checkWorkload(
      "kafka",
      parseShorthand(`
        0 invoke send [[:send "k" 1]]
        0 ok send [[:send "k" [0 1]]]
        0 does assign ["k"]
        0 invoke poll [[:poll]] | :final? true
        0 info poll [[:poll]] | :final? true :error :net-timeout
        1 invoke poll [[:poll]] | :final? true
        1 ok poll [[:poll {}]] | :final? true
      `),
    );
    expect(reasonTexts({ reasons })).toEqual([
      "1 final poll did not succeed (the first by process 0 on n0 at 0.004 s), and no completed poll " +
        'returned message 1 of key "k".',
    ]);
  });

  test("names the messages skipped between two polls", () => {
    const { reasons } = checkWorkload(
      "kafka",
      parseShorthand(`
        0 invoke send [[:send "1" 1]]
        0 ok send [[:send "1" [0 1]]]
        0 invoke send [[:send "1" 2]]
        0 ok send [[:send "1" [4 2]]]
        1 invoke assign ["1"]
        1 ok assign ["1"]
        1 invoke poll [[:poll]]
        1 ok poll [[:poll {"1" [[0 1]]}]]
        0 invoke send [[:send "1" 3]]
        0 ok send [[:send "1" [5 3]]]
        1 invoke poll [[:poll]]
        1 ok poll [[:poll {"1" [[5 3]]}]]
        0 invoke poll [[:poll]]
        0 ok poll [[:poll {"1" [[0 1] [4 2] [5 3]]}]]
      `),
    );
    expect(reasonTexts({ reasons })).toEqual([
      'Process 1 on n1 at 0.006 s polled message 1 of key "1" at offset 0 and then, at 0.010 s, ' +
        "message 3 at offset 5: it skipped message 2.",
    ]);
  });

  test.each([
    [
      "does not say that a poll skipped messages that it returned",
      ["0 1", "0 2", "1 3", "2 4"],
      "[0 2] [1 3] [2 1] [3 4]",
      ": with the conflicting offsets, that counts as a skip.",
    ],
    [
      "names a message that a poll did skip, next to a duplicate",
      ["0 1", "2 2", "3 3"],
      "[0 1] [1 1] [3 3]",
      ": it skipped message 2.",
    ],
  ])("%s", (_, sent, polled, ending) => {
    const lines = [
      ...sent.map((pair) => `0 does send [[:send "1" [${pair}]]]`),
      `1 does poll [[:poll {"1" [${polled}]}]]`,
      `2 does poll [[:poll {"1" [[${sent[1]}]]}]]`,
    ];
    const texts = reasonTexts(checkWorkload("kafka", parseShorthand(lines.join("\n"))));
    expect(texts.find((text) => text.includes("skip"))).toEndWith(ending);
  });

  test("reports an empty dependency graph", () => {
    const { validity, reasons } = checkWorkload(
      "kafka",
      parseShorthand("0 invoke crash nil\n0 info crash nil"),
    );
    expect(validity).toBe(false);
    expect(reasonTexts({ reasons })).toEqual([
      "No operation depends on another, so there is nothing to check",
    ]);
  });
});

describe("offsets", () => {
  test("can be nanosecond timestamps beyond 2^53", () => {
    const start = 1_790_000_000_000_000_000n;
    const lines = Array.from({ length: 20 }, (_, index) => {
      const offset = start + BigInt(index);
      const sent = `0 invoke send [[:send "1" ${index}]]\n0 ok send [[:send "1" [${offset} ${index}]]]`;
      return `${sent}\n1 invoke poll [[:poll]]\n1 ok poll [[:poll {"1" [[${offset} ${index}]]}]]`;
    });
    const history = parseShorthand(`1 invoke assign ["1"]\n1 ok assign ["1"]\n${lines.join("\n")}`);
    const verdict = checkWorkload("kafka", history);
    expect([verdict.validity, worstLag(workloadResults(verdict), 1e9)]).toEqual([
      true,
      [4e6, 0, 1, "1"],
    ]);
  });

  test("are ignored if negative, as in Jepsen", () => {
    const history = parseShorthand(`
      0 invoke send [[:send "1" 1]]
      0 ok send [[:send "1" [0 1]]]
      0 does assign ["1"]
      0 invoke poll [[:poll]]
      0 ok poll [[:poll {"1" [[-1 1]]}]]`);
    expect(anomalyTypes(checkWorkload("kafka", history))).toEqual([]);
  });

  test("must be integers", () => {
    expect(() =>
      checkWorkload("kafka", parseShorthand('0 invoke send [[:send "1" [1.0 1]]]')),
    ).toThrow(
      "Not a valid kafka operation: {:index 0, :time 0, :type :invoke, :process 0, :f :send, " +
        ':value [[:send "1" [1.0 1]]]}',
    );
  });
});

/**
 * Extracts `:worst-realtime-lag` as `[time, lag, process, key]`, with `time` and `lag` converted to
 * nanoseconds.
 */
function worstLag(result: EdnMap, nsPerUnit: number): unknown[] {
  const lag = result.mapAt("worst-realtime-lag");
  const times = ["time", "lag"].map((name) => {
    return Math.round(Number(writeEdn(lag?.get(name) ?? null)) * nsPerUnit);
  });
  return [...times, lag?.get("process"), lag?.get("key")];
}

describe("random histories", () => {
  const SEEDS = 25;

  test("a correct log has no anomalies", () => {
    for (let seed = 0; seed < SEEDS; seed++) {
      const types = anomalyTypes(checkWorkload("kafka", generateHistory(seed).history));
      expect([seed, ...types]).toEqual([seed]);
    }
  });

  test.each(BUGS)("an injected %s is detected", (bug) => {
    let injectedCount = 0;
    for (let seed = 0; seed < SEEDS; seed++) {
      const { history, isInjected } = generateHistory(seed, bug);
      const types = anomalyTypes(checkWorkload("kafka", history));
      expect([seed, types.includes(bug)]).toEqual([seed, isInjected]);
      if (isInjected) injectedCount++;
    }
    expect(injectedCount).toBeGreaterThan(SEEDS / 3);
  });
});
