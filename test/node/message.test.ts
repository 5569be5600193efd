import { expect, test } from "bun:test";
import fc from "../support/properties.ts";
import { MalformedMessage, parseMessage } from "../../src/node/message.ts";
import { ANY_CHARACTER } from "../support/any-character.ts";

function parseError(line: string): MalformedMessage {
  try {
    parseMessage(line);
  } catch (error) {
    if (error instanceof MalformedMessage) return error;
  }
  throw new Error(`Expected a MalformedMessage for: ${line}`);
}

test("parses the envelope and body, and keeps the raw line", () => {
  const line =
    '{"id":22,"src":"c11","dest":"n2","body":{"type":"broadcast","message":0,"msg_id":1}}';
  expect(parseMessage(line)).toEqual({
    src: "c11",
    dest: "n2",
    body: { type: "broadcast", message: 0, msg_id: 1 },
    line,
    answered: false,
    isExpired: false,
  });
});

test("explains why a line is malformed", () => {
  const problems: readonly (readonly [string, string])[] = [
    ["null", "a message must be an object"],
    ["[1]", "a message must be an object"],
    ["7", "a message must be an object"],
    ["{}", "src must be a non-empty string"],
    ['{"src":"","dest":"n1","body":{"type":"a"}}', "src must be a non-empty string"],
    ['{"src":"c1","dest":5,"body":{"type":"a"}}', "dest must be a non-empty string"],
    ['{"src":"c1","dest":"n1"}', "body must be an object"],
    ['{"src":"c1","dest":"n1","body":[]}', "body must be an object"],
    ['{"src":"c1","dest":"n1","body":{}}', "body.type must be a string"],
    [
      '{"src":"c1","dest":"n1","body":{"type":"a","msg_id":1.5}}',
      "msg_id must be an integer below 2^53",
    ],
    [
      '{"src":"c1","dest":"n1","body":{"type":"a","in_reply_to":"1"}}',
      "in_reply_to must be an integer below 2^53",
    ],
  ];
  for (const [line, problem] of problems) expect(parseError(line).message).toBe(problem);
});

test("recovers src, dest and msg_id from a malformed request where possible", () => {
  const { src, dest, msgId } = parseError('{"src":"c1","dest":"n1","body":{"msg_id":3}}');
  expect([src, dest, msgId]).toEqual(["c1", "n1", 3]);
  const anonymous = parseError('{"src":5,"dest":"n1","body":{"msg_id":9007199254740993}}');
  expect([anonymous.src, anonymous.dest, anonymous.msgId]).toEqual([undefined, "n1", undefined]);
});

test("any input either parses or throws MalformedMessage", () => {
  const text = fc.oneof(fc.string({ unit: ANY_CHARACTER }), fc.json());
  fc.assert(
    fc.property(text, (line) => {
      try {
        expect(parseMessage(line).line).toBe(line);
      } catch (error) {
        expect(error).toBeInstanceOf(MalformedMessage);
      }
    }),
  );
});
