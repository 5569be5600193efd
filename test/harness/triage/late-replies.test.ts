/** The clients, the overtime and the journal agree on which message answers a request. */

import { describe, expect, test } from "bun:test";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { judge } from "../../../src/harness/fuzz/replay.ts";
import { withClock } from "../../../src/harness/spec.ts";
import { withCalm } from "../../../src/harness/triage/mild.ts";
import { inProcessPool, NEVER_ABORTED, runTrial } from "../../support/runs.ts";
import { parseSpec, scriptedSpec } from "../../support/spec.ts";

interface Quirks {
  /** Whether n0 passes each request on to n1 under the client's name, and if it also replies. */
  readonly forwards?: "instead" | "afterwards";
  /** The delay of the first reply. Later ones have none. */
  readonly delayMs: number;
  /** Follows the digits of the first reply's `in_reply_to`. */
  readonly suffix?: string;
}

function idNode({ forwards, delayMs, suffix = "" }: Quirks): NodeFactory {
  return (host) => {
    let count = 0;
    let late = "";
    return {
      wake: () => host.write(late),
      receive(line) {
        const { src, dest, body } = JSON.parse(line);
        const reply = (fields: string, id: string = body.msg_id): string =>
          `{"src":"${dest}","dest":"${src}","body":{"type":"${body.type}_ok"${fields},"in_reply_to":${id}}}`;
        const forward = (): void => host.write(JSON.stringify({ src, dest: "n1", body }));
        if (body.type === "init") return host.write(reply(""));
        if (forwards === "instead" && dest === "n0") return forward();
        if (forwards === "afterwards" && dest === "n1") return;
        if (++count > 1) host.write(reply(`,"id":${count}`));
        else if (delayMs < Infinity) {
          late = reply(',"id":1', body.msg_id + suffix);
          host.wakeAt(host.now() + delayMs);
        }
        if (forwards === "afterwards") forward();
      },
    };
  };
}

const AVAILABLE = "-w unique-ids --node-count 2 --availability total";
const base = parseSpec(AVAILABLE);
const GENERATE = '0s ask n0 as a {"type":"generate"}';
const HARSH = scriptedSpec(`${AVAILABLE} --latency 10`, GENERATE, GENERATE);

describe.each(["virtual", "real"] as const)("in a harsh run in %s time, a request", (clock) => {
  test.each<[string, Quirks, boolean]>([
    ["is not lost if its copy has a late reply", { forwards: "instead", delayMs: 6000 }, false],
    ["is lost if its copy has no reply either", { forwards: "instead", delayMs: Infinity }, true],
    ["is not lost if its late reply has an integer ID", { delayMs: 6000 }, false],
    ["is lost if its late reply has a float ID", { delayMs: 6000, suffix: ".0" }, true],
  ])("%s", async (_, quirks, isLost) => {
    const pool = inProcessPool(() => idNode(quirks), { hasRealTime: true });
    const judged = await judge(withClock(HARSH, clock), pool, NEVER_ABORTED, { base });
    expect([judged.finding?.failure.isLost ?? false, judged.undecided]).toEqual([
      isLost,
      undefined,
    ]);
  });
});

test.each<[string, Quirks, boolean]>([
  ["ends although a copy follows the reply", { forwards: "afterwards", delayMs: 6000 }, false],
  ["goes on after a reply with a float ID", { delayMs: 6000, suffix: ".0" }, true],
])("the overtime %s", async (_, quirks, isSpent) => {
  const { outcome } = await runTrial(withCalm(HARSH, base, 0, 30), idNode(quirks));
  expect(outcome.durationMs > 30_000).toBe(isSpent);
});
