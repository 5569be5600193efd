import { describe, expect, test } from "bun:test";
import { readHistory } from "../verdict/histories.ts";
import { inferWorkload } from "../../../src/harness/workloads/index.ts";

/**
 * Infers the workload from `type f value` lines. Returns the workload's name, or the error message.
 * `directory` is the name of the run's parent directory in the store, normally a workload's name.
 */
function infer(lines: string, directory = ""): string {
  const maps = lines
    .trim()
    .split("\n")
    .filter((line) => line !== "")
    .map((line) => {
      const [, type, f, value] = /^\s*(\S+) (\S+) (.*)$/u.exec(line) ?? [];
      return `{:process 0 :type :${type} :f :${f} :value ${value}}`;
    });
  try {
    return inferWorkload(readHistory(maps.join("\n")), directory);
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

describe("workload inference", () => {
  test.each([
    ["broadcast", "invoke broadcast 7\n ok broadcast 7\n invoke read nil\n ok read [7]"],
    ["broadcast", "invoke read nil\n ok read [0 1]\n invoke read nil\n fail read nil"],
    ["g-set", "invoke add 0\n ok add 0\n invoke read nil\n ok read [0]"],
    ["g-set", "invoke add 5\n ok add 5\n invoke add 5\n ok add 5\n invoke read nil\n ok read [5]"],
    ["g-set", "invoke add 0\n invoke add 1\n invoke read nil\n info read nil"],
    ["echo", 'invoke echo "a"\n ok echo {:echo "a"}'],
    [
      "kafka",
      'invoke crash nil\n info crash nil\n invoke send [[:send "9" 8]]\n invoke poll [[:poll]]',
    ],
    ["g-counter", "invoke add 3\n ok add 3\n invoke read nil\n ok read 3"],
    ["g-counter", "invoke read nil\n ok read 0"],
    [
      "pn-counter",
      "invoke add 3\n ok add 3\n invoke add -2\n ok add -2\n invoke read nil\n ok read 1",
    ],
    ["lin-kv", "invoke read [0 nil]\n ok read [0 1]"],
    ["lin-kv", "invoke write [0 2]\n ok write [0 2]\n invoke cas [0 [2 3]]\n fail cas [0 [2 3]]"],
    ["unique-ids", "invoke generate nil\n ok generate 115"],
    [
      "txn-list-append",
      "invoke txn [[:append 7 1] [:r 8 nil]]\n ok txn [[:append 7 1] [:r 8 [1]]]",
    ],
    ["txn-rw-register", "invoke txn [[:w 9 1] [:r 8 nil]]\n ok txn [[:w 9 1] [:r 8 2]]"],
  ])("recognises %s from its operations and values: %j", (name, lines) => {
    expect(infer(lines)).toBe(name);
  });

  test("uses the directory name when several workloads match", () => {
    const reads = "invoke read nil\n fail read nil";
    expect(infer(reads)).toBe("broadcast");
    expect(infer(reads, "g-set")).toBe("g-set");
    expect(infer(reads, "pn-counter")).toBe("pn-counter");
    const repeated = "invoke add 5\n fail add 5\n invoke add 5\n fail add 5";
    expect(infer(repeated, "g-set")).toBe("g-set");
    expect(infer("", "lin-kv")).toBe("lin-kv");
    expect(infer("", "elsewhere")).toBe("broadcast");
  });

  test("ignores the directory name if the values do not fit the workload that it names", () => {
    expect(infer("invoke read [0 nil]\n ok read [0 1]", "broadcast")).toBe("lin-kv");
    expect(infer("invoke add 1\n ok add 1\n invoke read nil\n ok read [1]", "g-counter")).toBe(
      "g-set",
    );
  });

  test("falls back to the operation names if no workload accepts the values", () => {
    expect(infer("invoke broadcast 1\n ok broadcast 1\n invoke read nil\n ok read 1")).toBe(
      "broadcast",
    );
  });

  test("rejects operations that match no workload, and lists them", () => {
    expect(infer("invoke echo 1\n invoke lock nil")).toStartWith(
      "its operations (:echo, :lock) do not match broadcast (:broadcast, :read), g-set (:add, ",
    );
  });

  test("accepts an explicit workload only if the operations match", () => {
    const counter = readHistory("{:process 0 :type :invoke :f :add :value 0}");
    expect(inferWorkload(counter, "", "pn-counter")).toBe("pn-counter");
    expect(() => inferWorkload(counter, "", "echo")).toThrow(
      "its operations (:add) do not match echo (:echo)",
    );
  });
});
