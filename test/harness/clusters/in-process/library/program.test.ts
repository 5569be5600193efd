import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LIBRARY } from "../../../../../src/cli/library.ts";
import {
  isLibraryProgram,
  loadProgram,
} from "../../../../../src/harness/clusters/in-process/library/program.ts";
import { leaveProcess } from "../../../../../src/harness/clusters/in-process/library/virtual-process.ts";
import { MemoryHost } from "../../../../../src/testing/memory-host.ts";
import { INIT_OK, init, line, message } from "../../../../support/messages.ts";

let directory: string;

beforeEach(() => {
  directory = realpathSync(mkdtempSync(join(tmpdir(), "eddy-program-")));
});

afterEach(() => {
  leaveProcess();
  rmSync(directory, { recursive: true });
});

function write(name: string, text: string): string {
  const path = join(directory, name);
  writeFileSync(path, text);
  return path;
}

function load(path: string): ReturnType<typeof loadProgram> {
  return loadProgram(path, LIBRARY, console.warn);
}

const ECHO = `import { type Host, Node, type Message } from "eddy";
import { MemoryHost } from "eddy/testing";
import { identity } from "./identity.ts";
export function makeNode(host: Host): Node {
  const node = new Node(host);
  node.on("echo", (request: Message) => {
    node.reply(request, { type: "echo_ok", echo: identity(request.body["echo"]), name: MemoryHost.name });
  });
  return node;
}
`;

test("resolves a program's relative imports, and resolves eddy to the built-in library", async () => {
  write("identity.ts", "export const identity = (value: unknown): unknown => value;\n");
  const makeNode = await load(write("node.ts", ECHO));
  const host = new MemoryHost();
  const node = makeNode(host);
  node.receive(init(["n1"]));
  node.receive(line("c1", { type: "echo", msg_id: 2, echo: 5 }));
  const body = { type: "echo_ok", echo: 5, name: "MemoryHost", in_reply_to: 2 };
  expect(host.take()).toEqual([INIT_OK, message("c1", body)]);
});

/**
 * A program with a module-level list. An `add` request appends 7 to the list after 500 ms, and a
 * `read` request returns the list.
 */
const STATEFUL = `import { type Host, Node, StdioHost } from "eddy";
import { state } from "./state.ts";
function makeStatefulNode(host: Host): Node {
  const node = new Node(host);
  node.on("add", () => {
    setTimeout((value: number) => state.push(value), 500, 7);
  });
  node.on("read", (request) => node.reply(request, { type: "read_ok", state }));
  return node;
}
`;

function readOk(state: readonly number[]): unknown {
  return [message("c1", { type: "read_ok", state, in_reply_to: 2 })];
}

test.each([
  ["exports makeNode", "export const makeNode = makeStatefulNode;"],
  ["passes a node to StdioHost", "await new StdioHost().run(makeStatefulNode(new StdioHost()));"],
  [
    "starts StdioHost after checking import.meta.main",
    "if (import.meta.main) await new StdioHost().run(makeStatefulNode);",
  ],
])("a program that %s gets separate modules and timers for each node", async (_, end) => {
  write("state.ts", "export const state: number[] = [];\n");
  const start = await load(write("node.ts", STATEFUL + end));
  const startNode = () => {
    const host = new MemoryHost();
    const node = start(host);
    node.receive(init(["n1"]));
    return { host, node };
  };
  const first = startNode();
  const second = startNode();
  first.node.receive(line("c1", { type: "add" }));
  const read = ({ host, node }: typeof first, atMs: number): unknown => {
    host.pass(atMs - host.now(), node);
    host.take();
    node.receive(line("c1", { type: "read", msg_id: 2 }));
    return host.take();
  };
  expect(read(first, 499)).toEqual(readOk([]));
  expect(read(first, 500)).toEqual(readOk([7]));
  expect(read(second, 1000)).toEqual(readOk([]));
});

describe("loadProgram's error message includes an example of makeNode", () => {
  const hint =
    "\nA program built on eddy's library must export a makeNode function:\n    import { type Host";

  test("rejects a program that does not export makeNode", async () => {
    const path = write("node.ts", "const makeNode = 1; makeNode;");
    await expect(load(path)).rejects.toThrow(`${path} does not export makeNode.${hint}`);
  });

  test.each([
    ["nothing", "", "undefined"],
    ["a promise", "return Promise.resolve();", "Promise { <resolved> }"],
  ])("rejects a program whose makeNode returns %s", async (_, text, shown) => {
    const path = write("node.ts", `export function makeNode() { ${text} }`);
    await expect(load(path)).rejects.toThrow(
      `makeNode in ${path} returned ${shown}, which is not a node.${hint}`,
    );
  });
});

test.each([
  ["await Bun.sleep(1);", "uses top-level await, so"],
  [
    'if (import.meta.main) throw new Error("oh\\nno");',
    "threw an error in its main block (oh), and",
  ],
])("a program that starts with %s gets the warning that it %s", async (start, cause) => {
  const path = write(
    "node.ts",
    `import { Node } from "eddy";\n${start}\nexport const makeNode = (host) => new Node(host);`,
  );
  const warnings: string[] = [];
  await loadProgram(path, LIBRARY, (text) => void warnings.push(text));
  expect(warnings).toEqual([expect.stringContaining(`${path} ${cause}`)]);
});

// A CommonJS program is the usual case, but whether its copies have exports depends on Bun's version.
test("a program whose copies have no makeNode gets a warning that claims no error", async () => {
  const path = write(
    "node.ts",
    `import { Node } from "eddy";
    export const makeNode = import.meta.main ? undefined : (host) => new Node(host);`,
  );
  const warnings: string[] = [];
  await loadProgram(path, LIBRARY, (text) => void warnings.push(text));
  expect(warnings).toEqual([expect.stringContaining(`${path} cannot be loaded once per node, so`)]);
});

test.each([
  ["a syntax error", "makeNode = = 1;", /cannot import \S+:\n[^]*node\.ts:1:12$/],
  [
    "an exception",
    "export const makeNode = 1;\nthrow new Error('oh');",
    /error: oh\n[^]*node\.ts:2:/,
  ],
  [
    "a missing import",
    'import { makeNode } from "./gone.ts";\nmakeNode();',
    /'\.\/gone\.ts' from '\S+node\.ts'$/,
  ],
])("reports the source location of %s", async (_, text, expected) => {
  await expect(load(write("node.ts", text))).rejects.toThrow(expected);
});

test("a script is a library program only if it mentions StdioHost or appears to export makeNode", () => {
  expect(isLibraryProgram(`${directory}/gone.ts`)).toBe(false);
  expect(isLibraryProgram(directory)).toBe(false);
  expect(isLibraryProgram(write("node.py", "makeNode"))).toBe(false);
  expect(isLibraryProgram(write("plain.js", "process.stdin.resume();"))).toBe(false);
  expect(isLibraryProgram(write("own.js", "function makeNode() {}\nmakeNode();"))).toBe(false);
  for (const source of [
    "export function makeNode() {}",
    "module.exports = { makeNode };",
    'import { Node } from "eddy";\nfunction makeNode() {}',
  ]) {
    expect(isLibraryProgram(write("library.js", source))).toBe(true);
  }
  for (const name of ["a.ts", "a.mts", "a.js", "a.cjs", "a.tsx"]) {
    expect(isLibraryProgram(write(name, "StdioHost"))).toBe(true);
  }
});
