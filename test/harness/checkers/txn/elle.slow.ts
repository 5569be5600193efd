import { expect, setDefaultTimeout, test } from "bun:test";
import { compareWithElle, WORKLOADS } from "./elle.ts";
import { recordedRuns } from "./recorded.ts";

setDefaultTimeout(600_000);

test.each([...WORKLOADS])("%s agrees with Elle on every run and model", async (workload) => {
  const { ours, theirs } = compareWithElle(workload, await recordedRuns(workload));
  expect(theirs.length).toBeGreaterThan(15);
  expect(ours).toEqual([...theirs]);
});
