import { expect, spyOn, test } from "bun:test";
import { EnvelopeCache } from "../../src/node/envelopes.ts";

/**
 * Looks up the envelope (the serialised start of a message) for `dest`. Returns true on a cache
 * hit, which is recognised by the absence of any call to `JSON.stringify`.
 */
function isCached(cache: EnvelopeCache, dest: string): boolean {
  const stringify = spyOn(JSON, "stringify");
  const envelope = cache.get(dest);
  const callCount = stringify.mock.calls.length;
  stringify.mockRestore();
  expect(envelope).toBe(`{"src":"n1","dest":"${dest}","body":`);
  return callCount === 0;
}

test("serialises an envelope only on the first lookup of its destination", () => {
  const cache = new EnvelopeCache("n1");
  expect([isCached(cache, "c1"), isCached(cache, "c1")]).toEqual([false, true]);
});

test("evicts old entries as new clients appear", () => {
  const cache = new EnvelopeCache("n1");
  for (let client = 0; client < 1000; client++) cache.get(`c${client}`);
  expect([isCached(cache, "c999"), isCached(cache, "c0")]).toEqual([true, false]);
});

test("does not cache the envelope for a destination with a very long name", () => {
  const cache = new EnvelopeCache("n1");
  const name = "c".repeat(1000);
  cache.get(name);
  expect(isCached(cache, name)).toBeFalse();
});
