import { describe, expect, test } from "bun:test";
import { executable } from "../support/executable.ts";
import { runCommand as run } from "../support/process.ts";

describe("eddy compare", () => {
  test("streams table rows until interrupted by a signal", async () => {
    const child = Bun.spawn([executable(), "compare"], { stdout: "pipe", stderr: "pipe" });
    let output = "";
    for await (const chunk of child.stdout.pipeThrough(new TextDecoderStream())) {
      output += chunk;
      if (/ local .*\n/u.test(output)) break;
    }
    child.kill("SIGTERM");
    const [seed, , title, header, row = ""] = output.split("\n");
    expect([seed, title]).toEqual(["Seed 1", "5 nodes, grid, no latency, rate 10"]);
    expect(header?.trim().split(/ {2,}/)).toEqual([
      "msgs/op",
      "msgs/bcast",
      "p50",
      "p95",
      "p99",
      "max",
      "lost",
      "timed out",
    ]);
    expect(row).toStartWith("  local        0.00        0.00  ");
    expect(row.length).toBeLessThanOrEqual(80);
    expect([await child.exited, await child.stderr.text()]).toEqual([143, ""]);
  });

  test("prints an array of objects with --json", async () => {
    const { exitCode, output, errors } = await run("compare", "--json", "--strategies", "local");
    expect([exitCode, errors]).toEqual([0, ""]);
    const rows: unknown = JSON.parse(output);
    expect(rows).toHaveLength(7);
    expect(rows).toMatchObject([{ "node-count": 5 }, {}, {}, {}, {}, {}, { "time-limit": 60 }]);
    expect(Array.isArray(rows) && rows[5]).toEqual({
      strategy: "local",
      "node-count": 25,
      topology: "tree4",
      latency: 100,
      "latency-dist": "exponential",
      rate: 100,
      "time-limit": 20,
      nemesis: [],
      seed: 1,
      "msgs-per-op": 0,
      "msgs-per-broadcast": 0,
      "p50-ms": expect.any(Number),
      "p95-ms": expect.any(Number),
      "p99-ms": expect.any(Number),
      "max-ms": expect.any(Number),
      "lost-count": expect.any(Number),
      "timeout-count": 0,
    });
  });

  test("rejects an unknown strategy", async () => {
    const { exitCode, errors } = await run("compare", "--strategies", "magic");
    expect(exitCode).toBe(64);
    expect(errors).toStartWith("eddy compare: --strategies must be one of local, storm, ");
  });
});
