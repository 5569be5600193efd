/** Runs tests in real time, with one OS process per node. */

import { makeProcessCluster } from "./cluster.ts";
import { runTest } from "../../run/run-test.ts";
import { RealClock } from "../../run/time.ts";
import { getWorkload } from "../../workloads/index.ts";
import { type Backend } from "../backend.ts";
import { inDirectory } from "../directory.ts";
import { type Launch } from "./command.ts";

export function processBackend({ prepare, stormMessages }: Launch): Backend {
  return {
    run: (options, { observer, signal, directory }) =>
      inDirectory(directory, (path) => {
        const clock = new RealClock();
        const processOptions = {
          ...prepare(path),
          onLogLine: (node: string, line: string) => observer?.log?.(node, line, clock.now()),
        };
        return runTest(getWorkload(options.workload), options, {
          clock,
          observer,
          signal,
          stormMessages,
          makeCluster: (validator) => makeProcessCluster(processOptions, validator),
        }).finally(() => clock.stop());
      }),
  };
}
