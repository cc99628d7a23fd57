import assert from "node:assert/strict";
import { test } from "node:test";
import { RequestLines } from "./request-lines.ts";

test("lines share a message, and those beyond 2 MiB are counted while the supervisor takes none", async () => {
  const messages: [bytes: number, dropped: number][] = [];
  const [first, taken] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const lines = new RequestLines((text, dropped) => {
    messages.push([text.length, dropped]);
    first.resolve();
    return taken.promise;
  });
  lines.add("a\n");
  lines.add("b\n");
  await first.promise;
  for (let i = 0; i < 5; i++) lines.add("x".repeat(1024 * 1024));
  taken.resolve();
  await lines.sent();
  assert.deepEqual(messages, [
    [4, 0],
    [2 * 1024 * 1024, 3],
  ]);
});
