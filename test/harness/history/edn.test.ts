import { describe, expect, test } from "bun:test";
import fc from "../../support/properties.ts";
import { readFileSync } from "node:fs";
import {
  EdnError,
  EdnList,
  EdnMap,
  EdnSet,
  EdnSymbol,
  Float,
  Keyword,
  Tagged,
  compare,
  displayEdn,
  ednMap,
  fromBody,
  fromJson,
  isEqual,
  toMapKey,
  prettyEdn,
  readAllEdn,
  readEdn,
  singleFloat,
  toJson,
  writeEdn,
  type Edn,
} from "../../../src/harness/history/edn.ts";
import { ANY_CHARACTER } from "../../support/any-character.ts";

const name = fc
  .stringMatching(/^[a-z][a-z0-9.*+!?/-]{0,8}$/u)
  .filter((text) => !["nil", "true", "false"].includes(text));
const text = fc.string({ unit: ANY_CHARACTER });
const scalar: fc.Arbitrary<Edn> = fc.oneof(
  fc.constantFrom(null, true, false),
  fc.maxSafeInteger().map((integer) => (integer === 0 ? 0 : integer)),
  fc.nat(100),
  fc.bigInt().filter((integer) => !Number.isSafeInteger(Number(integer))),
  fc.double().map((double) => new Float(double)),
  text,
  name.map((keyword) => Keyword.of(keyword)),
  name.map((symbol) => new EdnSymbol(symbol)),
);
const { value: anyEdn } = fc.letrec<{ value: Edn }>((tie) => {
  const items = fc.array(tie("value"), { maxLength: 5 });
  return {
    value: fc.oneof(
      { maxDepth: 4, withCrossShrink: true },
      scalar,
      items,
      fc.array(fc.nat(), { maxLength: 20 }),
      items.map((list) => new EdnList(list)),
      items.map((set) => new EdnSet(set)),
      fc
        .array(fc.tuple(tie("value"), tie("value")), { maxLength: 5 })
        .map((entries) => new EdnMap(entries)),
      fc.tuple(name, tie("value")).map(([tag, value]) => new Tagged(tag, value)),
    ),
  };
});

function recordedResults(run: string): string {
  return readFileSync(`${import.meta.dir}/../../recorded/${run}/results.edn`, "utf8");
}

function nested(levels: number): string {
  return "[".repeat(levels) + "]".repeat(levels);
}

describe("parsing", () => {
  const cases: readonly (readonly [text: string, value: Edn])[] = [
    ["nil", null],
    [" true ", true],
    ["false", false],
    ["0", 0],
    ["-0", 0],
    ["+12", 12],
    ["-7", -7],
    ["5N", 5],
    ["999999999", 999_999_999],
    ["9007199254740991", 9_007_199_254_740_991],
    ["9007199254740993", 9_007_199_254_740_993n],
    ["[1 9007199254740993]", [1, 9_007_199_254_740_993n]],
    ["9007199254740993N", 9_007_199_254_740_993n],
    ["-123456789012345678901234567890", -123_456_789_012_345_678_901_234_567_890n],
    ["1.0", new Float(1)],
    ["-2.5e-3", new Float(-0.0025)],
    ["##-Inf", new Float(Number.NEGATIVE_INFINITY)],
    ['"a\\n\\"\\\\\\u00e9"', 'a\n"\\é'],
    ['"é€😀"', "é€😀"],
    [":valid?", Keyword.of("valid?")],
    [":a/b", Keyword.of("a/b")],
    ["clojure.lang.ExceptionInfo", new EdnSymbol("clojure.lang.ExceptionInfo")],
    ["-", new EdnSymbol("-")],
    [
      '#object[a.b 0x3f "a"]',
      new Tagged("object", [new EdnSymbol("a.b"), new EdnSymbol("0x3f"), "a"]),
    ],
    ["[]", []],
    ["[1 2,3\n-4 1234567890 5]", [1, 2, 3, -4, 1_234_567_890, 5]],
    ['[1"a"2]', [1, "a", 2]],
    ["(1 [2])", new EdnList([1, [2]])],
    ['#{"n1" "n2"}', new EdnSet(["n1", "n2"])],
    [
      "{:a 1, 0.5 nil}",
      new EdnMap([
        [Keyword.of("a"), 1],
        [new Float(0.5), null],
      ]),
    ],
    ["#jepsen.history.Op{:index 3}", new Tagged("jepsen.history.Op", ednMap({ index: 3 }))],
    ['#inst "2026-11-21"', new Tagged("inst", "2026-11-21")],
    ["[1 5] ; the rest", [1, 5]],
    ["[1 #_ {:a 2} 3 #_ #_ 4 5 #_6]", [1, 3]],
    ["0.10M", new Float(0.1)],
    ["[\\a \\newline]", ["\\a", "\\newline"].map((name) => new EdnSymbol(name))],
  ];
  test.each(cases)("parses %j", (source, value) => {
    expect(readEdn(source)).toEqual(value);
  });

  test("rejects nesting deep enough to overflow the stack", () => {
    expect(writeEdn(readEdn(nested(5000)))).toBe(nested(5000));
    expect(() => readEdn(nested(20_000))).toThrow("line 1: a value is nested more than 5000");
  });

  test("parses a sequence of values, skipping comments, commas and values discarded with #_", () => {
    expect([...readAllEdn("{} ; one\n\n[1],nil")]).toEqual([new EdnMap([]), [1], null]);
    expect([...readAllEdn("  ; nothing")]).toEqual([]);
    expect([...readAllEdn("#_1 ; one\n 2 #_ ; three\n 3")]).toEqual([2]);
  });

  test.each([
    ["", 1, "the input is empty"],
    ["1 2", 1, "unexpected text after the first value"],
    ["{:a 1}\n[1 2", 2, "unterminated collection"],
    ['{:a 1}\n{:f "read}\n{:a 1}\n', 2, "unterminated collection"],
    ["[1\n2)", 2, "unexpected )"],
    ["{:a}", 1, "without a value"],
    ["#inst", 1, "unexpected end of input"],
  ])("reports the line and the cause of the syntax error in %p", (source, line, problem) => {
    const readBoth = (): void => {
      Array.from(readAllEdn(source));
      readEdn(source);
    };
    expect(readBoth).toThrow(EdnError);
    expect(readBoth).toThrow(`Cannot read EDN at line ${line}: `);
    expect(readBoth).toThrow(problem);
  });
});

describe("printing", () => {
  test("round-trips any value", () => {
    fc.assert(
      fc.property(anyEdn, (value) => {
        for (const written of [writeEdn(value), prettyEdn(value)]) {
          const read = readEdn(written);
          expect(writeEdn(read)).toBe(writeEdn(value));
          expect(toMapKey(read)).toBe(toMapKey(value));
        }
      }),
      { numRuns: 300 },
    );
  });

  test.each([
    [1, "1.0"],
    [0, "0.0"],
    [-0, "-0.0"],
    [0.001, "0.001"],
    [0.000_999, "9.99E-4"],
    [9_999_999, "9999999.0"],
    [10_000_000, "1.0E7"],
    [-1.5e300, "-1.5E300"],
    [Number.NaN, "##NaN"],
    [Number.POSITIVE_INFINITY, "##Inf"],
  ])("prints the float %d as Java does", (value, written) => {
    expect(writeEdn(new Float(value))).toBe(written);
  });

  test("prints a 32-bit float with the fewest digits that identify it", () => {
    const fractions = [609 / 647, 162 / 52, 5459 / 807, 1 / 3, 1, 16_777_217, 2 / 3];
    expect(fractions.map((fraction) => writeEdn(singleFloat(fraction)))).toEqual([
      "0.9412674",
      "3.1153846",
      "6.76456",
      "0.33333334",
      "1.0",
      "1.6777216E7",
      "0.6666667",
    ]);
  });

  test("appends N only to integers that overflow a long", () => {
    expect(writeEdn(2n ** 63n - 1n)).toBe("9223372036854775807");
    expect(writeEdn(2n ** 63n)).toBe("9223372036854775808N");
  });

  test("displayEdn does not quote strings", () => {
    expect(displayEdn([Keyword.of("crash"), 'a "b"'])).toBe('[:crash a "b"]');
  });

  test.each(["grid-5", "tree4-25-partition", "tree2-7-faulty"])(
    "reprints the recorded results.edn of %s byte for byte",
    (run) => {
      const recorded = recordedResults(run);
      expect(`${prettyEdn(readEdn(recorded))}\n`).toBe(recorded);
    },
  );

  test("breaks a collection into lines if it would extend past column 70", () => {
    const long = "x".repeat(60);
    const fits = `{:a 1, :b "${long.slice(3)}"}`;
    const wraps = `{:a 1, :b "${long.slice(2)}"}`;
    expect([fits.length, wraps.length]).toEqual([70, 71]);
    expect(prettyEdn(readEdn(fits))).toBe(fits);
    expect(prettyEdn(readEdn(wraps))).toBe(wraps.replace(", ", ",\n "));
  });
});

function equal(left: string, right: string): boolean {
  return isEqual(readEdn(left), readEdn(right));
}

describe("equality", () => {
  test("matches Clojure: a list can equal a vector, order is ignored in sets and maps, and 1 is not 1.0", () => {
    expect(equal("(1 2)", "[1 2]")).toBe(true);
    expect(equal("#{1 2}", "#{2 1}")).toBe(true);
    expect(equal("{:a 1 :b [2]}", "{:b (2) :a 1}")).toBe(true);
    expect(equal("1", "1.0")).toBe(false);
    expect(equal("1", '"1"')).toBe(false);
    expect(equal(":a", '"a"')).toBe(false);
    expect(equal(":a", "a")).toBe(false);
    expect(equal("[1 2]", "[[1 2]]")).toBe(false);
    expect(equal('["a" "b"]', '["a\\" \\"b"]')).toBe(false);
    expect(equal("9007199254740993", "9007199254740992")).toBe(false);
  });
});

describe("compare", () => {
  test("matches Clojure within a type, and sorts nil first", () => {
    const sorted = `nil false true -1 0.5 2 10 9007199254740993 "B" "a" :a :b [2] [1 2] [1 3]`;
    const values = [...readAllEdn(sorted)];
    expect(values.toReversed().toSorted(compare).map(writeEdn)).toEqual(values.map(writeEdn));
  });
});

describe("JSON conversion", () => {
  const cases: readonly (readonly [json: string, edn: string])[] = [
    ["null", "nil"],
    ["-0", "0"],
    ["1.5", "1.5"],
    ["1e300", "1.0E300"],
    ["9007199254740992", "9007199254740992"],
    ['"a\\nb"', '"a\\nb"'],
    ['[1,[true,"x"]]', '[1 [true "x"]]'],
    ['{"node":{"a b":{}}}', '{"node" {"a b" {}}}'],
  ];
  test.each(cases)("converts %s to %s", (json, edn) => {
    const value = fromJson(JSON.parse(json));
    expect(writeEdn(value)).toBe(edn);
    expect(isEqual(readEdn(edn), value)).toBe(true);
  });

  test("turns only the top-level keys of a body into keywords", () => {
    const body = { type: "echo_ok", "a b": 1, echo: { node: [{ id: 2 }] } };
    expect(writeEdn(fromBody(body))).toBe('{:type "echo_ok", "a b" 1, :echo {"node" [{"id" 2}]}}');
  });

  test("treats a raw JSON number as a float if it has a decimal point or an exponent", () => {
    const value = fromJson(["1.0", "-0.0", "1e3", "1E400", "12"].map(JSON.rawJSON));
    expect(writeEdn(value)).toBe("[1.0 -0.0 1000.0 ##Inf 12]");
  });

  test("round-trips any JSON value through EDN text", () => {
    fc.assert(
      fc.property(fc.jsonValue(), (json) => {
        const plain: unknown = JSON.parse(JSON.stringify(json));
        expect(JSON.parse(JSON.stringify(toJson(readEdn(writeEdn(fromJson(plain))))))).toEqual(
          plain,
        );
      }),
    );
  });

  test("turns keywords into strings", () => {
    const results = readEdn("{:valid? :unknown, :lost (1 2), :q {0 5, 0.5 1.5}, :op #a{:f :add}}");
    expect(toJson(results)).toEqual({
      "valid?": "unknown",
      lost: [1, 2],
      q: { "0": 5, "0.5": 1.5 },
      op: { f: "add" },
    });
  });

  test("rejects a value that is not JSON", () => {
    expect(() => fromJson([undefined])).toThrow("Not a JSON value: undefined");
  });
});
