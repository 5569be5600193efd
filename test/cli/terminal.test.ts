import { describe, expect, test } from "bun:test";
import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { openCommand } from "../../src/cli/terminal.ts";
import { executable } from "../support/executable.ts";
import { sharedFolder } from "../support/folder.ts";
import { INVALID, VALID } from "../support/said.ts";
import { until } from "../support/waiting.ts";

const folder = sharedFolder();

/** What a terminal shows may come after the end of the program: the shell shows this last. */
const END = "<end>";

/** What eddy shows on a terminal, where nothing is typed but the end of the input. */
async function show(
  args: readonly string[],
  environment: Readonly<Record<string, string>> = {},
  columns = 80,
): Promise<string> {
  const pieces: Uint8Array[] = [];
  const output = (): string => Buffer.concat(pieces).toString();
  await using terminal = new Bun.Terminal({
    cols: columns,
    rows: 24,
    data: (_, bytes) => void pieces.push(bytes.slice()),
  });
  const child = Bun.spawn(["sh", "-c", `"$0" "$@"; printf "${END}"`, executable(), ...args], {
    cwd: folder,
    env: { ...process.env, TERM: "xterm", NO_COLOR: "", ...environment },
    terminal,
  });
  terminal.write("\u0004");
  await child.exited;
  await until(() => output().endsWith(END));
  return output().slice(0, -END.length).replaceAll("\r\n", "\n");
}

const TEST = ["test", "--virtual", "--seed", "7", "--time-limit", "2", "--rate", "20"];
const REAL = ["test", "--node-count", "1", "--time-limit", "1", "--recovery", "0"];
const GREEN = "\u001b[32m";
const RED = "\u001b[31m";
const YELLOW = "\u001b[33m";

test("a page is opened without a shell, which would run what follows an & in a link", () => {
  const link = new URL("http://127.0.0.1:9/#strategy=relay&nodes=2");
  const windows = ["rundll32", "url.dll,FileProtocolHandler"];
  expect(openCommand(link, "win32")).toEqual([...windows, link.href]);
  expect(openCommand("/a b&c/report.html", "win32")).toEqual([
    ...windows,
    "file:///a%20b&c/report.html",
  ]);
  expect(openCommand(link, "darwin")).toEqual(["open", link.href]);
  expect(openCommand("a b&c/report.html", "linux")).toEqual(["xdg-open", "a b&c/report.html"]);
});

describe("on a terminal", () => {
  test("a person gets the summary, its headline in colour, and no EDN", async () => {
    const output = await show(TEST);
    expect(output).toContain(`${GREEN}${VALID}`);
    expect(output).not.toContain("{:perf");
    expect(output).toEndWith("\n");
    expect(await show([...TEST, "--", "--strategy", "local"])).toContain(`${RED}${INVALID}`);
    expect(await show([...TEST, "--rate", "0"])).toContain(`${YELLOW}Unknown:`);
  });

  test("NO_COLOR leaves the colours out", async () => {
    const output = await show(TEST, { NO_COLOR: "1" });
    expect(output).toContain(VALID);
    for (const colour of [GREEN, RED, YELLOW]) expect(output).not.toContain(colour);
  });

  test("no line is wider than 80 columns, but for paths and commands", async () => {
    const faults = ["--nemesis", "kill,partition", "--nemesis-interval", "1", "--node-count", "9"];
    const output = await show([...TEST, ...faults, "--", "--strategy", "relay"], { NO_COLOR: "1" });
    const lines = output
      .split("\n")
      .filter(
        (line) => !line.includes("\u001b") && !/^(Results|Repeat|Look at|Draw .*): /u.test(line),
      );
    expect(lines.length).toBeGreaterThan(8);
    for (const line of lines) expect([line, line.length <= 80]).toEqual([line, true]);
  });

  test("the line that says how far a test is fits, however narrow it is", async () => {
    const output = await show(REAL, {}, 30);
    const drawn = output.split("\r\u001b[K").filter((text) => text.includes(" s  load"));
    expect(drawn.length).toBeGreaterThan(0);
    for (const line of drawn) expect(line.length).toBeLessThan(30);
  });

  test("one that only knows lines gets neither that nor colours", async () => {
    expect(await show(REAL, { TERM: "dumb" })).not.toContain("\u001b");
  });

  test("results as EDN cannot clear it, though a value says so", async () => {
    const value = '"\u001b[2Jgone"';
    const history = `{:process 0 :type :invoke :f :broadcast :value ${value}}
      {:process 0 :type :ok :f :broadcast :value ${value}}
      {:process 0 :type :invoke :f :read} {:process 0 :type :ok :f :read :value []}`;
    writeFileSync(join(folder, "clear.edn"), history);
    const output = await show(["check", "--edn", "clear.edn"]);
    expect(output).toContain(':lost ("\\u001b[2Jgone")');
    expect(output).not.toContain("\u001b[2J");
  });

  test("nor can the name of a folder in somebody's store", async () => {
    const home = join(folder, "store/broadcast/\u001b[2J");
    cpSync(join(import.meta.dir, "../recorded/grid-5"), home, { recursive: true });
    const output = await show(["report", "store"]);
    expect(output).toEndWith("store/broadcast/\\u001b[2J/report.html\n");
    expect(output).not.toContain("\u001b");
  });

  test("what a node logs cannot clear it either", async () => {
    const line = "\\033[2Jstarted";
    const script = ["--log-stderr", "--command", `printf '${line}\\n' >&2; exit 1`];
    const output = await show([...REAL, ...script]);
    expect(output).toContain("n0\t\\u001b[2Jstarted");
    expect(output).not.toContain("\u001b[2J");
  });

  test("eddy alone says what it is and how to test it, and is a node", async () => {
    const output = await show([]);
    expect(output).toContain("This is eddy, a node for Maelstrom.");
    expect(output).toContain("\n    eddy test --challenge 3b --bin ./my-node\n");
  });
});
