/** Tests `eddy test --virtual --bin FILE`, which runs a user's program in virtual time. */

import { describe, expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { executable } from "../support/executable.ts";
import { startIn } from "../support/test-command.ts";
import { emptyDirectory } from "../support/directory.ts";
import { VALID, INVALID_MESSAGE } from "../support/expected-text.ts";

const directory = emptyDirectory();

/** Saves an echo node that runs the code `beforeReply` before each reply, and returns its path. */
function writeEcho(beforeReply: string): string {
  const path = join(directory, "node.ts");
  const program = `import { type Host, Node, StdioHost, type Message } from "eddy";
export function makeNode(host: Host): Node {
  const node = new Node(host);
  node.on("echo", (request: Message) => {
    ${beforeReply}
    node.reply(request, { type: "echo_ok", echo: request.body["echo"] });
  });
  return node;
}
if (import.meta.main) await new StdioHost().run(makeNode);
`;
  writeFileSync(path, program);
  return path;
}

const ECHO = ["--virtual", "-w", "echo", "--seed", "1", "--time-limit", "1", "--bin"];

test("runs a user's program without needing Bun, npm or a network, and prints the command to repeat the run", () => {
  writeEcho("if (node.random() < 2 ** 29) host.write(process.argv.slice(2).join());");
  const { stdout, exitCode } = Bun.spawnSync(
    [executable(), "test", ...ECHO, "node.ts", "--", "lost", "1"],
    {
      cwd: directory,
      env: { PATH: "/usr/bin" },
    },
  );
  const output = stdout.toString();
  expect(output).toContain(`Node n1 ${INVALID_MESSAGE}`);
  expect(output).toContain("lost,1");
  expect(output).toMatch(
    / test --virtual -w echo --time-limit 1 --bin node\.ts --seed 1 -- lost 1\n$/,
  );
  expect(exitCode).toBe(3);
});

test("a program's first request IDs depend on the seed and the node", async () => {
  const path = writeEcho("console.error(`ID ${node.nextRequestId(new Set())}`);");
  const firstIds = async (seed: string): Promise<unknown[]> => {
    await startIn(directory, [...ECHO, path, "--rate", "50", "--seed", seed]).ended;
    return ["n1", "n2"].map((name) => {
      const log = readFileSync(join(directory, `store/latest/node-logs/${name}.log`), "utf8");
      return /ID (\d+)/u.exec(log)?.[1];
    });
  };
  const ids = [...(await firstIds("1")), ...(await firstIds("2"))];
  expect(new Set(ids.filter(Boolean)).size).toBe(4);
});

test("the g-set example passes a test with partitions and kills", async () => {
  const path = join(import.meta.dir, "../../src/examples/g-set.ts");
  const load = ["-w", "g-set", "--rate", "10", "--time-limit", "10", "--latency", "50"];
  const faults = ["--nemesis", "partition,kill", "--nemesis-interval", "3"];
  const args = ["--virtual", "--seed", "7", ...load, ...faults, "--bin", path];
  const { output, exitCode } = await startIn(directory, args).ended;
  expect(output).toContain(`\n${VALID}`);
  expect(exitCode).toBe(0);
});

test("reports a node's unhandled rejection, and continues the test", async () => {
  const path = writeEcho('void node.rpc("n1", { type: "gone" }).then((body) => body);');
  const { exitCode, errors } = await startIn(directory, [...ECHO, path]).ended;
  expect(errors).toStartWith("eddy test: Uncaught error in a node; the node keeps running");
  expect(errors).toContain("no handler for gone");
  expect(exitCode).toBe(0);
});

test("writes an unhandled rejection to the log of the node that caused it", async () => {
  const path = writeEcho("void (async () => { await null; throw new RangeError('too far'); })();");
  const { output, errors, exitCode } = await startIn(directory, [...ECHO, path]).ended;
  const log = readFileSync(join(directory, "store/latest/node-logs/n1.log"), "utf8");
  expect(log).toContain("Unhandled rejection during the test: RangeError: too far");
  expect(output).toContain(" logged an exception");
  expect([errors, exitCode]).toEqual(["", 0]);
});

test("quotes an unhandled rejection before an earlier error reply to a peer", async () => {
  const path = writeEcho(`node.rpc("n1", { type: "gone" }).catch(() => {});
    void Promise.reject(new RangeError("too far"));`);
  const { output } = await startIn(directory, [...ECHO, path]).ended;
  expect(output.replaceAll(/\s+/gu, " ")).toMatch(
    /logged an exception .* too far - n1 replied to a peer with error 10/u,
  );
});

test("nothing that a program writes to stdout reaches the output of --json", async () => {
  const path = writeEcho(`if (request.body.msg_id === 1) {
    writeSync(1, "a");
    void Bun.write(Bun.stdout, "b");
    void Bun.file(1).write("c");
    void writeFile("/dev/stdout", "d");
    Bun.spawnSync(["echo", "e"], { stdout: "inherit" });
    execSync("echo f", { stdio: "inherit" });
    void Bun.$\`echo h\`.then(() => {});
  }`);
  const prelude = `import { execSync } from "node:child_process";
import { writeSync } from "fs";
import { writeFile } from "node:fs/promises";
new Blob(["g"]).stream().pipeTo(new WritableStream({ write: (g) => void process.stdout.write(g) }));
`;
  writeFileSync(path, prelude + readFileSync(path, "utf8"));
  const { output } = await startIn(directory, ["--json", "--node-count", "1", ...ECHO, path]).ended;
  expect(JSON.parse(output)).toMatchObject({ "valid?": true });
  const log = readFileSync(join(directory, "store/latest/node-logs/n0.log"), "utf8");
  expect(log).toMatch(/ a\n.* b\n.* c\n.* d\n/u);
});

test("a run in which a node exits has results but no closing line", async () => {
  const path = writeEcho("if (Date.now() % 1000 > 500) process.exit(1);");
  const { output, exitCode } = await startIn(directory, ["--faithful", ...ECHO, path]).ended;
  const read = (name: string): string =>
    readFileSync(join(directory, "store/latest", name), "utf8");
  expect(exitCode).toBe(3);
  expect(read("jepsen.log")).toBe(read("results.edn"));
  expect(output).not.toMatch(/Everything looks good|Analysis invalid|Errors occurred/u);
});

test("suggests eddy fuzz only once, even if a user's node passes a challenge twice", async () => {
  const path = writeEcho("");
  const args = ["--virtual", "--challenge", "1", "--test-count", "2", "--bin", path];
  const { output } = await startIn(directory, args).ended;
  expect(output.match(/ fuzz .*/gu)).toEqual([` fuzz --virtual --challenge 1 --bin ${path}`]);
});

describe("usage errors", () => {
  test("suggests a wrapper script or --virtual for a program that is not executable", async () => {
    const path = writeEcho("");
    const { exitCode, errors } = await startIn(directory, ["--bin", path]).ended;
    expect([exitCode, errors]).toEqual([
      64,
      `eddy test: --bin: ${path} has no #! line, so neither eddy nor Maelstrom can run it directly. ` +
        "Save this wrapper script, make it executable with chmod +x, and pass it to --bin:\n" +
        `    #!/bin/sh\n    exec bun ${path} "$@"\n` +
        "To run it without making it executable, use --virtual\nTry: eddy test --help\n",
    ]);
  });

  test("prints a template for a program that does not export makeNode", async () => {
    writeFileSync(`${directory}/node.ts`, 'import "eddy";\nfunction makeNode() {}\n');
    const { exitCode, errors } = await startIn(directory, [...ECHO, `${directory}/node.ts`]).ended;
    expect([exitCode, errors]).toEqual([
      64,
      `eddy test: --bin: ${directory}/node.ts does not export makeNode.
A program built on eddy's library must export a makeNode function:
    import { type Host, Node, StdioHost } from "eddy";
    export function makeNode(host: Host): Node {
      const node = new Node(host);
      node.on("echo", (request) => { … });
      return node;
    }
    if (import.meta.main) await new StdioHost().run(makeNode);
To run any other script as a process, name its interpreter: --command 'node FILE'
Try: eddy test --help
`,
    ]);
  });
});
