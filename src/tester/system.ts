/**
 * The entry point for the parts of the harness that need processes or files. The parts that also
 * work in a browser are exported by tester.ts.
 */

// Running nodes as processes.
export { runReal, type LogListener } from "./real.ts";
export { engine } from "./run/engine.bun.ts";
export {
  checkExecutable,
  checkPlatform,
  checkSymlink,
  describeLog,
  explainLimit,
} from "./run/nodes/failures.ts";
export { SpawnError } from "./run/nodes/processes.ts";
export { startWatchdog } from "./run/nodes/watchdog.ts";
export { makeProgress } from "./run/progress.ts";
export { checkTracing, runTraced, TracerLimit } from "./tracing.ts";

// Writing and reading stored runs.
export { BrokenInput, checkFile, type CheckedFile } from "./store/check.ts";
export { makeJournal, type EventJournal } from "./store/journal.ts";
export { formatResults, type Results } from "./store/results.ts";
export { listRuns, readRunOverview, type RunDirectory } from "./store/run-list.ts";
export {
  HISTORY_FORMATS,
  historySizeWarnings,
  Store,
  writeHistory,
  type HistoryFormat,
} from "./store/run-writer.ts";
export {
  findFile,
  readText,
  readUtf8,
  replaceText,
  TextFile,
  writeText,
  type ProgressCallback,
} from "./store/text-file.ts";
