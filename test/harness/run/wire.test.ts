import fc from "../../support/properties.ts";
import { describe, expect, test } from "bun:test";
import { fromJson, SharedVector, writeEdn } from "../../../src/harness/history/edn.ts";
import {
  InvalidLineError,
  makeMessageParser,
  type MessageParser,
  parseMessageLine,
  parseFirstValue,
  formatLine,
  withExactNumbers,
} from "../../../src/harness/run/wire.ts";

const EXTRA_TEXT =
  "extra text after a message. Like Maelstrom, eddy reads the first JSON object on a line and " +
  "ignores the rest. Ignored text:\n";

describe("parseMessageLine", () => {
  test("preserves the body's original text", () => {
    const body = '{ "type" : "push", "values": [1.0, 9007199254740993, 1e3, "\\u00e9", -0] }';
    const lines = [
      `{"src":"n1","dest":"n2","body":${body}}`,
      `{"src": "n1", "dest": "n2", "body": ${body}}`,
      `{"body":${body},"dest":"n2","src":"n1"}`,
      `{"id":7,"src":"n1","dest":"n2","body":${body}}`,
      `  {"src":"n1","dest":"n2","body":${body},"id":-1e3,"id":-12}  `,
      `{"src":"n1","dest":"n2","body":{"type":"other"},"body":${body}}`,
    ];
    for (const line of lines) {
      const message = parseMessageLine(line);
      expect([message.src, message.dest, message.body]).toEqual(["n1", "n2", body]);
      expect(message.content["type"]).toBe("push");
    }
  });

  test("extracts any body, whatever the order of src, dest and body", () => {
    const bodies = fc.dictionary(fc.string(), fc.jsonValue());
    const names = fc.string();
    fc.assert(
      fc.property(
        names,
        names,
        bodies,
        fc.shuffledSubarray(["src", "dest", "body"], { minLength: 3 }),
        (src, dest, body, keys) => {
          const parts: Record<string, unknown> = { src, dest, body };
          const line = JSON.stringify(Object.fromEntries(keys.map((key) => [key, parts[key]])));
          expect(parseMessageLine(line)).toEqual({
            src,
            dest,
            body: JSON.stringify(body),
            content: JSON.parse(JSON.stringify(body)),
            quirk: undefined,
          });
        },
      ),
    );
  });
});

// A quirk is a likely mistake that Maelstrom accepts silently.
describe("parseMessageLine accepts a line as Maelstrom does, but reports a quirk, if it has", () => {
  const message = '{"src":"n1","dest":"n2","body":{"type":"x"}}';

  test.each([
    [`${message} and so on`, "and so on"],
    [`${message}${message}`, message],
    [`  ${message}}\t`, "}"],
  ])("text after the message: %s", (line, rest) => {
    const { src, dest, body, quirk } = parseMessageLine(line);
    expect([src, dest, body]).toEqual(["n1", "n2", '{"type":"x"}']);
    expect(quirk?.kind).toBe("rest-of-line");
    expect(quirk?.text).toBe(`${EXTRA_TEXT}    ${rest}\nFull line:`);
  });

  test("a control character in a string", () => {
    const line = '{"src":"n1","dest":"n2","body":{"text":"\u0000a\tb\\\\"}}';
    const { body, content, quirk } = parseMessageLine(line);
    expect(body).toBe('{"text":"\\u0000a\\u0009b\\\\"}');
    expect(content).toEqual({ text: "\u0000a\tb\\" });
    expect(quirk?.kind).toBe("control-character");
  });

  test.each([
    ['{"src":"n1","dest":"n2"}', "missing"],
    ['{"src":"n1","dest":"n2","body":null}', "null"],
    ['{"src":"n1","dest":"n2","body":[]}', "[]"],
    ['{"src":"n1","dest":"n2","body":""}', '""'],
  ])("a body that is missing, or is empty but not an object: %s", (line, actual) => {
    const { body, content, quirk } = parseMessageLine(line);
    expect([body, content]).toEqual(["{}", {}]);
    expect(quirk?.kind).toBe("empty-body");
    expect(quirk?.text).toStartWith(
      `a message whose body should be an object, but is ${actual}. Like Maelstrom, eddy treats it as an empty object`,
    );
  });
});

test("formatLine uses Maelstrom's key order", () => {
  const body = '{"type":"broadcast","message":0,"msg_id":1}';
  expect(formatLine("c11", "n2", body, 22)).toBe(
    '{"id":22,"src":"c11","dest":"n2","body":{"type":"broadcast","message":0,"msg_id":1}}',
  );
});

function upTo(count: number): number[] {
  return Array.from({ length: count }, (_, value) => value);
}

/** A read reply whose `messages` are `list`. `more` is inserted into the body after the list. */
function line(list: string, dest = "c7", more = ""): string {
  return `{"src":"n1","dest":"${dest}","body":{"type":"read_ok","messages":${list}${more},"in_reply_to":4}}`;
}

/** A JSON list of the first `count` integers, with spaces around the commas and before the `]`. */
function spaced(count: number): string {
  return JSON.stringify(upTo(count)).replaceAll(",", " , ").replace("]", " ]");
}

/** The error that `parse` throws, as a string. */
function errorFrom(parse: () => unknown): string {
  try {
    parse();
    return "no error";
  } catch (error) {
    return String(error);
  }
}

/**
 * Parses `text` with the incremental parser `parse`, and checks that a full parse gives the same
 * result. Returns "shared LENGTH" if `parse` returned the list as a `SharedVector`, and "plain" if
 * it fell back to a full parse.
 */
function read(parse: MessageParser, text: string): string {
  const { content, ...others } = parse("n1", text);
  const { content: plain, ...plainOthers } = parseMessageLine(text);
  expect(others).toEqual(plainOthers);
  expect(writeEdn(fromJson(content))).toBe(writeEdn(fromJson(plain)));
  const list = content["messages"];
  return list instanceof SharedVector ? `shared ${list.length}` : "plain";
}

describe("with incremental parsing, a long list of integers", () => {
  test("shares storage with the list in the node's previous read reply", () => {
    const parse = makeMessageParser("messages");
    const texts = [1000, 1000, 1001, 1400].map((count) => line(JSON.stringify(upTo(count))));
    const messages = texts.map((text) => parse("n1", text).content["messages"]);
    const shared = messages.filter((list) => list instanceof SharedVector);
    expect(shared.map(({ length }) => length)).toEqual([1000, 1000, 1001, 1400]);
    expect(new Set(shared.map(({ list }) => list)).size).toBe(1);
    for (const text of texts) read(parse, text);
  });

  test("can contain spaces and negative integers, and can be followed by other keys", () => {
    const parse = makeMessageParser("messages");
    expect(read(parse, line(spaced(900)))).toBe("shared 900");
    expect(read(parse, line(spaced(902)))).toBe("shared 902");
    expect(read(parse, line(`${spaced(902).replace(" ]", "")}, -5]`))).toBe("shared 903");
  });

  test("is parsed from scratch if it does not extend the previous list", () => {
    const parse = makeMessageParser("messages");
    const reversed = JSON.stringify(upTo(1000).toReversed());
    expect(read(parse, line(JSON.stringify(upTo(1000))))).toBe("shared 1000");
    expect(read(parse, line(reversed))).toBe("shared 1000");
    expect(read(parse, line(JSON.stringify(upTo(990))))).toBe("shared 990");
    expect(read(parse, line(`${JSON.stringify(upTo(990)).slice(0, -1)}0]`))).toBe("shared 990");
  });
});

describe("incremental parsing falls back to a full parse for", () => {
  const long = JSON.stringify(upTo(1000)).slice(0, -1);
  const cases: Readonly<Record<string, string>> = {
    "a float": line(`${long},1.0]`),
    "an integer that a double cannot represent exactly": line(`${long},12345678901234567]`),
    "negative zero": line(`${long},-0]`),
    "a string": line(`${long},"a"]`),
    "a nested list": line(`${long},[1]]`),
    "a message to a node rather than a client": line(`${long},5]`, "n2"),
    "a duplicate key": line(`${long},5]`, "c7", ',"messages":[1]'),
    "a float after the list": line(`${long},5]`, "c7", ',"time":1.0'),
  };
  for (const [name, text] of Object.entries(cases)) {
    test(name, () => {
      const parse = makeMessageParser("messages");
      expect(read(parse, line(`${long}]`))).toBe("shared 1000");
      expect(read(parse, text)).toBe("plain");
      expect(read(parse, line(`${long},7]`))).toBe("shared 1001");
    });
  }

  test("an invalid line, and so throws the same error as a full parse", () => {
    const parse = makeMessageParser("messages");
    parse("n1", line(`${long}]`));
    for (const text of [line(`${long},]`), line(`${long}`), line(`${long},5]`).slice(0, -1)]) {
      expect(errorFrom(() => parse("n1", text))).toBe(errorFrom(() => parseMessageLine(text)));
      expect(errorFrom(() => parseMessageLine(text))).toStartWith("InvalidLineError");
    }
  });
});

/**
 * Lines that Maelstrom's JSON parser accepts, each with its parsed value. That parser is
 * Jackson 2.17.2, configured as in Cheshire 5.13.0.
 */
const ACCEPTED: readonly [line: string, value: unknown][] = [
  ['{"a":1}', { a: 1 }],
  [' \t{ "a" : 1 }', { a: 1 }],
  ['{"a":1,"a":2}', { a: 2 }],
  ['{"a":1} trailing', { a: 1 }],
  ['{"a":1}{"b":2}', { a: 1 }],
  ['{"a":1}}', { a: 1 }],
  ['{"a":1},', { a: 1 }],
  ['{"a":1}\u0001', { a: 1 }],
  ["{} {", {}],
  ['{"a":"}{\\"]"}x', { a: '}{"]' }],
  ['{"a":"x\ty"}', { a: "x\ty" }],
  ['{"a":"x\u0000y"}', { a: "x\u0000y" }],
  ['{"a\t":1}', { "a\t": 1 }],
];

/** Lines that Maelstrom's JSON parser rejects. */
const REJECTED: readonly string[] = [
  '{"a":"\\\t"}',
  '\uFEFF{"a":1}',
  '{"a":01}',
  '{"a":+1}',
  '{"a":.5}',
  '{"a":5.}',
  '{"a":NaN}',
  "{'a':1}",
  "{a:1}",
  '{"a":1,}',
  '{"a":[1,]}',
  '{/*x*/"a":1}',
  '{"a":"\\\'"}',
  '{"a":"\\u12"}',
  '{"a":1 "b":2}',
  '{"a":truex}',
  '{"a":1\u00a0}',
  '{\u000c"a":1}',
  "\u000b{}",
  '{"a":1',
  '{"a":]',
  "  ",
  "[1,2",
  '[INFO] {"a":1}',
];

function nested(levels: number): string {
  return `{"a":${"[".repeat(levels)}${"]".repeat(levels)}}`;
}

describe("parseFirstValue, like Maelstrom,", () => {
  test.each(ACCEPTED)("accepts %j", (line, value) => {
    expect(parseFirstValue(line).value).toEqual(value);
    expect(JSON.parse(parseFirstValue(line).text)).toEqual(value);
  });

  test.each(REJECTED)("rejects %j", (line) => {
    expect(() => parseFirstValue(line)).toThrow(InvalidLineError);
  });

  test("accepts at most 1,000 levels of nesting", () => {
    expect(parseFirstValue(nested(999)).text).toBe(nested(999));
    expect(() => parseFirstValue(nested(1000))).toThrow("JSON nested more than 1000 levels deep");
    expect(() => parseFirstValue(`${nested(1000)} x`)).toThrow(InvalidLineError);
    const flat = `{"a":[${"[],".repeat(1000)}"${"[".repeat(1001)}\\"["]}`;
    expect(parseFirstValue(flat).text).toBe(flat);
  });

  test("rejects a huge, deeply nested line without parsing it", () => {
    // Parsing this would run out of memory.
    expect(() => parseFirstValue("[".repeat(40_000_000))).toThrow(InvalidLineError);
  });
});

test("withExactNumbers distinguishes floats from integers, and preserves big integers", () => {
  const text = '{"a":1.0,"b":[1e3,-0.0,2,-0,1.5],"c":"1.0","d":{"e":1E400}}';
  const exact = withExactNumbers(JSON.parse(text), text);
  expect(JSON.stringify(exact)).toBe('{"a":1.0,"b":[1e3,-0.0,2,0,1.5],"c":"1.0","d":{"e":1E400}}');
  expect(Number.isInteger(exact["a"])).toBe(false);
  const big = '{"a":9007199254740993,"b":"1234567890123456"}';
  expect(JSON.stringify(withExactNumbers(JSON.parse(big), big))).toBe(big);
  const integers = { a: 1, b: [2] };
  expect(withExactNumbers(integers, '{"a":1,"b":[2]}')).toBe(integers);
});
