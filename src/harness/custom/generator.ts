/** Turns a workload file's `generate` and `final` into a run's operations. */

import { isGeneratedStep, type Scenario } from "../run/faults/scenario.ts";
import { type Random } from "../run/random.ts";
import {
  type Caller,
  type Invocation,
  type OperationOptions,
  type ScriptableGenerator,
} from "../run/runnable-workload.ts";
import { type Definition } from "./definition.ts";
import { LargeIntegers } from "./large-integers.ts";
import { toClientOperation, toInvocation } from "./operations.ts";
import { type UserCode } from "./user-code.ts";
import { type Body, isBody, parseRequest } from "./values.ts";

export function makeGenerator(
  { generate, resultCodes, final }: Definition,
  code: UserCode,
  random: Random,
  { nodes, scenario }: OperationOptions,
): ScriptableGenerator {
  const indexes = freshIndexes(scenario);
  const nextRequest = ({ index: client, node, previous }: Omit<Caller, "process">): Body => {
    const context = {
      random: () => random.float(),
      index: indexes.next().value,
      client,
      node,
      nodes: [...nodes],
      previous: previous && toClientOperation(previous, client),
    };
    return code.run("generate", () => parseRequest(generate(context), "the request"));
  };
  const integers = new LargeIntegers();
  const invoke = (request: Body): Invocation => toInvocation(request, resultCodes, integers);
  const generator: ScriptableGenerator = {
    nextRequest,
    next: (caller) => invoke(nextRequest(caller)),
    invocationFor: (body) => (isBody(body) ? invoke(body) : undefined),
  };
  if (final === undefined) return generator;
  const asked = new Set<string>();
  return {
    ...generator,
    final({ node }) {
      if (asked.has(node)) return undefined;
      asked.add(node);
      return invoke(final);
    },
  };
}

/**
 * Counts from 0, unless the scenario mixes generated requests with fixed ones. Those come from an
 * earlier run, so the count then starts after them, and skips every number that they mention.
 */
function* freshIndexes(scenario: Scenario): Generator<number, never> {
  const fixed = scenario.some(isGeneratedStep)
    ? scenario.flatMap((step) => (step.action === "ask" && !step.isGenerated ? step.body : []))
    : [];
  const mentioned = new Set(JSON.stringify(fixed).match(/\d+/gu)?.map(Number));
  for (let index = fixed.length; ; index++) if (!mentioned.has(index)) yield index;
}
