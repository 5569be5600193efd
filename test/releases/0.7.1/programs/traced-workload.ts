// Written for 0.6.0. `step` uses the reply, behind a wrapper that converts its arguments to strings.
import { defineWorkload } from "eddy/testing";

export let lastCall = "";

function traced<Args extends unknown[], Result>(
  target: (...args: Args) => Result,
): (...args: Args) => Result {
  return (...args) => {
    lastCall = args.join();
    return target(...args);
  };
}

function step(issued: unknown[], _request: unknown, reply?: Record<string, unknown>) {
  const id = reply === undefined || issued.includes(reply["id"]) ? "a new ID" : reply["id"];
  return { state: [...issued, id], reply: { type: "generate_ok", id } };
}

export default defineWorkload({
  name: "traced",
  generate: () => ({ type: "generate" }),
  model: { initial: [] as unknown[], step: traced(step) },
});
