/** The `Reproduce` command of a challenge that replays another test's finding. */

import { expect, test } from "bun:test";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { emptyDirectory, writeFiles } from "../../support/directory.ts";
import { runEddy } from "../../support/process.ts";

const directory = emptyDirectory();

const ORIGINAL = "eddy-regressions/broadcast/lost.txt";

/** Its test has the nodes n1 to n5, whereas a challenge has n0 to n4. */
const FINDING = `eddy finding 1
failure: lost value
kind: missing
found with: -w broadcast
runs: 1
--virtual -w broadcast --node-count 2 --rate 0 --time-limit 1 --seed 1
0s broadcast 0 at n0
end
`;

/** Writes a node that sends each value to `peers`. Unless it is fixed, a peer discards the value. */
function writeNode(peers: readonly string[], isFixed: boolean): void {
  const source = `import { Node } from "eddy";
    export function makeNode(host) {
      const node = new Node(host);
      const values = new Set();
      node.on("topology", (request) => node.reply(request, { type: "topology_ok" }));
      node.on("read", (request) => node.reply(request, { type: "read_ok", messages: [...values] }));
      node.on("share", ({ body }) => void (${isFixed} && values.add(body.message)));
      node.on("broadcast", (request) => {
        const { message } = request.body;
        values.add(message);
        for (const dest of ${JSON.stringify(peers)}) {
          host.write(JSON.stringify({ src: node.id, dest, body: { type: "share", message } }));
        }
        node.reply(request, { type: "broadcast_ok" });
      });
      return node;
    }`;
  writeFiles(directory, { "node.ts": source });
}

async function failChallenge(): Promise<{ saved: string; reproduce: string }> {
  writeFiles(directory, { [ORIGINAL]: FINDING });
  const args = "fuzz --challenge 3b --virtual --seed 1 --jobs 1 --json --bin ./node.ts";
  const { exitCode, stdout } = await runEddy("", args.split(" "), { cwd: directory });
  expect(exitCode).toBe(1);
  expect(readFileSync(join(directory, ORIGINAL), "utf8")).toBe(FINDING);
  return JSON.parse(stdout).finding;
}

function follow(command: string): number {
  return Bun.spawnSync(["sh", "-c", command], { cwd: directory }).exitCode;
}

test("names a copy if the run was moved, and fails only until the node is fixed", async () => {
  const peers = ["n0", "n1", "n2", "n3", "n4"];
  writeNode(peers, false);
  const { saved, reproduce } = await failChallenge();
  expect(saved).toStartWith("eddy-regressions/3b/");
  expect(reproduce).toContain(` --replay ${saved} `);
  expect(follow(reproduce)).toBe(1);
  writeNode(peers, true);
  expect(follow(reproduce)).toBe(0);
});

test("names the original if the run was not moved", async () => {
  writeNode(["n0", "n1"], false);
  const { reproduce } = await failChallenge();
  expect(reproduce).toContain(` --replay ${ORIGINAL} `);
  expect(existsSync(join(directory, "eddy-regressions/3b"))).toBe(false);
});
