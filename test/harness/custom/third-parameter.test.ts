import { expect, test } from "bun:test";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { type Body } from "../../../src/index.ts";
import { register, run, script, serve } from "./runs.ts";

const NEXT = { type: "next" };

function replying(...replies: readonly Body[]): NodeFactory {
  return serve(["next"], () => {
    const remaining = replies.values();
    return () => remaining.next().value;
  });
}

test.each([
  ["a number", (limit: unknown = 2): number => Math.min(Number(limit), 9)],
  ["a string", (text: unknown = "ab"): number => String(text).length],
  [
    "a number, and catches errors",
    (limit: unknown = 2): number => {
      try {
        return Number(limit);
      } catch {
        return 0;
      }
    },
  ],
])("a step gets no reply if it converts its optional third parameter to %s", async (_, toValue) => {
  const workload = register({
    generate: () => NEXT,
    model: {
      initial: 0,
      step: (state, _request, ...own) => ({ state, reply: { ...NEXT, value: toValue(...own) } }),
    },
  });
  const check = async (value: number): Promise<unknown> => {
    const node = replying({ ...NEXT, value: 2 }, { ...NEXT, value });
    const { summary } = await run(workload, node, script(NEXT, NEXT));
    const texts = [...summary.reasons.map(({ text }) => text), ...summary.caveats];
    expect(texts.filter((text) => text.includes("stopped passing the reply"))).toHaveLength(1);
    return summary.validity;
  };
  expect([await check(2), await check(3)]).toEqual([true, false]);
});

test("a step with an optional third parameter can return the reply, or throw", async () => {
  const workload = register({
    generate: () => NEXT,
    model: {
      initial: 0,
      step(state, _, reply = NEXT) {
        if (reply.type === "odd") throw new Error("an odd reply");
        return { state, reply };
      },
    },
  });
  const { summary } = await run(workload, replying({ type: "any", at: [1] }), script(NEXT));
  expect(summary.validity).toBe(true);
  await expect(run(workload, replying({ type: "odd" }), script(NEXT))).rejects.toThrow("odd reply");
});

test.each([
  ["keeps the reply if it converts it to a string", String, true],
  ["loses the reply if it converts it to a number", Number, false],
])("a step that takes any arguments %s", async (_, convert, validity) => {
  const workload = register({
    generate: () => NEXT,
    model: {
      initial: 0,
      step(...args) {
        convert(args[2]);
        return { state: 0, reply: args[2] ?? { type: "unseen" } };
      },
    },
  });
  const { summary } = await run(workload, replying(NEXT), script(NEXT));
  expect(summary).toMatchObject({ validity, caveats: [] });
});
