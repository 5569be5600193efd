/** The starter nodes, as shipped in a release archive. */

import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { tarGz } from "../../src/release/archive.ts";
import { examples } from "../../src/release/npm.ts";
import { executable } from "../support/executable.ts";
import { emptyDirectory } from "../support/directory.ts";
import { init, line } from "../support/messages.ts";
import { VALID } from "../support/expected-text.ts";

const directory = emptyDirectory();

const STARTER_NODES = [
  { language: "Python", file: "broadcast.py", interpreters: ["python3"] },
  { language: "JavaScript", file: "broadcast.mjs", interpreters: ["node", "bun"] },
  { language: "Go", file: "broadcast.go", interpreters: ["go"] },
  { language: "Ruby", file: "broadcast.rb", interpreters: ["ruby"] },
];

for (const { language, file, interpreters } of STARTER_NODES) {
  test.skipIf(interpreters.some((name) => Bun.which(name) === null))(
    `the ${language} starter node passes the commands in its header comment`,
    async () => {
      writeFileSync(join(directory, "archive"), tarGz(examples()));
      Bun.spawnSync(["tar", "-xzf", "archive"], { cwd: directory });
      const cwd = join(directory, "examples");
      const source = await Bun.file(join(cwd, file)).text();
      const commands = source.match(/(?<=^[ \t/*#]*)(?:go build|eddy test|maelstrom test) .*$/gmu);
      // eddy accepts Maelstrom's options, so it can run the `maelstrom` commands too. Starting the
      // interpreters is most of the cost, and three nodes are enough to need forwarding.
      const script = `
        eddy() { "$0" "$@" --node-count 3 --time-limit 1 --recovery 1 --seed 1; }
        maelstrom() { eddy "$@"; }
        ${commands?.join(" &&\n") ?? "false"}`;
      const child = Bun.spawn(["sh", "-c", script, executable()], { cwd });
      const lines = (await child.stdout.text()).split("\n");
      const valid = lines.filter((text) => text.startsWith(VALID));
      expect(valid.length).toBe(interpreters.length + 1);
      expect(await child.exited).toBe(0);
    },
    90_000,
  );

  const [interpreter = ""] = interpreters;
  test.skipIf(Bun.which(interpreter) === null)(
    `the ${language} starter node rejects unknown and malformed requests`,
    async () => {
      const path = join(import.meta.dir, "../../src/examples", file);
      const command = interpreter === "go" ? ["go", "run", path] : [interpreter, path];
      const requests = [
        init(),
        line("c1", { type: "nonsense", msg_id: 2 }),
        line("c1", { type: "broadcast", msg_id: 3 }),
      ];
      const child = Bun.spawn(command, { stdin: Buffer.from(`${requests.join("\n")}\n`) });
      const replies = (await child.stdout.text()).trim().split("\n");
      expect(replies.map((reply) => JSON.parse(reply).body)).toMatchObject([
        { type: "init_ok" },
        { type: "error", code: 10, in_reply_to: 2 },
        { type: "error", code: 12, in_reply_to: 3 },
      ]);
    },
    90_000,
  );
}
