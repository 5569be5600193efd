/**
 * Before 0.6.0, `step` got two arguments, so a model could have an optional third parameter of its
 * own, as in `step(queue, request, capacity = 3)`. That has the same `length` as
 * `step(state, request, reply = {})`, but a model has no use for a reply as a number or a string. A
 * wrapper that logs its arguments does convert them to strings, but its `length` is usually 0.
 */

import { type Body } from "./values.ts";

export type StepFunction = (state: unknown, request: Body, reply?: Body) => unknown;

export interface SparedStep {
  readonly step: StepFunction;
  /** True once `step` has stopped getting the reply. */
  readonly isReplyWithheld: () => boolean;
}

export const WITHHELD_REPLY_WARNING: string =
  "eddy stopped passing the reply to the model's step, because step converted its third argument " +
  "to a number or a string. If step needs the reply, declare three parameters with no defaults. " +
  "Otherwise, write step: (state, request) => step(state, request).";

/**
 * Wraps a `step` whose third parameter is optional. Once it converts a reply to a primitive, that
 * call is repeated without the reply, and it never gets one again.
 */
export function sparingOwnParameter(step: StepFunction): SparedStep {
  if (step.length >= 3) return { step, isReplyWithheld: () => false };
  let hasConverted = false;
  const onConversion = (hint: string): string => {
    if (hint === "string" && step.length !== 2) return "[object Object]";
    hasConverted = true;
    throw new TypeError("The reply is not a primitive");
  };
  const watched = new WeakMap<Body, Body>();
  // The property is not enumerable, so the copy still equals the reply.
  const watch = (reply: Body): Body =>
    Object.freeze(Object.defineProperty({ ...reply }, Symbol.toPrimitive, { value: onConversion }));
  const spared: StepFunction = (state, request, reply) => {
    if (reply === undefined || hasConverted) return step(state, request);
    try {
      const result = step(state, request, watched.getOrInsertComputed(reply, watch));
      // The model may have caught the error.
      if (!hasConverted) return result;
    } catch (error) {
      if (!hasConverted) throw error;
    }
    return step(state, request);
  };
  return { step: spared, isReplyWithheld: () => hasConverted };
}
