import { describe, expect, test } from "bun:test";
import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { openCommand } from "../../src/cli/terminal.ts";
import { executable } from "../support/executable.ts";
import { sharedDirectory } from "../support/directory.ts";
import { INVALID, VALID } from "../support/expected-text.ts";
import { until } from "../support/waiting.ts";

const directory = sharedDirectory();

/**
 * The shell prints this marker after eddy exits. The tests wait for it, because terminal output can
 * still arrive after the process has exited.
 */
const END = "<end>";

/** Runs eddy in a pseudo-terminal whose only input is Ctrl+D, and returns the output. */
async function runInTerminal(
  args: readonly string[],
  environment: Readonly<Record<string, string>> = {},
  columns = 80,
): Promise<string> {
  const chunks: Uint8Array[] = [];
  const output = (): string => Buffer.concat(chunks).toString();
  await using terminal = new Bun.Terminal({
    cols: columns,
    rows: 24,
    data(_, bytes) {
      chunks.push(bytes.slice());
    },
  });
  const child = Bun.spawn(["sh", "-c", `"$0" "$@"; printf "${END}"`, executable(), ...args], {
    cwd: directory,
    env: { ...process.env, TERM: "xterm", NO_COLOR: "", ...environment },
    terminal,
  });
  terminal.write("\u0004");
  await child.exited;
  await until(() => output().endsWith(END));
  return output().slice(0, -END.length).replaceAll("\r\n", "\n");
}

const VIRTUAL_TEST = ["test", "--virtual", "--seed", "7", "--time-limit", "2", "--rate", "20"];
const TINY_TEST = [...VIRTUAL_TEST, "--node-count", "2", "--time-limit", "1", "--recovery", "1"];
const REAL_TIME_TEST = ["test", "--node-count", "1", "--time-limit", "1", "--recovery", "0"];
const GREEN = "\u001b[32m";
const RED = "\u001b[31m";
const YELLOW = "\u001b[33m";

test("opens the browser without a shell, because a shell would split a URL at an &", () => {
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
  test("prints the summary with a coloured headline and no EDN", async () => {
    const output = await runInTerminal(TINY_TEST);
    expect(output).toContain(`${GREEN}${VALID}`);
    expect(output).not.toContain("{:perf");
    expect(output).toEndWith("\n");
    expect(await runInTerminal([...TINY_TEST, "--", "--strategy", "local"])).toContain(
      `${RED}${INVALID}`,
    );
    expect(await runInTerminal([...TINY_TEST, "--rate", "0"])).toContain(`${YELLOW}Unknown:`);
  });

  test("NO_COLOR disables colours", async () => {
    const output = await runInTerminal(TINY_TEST, { NO_COLOR: "1" });
    expect(output).toContain(VALID);
    for (const colour of [GREEN, RED, YELLOW]) expect(output).not.toContain(colour);
  });

  test("wraps output at 80 columns, except for paths and commands", async () => {
    const faults = ["--nemesis", "kill,partition", "--nemesis-interval", "1", "--node-count", "9"];
    const output = await runInTerminal([...VIRTUAL_TEST, ...faults, "--", "--strategy", "relay"], {
      NO_COLOR: "1",
    });
    const lines = output
      .split("\n")
      .filter(
        (line) => !line.includes("\u001b") && !/^(Results|Repeat|Report|Shrink): /u.test(line),
      );
    expect(lines.length).toBeGreaterThan(8);
    for (const line of lines) expect([line, line.length <= 80]).toEqual([line, true]);
  });

  test("truncates the progress line to the terminal's width", async () => {
    const output = await runInTerminal(REAL_TIME_TEST, {}, 30);
    const progressLines = output.split("\r\u001b[K").filter((text) => text.includes(" s  load"));
    expect(progressLines.length).toBeGreaterThan(0);
    for (const line of progressLines) expect(line.length).toBeLessThan(30);
  });

  test("prints no progress line or colours if TERM=dumb", async () => {
    expect(await runInTerminal(REAL_TIME_TEST, { TERM: "dumb" })).not.toContain("\u001b");
  });

  test("escapes control sequences in EDN values", async () => {
    const value = '"\u001b[2Jgone"';
    const history = `{:process 0 :type :invoke :f :broadcast :value ${value}}
      {:process 0 :type :ok :f :broadcast :value ${value}}
      {:process 0 :type :invoke :f :read} {:process 0 :type :ok :f :read :value []}`;
    writeFileSync(join(directory, "clear.edn"), history);
    const output = await runInTerminal(["check", "--edn", "clear.edn"]);
    expect(output).toContain(':lost ("\\u001b[2Jgone")');
    expect(output).not.toContain("\u001b[2J");
  });

  test("does not turn the text \\u001b in a node's log into a colour code", async () => {
    const script = ["--log-stderr", "--command", "printf '%s\\n' '\\u001b[31mred' >&2; exit 1"];
    expect(await runInTerminal([...REAL_TIME_TEST, ...script])).toContain("n0\t\\u001b[31mred");
  });

  test("escapes control sequences in directory names", async () => {
    const runDir = join(directory, "store/broadcast/\u001b[2J");
    cpSync(join(import.meta.dir, "../recorded/grid-5"), runDir, { recursive: true });
    const output = await runInTerminal(["report", "store"]);
    expect(output).toEndWith("store/broadcast/\\u001b[2J/report.html\n");
    expect(output).not.toContain("\u001b");
  });

  test("escapes control sequences in node logs", async () => {
    const line = "\\033[2Jstarted";
    const script = ["--log-stderr", "--command", `printf '${line}\\n' >&2; exit 1`];
    const output = await runInTerminal([...REAL_TIME_TEST, ...script]);
    expect(output).toContain("n0\t\\u001b[2Jstarted");
    expect(output).not.toContain("\u001b[2J");
  });

  test("--log-stderr omits a node's colours, which its log file keeps", async () => {
    const script = ["--log-stderr", "--command", "printf '\\033[31mred\\033[0m\\n' >&2; exit 1"];
    const output = await runInTerminal([...REAL_TIME_TEST, "--store", "coloured", ...script]);
    expect(output).toContain("n0\tred\n");
    const log = Bun.file(join(directory, "coloured/latest/node-logs/n0.log"));
    expect(await log.text()).toBe("\u001b[31mred\u001b[0m\n");
  });

  test("eddy without arguments prints a hint and runs as a node", async () => {
    const output = await runInTerminal([]);
    expect(output).toContain("eddy is running as a Maelstrom node");
    expect(output).toContain("\n    eddy test --challenge 3b --bin ./my-node\n");
  });
});
