/** Loads a workload file: a script whose default export is the result of `defineWorkload`. */

import { realpathSync, statSync } from "node:fs";
import { getErrorMessage } from "../../node/errors.ts";
import { type Library, provideLibrary } from "../clusters/in-process/library/program.ts";
import { printable } from "../history/text.ts";
import { registerWorkload, type WorkloadName } from "../workloads/index.ts";
import { parseDefinition } from "./definition.ts";
import { type TimeLimits, UserCode, WorkloadError } from "./user-code.ts";
import { toWorkload } from "./workload.ts";

/** The workloads that this process has loaded, by real path. */
const loaded = new Map<string, WorkloadName>();

/**
 * Runs the file, registers its workload and returns the workload's name. Call this before loading a
 * node's program. A mistake in the file throws a WorkloadError, either now or when the harness calls
 * the function at fault.
 */
export function loadWorkload(
  path: string,
  library: Library,
  timeLimits?: TimeLimits,
): WorkloadName {
  if (!statSync(path, { throwIfNoEntry: false })?.isFile()) {
    throw new WorkloadError(`There is no workload file at ${printable(path)}`);
  }
  return loaded.getOrInsertComputed(realpathSync(path), (realPath) => {
    provideLibrary(library);
    const code = new UserCode(realPath, timeLimits);
    const cached = new Set(Object.keys(import.meta.require.cache));
    try {
      return code.run("load", () => {
        const definition = parseDefinition(requireDefault(realPath));
        return registerWorkload(definition.name, toWorkload(definition, code));
      });
    } finally {
      // In-process nodes would share any module that the workload left in the cache.
      for (const module of Object.keys(import.meta.require.cache)) {
        if (!cached.has(module)) delete import.meta.require.cache[module];
      }
    }
  });
}

/** Unlike `import`, `require` runs the whole file at once, so a time limit can apply. */
function requireDefault(path: string): unknown {
  try {
    return import.meta.require(path).default;
  } catch (error) {
    if (!getErrorMessage(error).startsWith("require() async module")) throw error;
    throw new Error("it uses top-level await, which is not supported", { cause: error });
  }
}
