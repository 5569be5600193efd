import { verdictToEdn } from "../../../src/harness/store/results.ts";
import { describe, expect, test } from "bun:test";
import { type NetCounts } from "../../../src/harness/run/network.ts";
import { mergeValidity } from "../../../src/harness/checkers/validity.ts";
import { readEdn, writeEdn } from "../../../src/harness/history/edn.ts";
import { resultField, checkBroadcast } from "./histories.ts";

function exception(name: string): string {
  return `:exception {:via [{:type ${name}}]}`;
}

describe("the overall verdict", () => {
  test("is invalid if any checker reports invalid, and otherwise unknown if any reports unknown", () => {
    expect(mergeValidity([])).toBe(true);
    expect(mergeValidity([true, "unknown"])).toBe("unknown");
    expect(mergeValidity([true, "unknown", false])).toBe(false);
    expect(verdictToEdn(checkBroadcast("0 invoke read nil\n 0 ok read []")).get("valid?")).toEqual(
      readEdn(":unknown"),
    );
  });

  test("lists exceptions by class, most frequent first, with an example of each class", () => {
    const verdict = checkBroadcast(`
      0 invoke read nil
      0 info read nil | ${exception("Rare")}
      1 invoke read nil
      1 info read nil | ${exception("Frequent")}
      2 invoke read nil
      2 info read nil | ${exception("Frequent")}`);
    const example =
      "#jepsen.history.Op{:index 3, :time 3000000, :type :info, :process 1, :f :read, ";
    expect(resultField(verdict, "exceptions", "valid?")).toBe("true");
    expect(resultField(verdict, "exceptions", "exceptions")).toStartWith(
      `({:count 2, :class Frequent, :example ${example}:value nil, ${exception("Frequent")}}} {:count 1, `,
    );
  });

  const net: NetCounts = {
    all: { sent: 30, received: 28, messages: 29 },
    clients: { sent: 8, received: 8, messages: 8 },
    servers: { sent: 22, received: 20, messages: 21 },
  };

  test("counts messages per operation and per broadcast", () => {
    const verdict = checkBroadcast(
      `
      0 does broadcast 1
      0 invoke broadcast 2
      0 info broadcast 2
      1 invoke read nil
      n info x nil
      1 ok read [1 2]`,
      { net },
    );
    expect(writeEdn(verdictToEdn(verdict).get("net") ?? null)).toBe(
      "{:all {:send-count 30, :recv-count 28, :msg-count 29, :msgs-per-op 9.666667}, " +
        ":clients {:send-count 8, :recv-count 8, :msg-count 8}, " +
        ":servers {:send-count 22, :recv-count 20, :msg-count 21, :msgs-per-op 7.0}, :valid? true}",
    );
    expect(resultField(verdict, "eddy", "server-msgs-per-broadcast")).toBe("10.5");
    expect(verdict).toMatchObject({
      operationCount: 3,
      serverMessagesPerOperation: 7,
      values: { serverMessagesPerBroadcast: 10.5 },
    });
  });

  test("omits messages per operation if no operations ran", () => {
    const verdict = checkBroadcast("", { net });
    expect(resultField(verdict, "net", "servers")).toBe(
      "{:send-count 22, :recv-count 20, :msg-count 21}",
    );
    expect(resultField(verdict, "eddy", "server-msgs-per-broadcast")).toBe("nil");
  });
});
