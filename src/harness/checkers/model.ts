/**
 * Checks that a history is linearizable with respect to any deterministic model. linearizable.ts is
 * faster for a register, but its reductions rely on knowing which operations read and which write.
 */

import { findDecisive } from "./decisive.ts";
import { endOf, type Model, type ModelOperation, type Step } from "./model/input.ts";
import { makeSchedule } from "./model/schedule.ts";
import { type Opening, Search } from "./model/search.ts";
import { Transitions } from "./model/transitions.ts";

export type { Model, ModelOperation, Step } from "./model/input.ts";

export type ModelVerdict<Operation> =
  | { readonly validity: true }
  | {
      readonly validity: false;
      /** The first operation to complete that cannot be linearized. */
      readonly operation: Operation;
      /** Replies with which it could have been. There is at least one. */
      readonly allowed: readonly string[];
      /**
       * False if the search left out some of the replies that the model gave. A model that reads
       * the observed reply may also accept replies that it never gave.
       */
      readonly isExhaustive: boolean;
    }
  | {
      readonly validity: "unknown";
      /** The operation that the search could not get past. */
      readonly operation: Operation;
    };

/**
 * The work that the search may do, in units of one attempt to linearize an operation. Counting work
 * rather than time keeps the verdict deterministic. This much takes a few seconds.
 */
const BASE_BUDGET = 4_000_000;
/** Added to the budget, so that a history is never unknown merely because it is long. */
const BUDGET_PER_OPERATION = 200;
/** A quick check gets this fraction of the base budget. */
const QUICK_FRACTION = 1 / 40;
/** The work in one turn of a partition. */
const TURN_WORK = 1000;
/** Finding out whether a reply was allowed can take a search, so only this many are tried. */
const MAX_REPLIES = 8;

export function budgetFor(operationCount: number, isQuick = false): number {
  return BASE_BUDGET * (isQuick ? QUICK_FRACTION : 1) + BUDGET_PER_OPERATION * operationCount;
}

/**
 * Checks independent partitions of a history, and stops at the first that is not linearizable. The
 * generator yields between turns.
 */
export function* checkModel<State, Operation extends ModelOperation>(
  model: Model<State>,
  partitions: readonly (readonly Operation[])[],
  budget: number = budgetFor(partitions.flat().length),
): Generator<void, ModelVerdict<Operation>> {
  const transitions = new Transitions(model);
  const searches: Search<State, Operation>[] = [];
  for (const operations of partitions) {
    searches.push(Search.start(transitions, makeSchedule(transitions, operations)));
    yield;
  }
  for (const search of takeTurns(searches)) {
    search.advance(TURN_WORK);
    yield;
    const operation = search.obstacle;
    if (operation === undefined) continue;
    if (search.isExhausted) {
      const replies = yield* findAllowedReplies(transitions, search, operation, budget);
      return { validity: false, operation, ...replies };
    }
    if (transitions.work >= budget) return { validity: "unknown", operation };
  }
  return { validity: true };
}

/** Marks a reply that the model need not agree with. No JSON text starts with it. */
const IGNORED = "?";

/**
 * Returns the operations whose replies rule out the orders in which `failed` would be legal, latest
 * first. `operations` must be in invocation order. `finish` runs a check to its end.
 */
export function findDecisiveReplies<State, Operation extends ModelOperation>(
  model: Model<State>,
  operations: readonly Operation[],
  failed: Operation,
  finish: (check: Generator<void, ModelVerdict<ModelOperation>>) => ModelVerdict<ModelOperation>,
): Operation[] {
  const lenient: Model<State> = {
    initial: model.initial,
    step: (state, request, observed) =>
      observed?.startsWith(IGNORED)
        ? { ...model.step(state, request, observed.slice(IGNORED.length)), reply: observed }
        : model.step(state, request, observed),
  };
  const prefix = operations.filter(({ invoked }) => invoked < endOf(failed));
  const candidates = prefix.filter((other) => other !== failed && other.completion !== undefined);
  return findDecisive(candidates.toReversed(), prefix.length, (kept) => {
    const relaxed = prefix.map((operation): ModelOperation => {
      const { completion } = operation;
      if (completion === undefined || operation === failed || kept.has(operation)) return operation;
      return { ...operation, completion: { ...completion, reply: IGNORED + completion.reply } };
    });
    const verdict = finish(checkModel(lenient, [relaxed], budgetFor(prefix.length, true)));
    // A reply that came after `failed` may depend on operations that the prefix lacks.
    if (verdict.validity === true || endOf(verdict.operation) > endOf(failed)) return false;
    return verdict.validity === "unknown" ? undefined : true;
  });
}

/**
 * Yields the searches in turn until all have succeeded, so that a hard one cannot use up the budget.
 * Every other turn goes to the one with the earliest obstacle, which has the least to rule out.
 */
function* takeTurns<Item extends { readonly obstacle: ModelOperation | undefined }>(
  searches: readonly Item[],
): Generator<Item> {
  for (let rest = searches; rest.length > 0;) {
    const earliest = rest.reduce((a, b) => (endOf(b.obstacle) < endOf(a.obstacle) ? b : a));
    for (const search of rest) yield* [earliest, search];
    rest = rest.filter(({ obstacle }) => obstacle !== undefined);
  }
}

/**
 * Asks the model for its reply to `failed` wherever the search could have linearized it. Returns the
 * replies with which the history would have been linearizable up to the completion of `failed`.
 */
function* findAllowedReplies<State>(
  transitions: Transitions<State>,
  exhausted: Search<State, ModelOperation>,
  failed: ModelOperation,
  budget: number,
): Generator<void, { allowed: string[]; isExhaustive: boolean }> {
  const steps = new Map<State, Step<State>>();
  const stepFrom = (state: State): Step<State> =>
    steps.getOrInsertComputed(state, () =>
      transitions.step(state, failed.request, failed.completion?.reply),
    );
  const allowed = new Set<string>();
  const doubtful = new Map<string, Opening<State>[]>();
  let count = 0;
  for (const opening of exhausted.listOpenings()) {
    const { reply } = stepFrom(opening.state);
    if (exhausted.isLast(opening)) allowed.add(reply);
    else doubtful.getOrInsertComputed(reply, () => []).push(opening);
    if (++count % TURN_WORK === 0) yield;
  }
  for (const reply of [...allowed, failed.completion?.reply ?? ""]) doubtful.delete(reply);
  let isExhaustive = doubtful.size <= MAX_REPLIES;
  for (const [reply, openings] of doubtful.entries().take(MAX_REPLIES)) {
    const end = transitions.work + budget / MAX_REPLIES;
    const search = exhausted.resume(openings, (state) => stepFrom(state).state);
    while (search.obstacle !== undefined && !search.isExhausted && transitions.work < end) {
      search.advance(TURN_WORK);
      yield;
    }
    if (search.obstacle === undefined) allowed.add(reply);
    else isExhaustive &&= search.isExhausted;
  }
  return { allowed: [...allowed].toSorted(), isExhaustive };
}
