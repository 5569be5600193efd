/**
 * Thrown when the tracer cannot run a program. It reports a limit of virtual time, never a bug in the
 * node, so the run ends without a verdict.
 */
export class TracerLimit extends Error {
  override readonly name = "TracerLimit";
  /** The cause, without advice. Until `forNode` adds the subject, it starts with a verb. */
  readonly reason: string;

  constructor(reason: string) {
    super(`${reason}. This is a limit of virtual time: run the test without --virtual.`);
    this.reason = reason;
  }

  forNode(name: string): TracerLimit {
    return new TracerLimit(`Node ${name} ${this.reason}`);
  }
}
