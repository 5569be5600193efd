import { expect, test } from "bun:test";
import { operationValue } from "../../../../src/harness/history/history.ts";
import { processBackend } from "../../../../src/harness/clusters/process/backend.ts";
import { completeOptions } from "../../../../src/harness/workloads/test-options.ts";
import { sharedDirectory } from "../../../support/directory.ts";
import { fixedLaunch } from "../../../support/launch.ts";
import { hasTools } from "../../../support/tools.ts";

const directory = sharedDirectory();

for (const [language, interpreter, file] of [
  ["Python", "python3", "healthy.py"],
  ["Node.js", "node", "healthy.mjs"],
] as const) {
  test.if(hasTools([interpreter], `the cluster of ${language} nodes`))(
    `a cluster of correct nodes runs without protocol violations or warnings: ${language}`,
    async () => {
      const options = completeOptions({
        nodes: ["n1", "n2", "n3"],
        concurrency: 3,
        timeLimitSeconds: 1,
        rate: 50,
        recoverySeconds: 0.1,
        seed: 1,
      });
      const launch = fixedLaunch({
        command: [`${import.meta.dir}/./${file}`],
        logDir: directory,
      });
      const outcome = await processBackend(launch).run(options, {});
      expect(outcome.end).toBe("complete");
      expect(outcome.violations).toEqual([]);
      // Ignore the warning about a low request rate, which only means that this machine is busy.
      expect(outcome.warnings.filter(({ kind }) => kind !== "low-rate")).toEqual([]);
      const completions = outcome.history.filter(({ type }) => type !== "invoke");
      expect(completions.length).toBeGreaterThan(5);
      expect(completions.every(({ type }) => type === "ok")).toBe(true);
      const reads = outcome.history.filter(({ isFinal, type }) => isFinal && type === "ok");
      expect(reads).toHaveLength(3);
      expect(new Set(reads.map((read) => JSON.stringify(sorted(operationValue(read))))).size).toBe(
        1,
      );
    },
  );
}

function sorted(values: unknown): unknown[] {
  if (!Array.isArray(values)) throw new Error("Expected the read to return a list");
  return values.toSorted((left, right) => left - right);
}
