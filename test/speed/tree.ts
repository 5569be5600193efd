/**
 * Measures the CPU cost per value of the `tree` strategy, at the hub and at a leaf, against `relay`.
 * Part of the full benchmark. Run directly, it can also compare other eddy executables, such as
 * earlier releases, interleaved and on the same values:
 *
 *     bun test/speed/tree.ts [EDDY …]
 */

import { nodeNames } from "../../src/tester/workloads/test-options.ts";
import { executable } from "../support/executable.ts";
import { broadcastLine, type InputSpec, writeInput } from "./input.ts";
import { consume, removeFolder, type Usage } from "./runners.ts";

const ROUNDS = 5;
const VALUES = 1_000_000;
const MIB = 1024 * 1024;

const [HUB = "", ...CHILDREN] = nodeNames(25);
const [LEAF = "", ...SIBLINGS] = CHILDREN;

/** Values per push from the hub to a leaf. */
const BATCH_SIZE = 10;

interface Push {
  readonly src: string;
  /** The number of values the sender had sent before this push, and including it. */
  readonly from: number;
  readonly to: number;
  /** Log segments. `["n3",1003,40,[7]]` means that 7 is at index 40 in incarnation 1003 of n3. */
  readonly runs: string;
}

/** Serializes the fields of a push in one version of the gossip protocol. */
type WireFormat = (push: Push) => string;

/** The current format, then the unversioned one, then the one with per-link sequence numbers. */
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
  readonly title: string;
  readonly command: readonly string[];
  readonly lines: InputSpec;
}

/** Prints a hub row and a leaf row for this build, and for each executable path in `others`. */
export async function printTreeCosts(others: readonly string[] = []): Promise<void> {
  const relay = [executable(), "--strategy", "relay"];
  const toRelay: InputSpec = { line: (index) => broadcastLine(index, index) };
  const rows: Row[] = [{ title: "relay, four neighbours", command: relay, lines: toRelay }];
  for (const path of [executable(), ...others]) {
    const command = [path, "--strategy", "tree"];
    const format = detectWireFormat(command);
    const name = path === executable() ? "" : ` (${path})`;
    rows.push(
      { title: `tree, hub of 24 children${name}`, command, lines: hubInput(format) },
      { title: `tree, leaf${name}`, command, lines: leafInput(format) },
    );
  }
  const inputs = rows.map(({ lines }, index) =>
    writeInput(`tree ${index}`, VALUES / (lines.valuesPerLine ?? 1), lines),
  );
  const usages: Usage[][] = rows.map(() => []);
  for (let round = 0; round < ROUNDS; round++) {
    for (const [index, { title, command }] of rows.entries()) {
      usages[index]?.push(await consume({ name: title, command }, inputs[index] ?? ""));
    }
  }
  const bestMicros = usages.map((all) =>
    Math.min(...all.map(({ seconds }) => (seconds * 1e6) / VALUES)),
  );
  const width = Math.max(34, ...rows.map(({ title }) => title.length));
  const heading = "per value received (1,000,000 values)".padEnd(width);
  console.log(`\n${heading} ${"µs CPU".padStart(16)} ${"peak MiB".padStart(10)}`);
  for (const [index, { title }] of rows.entries()) {
    const micros = bestMicros[index] ?? NaN;
    const ratio = `${micros.toPrecision(3)} ×${(micros / (bestMicros[0] ?? NaN)).toFixed(2)}`;
    const peak = Math.max(...(usages[index] ?? []).map(({ bytes }) => bytes)) / MIB;
    console.log(title.padEnd(width), ratio.padStart(16), peak.toFixed(0).padStart(10));
  }
}

/** Finds the executable's wire format by pushing a value in each and reading it back. */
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

/** Each child in turn pushes one value. */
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

/** The hub pushes batches of values that originated at the leaf's siblings, one batch per line. */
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
    removeFolder();
  }
}
