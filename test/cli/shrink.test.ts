import { describe, expect, test } from "bun:test";
import { mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { executable } from "../support/executable.ts";
import { runEddy } from "../support/process.ts";
import { sharedDirectory } from "../support/directory.ts";

const directory = sharedDirectory();

/** Contains a TypeScript node and a Python node. Their argument selects the bug to inject. */
const PROGRAMS = join(import.meta.dir, "shrink");
const LOAD = ["--seed", "3", "--rate", "20", "--time-limit", "5", "--recovery", "10"];
/** For bugs that a shorter workload may miss. */
const LONGER = [...LOAD, "--time-limit", "8"];
const PARTITIONS = ["--nemesis", "partition", "--nemesis-interval", "1"];

let storeCount = 0;

/** Runs `eddy test`, then shrinks that run. Returns the output of both commands. */
async function shrink(args: readonly string[], nodeArgs: readonly string[]) {
  const store = `${directory}/store-${storeCount++}`;
  const tested = await runEddy("", ["test", ...args, "--store", store, "--", ...nodeArgs]);
  const { exitCode, stdout, stderr } = await runEddy("", ["shrink", store]);
  expect(stderr).toBe("");
  return { tested, exitCode, output: stdout, paragraphs: stdout.split("\n\n") };
}

const CUT = "    0 ms   cut n0 from n1\n    0 ms   broadcast 0 at n0";
const ONE = "    0 ms   broadcast 0 at n0";
const TWO = "    0 ms   broadcast 0 at n0\n    0 ms   broadcast 1 at n0";

describe("shrinking a buggy broadcast node in virtual time", () => {
  test.each([
    ["no-retry", "n1 is missing value 0", CUT, "n0 sent 0 to n1 once. That message was dropped"],
    ["retry-limit", "n1 is missing value 0", CUT, "n0 sent 0 to n1 3 times. All of those messages"],
    [
      "lost-update",
      "n0 is missing value 0",
      TWO,
      "n0 received 0 from a client, but its final read returned [1].",
    ],
    ["dedup-by-msg-id", "n0 is missing value 1", TWO, "n0 received 1 from a client, but its"],
    [
      "ack-before-store",
      "n0 is missing value 0",
      TWO,
      "n0 received 0 from a client, but its final",
    ],
    [
      "children-only",
      "n0 is missing value 0",
      "    0 ms   broadcast 0 at n1",
      "n1 received 0 from a client and never forwarded it.",
    ],
    [
      "falsy-zero",
      "n0 is missing value 0",
      ONE,
      "The failure depends on the values: it does not occur with values around 7",
    ],
    [
      "blocking-rpc",
      "n0 did not reply to the final read",
      CUT,
      "n0 sent nothing after its gossip to n1. It never replied to a client's\nbroadcast.",
    ],
  ])("finds the minimal run for the %s bug", async (bug, headline, steps, cause) => {
    const program = ["--virtual", "--bin", join(PROGRAMS, "gossip.ts")];
    const { tested, exitCode, output, paragraphs } = await shrink(
      [...program, ...LOAD, ...PARTITIONS],
      [bug],
    );
    expect(tested.stdout).toMatch(/^Shrink: {2}.*eddy shrink \S+$/mu);
    expect(exitCode).toBe(0);
    expect(paragraphs[0]).toStartWith(`${headline}, with `);
    expect(paragraphs[1]).toBe(steps);
    expect(paragraphs[2]).toStartWith(cause);
    expect(output).toMatch(/^Play: .* play --open --bin \S+gossip\.ts .*--scenario /mu);
  });

  test("keeps the restart after which a node has no topology", async () => {
    const kills = ["--nemesis", "kill", "--nemesis-interval", "2"];
    const program = ["--virtual", "--bin", join(PROGRAMS, "gossip.ts")];
    const { paragraphs } = await shrink([...program, ...LONGER, ...kills], []);
    expect(paragraphs[0]).toStartWith("n1 is missing value 0, with 2 nodes (");
    expect(paragraphs[1]).toBe(
      `    0 ms   kill n0\n    0 ms   restart n0\n  500 ms   broadcast 0 at n0`,
    );
    expect(paragraphs[2]).toBe(
      "n0 was killed, received no topology after restarting, and sent nothing to its\npeers.",
    );
  });

  test("traces a value lost in a crash to its first sender, not to a later ack", async () => {
    const kill = [
      "--node-count",
      "2",
      "--rate",
      "0",
      "--time-limit",
      "1",
      "--scenario",
      "0s broadcast 0 at n0; 500ms kill n0",
    ];
    const program = ["--virtual", "--bin", join(PROGRAMS, "gossip.ts")];
    const { paragraphs } = await shrink([...program, ...kill], ["value-in-ack"]);
    expect(paragraphs[0]).toStartWith("n0 is missing value 0, with 2 nodes (");
    expect(paragraphs[2]).toBe(
      "n0 received 0 from a client, lost it when it was killed, and never received it\nagain.",
    );
  });

  test("needs thirteen values for a node that can store only twelve", async () => {
    const program = ["--virtual", "--bin", join(PROGRAMS, "gossip.ts")];
    const { paragraphs } = await shrink([...program, ...LONGER], ["capacity-12"]);
    expect(paragraphs[0]).toStartWith("n0 is missing value 12, with 1 node (");
    expect(paragraphs[1]?.split("\n")).toHaveLength(13);
  });

  test("names the senders of a duplicate value and of one that was never broadcast", async () => {
    const program = ["--virtual", "--bin", join(PROGRAMS, "gossip.ts"), ...LOAD];
    const duplicate = await shrink(program, ["no-dedup"]);
    expect(duplicate.output).toStartWith("A read returned value 0 twice, with 4 nodes (");
    expect(duplicate.paragraphs[2]).toMatch(
      /^n\d received 0 from n\d and from n\d, \d\S* ms apart\.$/u,
    );
    const phantom = await shrink(program, ["stores-msg-id"]);
    expect(phantom.output).toStartWith(
      "A read returned value 1, which was never broadcast, with 2 nodes (",
    );
    expect(phantom.paragraphs.slice(1, 3)).toEqual([
      "    0 ms   broadcast 7000000 at n0",
      'n1 returned 1 after receiving this from n0:\n    {"type":"gossip","message":7000000,"msg_id":1}',
    ]);
  });

  test("reduces a protocol violation to a single broadcast", async () => {
    const program = ["--virtual", "--bin", join(PROGRAMS, "gossip.ts"), ...LOAD];
    const { output, paragraphs } = await shrink(program, ["logs-to-stdout"]);
    expect(output).toContain("    0 is new\n\nWith 2 nodes (");
    expect(paragraphs[2]).toBe(ONE);
  });

  test("reports that a node may be slow rather than incorrect", async () => {
    const cut = ["--rate", "10", "--time-limit", "5", "--scenario", "1s cut n1 from rest"];
    const program = ["--virtual", "--bin", join(PROGRAMS, "gossip.ts")];
    const { tested, exitCode, output } = await shrink(
      [...program, "--seed", "2", "--recovery", "1", ...cut],
      ["slow"],
    );
    expect(tested.exitCode).toBe(1);
    expect(exitCode).toBe(2);
    expect(output.replaceAll("\n", " ")).toContain("may be slow rather than incorrect.");
  });
});

test.each([
  ["local", ONE, "n0 received 0 from a client and never forwarded it."],
  ["relay", CUT, "n0 sent 0 to n1 once. That message was dropped, with no further retry."],
])(
  "shrinks the %s strategy to two nodes, with a repeat command and a playground link",
  async (strategy, steps, cause) => {
    const args = ["--virtual", ...LOAD, ...PARTITIONS];
    const { paragraphs, output } = await shrink(args, ["--strategy", strategy]);
    expect(paragraphs.slice(1, 3)).toEqual([steps, cause]);
    expect(output).toContain(` play --open '#strategy=${strategy}&nodes=2&`);
    expect(output).toMatch(/^Diagram: \/\S+\/messages\.svg$/mu);
    const [, command = ""] =
      /^Run this to verify your fix \(about 1 s\):\n +(.*)$/mu.exec(output) ?? [];
    expect(Bun.spawnSync(["sh", "-c", command]).exitCode).toBe(1);
  },
);

test("suggests a larger time budget if the search runs out of time", async () => {
  const store = `${directory}/out-of-time`;
  const program = ["--command", `'${executable()}'`, "--seed", "3", "--rate", "20"];
  const short = ["--time-limit", "1", "--recovery", "1", "--store", store];
  await runEddy("", ["test", ...program, ...short, "--", "--strategy", "local"]);
  const { exitCode, stdout } = await runEddy("", ["shrink", "--time", "1", store]);
  expect(exitCode).toBe(2);
  expect(stdout.replaceAll("\n", " ")).toMatch(
    /^No smaller run failed in the same way \(.*\)\. Use --time 5 to search for longer\. $/u,
  );
  const child = Bun.spawn([executable(), "shrink", store], { stdout: "ignore" });
  await Bun.sleep(700);
  child.kill("SIGTERM");
  expect(await child.exited).toBe(143);
});

describe("nothing to shrink", () => {
  test("a valid run", async () => {
    const { exitCode, output } = await shrink(["--virtual", ...LOAD], []);
    expect([exitCode, output]).toEqual([
      0,
      "Nothing to shrink: this run ended with no missing or invalid values.\n",
    ]);
  });

  test("a run with no recorded command line, or of an unsupported workload", async () => {
    const recorded = join(import.meta.dir, "../recorded/grid-5");
    const { exitCode, stderr } = await runEddy("", ["shrink", recorded]);
    expect(exitCode).toBe(64);
    expect(stderr).toContain("does not record the test's command line");
    await runEddy("", [
      "test",
      "--virtual",
      "-w",
      "echo",
      "--time-limit",
      "1",
      "--store",
      directory,
    ]);
    const other = await runEddy("", ["shrink", directory]);
    expect([other.exitCode, other.stderr]).toEqual([
      64,
      "eddy shrink: only broadcast and g-set runs can be shrunk, not echo\nTry: eddy shrink --help\n",
    ]);
  });
});

test("removes its temporary directories", async () => {
  const store = `${directory}/tidy`;
  await runEddy("", ["test", "--virtual", ...LOAD, "--store", store, "--", "--strategy", "local"]);
  const TMPDIR = `${directory}/tmp`;
  mkdirSync(TMPDIR);
  await runEddy("", ["shrink", store], { env: { TMPDIR } });
  expect(readdirSync(TMPDIR)).toEqual([]);
});
