import { expect, test } from "bun:test";
import { closeSync, readSync } from "node:fs";
import { canTrace } from "../../../support/tracing.ts";

test.if(canTrace)(
  "input that exceeds the pipe's capacity reaches the node intact and in order",
  async () => {
    // The import is dynamic because the module loads only on Linux. On other systems, this test is
    // skipped and the import never runs.
    const { InputPipe } = await import("../../../../src/harness/clusters/traced/stdio.ts");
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

    // Lines that do not fit in the pipe wait in InputPipe's queue. Read more slowly than the lines
    // arrive, so that the queue has to grow after some of its bytes have been sent.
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
