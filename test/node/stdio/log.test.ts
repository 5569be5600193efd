import { expect, spyOn, test } from "bun:test";
import { Log } from "../../../src/node/stdio/log.ts";

test("drops lines while stderr is not being read, then reports the number dropped in one notice", () => {
  const written: unknown[] = [];
  const callbacks: unknown[] = [];
  const write = spyOn(process.stderr, "write").mockImplementation((...[text, done]: unknown[]) => {
    written.push(text);
    return callbacks.push(done) > 0;
  });
  const log = new Log();
  for (const line of ["x".repeat(2 ** 20), "dropped"]) log.write(line);
  const [finishFirstWrite] = callbacks;
  if (typeof finishFirstWrite === "function") finishFirstWrite();
  for (const line of ["a", "b"]) log.write(line);
  write.mockRestore();
  expect(written.slice(1)).toEqual([
    "(log lines dropped because stderr was not being read: 1)\na\n",
    "b\n",
  ]);
});
