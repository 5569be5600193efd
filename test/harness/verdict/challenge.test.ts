import { expect, test } from "bun:test";
import { verdictToEdn } from "../../../src/harness/store/results.ts";
import {
  CHALLENGES,
  checkChallenge,
  type ChallengeVerdict,
} from "../../../src/harness/verdict/challenge.ts";
import { checkBroadcast } from "./histories.ts";
import { Keyword, writeEdn } from "../../../src/harness/history/edn.ts";

test("lists every Gossip Glomers challenge in order", () => {
  const names = CHALLENGES.map(({ name }) => name).join(" ");
  expect(names).toBe("1 2 3a 3b 3c 3d 3e 4 5a 5b 5c 6a 6b 6c");
});

test("results.edn reports each limit with its measured value", () => {
  const challenge: ChallengeVerdict = {
    name: "3d",
    limits: [
      { name: "server-msgs-per-op", actual: 30.5, limit: 30, validity: false },
      { name: "max-latency-ms", actual: undefined, limit: 600, validity: "unknown" },
    ],
    validity: false,
  };
  const results = verdictToEdn({ ...checkBroadcast(""), challenge, validity: false });
  expect(results.get("valid?")).toBe(false);
  expect(writeEdn(results)).toContain(
    ":server-msgs-per-op {:valid? false, :actual 30.5, :below 30}",
  );
  expect(writeEdn(results)).toContain(
    ":max-latency-ms {:valid? :unknown, :actual nil, :below 600}",
  );
  expect(results.entries.at(-1)?.[0]).toBe(Keyword.of("valid?"));
});

test.each([
  { lateFraction: 0.05, validity: false },
  { lateFraction: 0.45, validity: "unknown" },
])(
  "an exceeded limit has validity $validity if the harness lagged for $lateFraction of the run",
  ({ lateFraction, validity }) => {
    // Challenge 3d requires fewer than 30 messages per operation, a p50 latency below 400 ms and a
    // max latency below 600 ms.
    const limits = checkChallenge("3d", 31, [700], lateFraction)?.limits ?? [];
    expect(limits.map((limit) => limit.validity)).toEqual([validity, validity, validity]);
    expect(checkChallenge("3d", 38.82, [300], lateFraction)?.validity).toBe(validity);
    expect(checkChallenge("3d", 22.8, [300], lateFraction)?.validity).toBe(true);
  },
);
