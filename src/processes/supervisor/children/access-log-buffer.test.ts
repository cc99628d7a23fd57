import assert from "node:assert/strict";
import { test } from "node:test";
import { AccessLogBuffer } from "./access-log-buffer.ts";

test("while the supervisor is stalled, a process buffers up to 2 MiB of access log lines, and drops and counts the rest", async () => {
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
