import { describe, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { DEFAULT_OPTIONS } from "../../../src/harness/workloads/test-options.ts";
import { builtInNode, type RunSpec } from "../../../src/harness/spec.ts";
import { UsageError } from "../../../src/cli/option-values.ts";
import { formatCommandLine } from "../../../src/cli/self.ts";
import { type TestCommand } from "../../../src/cli/spec/settings.ts";
import { parseTestArgs } from "../../../src/cli/spec/parse.ts";
import { testCommandArgs } from "../../../src/cli/spec/repeat.ts";
import { sharedDirectory } from "../../support/directory.ts";
import { outsideTimeLimit, STEP_WITHOUT_TIME } from "../../support/expected-text.ts";

/** Returns the command, with the fields of its spec at the top level. */
function parse(...args: readonly string[]): TestCommand & RunSpec {
  const command = parseTestArgs(args);
  if (command === undefined) throw new Error("Unexpected --help");
  return { ...command, ...command.spec };
}

function repeatArgs({ spec, output }: TestCommand): readonly string[] {
  return testCommandArgs({ spec }, output.store, output.flags).slice(1);
}

const directory = sharedDirectory();

/** Writes a temporary file and returns its path. */
function write(text: string): string {
  const path = `${directory}/nodes`;
  writeFileSync(path, text);
  return path;
}

describe("defaults", () => {
  test("match Maelstrom's, except that the node is the built-in one and the seed is random", () => {
    const command = parseTestArgs([])!;
    const { seed } = command.spec;
    expect(command).toEqual({
      spec: {
        ...DEFAULT_OPTIONS,
        seed,
        node: builtInNode(),
        workloadFile: undefined,
        clock: "real",
        availability: undefined,
        isDurable: false,
        challenge: undefined,
      },
      testCount: 1,
      choosesSeeds: false,
      output: {
        store: { directory: "store", historyFormat: "full" },
        opensReport: false,
        isJson: false,
        printsEdn: false,
        isVerbose: false,
        logsStderr: false,
        logsNetSend: false,
        logsNetRecv: false,
        flags: [],
      },
      notes: [],
    });
    expect(Number.isSafeInteger(seed)).toBe(true);
    expect(parse().seed).not.toBe(seed);
  });
});

describe("nodes", () => {
  test("are numbered from 0 by --node-count, or named explicitly", () => {
    expect(parse("--node-count", "3").nodes).toEqual(["n0", "n1", "n2"]);
    // As in Maelstrom, --node-count overrides --nodes.
    const both = parse("--node-count", "2", "--nodes", "a,b,c");
    expect([both.nodes, both.notes]).toEqual([
      ["n0", "n1"],
      ["--node-count overrides the given node names"],
    ]);
    expect(parse("-n", "a", "--node", "b", "--nodes", "x, y").nodes).toEqual(["x", "y", "a", "b"]);
  });

  test("can be listed in a file, and names from several options are ordered as in Maelstrom", () => {
    const file = write("n3\r\n\n  n1 \n");
    expect(parse("--nodes-file", file).nodes).toEqual(["n3", "n1"]);
    const all = parse("-n", "a", "--nodes", "x", "--nodes-file", file);
    expect(all.nodes).toEqual(["n3", "n1", "x", "a"]);
    expect(parse("--challenge", "3b", "--nodes-file", file).nodes).toEqual(["n3", "n1"]);
  });

  test("cannot come from a missing or empty file", () => {
    expect(() => parse("--nodes-file", "/nowhere/nodes")).toThrow(UsageError);
    expect(() => parse("--nodes-file", "/nowhere/nodes")).toThrow("--nodes-file: ENOENT: no such");
    const empty = write("\n \n");
    expect(() => parse("--nodes-file", empty)).toThrow(
      `--nodes-file: ${empty} is empty; it must list one node name per line`,
    );
  });

  test("get one client each unless --concurrency is given", () => {
    expect(parse("--node-count", "3").concurrency).toBe(3);
    expect(parse("--node-count", "3", "--concurrency", "2n").concurrency).toBe(6);
    expect(parse("--concurrency", "7").concurrency).toBe(7);
  });

  test("receive everything after --, even if it looks like a test option", () => {
    const { node, rate } = parse("--bin", "a", "--rate", "1", "--", "--rate", "2", "--", "x");
    expect(rate).toBe(1);
    expect(node).toEqual({ kind: "bin", path: "a", args: ["--rate", "2", "--", "x"] });
  });
});

describe("options", () => {
  test("are parsed into typed values", () => {
    const args = [
      ["--workload", "echo"],
      ["--time-limit", "3"],
      ["--recovery", "0.5"],
      ["--rate", "2.5"],
      ["--latency", "100"],
      ["--latency-dist", "exponential"],
      ["--topology", "tree4"],
      ["--nemesis", "kill,partition"],
      ["--nemesis", "loss"],
      ["--nemesis-interval", "4"],
      ["--kill-groups", "majority"],
      ["--partition-kinds", "one"],
      ["--isolated-node", "n2"],
      ["--loss-probability", "0.5"],
      ["--seed", "9007199254740991"],
      ["--faithful"],
    ];
    expect(parse(...args.flat())).toMatchObject({
      workload: "echo",
      timeLimitSeconds: 3,
      recoverySeconds: 0.5,
      rate: 2.5,
      latencyMs: 100,
      latencyDistribution: "exponential",
      topology: "tree4",
      faults: ["partition", "kill", "loss"],
      nemesisIntervalSeconds: 4,
      killGroups: ["majority"],
      partitionKinds: ["one"],
      isolatedNode: "n2",
      lossProbability: 0.5,
      seed: 9007199254740991,
      isFaithful: true,
    });
  });

  test("accept unit suffixes and case-insensitive names", () => {
    const times = ["--time-limit", "1m", "--recovery", "1100ms", "--latency", "0.2s"];
    const faults = ["--nemesis", "Partition,LOSS", "--loss-probability", "35%"];
    const command = parse("--challenge", "3D", "--availability", "99%", ...times, ...faults);
    expect([command.challenge, command.availability]).toEqual(["3d", 0.99]);
    expect(command).toMatchObject({
      rate: 100,
      timeLimitSeconds: 60,
      recoverySeconds: 1.1,
      latencyMs: 200,
      faults: ["partition", "loss"],
      lossProbability: 0.35,
    });
  });

  test("that look like mistakes produce a warning, but are still applied", () => {
    const { notes, nodes } = parse("--nodes", "3");
    expect([notes, nodes]).toEqual([
      ["testing a single node named 3; for 3 nodes, use --node-count 3"],
      ["3"],
    ]);
    const empty = write("# nothing yet\n");
    expect(parse("--scenario", empty).notes).toEqual([`--scenario ${empty} has no steps`]);
  });

  test.each([
    [["--loss-probability", "0.5"], "without --nemesis loss"],
    [["--duplicate-probability", "0"], "without --nemesis duplicate"],
    [["--kill-groups", "one", "--nemesis", "pause"], "without --nemesis kill"],
    [["--pause-groups", "one", "--nemesis", "kill"], "without --nemesis pause"],
    [["--one-way-groups", "one"], "without --nemesis one-way"],
    [["--partition-kinds", "one"], "without --nemesis partition"],
    [["--isolated-node", "n1"], "without --nemesis partition"],
    [
      ["--isolated-node", "n1", "--nemesis", "partition", "--partition-kinds", "majority"],
      "without --partition-kinds one",
    ],
    [["--consistency-models", "x"], "on the broadcast workload"],
  ])("that have no effect produce a warning: %j", (args, reason) => {
    expect(parse(...args).notes).toEqual([`${args[0]} has no effect ${reason}`]);
  });

  test("that are obsolete produce a warning", () => {
    const { notes } = parse("--hiccup-interval", "1", "--hiccup-targets", "bench,n1");
    expect(notes.map((text) => text.split(":")[0])).toEqual([
      "--hiccup-interval has no effect",
      "--hiccup-targets has no effect",
    ]);
  });

  test('include --availability, which takes "total" or a fraction', () => {
    expect(parse("--availability", "total").availability).toBe("total");
    expect(parse("--availability", "0.9").availability).toBe(0.9);
    for (const one of ["1", "1.0", "100%"])
      expect(parse("--availability", one).availability).toBe("total");
  });

  test("are not validated if --help is present", () => {
    expect(parseTestArgs(["--rate", "fast", "--help"])).toBeUndefined();
  });

  test.each([
    [["--rate", "fast"], '--rate must be a number >= 0, not "fast"'],
    [["--concurrency", "n2"], "--concurrency must be a number of clients such as 10, or"],
    [
      ["--nodes", "n1,c1"],
      'invalid node name "c1": names starting with c are reserved for clients',
    ],
    [
      ["--nodes", "n1,lin-kv"],
      'invalid node name "lin-kv": it is reserved for a Maelstrom service',
    ],
    [["--nodes", "n1,n1"], "node names must be unique"],
    [["--seed", "-1"], "Option '--seed' argument is ambiguous"],
    [["--workload", "paxos"], "--workload must be one of broadcast, g-set, echo, unique-ids, g-"],
    [["--command", " "], "--command must be a shell command, such as 'python3 node.py'"],
    [["--time-limit", "1.5"], '--time-limit must be an integer >= 0, not "1.5"'],
    [["--node-count", "0"], '--node-count must be an integer from 1 to 100000, not "0"'],
    [["--concurrency", "100001"], 'up to 100000 in total, not "100001"'],
    [["--max-txn-length", "1e8"], "--max-txn-length must be an integer from 1 to 100000, not"],
    [["--latency", ""], '--latency must be a number >= 0, not ""'],
    [["--seed", "9007199254740992"], "--seed must be an integer from 0 to 9007199254740991,"],
    [["--availability", "2"], '--availability must be a number from 0 to 1 or "total", not "2"'],
    [["--topology", "ring"], "--topology must be one of grid, line, total, tree, tree2, tree3,"],
    [
      ["--nemesis", "partition,,kill"],
      '--nemesis must be a comma-separated list such as a,b, not "partition,,',
    ],
    [["--nemesis", "flood"], "--nemesis must be one of partition, kill, pause, one-way, loss,"],
    [
      ["--nemesis", "partition", "--isolated-node", "n9"],
      '--isolated-node must be one of n1, n2, n3, n4, n5, not "n9"',
    ],
    [
      ["--challenge", "3f"],
      '--challenge must be one of 1, 2, 3a, 3b, 3c, 3d, 3e, 4, 5a, 5b, 5c, 6a, 6b, 6c, not "3f"',
    ],
    [
      ["--concurrency", "0n"],
      "--concurrency must be a number of clients such as 10, or a multiple",
    ],
    [
      ["-w", "lin-kv", "--concurrency", "3n", "--node-count", "5"],
      "needs a multiple of 2 clients per node, but concurrency is 15. Use --concurrency 2n",
    ],
    [["--nodes", "n 1"], 'invalid node name "n 1"; separate names with commas'],
    [["--nodes", "n1,.."], 'invalid node name ".."'],
    [["--nodes", ".n1"], 'invalid node name ".n1"'],
    [
      ["--challenge", "constructor"],
      '--challenge must be one of 1, 2, 3a, 3b, 3c, 3d, 3e, 4, 5a, 5b, 5c, 6a, 6b, 6c, not "con',
    ],
    [["--nemesis-interval", "0"], "--nemesis-interval must be a number >= 0.001, not"],
    [
      ["--seed", "9007199254740991", "--test-count", "2"],
      "--test-count 2 from seed 9007199254740991 would need seeds above 9007199254740991",
    ],
    [["--bin", "./node", "--command", "./node"], "--bin and --command both specify the node"],
    [["--rate", "10,5"], '--rate must be a number >= 0, not "10,5"; write numbers without commas'],
    [["--time-limit", "1,000"], 'an integer >= 0, not "1,000"; write numbers without commas'],
    [["--time-limit", "500ms"], '--time-limit must be an integer >= 0, not "500ms"'],
    [["–rate", "10"], '"–rate" starts with a typographic dash; type --rate'],
    [["−w", "echo"], '"−w" starts with a typographic dash; type -w'],
    [["--command", "“go", "run", ".”"], '"“go" starts with a typographic quote; type'],
    [
      ["--time-limit", "1\u00a0--rate", "10"],
      "contains a non-breaking space; type a regular space instead",
    ],
    [["--unknown"], "unknown option --unknown"],
    [["--latncy", "3"], "unknown option --latncy; did you mean --latency or --latency-dist?"],
    [
      ["--strategy", "flood"],
      "unknown option --strategy; it is an option of eddy's built-in node, so pass it after --",
    ],
    [["--", "--rate", "2"], "node arguments: unknown option --rate"],
    [["--bin", ""], "--bin must be the path of an executable file, such as ./my-node"],
  ])("%p are rejected", (args, text) => {
    expect(() => parseTestArgs(args)).toThrow(UsageError);
    expect(() => parseTestArgs(args)).toThrow(text);
  });
});

describe("positional arguments", () => {
  test.each([
    ["--command ./node echo --node-count 1", "echo", "--command ./node --node-count 1 -- echo"],
    ["a --command=x --rate=2 'b c' -- --d", "a 'b c'", "--command=x --rate=2 -- a 'b c' --d"],
  ])(
    "are rejected, with a corrected command that puts them after --: %s",
    (input, stray, corrected) => {
      const args = (input.match(/'[^']*'|\S+/gu) ?? []).map((word) => word.replaceAll("'", ""));
      const text =
        `unexpected argument before --: ${stray}. To pass it to the node:\n` +
        `    ${formatCommandLine(["test"])} ${corrected}`;
      expect(() => parseTestArgs(args)).toThrow(new UsageError(text));
    },
  );

  test.each([
    ["./node --rate=2 -- --d", "--rate=2 --bin ./node -- --d"],
    ["python3 node.py", "--command 'python3 node.py'"],
  ])(
    "are rejected, and if no node was specified, the error suggests --bin or --command: %s",
    (input, corrected) => {
      expect(() => parseTestArgs(input.split(" "))).toThrow(
        `To test that program:\n    ${formatCommandLine(["test"])} ${corrected}`,
      );
    },
  );
});

describe("workload-specific options", () => {
  test("set key counts, transaction lengths and Elle's consistency models", () => {
    const args = ["--key-count", "3", "--max-txn-length", "5", "--max-writes-per-key=7"];
    const models = ["--consistency-models", "read-committed , PL-SI"];
    expect(parse("-w", "txn-rw-register", ...args, ...models)).toMatchObject({
      keyCount: 3,
      maxTxnLength: 5,
      maxWritesPerKey: 7,
      consistencyModels: ["read-committed", "snapshot-isolation"],
    });
    expect(() => parse("-w", "txn-rw-register", "--consistency-models", "serialisable")).toThrow(
      "--consistency-models: Unknown consistency model serialisable; the closest matches are serializable",
    );
  });

  test("--concurrency defaults to two clients per node for lin-kv, and one for unique-ids", () => {
    expect(parse("-w", "lin-kv", "--node-count", "3").concurrency).toBe(6);
    expect(parse("-w", "unique-ids", "--node-count", "3").concurrency).toBe(3);
  });
});

describe("Maelstrom compatibility", () => {
  test("SSH options are accepted and ignored", () => {
    const ignored = [
      ["--username", "root"],
      ["--password", "secret"],
      ["--ssh-private-key", "key"],
      ["--strict-host-key-checking"],
      ["--no-ssh"],
    ];
    const command = parse("--seed", "1", ...ignored.flat(), "--rate", "2");
    expect(command).toEqual(parse("--seed", "1", "--rate", "2"));
    expect(repeatArgs(command)).toEqual(["--rate", "2", "--seed", "1"]);
  });

  test.each([
    [
      ["--leave-db-running"],
      "--leave-db-running is a Maelstrom option that eddy does not support: eddy always stops",
    ],
    [
      ["--logging-json"],
      "--logging-json is a Maelstrom option that eddy does not support: the harness writes no log",
    ],
    [["--store", ""], "--store must be a directory, such as store"],
    [["--key-count", "0"], '--key-count must be an integer from 1 to 100000, not "0"'],
  ])("%p are rejected", (args, text) => {
    expect(() => parseTestArgs(args)).toThrow(UsageError);
    expect(() => parseTestArgs(args)).toThrow(text);
  });
});

describe("a scenario", () => {
  test("is given inline or in a file", () => {
    const steps = [
      { atMs: 2000, action: "cut", nodes: ["n1"], from: "rest" },
      { atMs: 6000, action: "heal" },
    ] as const;
    expect(parse("--scenario", "2s cut n1 from rest; 6s heal").scenario).toEqual(steps);
    const file = write("# the hub\n2s cut n1 from rest\n6s heal\n");
    expect(parse("--scenario", file).scenario).toEqual(steps);
  });

  test("may refer only to the test's nodes", () => {
    const args = ["--node-count", "2", "--scenario", "2s kill n1"];
    expect(parse(...args).scenario).toHaveLength(1);
    expect(() => parse("--node-count", "2", "--scenario", "2s kill n2")).toThrow(
      '--scenario: Step 1 (2s kill n2): unknown node "n2"; the nodes are n0, n1',
    );
  });

  test("gives a parse error that says whether the text was read from a file", () => {
    expect(() => parse("--scenario", "/nowhere/steps.txt")).toThrow(UsageError);
    expect(() => parse("--scenario", "/nowhere/steps.txt")).toThrow(
      `--scenario: Step 1 (/nowhere/steps.txt): ${STEP_WITHOUT_TIME} ` +
        "(no such file exists, so the argument was parsed as a scenario)",
    );
    const file = write("2s heal\nnow kill n1");
    expect(() => parse("--scenario", file)).toThrow(
      `--scenario ${file}: line 2: Step 2 (now kill n1): ${STEP_WITHOUT_TIME}`,
    );
  });

  test("can be given inline even if its text is too long to be a file name", () => {
    const steps = Array.from({ length: 1000 }, (_, step) => `${step}ms heal`);
    expect(parse("--scenario", steps.join("; ")).scenario).toHaveLength(1000);
  });

  test("must fit within the time limit", () => {
    expect(() => parse("--scenario", "2s heal", "--time-limit", "1")).toThrow(UsageError);
    expect(() => parse("--scenario", "2s heal", "--time-limit", "1")).toThrow(
      outsideTimeLimit("2s heal", 1),
    );
  });

  test("that was read from a file is inlined in the arguments that repeat the test", () => {
    const file = write("6s heal\n2s cut n1 from rest");
    for (const args of [["--scenario", file], [`--scenario=${file}`]]) {
      expect(repeatArgs(parse("--seed", "1", "--rate", "2", ...args, "--virtual"))).toEqual([
        "--virtual",
        "--rate",
        "2",
        "--scenario",
        "2s cut n1 from rest; 6s heal",
        "--seed",
        "1",
      ]);
    }
  });
});

describe("a challenge", () => {
  test("supplies default options, and explicit options override them", () => {
    const command = parse("--challenge", "3d", "--time-limit", "5");
    expect(command).toMatchObject({
      challenge: "3d",
      rate: 100,
      latencyMs: 100,
      timeLimitSeconds: 5,
    });
    expect(command.nodes).toHaveLength(25);
  });

  test("has a node count that --nodes, -n and --node-count override", () => {
    expect(parse("--challenge", "3b", "--nodes", "a1,b2").nodes).toEqual(["a1", "b2"]);
    expect(parse("--challenge", "3b", "-n", "a1").nodes).toEqual(["a1"]);
    expect(parse("--challenge", "3b", "--node-count", "2").nodes).toEqual(["n0", "n1"]);
  });

  test("has default faults that --nemesis replaces", () => {
    expect(parse("--challenge", "3c").faults).toEqual(["partition"]);
    const input = ["--nemesis", "kill", "--nemesis", "loss"];
    expect(parse("--challenge", "3c", ...input).faults).toEqual(["kill", "loss"]);
  });

  test.each(["3a", "3b", "3c", "3d", "3e"])("%s runs for 20 s", (name) => {
    expect(parse("--challenge", name).timeLimitSeconds).toBe(20);
  });
});

test("--test-count is accepted if the last seed is exactly the largest safe integer", () => {
  const { seed, testCount } = parse("--seed", "9007199254740990", "--test-count", "2");
  expect([seed, testCount]).toEqual([9007199254740990, 2]);
});

test("the arguments that repeat a test are canonical, with one --seed and no --test-count", () => {
  const args = "--seed 1 --rate=2 --test-count=9 --bin a --seed=3 -w echo --latency 0 -- --seed";
  expect(repeatArgs(parse(...args.split(" "))).join(" ")).toBe(
    "-w echo --rate 2 --bin a --seed 3 -- --seed",
  );
});
