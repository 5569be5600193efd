/** Tests the starter nodes: example broadcast nodes in four languages, shipped in each release. */

import { describe, expect, test } from "bun:test";
import { emptyDirectory } from "../support/directory.ts";
import { init, line } from "../support/messages.ts";
import { hasTools } from "../support/tools.ts";
import { prepare, STARTER_NODES, testHeaderCommands } from "./starter-nodes.ts";

const directory = emptyDirectory();

// Each starter node's header comment lists example commands. Running them is slow, so this file
// runs them for only one language. broadcast.slow.ts covers the other languages.
for (const node of STARTER_NODES.slice(0, 1)) testHeaderCommands(node, directory);

for (const node of STARTER_NODES) {
  const [interpreter = ""] = node.interpreters;
  const name = `the ${node.language} starter node`;
  describe.if(hasTools([interpreter], name))(name, () => {
    const command = prepare(node);

    test("rejects unknown and malformed requests", async () => {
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
    });
  });
}
