/** The other door of the tester, beside tester.ts: what needs a system with processes and files. */

export * from "./run/nodes/failures.ts";
export { engine } from "./run/engine.bun.ts";
export { SpawnError } from "./run/nodes/processes.ts";
export { makeProgress } from "./run/progress.ts";
export * from "./store/run-writer.ts";
export { makeJournal } from "./store/journal.ts";
export { formatResults, type Results } from "./store/results.ts";
export * from "./store/text-file.ts";
export { BrokenInput, checkFile, type CheckedFile } from "./store/check.ts";
export { runReal, type LogListener } from "./real.ts";
export { runTraced, TracerLimit, checkTracing } from "./tracing.ts";
export { startWatchdog, type Watchdog } from "./run/nodes/watchdog.ts";
export { type EventJournal } from "./store/journal.ts";
