/** Links a failure to the requests in its run's journal. */

import { type Call } from "../history/calls.ts";
import { linkCalls, type LinkedCalls } from "../journal/calls.ts";
import { findExchanges, type Exchange } from "../journal/exchanges.ts";
import { type Trial } from "../pool/pool.ts";
import { makeCallLookup, type Failure } from "../workloads/failure.ts";

/** A failed run, with its history linked to its journal. */
export interface LinkedRun extends LinkedCalls {
  readonly trial: Trial;
  readonly failure: Failure;
  readonly exchanges: readonly Exchange[];
  /** The calls in the failure's two lists. */
  readonly atFault: readonly Call[];
  readonly proof: readonly Call[];
}

export function linkRun(trial: Trial, failure: Failure): LinkedRun {
  const exchanges = findExchanges(trial.recording.events);
  const linked = linkCalls(trial, exchanges);
  const lookUp = makeCallLookup(linked.calls);
  const cited = { atFault: lookUp(failure.atFault), proof: lookUp(failure.proof) };
  return { trial, failure, exchanges, ...linked, ...cited };
}

/** The recorded requests of the calls that the failure cites, those at fault first. */
export function citedRequests({ atFault, proof, requests }: LinkedRun): readonly Exchange[] {
  return [...atFault, ...proof].flatMap((call) => requests.get(call) ?? []);
}
