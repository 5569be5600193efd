import { expect, test } from "bun:test";
import { type NetworkEvent } from "../../../src/harness/run/recording.ts";
import { type Failure } from "../../../src/harness/workloads/failure.ts";
import { setCause } from "../../../src/harness/shrink/set-cause.ts";

const MISSING: Failure = {
  kind: "missing",
  node: "n1",
  value: 7001,
  title: "",
  text: "",
  invokedMs: [],
};

function received(src: string, type: string, message?: number): NetworkEvent {
  const content = { type, message };
  return { type: "recv", id: 0, src, dest: "n1", body: "", content, timeMs: 0 };
}

test("names no cause if the missing value reached the node only after its final read", () => {
  const events = [
    received("n0", "hello"),
    received("c1", "read"),
    received("n0", "broadcast", 7001),
  ];
  expect(setCause(events, MISSING)).toBe("");
});

test("blames a dropped message rather than a kill if the killed node had already forwarded the value", () => {
  const forwarded = received("n0", "broadcast", 7001);
  const events: readonly NetworkEvent[] = [
    { ...received("c0", "init"), dest: "n0" },
    { ...received("c1", "broadcast", 7001), dest: "n0" },
    { ...forwarded, type: "send" },
    { ...forwarded, type: "drop" },
    { ...received("c2", "init"), dest: "n0" },
    received("c3", "read"),
    { ...received("n1", "read_ok"), type: "send", src: "n1", dest: "c3" },
  ];
  expect(setCause(events, MISSING)).toBe(
    "n0 sent value 7001 to n1 once. That message was dropped and never resent.",
  );
});

test.each([
  ["only before its restart", ["init", "topology", "init"], "n0 was killed, received no topology"],
  [
    "again after its restart",
    ["init", "topology", "init", "topology"],
    "n0 received value 7001 from a",
  ],
  ["at no point, as in g-set", ["init", "init"], "n0 received value 7001 from a"],
])(
  "explains why a restarted node did not forward a value, if the node received a topology %s",
  (_, types, expectedStart) => {
    const atOrigin = [...types.map((type) => received("c0", type)), received("c1", "add", 7001)];
    const events = [
      ...atOrigin.map((event) => ({ ...event, dest: "n0" })),
      received("c2", "read"),
      { ...received("n1", "read_ok"), type: "send", src: "n1", dest: "c2" } as const,
    ];
    expect(setCause(events, MISSING)).toStartWith(expectedStart);
  },
);

test("names no cause if a peer's message may have contained the lost value in an encoded form", () => {
  const restarted = [
    received("c0", "init"),
    received("c1", "broadcast", 7001),
    received("c2", "init"),
  ];
  const finalRead = [
    received("c3", "read"),
    { ...received("n1", "read_ok"), type: "send", src: "n1", dest: "c3" } as const,
  ];
  expect(setCause([...restarted, ...finalRead], MISSING)).toEndWith("never received it again.");
  expect(setCause([...restarted, received("n0", "bitmap"), ...finalRead], MISSING)).toBe("");
});
