/** Writes and loads workload files. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { loadWorkload } from "../../../src/harness/custom/load.ts";
import { type TimeLimits } from "../../../src/harness/custom/user-code.ts";
import { type WorkloadName } from "../../../src/harness/workloads/index.ts";
import * as testing from "../../../src/testing.ts";

/** It leaves out `eddy`, whose stand-in for StdioHost would affect the other tests in this process. */
export const LIBRARY: Readonly<Record<string, object>> = { "eddy/testing": testing };

export const QUEUE = `import { defineWorkload } from "eddy/testing";

export default defineWorkload({
  name: "queue",
  generate: ({ random, index }) =>
    random() < 0.5 ? { type: "enqueue", value: index } : { type: "dequeue" },
  model: {
    initial: [] as number[],
    step: (queue, request) =>
      request.type === "enqueue"
        ? { state: [...queue, request.value], reply: { type: "enqueue_ok" } }
        : { state: queue.slice(1), reply: { type: "dequeue_ok", value: queue[0] ?? null } },
  },
});
`;

let count = 0;

/** Loads a file with this text, after giving its workload a name that no other test uses. */
export function loadSource(
  directory: string,
  source: string,
  timeLimits?: TimeLimits,
): WorkloadName {
  const path = join(directory, `workload-${++count}.ts`);
  writeFileSync(path, source.replace('"queue"', `"queue-${count}"`));
  return loadWorkload(path, LIBRARY, timeLimits);
}

/** The text of a file whose workload has these members, which start on line 2. */
export function withMembers(members: string): string {
  return `export default { name: "queue",\n${members}\n};`;
}
