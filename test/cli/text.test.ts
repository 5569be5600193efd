import { describe, expect, test } from "bun:test";
import { hangingIndent, formatTable, wrap } from "../../src/cli/text.ts";

const WORDS = "word ".repeat(20).trim();

describe("layout for 80 columns", () => {
  test("aligns continuation lines with the text after the heading", () => {
    expect(hangingIndent("  latency     ", WORDS)).toBe(
      `  latency     ${"word ".repeat(13).trim()}\n              ${"word ".repeat(7).trim()}`,
    );
    expect(hangingIndent("a ", "short")).toBe("a short");
    expect(hangingIndent("", "")).toBe("");
  });

  test("uses all 80 columns, and puts an overlong word on its own line", () => {
    const full = "x".repeat(80);
    const long = "y".repeat(90);
    expect(wrap(full)).toBe(full);
    expect(wrap(`a ${long} b`)).toBe(`a\n${long}\nb`);
  });

  test("keeps a number on the same line as its unit", () => {
    const text = `${"x".repeat(74)} 1234 ms`;
    expect(wrap(text)).toBe(`${"x".repeat(74)}\n1234 ms`);
    expect(wrap(`${"x".repeat(76)} 99 % of`)).toBe(`${"x".repeat(76)}\n99 % of`);
  });

  test("does not wrap indented lines", () => {
    expect(wrap(`${WORDS}\n    ${WORDS}`)).toBe(`${wrap(WORDS)}\n    ${WORDS}`);
  });

  test("puts a long name on its own line in a table", () => {
    expect(
      formatTable(
        [
          ["-a", WORDS],
          ["--a-long-name", "text"],
        ],
        12,
      ),
    ).toBe(`${hangingIndent("  -a        ", WORDS)}\n  --a-long-name\n            text`);
  });
});
