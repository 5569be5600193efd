import { describe, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { readHistory } from "../verdict/histories.ts";
import { TOPOLOGIES } from "../../../src/harness/run/options.ts";
import {
  completeOptions,
  nodeNames,
  type TestOptions,
} from "../../../src/harness/workloads/test-options.ts";
import { type Outcome } from "../../../src/harness/run/outcome.ts";
import { runVirtual } from "../../support/runs.ts";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { parseMessageLine } from "../../../src/harness/run/wire.ts";
import { reply, strategyNode, interceptAll, interceptRequests } from "../node-programs.ts";

/** The lines that a node received in the recorded Maelstrom run grid-5. */
function recorded(name: string): readonly string[] {
  const path = `${import.meta.dir}/../../recorded/grid-5/${name}.stdin.jsonl`;
  return readFileSync(path, "utf8").trim().split("\n");
}

async function run(
  options: Partial<TestOptions>,
  makeProgram: NodeFactory = strategyNode("relay"),
): Promise<{ outcome: Outcome; requests: string[]; sources: string[] }> {
  const requests: string[] = [];
  const sources: string[] = [];
  const outcome = await runVirtual(
    completeOptions({ timeLimitSeconds: 1, ...options }),
    makeProgram,
    {
      observer: {
        network(event, { src, dest, body }) {
          if (event !== "recv" || !src.startsWith("c")) return;
          requests.push(`${dest} ${body}`);
          sources.push(src);
        },
      },
    },
  );
  return { outcome, requests, sources };
}

function slowToInit(delayMs: number): NodeFactory {
  return interceptRequests("init", ({ node, pass }) => node.after(delayMs, pass));
}

describe("cluster setup", () => {
  test("sends the same init and topology bodies as Maelstrom, byte for byte", async () => {
    const { requests } = await run({});
    for (const name of ["n1", "n2", "n3", "n4", "n5"]) {
      const expected = recorded(name)
        .slice(0, 2)
        .map((line) => `${name} ${parseMessageLine(line).body}`);
      expect(requests.filter((request) => request.startsWith(name)).slice(0, 2)).toEqual(expected);
    }
  });

  test("numbers clients in the same order as Maelstrom", async () => {
    const lines = ["n1", "n2", "n3", "n4", "n5"].flatMap(recorded).map((line) => {
      const { src, dest, content } = parseMessageLine(line);
      return { id: Number(JSON.parse(line).id), src, dest, type: content["type"] };
    });
    lines.sort((a, b) => a.id - b.id);
    const clients = lines.filter(({ src }) => src.startsWith("c"));
    const clientsThatSent = (types: readonly string[]): readonly string[] => [
      ...new Set(clients.filter(({ type }) => types.includes(String(type))).map(({ src }) => src)),
    ];
    // Maelstrom uses new clients for each phase: init, topology, and then the workload. The order
    // within a phase varies, but phases never overlap.
    expect(clientsThatSent(["init"]).toSorted()).toEqual(["c0", "c1", "c2", "c3", "c4"]);
    expect(clientsThatSent(["topology"]).toSorted()).toEqual(["c5", "c6", "c7", "c8", "c9"]);
    expect(clientsThatSent(["read", "broadcast"])).toEqual(["c10", "c11", "c12", "c13", "c14"]);
    // Workers open their clients in the order of their first operations.
    const history = readHistory(
      readFileSync(`${import.meta.dir}/../../recorded/grid-5/history.edn`, "utf8"),
    );
    const processes = [...new Set(history.map(({ process }) => process))];
    expect(processes).toEqual([0, 1, 2, 3, 4]);
    const { sources } = await run({ timeLimitSeconds: 10 });
    expect([...new Set(sources)]).toEqual(nodeNames(15).map((name) => name.replace("n", "c")));
  });

  test("builds every topology that Maelstrom supports", async () => {
    const neighbours: string[] = [];
    for (const topology of TOPOLOGIES) {
      const { requests } = await run({ topology, nodes: nodeNames(7), rate: 0 });
      const body = requests.find((request) => request.includes("topology"))?.slice(3) ?? "";
      neighbours.push(`${topology}: ${JSON.parse(body).topology.n1}`);
    }
    expect(neighbours).toEqual([
      "grid: n4,n2,n0",
      "line: n0,n2",
      "total: n0,n2,n3,n4,n5,n6",
      "tree: n0,n3,n4",
      "tree2: n0,n3,n4",
      "tree3: n0,n4,n5,n6",
      "tree4: n0,n5,n6",
    ]);
  });

  test("starts nodes in an order that depends on the seed", async () => {
    const first = await run({ seed: 1 });
    const second = await run({ seed: 2 });
    expect(first.requests.slice(0, 5)).not.toEqual(second.requests.slice(0, 5));
  });

  test("gives a node 10 s to reply to init", async () => {
    expect((await run({}, slowToInit(9999))).outcome.end).toBe("complete");
    expect((await run({}, slowToInit(10_001))).outcome.end).toBe("violation");
  });

  test("checks only the type of the reply to init, and ignores extra fields", async () => {
    const chatty = interceptRequests("init", (call) => {
      reply(call, { type: "init_ok", version: 7 });
      call.pass();
    });
    expect((await run({ rate: 0 }, chatty)).outcome.violations).toEqual([]);
  });

  test("with --faithful, a node that wrote an invalid line is ignored only until it restarts", async () => {
    let isBroken = false;
    const breaking = interceptRequests("read", ({ host, pass }) => {
      if (!isBroken) host.write("not JSON");
      isBroken = true;
      pass();
    });
    const { outcome } = await run(
      {
        nodes: ["n1"],
        faults: ["kill"],
        nemesisIntervalSeconds: 1,
        timeLimitSeconds: 10,
        isFaithful: true,
      },
      breaking,
    );
    expect(outcome.violations.map(({ kind }) => kind)).toEqual(["bad-line"]);
    const last = outcome.history.findLast(({ process }) => process !== "nemesis");
    expect([outcome.end, last?.type]).toEqual(["complete", "ok"]);
  });

  test("stops the test when a node never replies to init, even with --faithful", async () => {
    const silent = interceptRequests("init", () => {});
    expect((await run({ isFaithful: true }, silent)).outcome.end).toBe("violation");
  });

  test("sends init to a restarted node, but does not send the topology again", async () => {
    const typesByNode = new Map<string, string[]>();
    const recording = interceptAll(({ message, pass }) => {
      const types = typesByNode.get(message.dest) ?? [];
      if (message.src.startsWith("c")) typesByNode.set(message.dest, [...types, message.body.type]);
      pass();
    });
    const options = { faults: ["kill"], killGroups: ["all"], timeLimitSeconds: 20 } as const;
    await run({ ...options, rate: 0, nodes: ["n1"], nemesisIntervalSeconds: 5 }, recording);
    const types = typesByNode.get("n1") ?? [];
    expect(types.filter((type) => type === "init").length).toBeGreaterThan(1);
    expect(types.filter((type) => type === "topology").length).toBe(1);
  });
});
