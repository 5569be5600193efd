import { expect, test } from "bun:test";
import { chunksOf } from "../../src/view/chunks.ts";

test("a consumer that stops early cancels the stream", async () => {
  let isCancelled = false;
  const stream = new ReadableStream<string>({
    pull: (controller) => controller.enqueue("chunk"),
    cancel: () => void (isCancelled = true),
  });
  const chunks = chunksOf(stream);
  expect(await chunks.next()).toEqual({ done: false, value: "chunk" });
  await chunks.return(undefined);
  expect(isCancelled).toBe(true);
});

test("the stream's error reaches the consumer", async () => {
  const stream = new ReadableStream({ pull: (controller) => controller.error(new Error("lost")) });
  await expect(chunksOf(stream).next()).rejects.toThrow("lost");
});
