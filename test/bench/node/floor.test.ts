import { expect, test } from "bun:test";
import { join } from "node:path";
import { init, line, topology } from "../../support/messages.ts";
import { runEddy } from "../../support/process.ts";

test("the benchmark's floor writes the same bytes as `relay`", async () => {
  const input = [
    init(),
    topology(["n2", "n3"]),
    line("c1", { type: "broadcast", message: 7, msg_id: 2 }),
    line("n2", { type: "broadcast", message: 8 }),
    line("c1", { type: "broadcast", message: 8, msg_id: 3 }),
    line("c1", { type: "read", msg_id: 4 }),
    "",
  ].join("\n");
  const floor = Bun.spawnSync([process.execPath, join(import.meta.dir, "baselines/floor.ts")], {
    stdin: Buffer.from(input),
  });
  const { stdout } = await runEddy(input, ["--strategy", "relay"]);
  expect(stdout).toContain('"messages":[7,8]');
  expect(floor.stdout.toString()).toBe(stdout);
});
