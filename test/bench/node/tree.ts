/**
 * Measures the CPU time per value of the `tree` strategy, at the hub (the root of the tree) and at
 * a leaf, and compares both times with that of the `relay` strategy. `test/bench/node/run.ts --full`
 * includes this measurement. When run directly, this script can also measure other eddy
 * executables, such as earlier releases. The executables take turns, and all receive the same
 * values.
 *
 *     bun test/bench/node/tree.ts [EDDY …]
 */

import { nodeNames } from "../../../src/harness/workloads/test-options.ts";
import { executable } from "../../support/executable.ts";
import { broadcastLine, type InputSpec, writeInput } from "./input.ts";
import { measureUsage, removeTempDir, type Runner, type Usage } from "./runners.ts";

const ROUNDS = 5;
const VALUES = 1_000_000;
const MIB = 1024 * 1024;

const [HUB = "", ...CHILDREN] = nodeNames(25);
const [LEAF = "", ...SIBLINGS] = CHILDREN;

/** Values per push from the hub to a leaf. */
const BATCH_SIZE = 10;

/** The fields of a `push`, the gossip message that carries values between nodes. */
interface Push {
  readonly src: string;
  /**
   * `from` is the number of values that the sender sent before this push. `to` is `from` plus the
   * number of values in this push.
   */
  readonly from: number;
  readonly to: number;
  /**
   * The log segments, as JSON text. Each incarnation of a node has a log of the values that clients
   * sent to it. `["n3",1003,40,[7]]` means that 7 is at index 40 in the log of n3's incarnation
   * 1003.
   */
  readonly runs: string;
}

/** Serialises the fields of a push in one version of the gossip protocol. */
type WireFormat = (push: Push) => string;

/**
 * The wire formats that eddy releases use, newest first. They are version 2, an unversioned format,
 * and an older unversioned format that has per-link sequence numbers.
 */
const WIRE_FORMATS: readonly WireFormat[] = [
  ({ src, from, to, runs }) =>
    `"v":2,"runs":[${runs}],"total":${to},"at":${from}${src === HUB ? "" : ',"ack":true'}`,
  ({ src, runs }) => `"runs":[${runs}]${src === HUB ? "" : ',"ack":true'}`,
  ({ src, from, to, runs }) => {
    const path = src === HUB ? `"${HUB}"` : `"${src}","${HUB}"`;
    return `"of":${incarnation(src)},"ms":${from},"from":${from},"to":${to},"path":[${path}],"runs":[${runs}]`;
  },
];

interface Row {
  readonly runner: Runner;
  readonly inputPath: string;
  readonly usages: Usage[];
}

/**
 * Prints a table with one row for `relay`. A hub row and a leaf row follow for this build, and for
 * each executable path in `others`.
 */
export async function printTreeCosts(others: readonly string[] = []): Promise<void> {
  const relayRow = makeRow("relay, four neighbours", [executable(), "--strategy", "relay"], {
    line: (index) => broadcastLine(index, index),
  });
  const rows = [relayRow];
  for (const path of [executable(), ...others]) {
    const command = [path, "--strategy", "tree"];
    const format = detectWireFormat(command);
    const suffix = path === executable() ? "" : ` (${path})`;
    rows.push(
      makeRow(`tree, hub of 24 children${suffix}`, command, hubInput(format)),
      makeRow(`tree, leaf${suffix}`, command, leafInput(format)),
    );
  }

  for (let round = 0; round < ROUNDS; round++) {
    for (const row of rows) row.usages.push(await measureUsage(row.runner, row.inputPath));
  }

  const heading = "per value received (1,000,000 values)";
  const width = Math.max(heading.length, ...rows.map(({ runner }) => runner.name.length));
  console.log(`\n${heading.padEnd(width)}`, "µs CPU".padStart(16), "peak MiB".padStart(10));
  for (const row of rows) {
    const micros = bestMicros(row);
    const cpu = `${micros.toPrecision(3)} ×${(micros / bestMicros(relayRow)).toFixed(2)}`;
    const peakMib = Math.max(...row.usages.map(({ bytes }) => bytes)) / MIB;
    console.log(row.runner.name.padEnd(width), cpu.padStart(16), peakMib.toFixed(0).padStart(10));
  }
}

function makeRow(name: string, command: readonly string[], input: InputSpec): Row {
  const inputPath = writeInput(
    `tree-${crypto.randomUUID()}`,
    VALUES / (input.valuesPerLine ?? 1),
    input,
  );
  return { runner: { name, command }, inputPath, usages: [] };
}

/** CPU microseconds per value in the row's fastest round. */
function bestMicros({ usages }: Row): number {
  return (Math.min(...usages.map(({ seconds }) => seconds)) * 1e6) / VALUES;
}

/**
 * Finds the executable's wire format. For each format in turn, pushes a value and checks whether a
 * read returns that value.
 */
function detectWireFormat(command: readonly string[]): WireFormat {
  const read = `{"src":"c1","dest":"${HUB}","body":{"type":"read","msg_id":1}}\n`;
  const format = WIRE_FORMATS.find((candidate) => {
    const { start = "", line } = hubInput(candidate);
    const { stdout } = Bun.spawnSync([...command], { stdin: Buffer.from(start + line(0) + read) });
    return stdout.toString().includes('"messages":[0]');
  });
  if (format === undefined) throw new Error(`${command[0]} accepts none of the known wire formats`);
  return format;
}

/** Input for the hub: each child in turn pushes one value. */
function hubInput(format: WireFormat): InputSpec {
  return {
    start: initLine(HUB),
    line(index) {
      const src = CHILDREN[index % CHILDREN.length] ?? "";
      const from = Math.floor(index / CHILDREN.length);
      return pushLine(format, HUB, {
        src,
        from,
        to: from + 1,
        runs: formatSegment(src, from, index),
      });
    },
  };
}

/**
 * Input for a leaf: the hub pushes batches of values that originated at the leaf's siblings, one
 * batch per line.
 */
function leafInput(format: WireFormat): InputSpec {
  return {
    start: initLine(LEAF),
    line(index) {
      const from = index * BATCH_SIZE;
      const runs = Array.from({ length: BATCH_SIZE }, (_, offset) => {
        const value = from + offset;
        const name = SIBLINGS[value % SIBLINGS.length] ?? "";
        return formatSegment(name, Math.floor(value / SIBLINGS.length), value);
      });
      return pushLine(format, LEAF, { src: HUB, from, to: from + BATCH_SIZE, runs: runs.join() });
    },
    valuesPerLine: BATCH_SIZE,
  };
}

function initLine(name: string): string {
  const body = { type: "init", node_id: name, node_ids: [HUB, ...CHILDREN], msg_id: 1 };
  return `${JSON.stringify({ id: 0, src: "c0", dest: name, body })}\n`;
}

function pushLine(format: WireFormat, dest: string, push: Push): string {
  const body = `{"type":"push",${format(push)}}`;
  return `{"id":${push.from},"src":"${push.src}","dest":"${dest}","body":${body}}\n`;
}

function formatSegment(name: string, from: number, value: number): string {
  return `["${name}",${incarnation(name)},${from},[${value}]]`;
}

function incarnation(name: string): number {
  return 1000 + Number(name.slice(1));
}

if (import.meta.main) {
  try {
    await printTreeCosts(process.argv.slice(2));
  } finally {
    removeTempDir();
  }
}
