/** Takes a front-end to its limits on readers. The figures are those of docs/reference/limits.md. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { changeFeedLimits } from "../../api/http/request/limits.ts";
import { present } from "../../lib/assert.ts";
import { requestTimeouts } from "../../protocol/request-deadlines.ts";
import { startWorldForTest, until } from "./test-support/fake-world.test-support.ts";

// A busy machine must not make the waiting readers time out.
Object.assign(requestTimeouts, { readDeadlineMs: 30_000 });
Object.assign(changeFeedLimits, { turnWaitMs: 20_000 });

async function request(url: string): Promise<IncomingMessage> {
  const [reply] = await once(get(url, { agent: false }), "response");
  return reply;
}

/** A replica queues 32 lists, so the feed's readers must take turns. */
const cases = [
  { what: "readers of the change feed", path: "/changes", kind: "changes", limit: 200, askedMax: 4 },
  { what: "sales reports", path: "/reports/sales", kind: "sales-report", limit: 16, askedMax: 16 },
  { what: "exports", path: "/orders?format=csv", kind: "orders", limit: 2, askedMax: 2 },
] as const;

for (const { what, path, kind, limit, askedMax } of cases)
  test(`${limit} ${what} wait for a slow replica and are answered, and one more gets 503`, async (t) => {
    const world = await startWorldForTest(t, { replicas: 1 });
    const replica = present(world.replicas[0], "a replica");
    await world.post("/orders", { name: "FishCo", quantity: 1 });
    Object.assign(replica, { holdsLists: true, listKind: kind });
    const statuses: (number | undefined)[] = [];
    const reads = Array.from({ length: limit + 1 }, async () => {
      const reply = await request(world.url + path);
      await text(reply);
      statuses.push(reply.statusCode);
    });
    await until("the refusal", () => statuses.length > 0 && replica.heldLists > 0);
    assert.equal((await world.post("/orders", { name: "FishCo", quantity: 1 })).status, 200);
    assert.equal(replica.heldQueries, askedMax);
    replica.releaseLists();
    await Promise.all(reads);
    assert.deepEqual(statuses, [503, ...Array(limit).fill(200)]);
  });

test("stalled downloads leave room for other exports until 8 are open, and can still be read to their end", {
  timeout: 60_000,
}, async (t) => {
  const world = await startWorldForTest(t);
  // The export must be larger than the buffers of a connection. Each control character takes six bytes in JSON.
  const metadata = Object.fromEntries(Array.from({ length: 20 }, (_, i) => [`k${i}`, "\u0001".repeat(95)]));
  const orders = Array(100).fill({ name: "FishCo", quantity: 1, metadata });
  for (let i = 0; i < 8; i++) assert.equal((await world.post("/orders/batch", { orders })).status, 200);
  const url = `${world.url}/orders?format=jsonl`;
  const stalled: IncomingMessage[] = [];
  while (stalled.length < 8 && !t.signal.aborted) {
    // The last two exports may still be filling their buffers.
    const reply = await request(url);
    if (reply.statusCode === 200) stalled.push(reply);
    else await text(reply);
  }
  assert.equal((await request(url)).resume().statusCode, 503);
  for (const reply of stalled.splice(0, 2))
    assert.equal((await text(reply)).trimEnd().split("\n").length, 800);
  assert.equal((await request(`${world.url}/stocks?format=csv`)).resume().statusCode, 200);
  for (const reply of stalled) reply.destroy();
});
