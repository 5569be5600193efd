import { expect, test } from "bun:test";
import fc from "../support/properties.ts";
import { parseMessage } from "../../src/node/message.ts";
import { toValue, type Value, parseBroadcastValue, ValueSet } from "../../src/broadcast/values.ts";

function parseBody(body: string): Value | undefined {
  return parseBroadcastValue(parseMessage(`{"src":"c1","dest":"n1","body":${body}}`));
}

function decode(values: ValueSet): string {
  return new TextDecoder().decode(values.bytes());
}

test("parses a plain integer as a number, whatever the key order and whitespace", () => {
  const bodies = [
    '{"type":"broadcast","message":-17,"msg_id":1}',
    '{"type":"broadcast","message":-17}',
    '{"message":-17,"type":"broadcast"}',
    '{"type":"broadcast","msg_id":1,"message" : -17 }',
    '{"type":"broadcast","message":1.5,"message":-17,"x":1e5}',
  ];
  for (const body of bodies) expect(parseBody(body)).toBe(-17);
  expect([
    parseBody('{"type":"broadcast"}'),
    parseBody('{"type":"broadcast","message":null}'),
  ]).toEqual([undefined, "null"]);
});

test("keeps a value as text unless it is a safe integer written in plain digits", () => {
  const texts = [
    "1.0",
    "-0",
    "1e3",
    "10E-1",
    "9007199254740993",
    "-9007199254740993",
    "1e400",
    '"7"',
    "true",
    "[1]",
  ];
  for (const text of texts) {
    expect(parseBody(`{"type":"broadcast","message":${text},"msg_id":5}`)).toBe(text);
    expect(parseBody(`{"type":"broadcast","message":${text}}`)).toBe(text);
  }
});

// The parser has a fast path that looks only at the end of the line. This test tries to fool it.
test("reads the real body when the line ends with text that looks like a body", () => {
  const decoy = '"x":{"body":{"type":"broadcast","message":1,"msg_id":2}}';
  const line = `{"src":"c1","dest":"n1","body":{"type":"broadcast","message":1.0,"msg_id":2},${decoy}}`;
  expect(parseBroadcastValue(parseMessage(line))).toBe("1.0");
  const quoted = String.raw`{"src":"c1","dest":"n1","bod\u0079":{"type":"broadcast","message":1.0},"a,\"body":{"type":"broadcast","message":1}}`;
  expect(parseBroadcastValue(parseMessage(quoted))).toBe("1.0");
});

test("a ValueSet deduplicates values that differ only in whitespace, key order or string escapes", () => {
  const equalPairs: readonly (readonly [string, string])[] = [
    ['"\\u0041"', '"A"'],
    ['{"a":1,"b":[2,3]}', '{ "b" : [2, 3], "a" : 1 }'],
    ['{"2":1,"1":{"y":1,"x":2}}', '{"1":{"x":2,"y":1},"2":1}'],
    ['{"a":1,"a":2}', '{"a":2}'],
    ['{"__proto__":1,"a":2}', '{"a":2,"__proto__":1}'],
    ['"\\ud800"', '"\\uD800"'],
    ['"\\/"', '"/"'],
  ];
  for (const [original, variant] of equalPairs) {
    const values = new ValueSet();
    expect([values.add(toValue(original)), values.add(toValue(variant)), values.size]).toEqual([
      true,
      false,
      1,
    ]);
    expect(decode(values)).toBe(original);
  }
});

test("a ValueSet treats numbers as distinct if they are written differently", () => {
  const texts = [
    "1",
    "1.0",
    "1e0",
    "0",
    "-0",
    "0.0",
    "9007199254740992",
    "9007199254740993",
    "1e400",
    "1e401",
    "[1]",
    "[1.0]",
    '{"a":1}',
    '{"a":1.0}',
    '"1"',
    "null",
    "{}",
    '{"__proto__":{}}',
  ];
  const values = new ValueSet();
  for (const text of texts) expect(values.add(toValue(text))).toBe(true);
  for (const text of texts) expect(values.add(toValue(text))).toBe(false);
  expect(decode(values)).toBe(texts.join());
  expect([...values].map(String).toSorted()).toEqual(texts.toSorted());
});

test("a ValueSet returns every JSON value as it was first written", () => {
  fc.assert(
    fc.property(fc.array(fc.json({ maxDepth: 5 })), (texts) => {
      const values = new ValueSet();
      const first = texts.filter((text) => values.add(toValue(text)));
      expect(decode(values)).toBe(first.join());
    }),
  );
});

test("a ValueSet behaves like a list without duplicates under any mix of adds and reads", () => {
  const text = fc.oneof(
    fc.integer({ min: -5, max: 2000 }).map(String),
    fc.constantFrom("1.0", '"é"', '"\ud83d\ude00"', '{"a":1}'),
  );
  fc.assert(
    fc.property(fc.array(fc.tuple(text, fc.boolean()), { maxLength: 300 }), (steps) => {
      const values = new ValueSet();
      const model: string[] = [];
      for (const [json, isRead] of steps) {
        const isNew = !model.includes(json);
        expect(values.add(toValue(json))).toBe(isNew);
        if (isNew) model.push(json);
        if (isRead) expect(decode(values)).toBe(model.join());
      }
      expect(values.size).toBe(model.length);
    }),
  );
});

test("a ValueSet preserves insertion order when it encodes its values in many batches", () => {
  const values = new ValueSet();
  for (let value = 0; value < 50_000; value++) values.add(value);
  expect(decode(values)).toBe(Array.from({ length: 50_000 }, (_, value) => value).join());
});

test("rejects a lone surrogate, but accepts its escape sequence", () => {
  expect(() => parseBody('{"type":"broadcast","message":"\ud800"}')).toThrow("well-formed");
  expect(parseBody('{"type":"broadcast","message":"\\ud800"}')).toBe('"\\ud800"');
});
