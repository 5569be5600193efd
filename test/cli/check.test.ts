import { describe, expect, test } from "bun:test";
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { formatRun } from "../../src/harness/store/run-json.ts";
import { sharedDirectory } from "../support/directory.ts";
import { runCommand as run } from "../support/process.ts";
import { FAILED, validHeadline, STOPPED } from "../support/expected-text.ts";

const directory = sharedDirectory();

/** Extracts the run record embedded in a report. */
function readRecord(path: string): {
  readonly name: string;
  readonly verdict: { readonly headline: string };
} {
  const [, data = ""] = /id="record"[^>]*>([^<]+)</u.exec(readFileSync(path, "utf8")) ?? [];
  return JSON.parse(new TextDecoder().decode(Bun.gunzipSync(Buffer.from(data, "base64"))));
}

describe("eddy check", () => {
  const HISTORY = `{:index 0, :time 0, :type :invoke, :process 0, :f :broadcast, :value 0}
{:index 1, :time 1, :type :ok, :process 0, :f :broadcast, :value 0}
{:index 2, :time 2, :type :invoke, :process 0, :f :read, :value nil}
`;

  /** Writes a history whose only read returns `values`, and returns its path. */
  function writeHistory(name: string, values: string): string {
    const path = `${directory}/${name}.edn`;
    const read = `{:index 3, :time 3, :type :ok, :process 0, :f :read, :value [${values}]}`;
    writeFileSync(path, HISTORY + read);
    return path;
  }

  const SUMMARY = [
    validHeadline(1),
    "",
    "  operations       2 ok, 0 failed, 0 indeterminate",
    "  server messages  not counted",
    "  stable latency   p50 0 ms, p95 0 ms, p99 0 ms, max 0 ms",
    "{:valid? true, :ok-count 2, :fail-count 0, :info-count 0, :lost-count 0, :count 2, :ok-fraction 1.0, " +
      ":duplicated-count 0, :stable-count 1, :stale-count 0, :never-read-count 0, :attempt-count 1}",
    "",
  ].join("\n");

  test("leads with the finding of a shrunk run that is invalid", async () => {
    const path = `${directory}/shrunk`;
    mkdirSync(path);
    copyFileSync(writeHistory("phantom-7", "0 7"), `${path}/history.edn`);
    const rows = [{ atMs: 0, node: "n0", text: "broadcast\u001b 0", effects: [], messageIds: [] }];
    const explanation = { title: "phantom value", rows, symptom: "", cause: "" };
    const stored = {
      end: "complete",
      exitCode: 1,
      judgedWith: {},
      settings: [],
      remarks: [],
      repeat: "",
    } as const;
    writeFileSync(`${path}/run.json`, formatRun({ ...stored, explanation }));
    const { exitCode, output } = await run("check", path);
    expect(exitCode).toBe(1);
    expect(output).toStartWith(
      "Recorded finding: phantom value\n\n   0 ms  n0  broadcast\\u001b 0\n\nInvalid",
    );
  });

  test.each([
    ["throw+: {:type :rpc-error, :code 13}", "no add succeeded"],
    ["Client read timeout", "possible hang"],
    ["Malformed RPC response. This is malformed because: no type See doc/", "malformed reply"],
  ])("a g-set add that ends in the exception '%s' has the headline '%s'", async (text, title) => {
    const path = `${directory}/exception.edn`;
    const exception = `:exception {:via [{:message "${text}"}]}, :error "indeterminate: ${text}"`;
    writeFileSync(
      path,
      `{:index 0, :time 0, :type :invoke, :process 0, :f :add, :value 0}
{:index 1, :time 1, :type :info, :process 0, :f :add, :value 0, ${exception}}
{:index 2, :time 2, :type :invoke, :process 1, :f :read, :value nil}
{:index 3, :time 3, :type :ok, :process 1, :f :read, :value []}`,
    );
    const { exitCode, output } = await run("check", "-w", "g-set", path);
    expect(exitCode).toBe(1);
    expect(output).toStartWith(`Invalid: ${title}.`);
  });

  test("prints a summary, and with --edn also prints the full results before it", async () => {
    const path = writeHistory("valid", "0");
    expect(await run("check", path)).toEqual({ exitCode: 0, output: SUMMARY, errors: "" });
    const { exitCode, output, errors } = await run("check", "--edn", path);
    expect([exitCode, errors]).toEqual([0, ""]);
    expect(output).toStartWith("{:perf ");
    expect(output).toEndWith(`\n :valid? true}\n\n${SUMMARY}`);
  });

  test("with --json, prints one object on stdout and everything else on stderr", async () => {
    const path = writeHistory("repeated", "0 0");
    const { exitCode, output, errors } = await run("check", "--json", "--challenge", "3e", path);
    expect(exitCode).toBe(1);
    expect(output.split("\n")).toEqual([expect.stringMatching(/^\{.*\}$/), ""]);
    expect(JSON.parse(output)).toMatchObject({
      "valid?": false,
      run: { "exit-code": 1, history: path, "recorded-valid?": null, error: null },
      workload: { "stable-count": 1 },
      challenge: {
        "valid?": "unknown",
        name: "3e",
        limits: {
          "server-msgs-per-op": { "valid?": "unknown", actual: null, below: 20 },
          "max-latency-ms": { "valid?": true, actual: 0, below: 2000 },
        },
      },
    });
    expect(errors).toStartWith(
      "Invalid: duplicated value. Maelstrom would report valid, but a read",
    );
  });

  test("with --json, reports why there is no verdict", async () => {
    const path = `${directory}/missing`;
    const { exitCode, output, errors } = await run("check", "--json", path);
    const error = `${path} does not exist`;
    expect([exitCode, errors]).toEqual([3, `eddy check: ${error}\n`]);
    expect(JSON.parse(output)).toEqual({
      "valid?": null,
      run: { "exit-code": 3, history: path, "recorded-valid?": null, error },
    });
  });

  test("notes in the report if the stored results.edn disagrees with eddy's verdict", async () => {
    const path = `${directory}/disagreeing`;
    mkdirSync(path);
    copyFileSync(writeHistory("twice", "0 0"), `${path}/history.edn`);
    const headlineFor = async (recorded: string): Promise<string> => {
      writeFileSync(`${path}/results.edn`, `{:valid? ${recorded}}`);
      expect((await run("report", path)).exitCode).toBe(0);
      const { verdict } = readRecord(`${path}/report.html`);
      return verdict.headline;
    };
    const headline = await headlineFor("true");
    expect(headline).toEndWith("a read returned the same value more than once.");
    const disagreement = "The stored results.edn disagrees: :valid? :unknown.";
    expect(await headlineFor(":unknown")).toBe(`${headline} ${disagreement}`);
  });

  test("reports that a Maelstrom test crashed, instead of checking its history", async () => {
    const path = `${directory}/crashed`;
    mkdirSync(path);
    copyFileSync(writeHistory("unread", ""), `${path}/history.edn`);
    const message = `Node n1 crashed with exit status 1. Before crashing, it wrote to STDOUT:

(nothing)

And to STDERR:

out of range`;
    writeFileSync(
      `${path}/jepsen.log`,
      `2026-01-01 12:00:20,100{GMT}\tWARN\t[jepsen test runner] jepsen.core: Test crashed!
clojure.lang.ExceptionInfo: ${message}
\tat slingshot.support$stack_trace.invoke(support.clj:201)
`,
    );
    expect(await run("check", path)).toEqual({
      exitCode: 3,
      output: "",
      errors: `eddy check: Cannot check ${path}/history.edn: ${FAILED}\n${message}\n`,
    });
    expect((await run("check", `${path}/history.edn`)).exitCode).toBe(1);
    expect((await run("report", path)).exitCode).toBe(0);
    expect(readRecord(`${path}/report.html`)).toMatchObject({
      verdict: {
        validity: "none",
        headline: FAILED,
        remarks: [message],
      },
    });
  });

  test("exits with 1 for an invalid history and 2 for an unknown verdict", async () => {
    expect((await run("check", writeHistory("invalid", ""))).exitCode).toBe(1);
    const unknown = `${directory}/unknown.edn`;
    writeFileSync(unknown, "");
    expect((await run("check", unknown)).exitCode).toBe(2);
  });

  describe("given a run stored by eddy test,", () => {
    const load = ["--node-count", "2", "--time-limit", "1", "--recovery", "0.1", "--seed", "1"];

    /** Runs `eddy test` on a faulty node, expects exit code 3, and returns the run directory. */
    async function runFailingTest(
      name: string,
      node: string,
      ...args: readonly string[]
    ): Promise<string> {
      const store = `${directory}/store-${name}`;
      const command = ["--command", node, "--store", store];
      expect((await run("test", ...load, ...command, ...args)).exitCode).toBe(3);
      return `${store}/latest`;
    }

    test("reports the protocol violation that stopped the run, instead of a verdict", async () => {
      const path = await runFailingTest("stopped", "echo hello");
      for (const file of [path, `${path}/history.edn`]) {
        const { exitCode, output, errors } = await run("check", file);
        expect([exitCode, output]).toEqual([3, ""]);
        expect(errors).toStartWith(
          `eddy check: Cannot check ${path}/history.edn: ${STOPPED}\nNode n`,
        );
        expect(errors).toContain("hello");
      }
      const before = readRecord(`${path}/report.html`);
      expect((await run("report", path)).exitCode).toBe(0);
      expect(readRecord(`${path}/report.html`)).toEqual({ ...before, name: path });
      expect(before).toMatchObject({
        settings: expect.arrayContaining([["seed", "1"]]),
        verdict: {
          validity: "none",
          headline: STOPPED,
          remarks: [expect.stringContaining("hello")],
        },
      });
    });

    test("exits with 3, as eddy test did, if a node exited early", async () => {
      const reply = '{"src":"n0","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}';
      const node = `read -r line; echo '${reply}'; sleep 0.3`;
      // Invoke no operations, so that no client has to wait for a reply from the dead node.
      const idle = ["--node-count", "1", "-w", "echo", "--rate", "0"];
      const path = await runFailingTest("exited", node, "--faithful", ...idle);
      const { exitCode, output } = await run("check", path);
      expect(output).toEndWith(
        "\nA node exited prematurely, so the test failed regardless of the verdict.\n",
      );
      expect(exitCode).toBe(3);
    });
  });

  test("exits with 3 and names the file if the history is missing", async () => {
    const { exitCode, output, errors } = await run("check", `${directory}/missing`);
    expect(exitCode).toBe(3);
    expect(output).toBe("");
    expect(errors).toContain(`${directory}/missing`);
  });

  test("exits with 64 for missing, extra or invalid arguments", async () => {
    for (const args of [[], ["one", "two"], ["--challenge", "4", "one"]]) {
      const { exitCode, errors } = await run("check", ...args);
      expect(exitCode).toBe(64);
      expect(errors).toEndWith("\nTry: eddy check --help\n");
    }
  });
});
