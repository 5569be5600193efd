/**
 * The operations that virtual time needs from the JavaScript engine. package.json maps `#engine` to
 * the Bun implementation or, in a browser bundle, to the browser implementation.
 */
export interface Engine {
  /**
   * Drains the microtask queue, either synchronously or by returning a promise. `clockReads`
   * returns the number of times that the clock has been read. An engine that cannot access the
   * queue lets microtasks run until this number stops growing, and then assumes an empty queue.
   */
  settle(clockReads: () => number): void | Promise<void>;
  /**
   * Runs `work`, aborting it after `timeoutMs` (10 s by default). Returns false if it was aborted.
   */
  runInTime(work: () => void, timeoutMs?: number): boolean;
  /** Yields to the event loop, so that signals and output are handled during a long run. */
  eventLoopTurn(): Promise<void>;
}
