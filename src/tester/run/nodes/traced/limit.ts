/**
 * Thrown when the tracer cannot run a program. The cause is a limitation of virtual time, never a
 * bug in the node, so the run ends without a verdict.
 */
export class TracerLimit extends Error {
  override readonly name = "TracerLimit";
  /**
   * The first part of the message, without the advice. The reason starts with a verb, as in "uses
   * signalfd", until `forNode` puts the node's name in front.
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
