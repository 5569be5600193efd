import { expect, test } from "bun:test";
import { type NetworkEvent } from "../../../src/harness/run/recording.ts";
import { type Failure } from "../../../src/harness/workloads/failure.ts";
import { setCause } from "../../../src/harness/explain/set-cause.ts";
import { deliver, type Sent } from "./journal.ts";

const MISSING: Failure = {
  kind: "missing",
  node: "n1",
  value: 7001,
  title: "",
  text: "",
  atFault: [],
  proof: [],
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
    "n0 sent value 7001 to n1 once, 0 ms before n1's final read. That message was dropped.",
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
  expect(setCause([...restarted, ...finalRead], MISSING)).toContain("was then killed");
  expect(setCause([...restarted, received("n0", "bitmap"), ...finalRead], MISSING)).toBe("");
});

/** n0 sends the value to n1 at each of `timesMs`, in vain, and n1 is read at `readMs`. */
function droppedAttempts(timesMs: readonly number[], readMs: number): readonly NetworkEvent[] {
  const attempt = received("n0", "gossip", 7001);
  return [
    { ...received("c0", "init"), dest: "n0" },
    { ...received("c1", "broadcast", 7001), dest: "n0" },
    ...timesMs.flatMap((timeMs, id): NetworkEvent[] => [
      { ...attempt, type: "send", id, timeMs },
      { ...attempt, type: "drop", id, timeMs },
    ]),
    { ...received("c2", "read"), timeMs: readMs },
    { ...received("n1", "read_ok"), type: "send", src: "n1", dest: "c2", timeMs: readMs },
  ];
}

test("suggests a cap on the backoff if the next retry was still pending at the final read", () => {
  expect(setCause(droppedAttempts([0, 500, 1500, 3500], 6500), MISSING)).toBe(
    "n0 made 4 attempts to send value 7001 to n1, at intervals that doubled from 500 ms to 2 s. " +
      "All were dropped, and the last was 3 s before n1's final read. At that rate, the next " +
      "attempt would come after the read. Consider a cap on the backoff.",
  );
});

test.each([
  ["the next retry was overdue", [0, 500, 1500, 3500], 9000],
  ["the intervals were constant", [0, 1000, 2000, 3000], 3500],
])("does not blame a backoff if %s", (_, timesMs, readMs) => {
  expect(setCause(droppedAttempts(timesMs, readMs), MISSING)).toEndWith("before n1's final read.");
});

test("does not call a node silent if it kept sending after a read that it left unanswered", () => {
  const heartbeat = { ...received("n1", "ping"), type: "send", src: "n1", dest: "n0" } as const;
  const hang = { ...MISSING, kind: "hang" } as const;
  const [init, read] = [received("n9", "init"), received("c1", "read")];
  expect(setCause([init, heartbeat, read], hang)).toStartWith("n1 sent nothing after its ping");
  expect(setCause([init, read, heartbeat], hang)).toBe("");
});

test("does not blame a final read that returned the value", () => {
  const reply = { ...received("n1", "read_ok"), type: "send", src: "n1", dest: "c2" } as const;
  const events = [
    received("c0", "init"),
    received("c1", "broadcast", 7001),
    received("c2", "read"),
    { ...reply, content: { type: "read_ok", messages: [7001] } },
  ];
  expect(setCause(events, MISSING)).toBe("");
});

const STARTED: readonly Sent[] = [
  ["c0", "n1", { type: "init" }],
  ["c1", "n1", { type: "broadcast", message: 7001 }],
];

function read(reader: string, node: string, messages: readonly number[]): readonly Sent[] {
  return [
    [reader, node, { type: "read", msg_id: 1 }],
    [node, reader, { type: "read_ok", in_reply_to: 1, messages }],
  ];
}

test.each([
  [
    "phantom",
    -1,
    "n1 returned value -1 to n0 before it had received any message from a peer that contains it.",
  ],
  [
    "repeated",
    7001,
    "n1 returned value 7001 to n0 twice in one reply, when it had received only one message that contains it, from a client.",
  ],
])("dates a %s value to its first reply, if a peer later sent it back", (type, value, cause) => {
  const values = [7001, value];
  const reads = [read("n0", "n1", values), read("n1", "n0", values), read("c2", "n1", values)];
  const events = deliver([...STARTED, ...reads.flat()]);
  expect(setCause(events, { ...MISSING, kind: "safety", type, value })).toBe(cause);
});

test("does not blame a service for a phantom that a node stored there", () => {
  const events = deliver([
    ...STARTED,
    ["n1", "lin-kv", { type: "write", value: [-1] }],
    ["lin-kv", "n1", { type: "read_ok", value: [-1] }],
    ...read("c2", "n1", [-1]),
  ]);
  expect(setCause(events, { ...MISSING, kind: "safety", type: "phantom", value: -1 })).toStartWith(
    "n1 returned value -1 to a client after receiving this from lin-kv",
  );
});

test("does not take a peer's read for the final read", () => {
  const events = deliver([...STARTED, ...read("c2", "n1", [5]), ...read("n0", "n1", [6])]);
  expect(setCause(events, MISSING)).toEndWith("but its final read returned [5].");
});

test("does not take an earlier reply for that of an unanswered final read", () => {
  const finalRead: Sent = ["c2", "n1", { type: "read", msg_id: 2 }];
  const gossip: Sent = ["n1", "n0", { type: "gossip" }];
  const events = deliver([...STARTED, ...read("c2", "n1", []), finalRead, gossip]);
  expect(setCause(events, MISSING)).toBe("");
});
