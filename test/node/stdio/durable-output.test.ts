import { expect, test } from "bun:test";
import { DurableOutput } from "../../../src/node/stdio/durable-output.ts";
import { MIN_ZERO_COPY_BYTES } from "../../../src/node/stdio/output.ts";

interface Fixture {
  readonly output: DurableOutput;
  readonly append: (record: string) => void;
  /** The commits to the disk and the lines written to the underlying output, in order. */
  readonly events: string[];
}

function setUp(): Fixture {
  const events: string[] = [];
  const uncommitted: string[] = [];
  const sink = {
    write: (lines: string) => events.push(lines),
    writeAround: (head: string) => events.push(head),
    flush() {},
  };
  const disk = {
    append: (record: string) => uncommitted.push(record),
    commit() {
      if (uncommitted.length > 0) events.push(`commit ${uncommitted.splice(0).join()}`);
    },
  };
  const output = new DurableOutput(sink, {
    openDisk: () => disk,
    isStalled: () => false,
    warn: (text) => events.push(text),
    fatal(_action, error) {
      throw error;
    },
  });
  return { output, append: output.openDisk("n1", ["n1"], () => {}), events };
}

test("commits several records together, before writing the output that acknowledges them", () => {
  const { output, append, events } = setUp();
  for (const record of ["1", "2"]) {
    append(record);
    output.write(`ack ${record}`, true);
  }
  expect(events).toEqual([]);
  output.flush();
  expect(events).toEqual(["commit 1,2", "ack 1", "ack 2"]);
});

test("commits before writing a payload that is too large to buffer", () => {
  const { output, append, events } = setUp();
  append("1");
  output.writeAround("read", new Uint8Array(MIN_ZERO_COPY_BYTES), "", true);
  expect(events).toEqual(["commit 1", "read"]);
});

test("commits and flushes early once more than 2^20 characters of output are buffered", () => {
  const { output, append, events } = setUp();
  append("1");
  for (let count = 0; count < 1025; count++) output.write("x".repeat(1024));
  expect([events[0], events.length]).toEqual(["commit 1", 1026]);
});
