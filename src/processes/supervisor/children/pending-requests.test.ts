/** Tests how `PendingRequests` matches responses to requests. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { PendingRequests } from "./pending-requests.ts";

const timeoutMs = 60_000;

test("concurrent calls of `openShared` share one request, and a call made after the response sends a new one", async () => {
  const tickets = new PendingRequests<string>();
  const asked: number[] = [];
  const ask = (ticket: number): unknown => asked.push(ticket);
  const first = [tickets.openShared(timeoutMs, ask), tickets.openShared(timeoutMs, ask)];
  assert.equal(asked.length, 1);
  tickets.settle(asked[0] ?? 0, "the first");
  assert.deepEqual(await Promise.all(first), ["the first", "the first"]);
  const second = tickets.openShared(timeoutMs, ask);
  assert.equal(asked.length, 2);
  tickets.settle(asked[1] ?? 0, "the second");
  assert.equal(await second, "the second");
});
