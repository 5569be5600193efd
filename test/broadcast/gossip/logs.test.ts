/**
 * Tests `Log`, the ordered list of values from one origin (one incarnation of a node). Nodes
 * exchange a log in segments. A segment holds the values for a range of consecutive indices.
 */

import { expect, test } from "bun:test";
import fc from "../../support/properties.ts";
import { Log } from "../../../src/broadcast/gossip/logs.ts";

const ORIGIN = { name: "n1", incarnation: 5 };

test("a log holds the longest gap-free prefix, whatever order segments arrive in", () => {
  const segment = fc.tuple(fc.nat(20), fc.nat(5));
  fc.assert(
    fc.property(fc.array(segment), (segments) => {
      const log = new Log(ORIGIN, 0);
      const received = new Set<number>();
      for (const [first, count] of segments) {
        const values = Array.from({ length: count }, (_, offset) => first + offset);
        for (const value of values) received.add(value);
        log.merge(first, values);
        let length = 0;
        while (received.has(length)) length++;
        expect(log.length).toBe(length);
      }
      expect(log.slice(0)).toEqual(Array.from({ length: log.length }, (_, value) => value));
    }),
  );
});

test("splits a long log into segments of bounded size", () => {
  const log = new Log(ORIGIN, 0);
  const values = Array.from({ length: 100_000 }, (_, index) => index + 1_000_000);
  log.merge(0, values);
  const { json, end } = log.encodeFrom(0);
  expect(json.length).toBeLessThan(2 ** 20);
  expect(JSON.parse(json)).toEqual(["n1", 5, 0, values.slice(0, end)]);
  expect(JSON.parse(log.encodeFrom(end).json)).toEqual(["n1", 5, end, values.slice(end)]);
  expect(JSON.parse(log.encodeLength())).toEqual(["n1", 5, 100_000, []]);
});

test("removes out-of-order values from the buffer when a segment repeats them and fills the gap", () => {
  const log = new Log(ORIGIN, 0);
  log.merge(1, [11, 12]);
  expect(log.outOfOrder.size).toBe(2);
  log.merge(0, [10, 11, 12]);
  expect(log.slice(0)).toEqual([10, 11, 12]);
  expect(log.outOfOrder.size).toBe(0);
});

test("encodes values that were appended since the last encoding", () => {
  const log = new Log(ORIGIN, 0);
  log.append(10);
  expect(log.encodeFrom(0).json).toBe('["n1",5,0,[10]]');
  log.append('"a"');
  expect(JSON.parse(log.encodeFrom(0).json)).toEqual(["n1", 5, 0, [10, '"a"']]);
});
