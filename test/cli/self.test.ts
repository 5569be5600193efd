import { afterEach, expect, test } from "bun:test";
import { formatCommandLine } from "../../src/cli/self.ts";

const { platform } = process;
afterEach(() => void Object.defineProperty(process, "platform", { value: platform }));

test.each([
  ["linux", `'#a=1&b=2' '"x" y'`],
  ["win32", `"#a=1&b=2" '"x" y'`],
])("a line to paste has the quotes of the shells of %s", (system, expected) => {
  Object.defineProperty(process, "platform", { value: system });
  expect(formatCommandLine(["play", "#a=1&b=2", '"x" y'])).toEndWith(` play ${expected}`);
});
