/**
 * Thrown when the tracer, which runs a node's executable in virtual time, cannot run a program. The
 * cause is a limitation of virtual time, never a bug in the node, so the test ends without a
 * verdict.
 */
export class TracerLimit extends Error {
  override readonly name = "TracerLimit";
  /**
   * The error message without its last sentence, which advises against `--virtual`. A reason
   * initially starts with a verb, as in "uses signalfd". `forNode` returns a new error, with the
   * node's name in front of the reason.
   */
  readonly reason: string;

  constructor(reason: string) {
    super(`${reason}. This is a limit of virtual time: run the test without --virtual.`);
    this.reason = reason;
  }

  forNode(name: string): TracerLimit {
    return new TracerLimit(`Node ${name} ${this.reason}`);
  }
}
