import { afterEach, expect, test } from "bun:test";
import { formatCommandLine } from "../../src/cli/self.ts";

const { platform } = process;
afterEach(() => {
  Object.defineProperty(process, "platform", { value: platform });
});

test.each([
  ["linux", `'#a=1&b=2' '"x" y'`],
  ["win32", `"#a=1&b=2" '"x" y'`],
])("quotes a command line for the shells on %s", (system, expected) => {
  Object.defineProperty(process, "platform", { value: system });
  expect(formatCommandLine(["play", "#a=1&b=2", '"x" y'])).toEndWith(` play ${expected}`);
});
