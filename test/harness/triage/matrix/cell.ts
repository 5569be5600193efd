/** Checks that `test`, `fuzz`, `shrink` and `--replay` agree about one workload and behaviour. */

import { expect } from "bun:test";
import { join } from "node:path";
import { type ClockKind } from "../../../../src/harness/spec.ts";
import { readRunOverview } from "../../../../src/harness/store/run-list.ts";
import { runEddy } from "../../../support/process.ts";
import { BEHAVIOURS, type BehaviourName } from "./behaviours.ts";
import { SUBJECTS } from "./subjects.ts";

interface Expected {
  readonly word: "Invalid" | "Failed";
  /** The title, if it is the same for every workload. */
  readonly title?: string;
  readonly kinds: readonly string[];
  /** The same node without its bug. */
  readonly fixed?: BehaviourName;
  /** What `eddy test` needs to show the bug, and a search has to add by itself. */
  readonly testOptions?: readonly string[];
}

/** Any other behaviour is harmless. */
const EXPECTED: Partial<Record<BehaviourName, Expected>> = {
  silent: { word: "Invalid", title: "hang", kinds: ["hang"] },
  exits: { word: "Failed", title: "crash", kinds: ["crash"] },
  "answers-replies": { word: "Failed", title: "message storm", kinds: ["crash"] },
  forgets: { word: "Invalid", kinds: ["missing", "safety"] },
  "gossips-rarely-and-forgets": {
    word: "Invalid",
    kinds: ["missing", "safety"],
    fixed: "gossips-rarely",
  },
  "hangs-when-idle": { word: "Invalid", title: "hang", kinds: ["hang"] },
  "blocks-writes": { word: "Invalid", title: "hang", kinds: ["hang"] },
  "loses-overlapping": {
    word: "Invalid",
    kinds: ["availability", "hang"],
    testOptions: ["--concurrency", "4n"],
  },
  invents: { word: "Invalid", kinds: ["safety", "missing"] },
};

/** These answer every request, also during a partition. */
const AVAILABLE: ReadonlySet<BehaviourName> = new Set([
  "correct",
  "slow",
  "chatty",
  "gossips-rarely",
  "calls-services",
  "withholds-late-replies",
]);

/** These are harmless, but may end a test with timeouts that it calls a possible hang. */
const IGNORING: ReadonlySet<BehaviourName> = new Set(["blocks-while-held", "followers-ignore"]);

/** The workloads of the behaviours that suit only some. */
const ONLY: Partial<Record<BehaviourName, readonly string[]>> = {
  "hangs-when-idle": ["broadcast", "g-set", "g-counter", "pn-counter", "kafka", "or-set"],
  "blocks-writes": ["broadcast", "g-set", "g-counter", "pn-counter", "kafka", "lin-kv"],
  "loses-overlapping": ["unique-ids", "g-set", "txn-rw-register"],
  "blocks-while-held": ["lock"],
  "followers-ignore": ["lin-kv", "lock"],
};

/** "both" is the default mode, in which neither `--virtual` nor `--real-time` is given. */
export type Clocks = ClockKind | "both";

export type Cell = readonly [workload: string, behaviour: BehaviourName];

export const CELLS: readonly Cell[] = Object.entries(SUBJECTS).flatMap(([workload, subject]) =>
  (Object.keys(BEHAVIOURS) as BehaviourName[])
    .filter((behaviour) => ONLY[behaviour]?.includes(workload) ?? true)
    .filter((behaviour) => !behaviour.endsWith("forgets") || subject.acknowledge !== undefined)
    .filter((behaviour) => !behaviour.startsWith("gossips") || subject.gossips)
    // Under a steady load, a remove then sees too few adds to empty the set, so no lost add shows.
    .filter((behaviour) => behaviour !== "gossips-rarely-and-forgets" || workload !== "or-set")
    // Maelstrom's echo checker rejects any error, so refusing a request is not harmless there.
    .filter((behaviour) => behaviour !== "refuses-at-first" || workload !== "echo")
    .map((behaviour) => [workload, behaviour] as const),
);

const EXIT_CODES = { Invalid: 1, Failed: 3 } as const;

export async function checkCell(
  [workload, behaviour]: Cell,
  directory: string,
  clock: Clocks = "virtual",
): Promise<void> {
  const { file, options = [], mayFail } = SUBJECTS[workload]!;
  const isReal = clock === "real";
  const named = file && ["-w", join(import.meta.dir, "../../../../src/examples", file)];
  const expected = EXPECTED[behaviour];
  const node = (name: BehaviourName, isVirtual = clock === "virtual") => {
    const program = ["--bin", join(import.meta.dir, "node.ts"), "--", workload, name];
    return isVirtual ? ["--virtual", ...program] : program;
  };
  const eddy = async (...args: readonly string[]) => {
    const { exitCode, stdout, stderr } = await runEddy("", args, { cwd: directory });
    const text = args.includes("--json") ? stderr : stdout + stderr;
    const heading = /^(?:Valid|Invalid|Failed|Unknown|No verdict|Nothing).*/mu.exec(text)?.[0];
    const [, word, title] = /^(\w+): (.+?) \((?:run|shrunk|\d)/u.exec(heading ?? "") ?? [];
    const saved = /^Saved: +(.+)/mu.exec(text)?.[1] ?? "";
    return { exitCode, stdout, text, heading, name: { word, title }, saved };
  };
  const base = [...(named || ["-w", workload]), ...options, "--node-count", "3", "--seed", "1"];
  if (AVAILABLE.has(behaviour)) {
    base.push("--nemesis", "partition", ...(mayFail ? [] : ["--availability", "total"]));
  }
  if (behaviour === "loses-overlapping") base.push("--availability", "total");
  const realTime = isReal ? ["--real-time", "--time", "90"] : [];
  const load = ["--rate", "20", "--time-limit", "12", "--latency", "5", "--nemesis-interval", "3"];
  load.push(...(expected?.testOptions ?? []));

  // A single test has only one clock.
  const test = await eddy("test", ...base, ...load, ...node(behaviour, !isReal));
  const shrink = await eddy("shrink", ...realTime, ...(named || []));
  const search = [...realTime, "--test-count", "30", "--json", "--store", "fuzzed"];
  // The search must find the failure by itself, without replaying the shrunk test.
  const fuzz = await eddy("fuzz", ...base, ...search, "--no-save", ...node(behaviour));
  const { finding } = JSON.parse(fuzz.stdout);

  if (expected === undefined) {
    if (IGNORING.has(behaviour)) expect([test.exitCode, shrink.saved], test.text).toEqual([0, ""]);
    else {
      expect(test.heading, test.text).toStartWith("Valid: ");
      expect(shrink.heading, shrink.text).toStartWith("Nothing to shrink");
    }
    expect([fuzz.exitCode, finding], fuzz.text).toEqual([0, null]);
    return;
  }
  const { word, title = expect.any(String), kinds } = expected;
  const exitCode = EXIT_CODES[word];
  expect([shrink.exitCode, shrink.name], shrink.text).toEqual([0, { word, title }]);
  expect([fuzz.exitCode, fuzz.name], fuzz.text).toEqual([exitCode, { word, title }]);
  expect(kinds).toContain(finding.kind);
  expect(readRunOverview(join(directory, finding.store)).status).toBe(
    word === "Failed" && "failed",
  );
  expect(test.heading, test.text).toContain(`${shrink.name.title}`);
  for (const [found, path] of [
    [shrink, shrink.saved],
    [fuzz, join(finding.store, "finding.txt")],
  ] as const) {
    const replay = ["test", "--replay", path, ...(named || [])];
    const [broken, fixed] = await Promise.all([
      eddy(...replay, ...node(behaviour)),
      eddy(...replay, ...node(expected.fixed ?? "correct")),
    ]);
    expect([broken.exitCode, broken.name], broken.text).toEqual([exitCode, found.name]);
    expect(fixed.exitCode, fixed.text).toBe(0);
  }
}
