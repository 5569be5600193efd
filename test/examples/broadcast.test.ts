/** Tests the starter nodes: example broadcast nodes in four languages, shipped in each release. */

import { expect, test } from "bun:test";
import { join } from "node:path";
import { emptyDirectory } from "../support/directory.ts";
import { init, line } from "../support/messages.ts";
import { STARTER_NODES, testHeaderCommands } from "./starter-nodes.ts";

const directory = emptyDirectory();

// Each starter node's header comment lists example commands. Running them is slow, so this file
// runs them for only one language. heavy-broadcast.ts covers the other languages.
for (const node of STARTER_NODES.slice(0, 1)) testHeaderCommands(node, directory);

for (const { language, file, interpreters } of STARTER_NODES) {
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
