import { describe, expect, test } from "bun:test";
import { verdictToEdn } from "../../../src/harness/store/results.ts";
import { checkHistory } from "../../../src/harness/verdict/verdict.ts";
import { writeEdn } from "../../../src/harness/history/edn.ts";
import { parseShorthand } from "../verdict/histories.ts";

/** Checks a history. Returns the echo checker's result as EDN, followed by the overall validity. */
function checkLines(lines: string): string {
  const verdict = checkHistory(parseShorthand(lines), { workload: "echo" });
  return `${writeEdn(verdictToEdn(verdict).get("workload") ?? null)} ${verdict.validity}`;
}

describe("an echo test", () => {
  test("passes if every reply echoes its request", () => {
    const lines = `
      0 invoke echo "Please echo 3"
      1 invoke echo {:a 1, :b [2]}
      0 ok echo {:type "echo_ok", :echo "Please echo 3", :in_reply_to 1}
      1 ok echo {:echo {:b [2], :a 1}}`;
    expect(checkLines(lines)).toBe("{:valid? true, :errors ()} true");
  });

  test("counts failed requests and mismatched replies as errors, but ignores timeouts", () => {
    const lines = `
      0 invoke echo "a"
      1 invoke echo "b"
      0 info echo "a"
      1 fail echo "b"
      2 invoke echo "c"
      2 ok echo {:echo "C"}
      3 invoke echo "d"`;
    expect(checkLines(lines)).toBe(
      '{:valid? false, :errors (["Expected a message with :echo" "b" "But received" "b"] ' +
        '["Expected a message with :echo" "c" "But received" {:echo "C"}])} false',
    );
  });

  test("fails if no request succeeded, although the echo checker finds no errors", () => {
    expect(checkLines('0 invoke echo "a"\n 0 info echo "a"')).toBe(
      "{:valid? true, :errors ()} false",
    );
  });
});
