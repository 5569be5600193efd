/** Describes the errors that can end a command. */

import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { getErrorCode } from "../node/errors.ts";
import { explainLimit } from "./clusters/process/failures.ts";
import { SpawnError } from "./clusters/process/cluster.ts";
import { TracerLimit } from "./clusters/traced/limit.ts";
import { WorkloadError } from "./custom/user-code.ts";
import { BrokenInput } from "./store/check.ts";

/** Thrown if a node cannot run in virtual time. It does not indicate a bug in the node. */
export class VirtualTimeFailure extends Error {
  override readonly name = "VirtualTimeFailure";
  /** The cause, as a clause that can be embedded in another message. */
  readonly reason: string;

  constructor(reason: string, message = `virtual time cannot run this node: ${reason}`) {
    super(message);
    this.reason = reason;
  }
}

/** Thrown if a pool and its worker cannot exchange a message. It says nothing about the node. */
export class IpcError extends Error {
  override readonly name = "IpcError";
}

/**
 * Returns the text to print for an error. For an expected error, such as bad input or a failed
 * system call, the text is a short message. Any other error is a bug in eddy, so the text is the
 * error's stack trace.
 */
export function describeFailure(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (error instanceof WorkloadError) return error.message;
  const missing = findMissingPath(error) ?? findMissingPath(error.cause);
  if (missing !== undefined) return `${missing} does not exist`;
  const isKnown =
    [BrokenInput, IpcError, SpawnError, TracerLimit, VirtualTimeFailure].some(
      (type) => error instanceof type,
    ) || "syscall" in error;
  return isKnown ? (explainLimit(error) ?? error.message) : (error.stack ?? error.message);
}

/**
 * For an ENOENT error, returns the path that is missing. That is the file's parent directory if the
 * directory does not exist, and otherwise the file itself.
 */
function findMissingPath(error: unknown): string | undefined {
  const isMissing = error instanceof Error && getErrorCode(error) === "ENOENT";
  if (!isMissing || !("path" in error) || typeof error.path !== "string") return undefined;
  // Check the directory first. A write creates a missing file, so it fails with ENOENT only if the
  // directory is missing.
  return [dirname(error.path), error.path].find((path) => !existsSync(path));
}
