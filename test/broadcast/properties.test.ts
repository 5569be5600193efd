/**
 * Property tests of a whole node. They check that a value keeps its exact JSON text, no matter how
 * the request is formatted.
 */

import { expect, test } from "bun:test";
import fc from "../support/properties.ts";
import { STRATEGY_NAMES } from "../../src/broadcast/strategies/index.ts";
import { isRecord } from "../support/json.ts";
import { line, push } from "../support/messages.ts";
import { startNode } from "./fixtures.ts";

const space = fc.constantFrom("", " ", "\t", "  ");

/** Variations in the format of a broadcast: whitespace, key order and an unknown key. */
const format = fc.record({ space, isReversed: fc.boolean(), extra: fc.option(fc.json()) });

test("forwards and reads back any JSON value exactly as it was written", () => {
  fc.assert(
    fc.property(fc.json(), format, (value, { space: gap, isReversed, extra }) => {
      const { host, node } = startNode("flood", ["n2"]);
      const members = [`"message"${gap}:${gap}${value}`, `"type":${gap}"broadcast"`];
      if (isReversed) members.reverse();
      if (extra !== null) members.push(`"x":${extra}`);
      const body = `{${members.join(`${gap},${gap}`)}${gap}}`;
      node.receive(`{"body":${body},"src":"c1","dest":"n1"}`);
      node.receive(line("c1", { type: "read", msg_id: 1 }));
      expect(host.lines).toEqual([
        `{"src":"n1","dest":"n2","body":{"type":"broadcast","message":${value}}}`,
        `{"src":"n1","dest":"c1","body":{"type":"read_ok","messages":[${value}],"in_reply_to":1}}`,
      ]);
    }),
  );
});

/** One JSON token: a string, a number or literal, or a punctuation mark. */
const TOKEN = /"(?:[^"\\]|\\.)*"|[^\s",:[\]{}]+|[,:[\]{}]/g;

const paddings = fc.array(fc.constantFrom("", " ", "\t", "\r", "\n"), {
  minLength: 1,
  maxLength: 8,
});

/** Puts whitespace around every token of a JSON text, cycling through `padding`. */
function padTokens(text: string, padding: readonly string[]): string {
  const tokens = ["", ...(text.match(TOKEN) ?? [])];
  return tokens.map((token, position) => token + padding[position % padding.length]).join("");
}

/** A message to n1 with the given JSON text as its body. */
function rawLine(src: string, body: string): string {
  return `{"src":"${src}","dest":"n1","body":${body}}`;
}

/**
 * One builder for each kind of message that can carry a value. Each call needs a different `id`.
 */
const CARRIERS: readonly ((value: string, id: number) => string)[] = [
  (value, id) => rawLine("c1", `{"type":"broadcast","message":${value},"msg_id":${id}}`),
  (value) => rawLine("n2", `{"type":"broadcast","message":${value}}`),
  (value) => rawLine("n2", `{"type":"broadcast","g_id":${value},"message":${value}}`),
  // A gossip push. A node keeps one log of values per incarnation of the sender, and a push gives
  // each value's index in that log. Using `id` as the incarnation number puts each value in a new
  // log, so the value's index is always 0.
  (value, id) => push([["n2", id, 0, [value]]]),
];

test.each(STRATEGY_NAMES)("%s never writes a raw control character", (strategy) => {
  fc.assert(
    fc.property(fc.array(fc.tuple(fc.json(), paddings), { maxLength: 5 }), (values) => {
      const { host, node } = startNode(strategy, ["n2"]);
      for (const [index, [value, padding]] of values.entries()) {
        const text = padTokens(value, padding);
        for (const [position, carrier] of CARRIERS.entries()) {
          node.receive(carrier(text, 10 * index + position));
        }
        node.receive(rawLine("c1", `{"type":"echo","echo":${text},"msg_id":1}`));
        node.receive(line("n3", { type: "broadcast", message: index }));
        node.receive(line("c1", { type: "read", msg_id: 1 }));
      }
      host.pass(2000, node);
      for (const output of host.lines) {
        // oxlint-disable-next-line no-control-regex
        expect(output).not.toMatch(/[\u0000-\u001f]/);
        expect(isRecord(JSON.parse(output))).toBe(true);
      }
    }),
    // Each run sends up to 35 messages, so the number of runs is kept low. For more coverage,
    // `make soak` repeats this test with other seeds.
    { numRuns: 30 },
  );
});

test("deduplicates values that differ only in whitespace, whichever message carries them", () => {
  const carrier = fc.constantFrom(...CARRIERS);
  const repeats = fc.array(fc.tuple(carrier, paddings), { minLength: 2, maxLength: 5 });
  fc.assert(
    fc.property(fc.json(), repeats, (value, arrivals) => {
      const { host, node } = startNode("tree", ["n2"]);
      for (const [id, [carry, padding]] of arrivals.entries()) {
        node.receive(carry(padTokens(value, padding), id));
      }
      node.receive(line("c1", { type: "read", msg_id: 99 }));
      const body = `{"type":"read_ok","messages":[${value}],"in_reply_to":99}`;
      expect(host.lines.at(-1)).toBe(`{"src":"n1","dest":"c1","body":${body}}`);
    }),
  );
});
