import { expect, test } from "bun:test";
import { ednMap, Float, Keyword } from "../../../src/harness/history/edn.ts";
import { type Operation } from "../../../src/harness/history/history.ts";
import {
  makeProgress,
  type Progress,
  type ProgressOptions,
} from "../../../src/cli/run/progress.ts";
import { until } from "../../support/waiting.ts";

const SILENT: ProgressOptions = {
  isVirtual: true,
  isVerbose: false,
  logsStderr: false,
  logsNetSend: false,
  logsNetRecv: false,
  isTerminal: false,
};

const PACKET = { id: 3, src: "n1", dest: "n2", body: '{"type":"x"}', content: { type: "x" } };

function operation(process: number | string, f: string, value: Operation["value"]): Operation {
  const type = process === "nemesis" ? "info" : "invoke";
  return { index: 0, timeNs: 1_500_000_000, type, process, f, value };
}

function makeRecordingProgress(options: Partial<ProgressOptions>): {
  progress: Progress;
  lines: string[];
  statusLines: string[];
} {
  const lines: string[] = [];
  const statusLines: string[] = [];
  const screen = {
    note: (line: string) => lines.push(line),
    redraw: (text: string) => statusLines.push(text),
  };
  return { progress: makeProgress({ ...SILENT, ...options }, screen), lines, statusLines };
}

test("prints nothing by default", () => {
  const { progress, lines, statusLines } = makeRecordingProgress({});
  progress.operation(operation(0, "read", null));
  progress.network("send", PACKET, 1);
  progress.close();
  expect([...lines, ...statusLines]).toEqual([]);
});

test("logs operations in the history's text format", () => {
  const { progress, lines } = makeRecordingProgress({ isVerbose: true });
  progress.operation(operation(0, "read", null));
  progress.operation(operation("nemesis", "start-partition", Keyword.of("majority")));
  expect(lines).toEqual([
    "1.500 s\t0\t:invoke\t:read\tnil",
    "1.500 s\t:nemesis\t:info\t:start-partition\t:majority",
  ]);
});

test("logs sends with logsNetSend, and deliveries and drops with logsNetRecv", () => {
  const message = '{"id":3,"src":"n1","dest":"n2","body":{"type":"x"}}';
  for (const [options, expected] of [
    [{ logsNetSend: true }, [`0.100 s\tsend\t${message}`]],
    [{ logsNetRecv: true }, [`0.200 s\trecv\t${message}`, `0.300 s\tdrop\t${message}`]],
  ] as const) {
    const { progress, lines } = makeRecordingProgress(options);
    progress.network("send", PACKET, 100);
    progress.network("recv", PACKET, 200);
    progress.network("drop", PACKET, 300);
    expect(lines).toEqual([...expected]);
  }
});

test("the status line shows the time, the phase, the counts and the active faults", async () => {
  const { progress, statusLines, lines } = makeRecordingProgress({
    logsStderr: true,
    isTerminal: true,
  });
  progress.phase("load", 1000);
  progress.operation(operation(0, "read", null));
  progress.network("send", PACKET, 1234);
  progress.operation(operation("nemesis", "start-loss", new Float(0.2)));
  progress.operation(operation("nemesis", "start-loss", Keyword.of("loss")));
  progress.operation(operation("nemesis", "kill", null));
  progress.operation(operation("nemesis", "kill", ednMap({ n1: Keyword.of("killed") })));
  await until(() => statusLines.length > 0);
  expect(statusLines.at(-1)).toBe("1.2 s  load  1 operation  1 message  loss (20%), kill");
  progress.operation(operation("nemesis", "start", null));
  progress.operation(operation("nemesis", "start", ednMap({ n1: Keyword.of("started") })));
  progress.operation(operation("nemesis", "stop-loss", null));
  progress.phase("recover", 2000);
  statusLines.length = 0;
  await until(() => statusLines.length > 0);
  expect(statusLines.at(-1)).toBe("2.0 s  recovery  1 operation  1 message  no faults");
  progress.log("n1", "hello", 2000);
  expect(lines).toEqual(["n1\thello"]);
  expect(statusLines.at(-1)).toBe("");
  progress.close();
});

test("the status line shows a kill until every killed node restarts, and shows a partition until it heals", async () => {
  const { progress, statusLines } = makeRecordingProgress({ isTerminal: true });
  const nemesis = (f: string, value: Operation["value"]): void =>
    progress.operation(operation("nemesis", f, value));
  // The operations below have the form that a scenario's steps produce.
  nemesis("kill", ["n1", "n2"]);
  nemesis("kill", ednMap({ n1: Keyword.of("killed"), n2: Keyword.of("killed") }));
  nemesis("start-cut", "cut n3 to n4");
  nemesis("start-cut", [Keyword.of("isolated"), ednMap({ n4: ["n3"] })]);
  nemesis("start", ["n1"]);
  await until(() => statusLines.length > 0);
  expect(statusLines.at(-1)).toContain("  kill (n1, n2), partition (cut");
  nemesis("start", ednMap({ n1: Keyword.of("started") }));
  nemesis("stop-cut", null);
  statusLines.length = 0;
  await until(() => statusLines.length > 0);
  expect(statusLines.at(-1)).toEndWith("  kill (n1, n2)");
  nemesis("start", Keyword.of("all"));
  nemesis("start", ednMap({ n2: Keyword.of("started") }));
  statusLines.length = 0;
  await until(() => statusLines.length > 0);
  expect(statusLines.at(-1)).toEndWith("  no faults");
  progress.close();
});
