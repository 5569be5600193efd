/**
 * Tests how the playground runs a user's node. The tests use a real `eddy play` server in virtual
 * time, but no browser.
 */

import { afterEach, expect, test } from "bun:test";
import { copyFileSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parsePlayArgs } from "../../src/cli/play/arguments.ts";
import { type Experiment } from "../../src/play/experiment.ts";
import {
  streamUpdates,
  type OwnNode,
  type OwnRun,
  type ServerUpdate,
} from "../../src/play/own-node.ts";
import { runOwnNode } from "../../src/play/run-own-node.ts";
import { canShrink, currentExperiment, finishRun, openLink } from "../../src/play/state.ts";
import { extendWith } from "../../src/play/steps.ts";
import { parseFragment } from "../../src/play/url-fragment.ts";
import { emptyDirectory } from "../support/directory.ts";
import { Process } from "../support/process.ts";

const NODE = join(import.meta.dir, "flawed-node.ts");
const ELECTING_NODE = join(import.meta.dir, "electing-node.ts");

const directory = emptyDirectory();
let server: Process | undefined;
afterEach(async () => {
  server?.signal("SIGKILL");
  await server?.ended;
});

interface Playground {
  readonly url: string;
  readonly own: OwnNode;
  readonly initial: Experiment;
  run(experiment?: Experiment, onUpdate?: (update: ServerUpdate) => void): Promise<OwnRun>;
}

async function serve(...args: readonly string[]): Promise<Playground> {
  const line = Promise.withResolvers<string>();
  server = new Process(["play", ...args], line.resolve);
  const url = await line.promise;
  const own = describeNode(...args);
  const initial = parseFragment(own.fragment).experiment;
  const options = { own, server: url, clock: own.clock };
  return {
    url,
    own,
    initial,
    run: (experiment = initial, onUpdate) => runOwnNode(experiment, options, onUpdate),
  };
}

function describeNode(...args: readonly string[]): OwnNode {
  const play = parsePlayArgs(args);
  if (play === undefined) throw new Error("Unexpected --help");
  return play.node;
}

function offersShrinking(own: OwnNode, run: OwnRun): boolean {
  return canShrink(finishRun(openLink({ own, prefersReducedMotion: false }, ""), [run]));
}

async function shrink(url: string, { details }: OwnRun): Promise<ServerUpdate | undefined> {
  return (await Array.fromAsync(streamUpdates(`${url}shrink`, details.fragment))).at(-1);
}

test.each([
  ["3a", 1],
  ["5a", 1],
  ["6b", 2],
  ["3d", 3],
])("the initial experiment for challenge %s has %d nodes", (challenge, nodeCount) => {
  const { fragment } = describeNode("--bin", NODE, "--challenge", challenge);
  expect(parseFragment(fragment)).toMatchObject({ experiment: { nodeCount }, problems: [] });
});

test("the rerun hint tells the user which file to change to trigger another run", () => {
  const binary = join(directory, "node");
  writeFileSync(binary, "\u007FELF\0");
  expect(describeNode("--bin", binary).rerunHint).toStartWith("Rebuild node ");
  expect(describeNode("--bin", binary, "--build", "make").rerunHint).toContain("a source file");
  expect(describeNode("--bin", NODE).rerunHint).toStartWith("Edit and save flawed-node.ts ");
});

test("rejects --real-time together with --virtual, and rejects a --watch path that does not exist", () => {
  expect(() => describeNode("--bin", NODE, "--real-time", "--virtual")).toThrow("use only one");
  expect(() => describeNode("--bin", NODE, "--watch", "nowhere")).toThrow("does not exist");
});

test("a node that gossips slowly gets the full recovery period, unless the user chose a shorter period", async () => {
  const { run, initial, own } = await serve("--bin", NODE, "--", "timer");
  const first = await run();
  expect(first.record.verdict.validity).toBe("valid");
  expect(first.details.testCommand).toContain("--virtual");
  expect(first.notes).toEqual([expect.stringContaining("this run allows 10 s")]);
  expect(offersShrinking(own, first)).toBe(false);
  const short = await run({ ...initial, recoverySeconds: 0.5 });
  expect(short.record.verdict.validity).toBe("invalid");
  expect(short.notes).toEqual([expect.stringContaining("had only 0.5 s")]);
});

test("reports a message storm even if latency slows the storm down", async () => {
  const { run } = await serve("--bin", NODE, "--node-count", "2", "--", "storm");
  expect((await run()).record.stopped).toStartWith("Message storm");
});

test("a lin-kv cluster gets time to elect a leader, and keeps that time after an edit", async () => {
  const { run, own } = await serve("--bin", ELECTING_NODE, "-w", "lin-kv", "--node-count", "1");
  const first = await run();
  expect(first.record.verdict.validity).toBe("valid");
  expect(first.notes).toEqual([expect.stringContaining("to elect a leader")]);
  const state = finishRun(openLink({ own, prefersReducedMotion: false }, ""), [first]);
  const isolate = { atMs: 9000, action: "isolate", nodes: ["n0"] } as const;
  const edited = extendWith(currentExperiment(state), [isolate], isolate.atMs);
  expect(edited.steps.map(({ atMs }) => atMs)).toEqual([9000, 10_100, 10_600]);
  expect((await run(edited)).record.verdict.validity).toBe("valid");
});

test("explains that a restarted node has no topology, and keeps --build in the `eddy play` command shown to the user", async () => {
  const { run, initial } = await serve(
    "--bin",
    NODE,
    "--build",
    "true",
    "--watch",
    directory,
    "--",
    "timer",
  );
  const kill = { atMs: 150, action: "kill", nodes: ["n1"] } as const;
  const { notes, details } = await run(extendWith(initial, [kill], kill.atMs));
  expect(notes).toEqual([expect.stringMatching(/^n1 .* no topology/u)]);
  expect(details.playCommand).toContain("--build true");
  expect(details.playCommand).not.toContain("--virtual");
  expect(details.testCommand).not.toContain("--build true");
});

test("shrinks a failed run, reloads the node after an edit, and reports an error once the node's file is deleted", async () => {
  const path = join(directory, "node.ts");
  copyFileSync(NODE, path);
  const { url, own, run } = await serve("--bin", path, "--recovery", "10");
  const failed = await run();
  expect(offersShrinking(own, failed)).toBe(true);
  const shrunk = (await shrink(url, failed))?.shrunk;
  expect(shrunk).toMatchObject({
    cause: expect.stringContaining("sent nothing to its peers"),
    clock: "virtual",
  });
  const { experiment } = parseFragment(shrunk?.fragment ?? "");
  expect(experiment).toMatchObject({ nodeCount: 2, steps: [{ action: "broadcast" }] });
  expect((await run(experiment)).details).toMatchObject({ isShrunk: true, failures: ["missing"] });
  writeFileSync(path, readFileSync(NODE, "utf8").replace("[mode]", '[mode = "flood"]'));
  expect((await run(experiment)).details.failures).toEqual([]);
  rmSync(path);
  const problem = `--bin: ${path} does not exist`;
  expect(await shrink(url, failed)).toEqual({ problem });
  await expect(run()).rejects.toThrow(problem);
});

test("shrinks a unique-ids run, and returns the URL of a run that fails in the same way", async () => {
  const path = join(directory, "ids.ts");
  const handler =
    'node.on("generate", (request) => node.reply(request, { type: "generate_ok", id: 1 }));';
  writeFileSync(
    path,
    readFileSync(NODE, "utf8").replace("return node;", `${handler} return node;`),
  );
  const { url, run } = await serve("--bin", path, "-w", "unique-ids", "--rate", "20");
  const shrunk = (await shrink(url, await run()))?.shrunk;
  const { experiment, problems } = parseFragment(shrunk?.fragment ?? "");
  expect([problems, experiment.steps.length]).toEqual([[], 2]);
  expect((await run(experiment)).details).toMatchObject({ isShrunk: true, failures: ["safety"] });
});

test("falls back to real time, and says why, if the node cannot run in virtual time", async () => {
  const path = join(directory, "node.js");
  // The word StdioHost makes the file look like a program built on eddy's library, but the file is
  // really a shell script.
  writeFileSync(path, "#!/bin/sh\n# StdioHost\nexit 7\n", { mode: 0o755 });
  const { run, initial } = await serve("--bin", path);
  const updates: ServerUpdate[] = [];
  const { record, details } = await run(initial, (update) => updates.push(update));
  expect(updates.flatMap(({ fallback }) => fallback?.text ?? [])).toEqual([
    expect.stringContaining("virtual time is unavailable"),
  ]);
  expect(record.stopped).toContain("exited with code 7");
  expect(details.playCommand).toContain("--real-time");
});
