/**
 * The operations that virtual time needs from the JavaScript engine. package.json maps `#engine` to
 * the Bun implementation or, in a browser bundle, to the browser implementation.
 */
export interface Engine {
  /**
   * Drains the microtask queue, either synchronously or by returning a promise. `clockReads`
   * returns the number of times that the virtual clock has been read. An engine that cannot access
   * the queue lets microtasks run until this number stops growing, and then assumes that the queue
   * is empty. That works because clients and nodes read the clock soon after each `await`.
   */
  settle(clockReads: () => number): void | Promise<void>;
  /**
   * Runs `work`, and aborts it after `timeoutMs` (10 s by default). Returns false if `work` was
   * aborted. A browser cannot interrupt running code, so the browser's engine ignores the timeout.
   */
  runInTime(work: () => void, timeoutMs?: number): boolean;
  /** Yields to the event loop, so that a lengthy test does not hold up signals and output. */
  eventLoopTurn(): Promise<void>;
}
