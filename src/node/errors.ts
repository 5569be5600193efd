/** Maelstrom's error codes. See "Errors" in Maelstrom's doc/protocol.md. */
export const ErrorCode = {
  timeout: 0,
  nodeNotFound: 1,
  notSupported: 10,
  temporarilyUnavailable: 11,
  malformedRequest: 12,
  crash: 13,
  abort: 14,
  keyDoesNotExist: 20,
  keyAlreadyExists: 21,
  preconditionFailed: 22,
  txnConflict: 30,
  /** An alias of `txnConflict`. */
  transactionConflict: 30,
} as const;

const KNOWN_CODES: ReadonlySet<number> = new Set(Object.values(ErrorCode));

/**
 * True if the error code guarantees that the request had no effect. An unknown error code
 * guarantees nothing.
 */
export function isDefinite(code: number): boolean {
  return KNOWN_CODES.has(code) && code !== ErrorCode.timeout && code !== ErrorCode.crash;
}

/**
 * Formats any thrown value for the log. Includes the stack trace if there is one, unless the value
 * is an RpcError. Never throws.
 */
export function formatThrown(error: unknown): string {
  try {
    if (error instanceof RpcError) return `${error.message} (error ${error.code})`;
    return error instanceof Error ? String(error.stack ?? error.message) : String(error);
  } catch {
    return "an error that cannot be converted to a string";
  }
}

/** Returns the message of any thrown value, without a stack trace. */
export function getErrorMessage(error: unknown): string {
  return error instanceof Error ? String(error.message) : formatThrown(error);
}

/** Returns a system error's code, such as "ENOENT", or undefined if the error has no code. */
export function getErrorCode(error: unknown): unknown {
  return error instanceof Error && "code" in error ? error.code : undefined;
}

/**
 * An error with a Maelstrom error code. A handler throws an RpcError to send an error reply.
 * `Node.rpc` rejects with an RpcError when a request gets an error reply or times out.
 */
export class RpcError extends Error {
  override readonly name = "RpcError";
  readonly code: number;

  constructor(code: number, text: string) {
    super(text);
    this.code = code;
  }

  /** True if the request had no effect and never will. */
  get definite(): boolean {
    return isDefinite(this.code);
  }
}

/** Creates the error for a request with missing or invalid fields. */
export function malformed(text: string): RpcError {
  return new RpcError(ErrorCode.malformedRequest, text);
}
