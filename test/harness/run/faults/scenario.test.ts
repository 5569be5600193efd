import { describe, expect, test } from "bun:test";
import fc from "../../../support/properties.ts";
import {
  formatScenario,
  parseScenario,
  type Scenario,
  type ScenarioStep,
} from "../../../../src/harness/run/faults/scenario.ts";
import { ANY_CHARACTER } from "../../../support/any-character.ts";

const NODES = ["n1", "n2", "n3", "n4", "n5"];

function parse(text: string): Scenario {
  return parseScenario(text, NODES);
}

/** Returns the message of the error that parsing `text` throws. */
function parseError(text: string): string {
  try {
    parse(text);
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
  return "none";
}

/** A scenario that broadcasts a string of the given length. */
function withString(length: number): string {
  return `0s broadcast "${"x".repeat(length)}" at n1; 1s heal`;
}

describe("parseScenario", () => {
  test("accepts a broadcast string only if it is within the length limit of eddy's built-in node", () => {
    expect(parse(withString(524_288))).toHaveLength(2);
    for (const length of [524_289, 2_000_000]) {
      expect(parseError(withString(length))).toEndWith("the limit is 524288 characters");
    }
  });

  test("parses steps separated by semicolons", () => {
    expect(parse("2s cut n1,n2 from rest; 6s heal; 7s kill n3; 9s restart n3")).toEqual([
      { atMs: 2000, action: "cut", nodes: ["n1", "n2"], from: "rest" },
      { atMs: 6000, action: "heal" },
      { atMs: 7000, action: "kill", nodes: ["n3"] },
      { atMs: 9000, action: "restart", nodes: ["n3"] },
    ]);
  });

  test("accepts comments, blank lines and steps separated by newlines", () => {
    expect(
      parse('# the hub\n\n2s pause "n1"# stalls\r\n  4.5s resume n1; # up\n# the end'),
    ).toEqual([
      { atMs: 2000, action: "pause", nodes: ["n1"] },
      { atMs: 4500, action: "resume", nodes: ["n1"] },
    ]);
  });

  test("parses two-way cuts, one-way cuts and `isolate` steps", () => {
    expect(
      parse("1s cut n1 from n2, n3; 1s cut n1 to n2; 1s cut n5 to rest; 2s isolate n4"),
    ).toEqual([
      { atMs: 1000, action: "cut", nodes: ["n1"], from: ["n2", "n3"] },
      { atMs: 1000, action: "cut-one-way", nodes: ["n1"], to: ["n2"] },
      { atMs: 1000, action: "cut-one-way", nodes: ["n5"], to: "rest" },
      { atMs: 2000, action: "isolate", nodes: ["n4"] },
    ]);
  });

  test("parses broadcasts of integers and of strings with special characters", () => {
    expect(
      parse('4s broadcast 1000 at n3; 4s broadcast -1 at n1; 5s broadcast "a; \\"b\\" # at" at n2'),
    ).toEqual([
      { atMs: 4000, action: "broadcast", value: 1000, node: "n3" },
      { atMs: 4000, action: "broadcast", value: -1, node: "n1" },
      { atMs: 5000, action: "broadcast", value: 'a; "b" # at', node: "n2" },
    ]);
  });

  test("sorts the steps by time, keeping ties in their written order", () => {
    const steps = parse("3s heal; 1500ms kill n2; 1.5s kill n1; 0s kill n3; 2.3s heal");
    expect(formatScenario(steps)).toBe(
      "0s kill n3; 1500ms kill n2; 1500ms kill n1; 2300ms heal; 3s heal",
    );
  });

  test("parses `lose`, `duplicate` and `drop` steps", () => {
    expect(parse("1s lose 20%; 2s duplicate 0.5; 3s drop n1 to n2; 4s heal")).toEqual([
      { atMs: 1000, action: "lose", probability: 0.2 },
      { atMs: 2000, action: "duplicate", probability: 0.5 },
      { atMs: 3000, action: "drop", src: "n1", dest: "n2" },
      { atMs: 4000, action: "heal" },
    ]);
  });

  test("accepts times in minutes, capitalised actions and CR line endings", () => {
    expect(formatScenario(parse("# two\r1m Kill n1\r1.5m Heal"))).toBe("60s kill n1; 90s heal");
  });

  test("returns an empty scenario if there are no steps", () => {
    expect(parse("")).toEqual([]);
    expect(parse(" ;; \n# nothing")).toEqual([]);
  });

  test("accepts a node name that is a keyword or contains punctuation, if the name is quoted", () => {
    const nodes = ["rest", "a,b", "#1"];
    const text = '1s cut "rest" from rest; 2s kill "a,b","#1"';
    expect(formatScenario(parseScenario(text, nodes))).toBe(text);
  });
});

describe("a parse error identifies the step and says what was expected", () => {
  const noTime = "a step must start with a time, such as 2s or 1500ms";
  const unknownAction =
    "unknown action; expected one of cut, isolate, drop, lose, duplicate, heal, kill, " +
    "restart, pause, resume, broadcast, ask";
  const expected = "invalid syntax; expected a step like";
  const broadcast = `${expected} broadcast 1000 at n3 or broadcast "a string" at n3`;
  test.each([
    ["kill n3", `Step 1 (kill n3): ${noTime}`],
    ["2 kill n3", `Step 1 (2 kill n3): ${noTime}`],
    ["2s heal; -1s heal", `Step 2 (-1s heal): ${noTime}`],
    ["2s heal\n3s  kil n3", `line 2: Step 2 (3s  kil n3): ${unknownAction}`],
    ["2s", `Step 1 (2s): ${unknownAction}`],
    ["2s toString n1", `Step 1 (2s toString n1): ${unknownAction}`],
    ["2s kill n9", 'Step 1 (2s kill n9): unknown node "n9"; the nodes are n1, n2, n3, n4, n5'],
    ["2s kill", `Step 1 (2s kill): ${expected} kill n3`],
    ["2s kill n1,", `Step 1 (2s kill n1,): ${expected} kill n3`],
    ["2s kill n1 n2", `Step 1 (2s kill n1 n2): ${expected} kill n3`],
    ["2s kill n1,n1", "Step 1 (2s kill n1,n1): n1 is listed twice"],
    ["2s heal n1", `Step 1 (2s heal n1): ${expected} heal`],
    ["2s cut n1 from n2,n1", "Step 1 (2s cut n1 from n2,n1): n1 cannot be cut from itself"],
    [
      "2s cut n1 of n2",
      `Step 1 (2s cut n1 of n2): ${expected} cut n1,n2 from rest or cut n1 to n2 (in one direction)`,
    ],
    [
      "2s lose 120%",
      "Step 1 (2s lose 120%): 120% is more than 100%; write a probability such as 20% or 0.2",
    ],
    ["2s lose much", `Step 1 (2s lose much): ${expected} lose 20%`],
    [
      "2s drop n1",
      `Step 1 (2s drop n1): ${expected} drop n1 to n2 (the next message) or drop n1 to n2 broadcast 3 (the third message of that type)`,
    ],
    ["2s broadcast 1.5 at n1", `Step 1 (2s broadcast 1.5 at n1): ${broadcast}`],
    [
      "2s broadcast 99999999999999999999 at n1",
      "Step 1 (2s broadcast 99999999999999999999 at n1): 99999999999999999999 is out of range; " +
        "the limit is ±9007199254740991",
    ],
    ["2s broadcast 1 on n1", `Step 1 (2s broadcast 1 on n1): ${broadcast}`],
    ['2s broadcast "1 at n1', `Step 1 (2s broadcast "1 at n1): ${broadcast}`],
    ['2s broadcast "\\x" at n1', 'Step 1 (2s broadcast "\\x" at n1): "\\x" is not a JSON string'],
  ])("%s", (text, message) => {
    expect(parseError(text)).toBe(message);
  });

  test("the error for an unknown node truncates a long list of known nodes", () => {
    const nodes = Array.from({ length: 1000 }, (_, index) => `n${index}`);
    expect(() => parseScenario("1s kill x", nodes)).toThrow("n10, n11 and 988 more");
  });
});

test("any scenario round-trips through formatScenario and parseScenario", () => {
  const nodes = [...NODES, "rest", "a b", '"', "#", "ünï;,"];
  const time = fc.oneof(fc.nat(100_000), fc.double({ min: 0, max: 1e6, noNaN: true }));
  const probability = fc.double({ min: 0, max: 1, noNaN: true }).map((value) => value || 0);
  const group = fc.subarray(nodes, { minLength: 1 });
  const step = fc.oneof(
    group.chain((some): fc.Arbitrary<object> => {
      const others = nodes.filter((name) => !some.includes(name));
      const rest = fc.constant("rest");
      const farSide =
        others.length === 0 ? rest : fc.oneof(rest, fc.subarray(others, { minLength: 1 }));
      return fc.oneof(
        farSide.map((from) => ({ action: "cut", nodes: some, from })),
        farSide.map((to) => ({ action: "cut-one-way", nodes: some, to })),
      );
    }),
    fc.record({
      action: fc.constantFrom("isolate", "kill", "restart", "pause", "resume"),
      nodes: group,
    }),
    fc.constant({ action: "heal" }),
    fc.record({ action: fc.constantFrom("lose", "duplicate"), probability }),
    fc.record(
      {
        action: fc.constant("drop"),
        src: fc.constantFrom(...nodes),
        dest: fc.constantFrom(...nodes),
        picked: fc.record({ type: fc.string({ unit: ANY_CHARACTER }), count: fc.nat() }),
      },
      { requiredKeys: ["action", "src", "dest"] },
    ),
    fc.record({
      action: fc.constant("broadcast"),
      value: fc.oneof(fc.maxSafeInteger(), fc.string({ unit: ANY_CHARACTER })),
      node: fc.constantFrom(...nodes),
    }),
    fc.record({
      action: fc.constant("ask"),
      node: fc.constantFrom(...nodes),
      body: fc.dictionary(fc.string({ unit: ANY_CHARACTER }), fc.string({ unit: ANY_CHARACTER })),
    }),
  );
  const timed = fc
    .tuple(time, step)
    .map(([atMs, action]) => ({ atMs: atMs || 0, ...action }) as ScenarioStep);
  fc.assert(
    fc.property(fc.array(timed), (steps) => {
      const sorted = steps.toSorted((a, b) => a.atMs - b.atMs);
      expect(parseScenario(formatScenario(steps), nodes)).toEqual(sorted);
    }),
  );
});

describe("a text either parses completely or is refused", () => {
  test("a string with millions of escapes hides no step", () => {
    const long = `0s ask n1 {"pad":"${String.raw`\n`.repeat(2_500_000)}"}`;
    expect(parse(`${long}\n1s heal`).map(({ action }) => action)).toEqual(["ask", "heal"]);
    expect(parseError(`${long}\n1s frob`)).toStartWith("line 2: Step 2 (1s frob)");
  });

  const punctuation = fc.constantFrom('"', "\\", "#", ";", ",", " ", "{", "}", "\u2028");
  const noise = fc.string({ unit: fc.oneof(punctuation, ANY_CHARACTER) });
  const inLine = noise.map((text) => text.replaceAll(/[\r\n]/gu, ""));

  test("every step is kept, and the first text that is not a step is refused with its line", () => {
    const step = noise.map((type): ScenarioStep => {
      return { atMs: 0, action: "ask", node: "n1", body: { type } };
    });
    const junk = inLine.map((text) => `?${text}`);
    const separator = fc.oneof(
      fc.constantFrom(";", " ;; ", "\n", "\r", "\r\n\n"),
      fc.tuple(fc.constantFrom(" #", ";#", "\n#"), inLine).map((parts) => `${parts.join("")}\n`),
    );
    const item = fc.oneof({ arbitrary: step, weight: 9 }, { arbitrary: junk, weight: 1 });
    fc.assert(
      fc.property(fc.array(fc.tuple(item, separator)), (items) => {
        const texts = items.map(([each, end]) => {
          return (typeof each === "string" ? each : formatScenario([each])) + end;
        });
        const text = `\n${texts.join("")}`;
        const bad = items.findIndex(([each]) => typeof each === "string");
        if (bad === -1) expect<unknown>(parse(text)).toEqual(items.map(([each]) => each));
        else {
          const line = texts.slice(0, bad).join("").split("\n").length + 1;
          expect(parseError(text)).toStartWith(`line ${line}: Step ${bad + 1} (?`);
        }
      }),
    );
  });

  test("no text hides the line after it", () => {
    const words = fc.constantFrom("0s heal", '0s ask n1 {"type":"', '"}', "\n", "\r");
    fc.assert(
      fc.property(fc.array(fc.oneof(words, punctuation, noise)), (parts) => {
        const text = parts.join("");
        const error = parseError(`${text}\n`);
        if (error === "none") {
          const steps = [...parse(text), ...parse("9s heal")];
          expect(parse(`${text}\n9s heal`)).toEqual(steps.toSorted((a, b) => a.atMs - b.atMs));
        } else expect(error).toMatch(/^line \d+: Step \d+ /u);
      }),
      { numRuns: 500 },
    );
  });
});

test("a request may contain the line separators that JSON leaves unescaped", () => {
  const steps = [{ atMs: 0, action: "ask", node: "n0", body: { type: "a\u2028\u2029" } }] as const;
  expect(parseScenario(formatScenario(steps), ["n0"])).toEqual(steps);
});
