import assert from "node:assert/strict";
import { test } from "node:test";
import { AccessLogBuffer } from "./access-log-buffer.ts";

test("access log lines are sent in batches; while the supervisor is stalled, lines beyond 2 MiB are dropped and counted", async () => {
  const messages: [bytes: number, dropped: number][] = [];
  const [first, taken] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const lines = new AccessLogBuffer((text, dropped) => {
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
