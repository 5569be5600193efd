import { expect, test } from "bun:test";
import { closeSync, readSync } from "node:fs";
import { canTrace } from "../../../../support/tracing.ts";

test.if(canTrace)(
  "input that overflows the pipe reaches the node intact and in order",
  async () => {
    // The module is imported here because it fails to load on systems other than Linux, where this
    // test is skipped.
    const { InputPipe } = await import("../../../../../src/tester/run/nodes/traced/stdio.ts");
    using cleanup = new DisposableStack();
    const pipe = cleanup.adopt(new InputPipe(), (each) => each.close());
    cleanup.defer(() => closeSync(pipe.childFd));

    const received: Buffer[] = [];
    function read(maxBytes: number): number {
      const chunk = Buffer.alloc(maxBytes);
      const byteCount = readSync(pipe.childFd, chunk);
      received.push(chunk.subarray(0, byteCount));
      return byteCount;
    }

    // Read more slowly than the lines arrive, so that the queue has to grow after part of it has
    // been sent.
    const lines = Array.from({ length: 200 }, (_, index) => `${index} ${"é".repeat(20 * index)}`);
    const expected = Buffer.from(`${lines.join("\n")}\n`);
    let unreadBytes = expected.length;
    for (const line of lines) {
      pipe.enqueue(line);
      pipe.flush();
      unreadBytes -= read(1000);
    }
    expect(pipe.queuedBytes).toBeGreaterThan(0);
    while (unreadBytes > 0) {
      pipe.flush();
      unreadBytes -= read(50_000);
    }

    expect(pipe.queuedBytes).toBe(0);
    expect(Buffer.concat(received).equals(expected)).toBe(true);
  },
);
