import { describe, expect, test } from "bun:test";
import { missingDataNotices } from "../../src/view/run/descriptions.ts";
import { readJournal } from "../../src/view/run/journal.ts";
import { makeEntryLister, type LogFilter } from "../../src/view/run/log-entries.ts";
import { isMessageEcho, stripTimestamp } from "../../src/view/run/log-lines.ts";
import { makeRunView } from "../../src/view/run/run.ts";
import { recordRun } from "../support/view-run.ts";

test.each([
  ["2026/12/25 19:05:25 Node n0 initialized", "Node n0 initialized"],
  ["2026/12/25 19:05:25.123456 main.go:7: up", "main.go:7: up"],
  ["time=2026-12-25T19:05:25.123+01:00 level=INFO msg=up", "level=INFO msg=up"],
  ["2026-12-25 19:05:25,123 INFO up", "INFO up"],
  ["[2026-12-25T19:05:25Z INFO node] up", "[INFO node] up"],
  ["[19:05:25.123] up", "up"],
  ["19:05:25", "19:05:25"],
  ["retry at 19:05:25 or later", "retry at 19:05:25 or later"],
  ["12 values", "12 values"],
])("stripTimestamp turns %p into %p", (line, expected) => {
  expect(stripTimestamp(line)).toBe(expected);
});

test.each([
  ['Received {c1 n0 {"type":"read","msg_id":1}}', true],
  ['Sent {"src":"n0","dest":"c1","body":{"type":"read_ok"}}', true],
  ["[n0] sending: {'body': {'type': 'read_ok'}}", true],
  ['Received {:src=>"c1", :body=>{:type=>"read"}}', true],
  ['Received {"type":"read"} before init', false],
  ['Cannot handle {"type":"read"}', false],
  ["Received {1, 2, 3}", false],
])("isMessageEcho(%p) is %p", (line, expected) => {
  expect(isMessageEcho(line)).toBe(expected);
});

describe("the event log", async () => {
  const { record } = await recordRun({ timeLimitSeconds: 0 }, "local");
  const body = { type: "read_ok" };
  const journal = [
    { time: 1, event: "send", id: 0, src: "n1", dest: "c1", type: "read_ok", body },
    { time: 2, event: "log", node: "n1", text: '2026/12/25 19:05:25 Sent {"type":"read_ok"}' },
    { time: 3, event: "log", node: "n1", text: "2026/12/25 19:05:25 retrying" },
    { time: 1500, event: "logs-truncated" },
  ];
  const reader = readJournal(journal.map((line) => JSON.stringify(line)).join("\n"));
  const run = makeRunView({ ...record, originMs: 0 }, reader);
  const defaults = { selection: [], nodeFilter: "", tracedValue: undefined, search: "" };
  const list = (filter: Partial<LogFilter>) =>
    makeEntryLister(run)({ ...defaults, showsEchoes: false, ...filter });
  const kinds = (filter: Partial<LogFilter>): string[] =>
    list(filter).entries.map(({ kind, message }) => message?.type ?? kind);

  test("hides timestamps, and by default hides log lines that only quote a sent or received message", () => {
    const { entries, echoCount } = list({});
    expect(entries[0]).toMatchObject({ text: "retrying", original: journal[2]?.text });
    expect(echoCount).toBe(1);
    expect(kinds({ showsEchoes: true })).toEqual(["echo", "log", "truncation"]);
  });

  test("searches even the messages that the diagram hides, but respects the node filter", () => {
    expect(kinds({ search: "READ_OK" })).toEqual(["read_ok", "truncation"]);
    expect(kinds({ search: "read_ok", nodeFilter: "n2" })).toEqual(["truncation"]);
  });

  test("reports the time at which the logs were truncated", () => {
    const notice = list({}).entries.at(-1);
    expect(notice?.text).toMatch(/at 1\.5 s .* node-logs/u);
    expect(missingDataNotices(run)).toEqual([notice?.text ?? ""]);
  });
});
