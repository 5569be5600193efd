/** Tracks which operations the nodes served in a replay. A pass says nothing about the others. */

import { ErrorCode } from "../../node/errors.ts";
import { pairCalls } from "../history/calls.ts";
import { getItems, Keyword } from "../history/edn.ts";
import { type Operation } from "../history/history.ts";
import { type Trial } from "../pool/pool.ts";
import { findErrorCode } from "../run/clients.ts";
import { getWorkload } from "../workloads/index.ts";

export class ServedTypes {
  /** The types that had a trivial read, which counts as neither failed nor served. */
  readonly trivial: Set<string> = new Set();
  readonly #failed = new Set<string>();
  readonly #served = new Set<string>();

  get unserved(): readonly string[] {
    return [...this.#failed.difference(this.#served)];
  }

  record({ history, spec }: Trial): void {
    const { sendsNoRequest, isTrivialRead, hasResultErrors } = getWorkload(spec.workload);
    for (const call of pairCalls(history, spec.nodes, spec.concurrency)) {
      const { f } = call.invocation;
      if (sendsNoRequest?.(call.invocation)) continue;
      const hasResult = hasResultErrors ? isServed(call.completion) : call.type === "ok";
      if (isTrivialRead?.(call)) this.trivial.add(f);
      else (hasResult ? this.#served : this.#failed).add(f);
    }
  }
}

/** True for a success, and for an error that is about the data, such as a failed precondition. */
export function isServed({ type, error = null }: Operation): boolean {
  const [name] = getItems(error) ?? [];
  const code = name instanceof Keyword ? findErrorCode(name.name) : undefined;
  return type === "ok" || (typeof code === "number" && code >= ErrorCode.keyDoesNotExist);
}
