/** Takes a front-end to its limits on readers. The figures are those of docs/reference/limits.md. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { connect } from "node:net";
import { json, text } from "node:stream/consumers";
import { before, describe, type TestContext, test } from "node:test";
import { changeFeedLimits, exportLimits } from "../../api/http/request/limits.ts";
import { ChangeReads } from "../../api/routes/changes/change-reads.ts";
import { present } from "../../lib/assert.ts";
import { overrideLimits } from "../../lib/override-limits.test-support.ts";
import { requestTimeouts } from "../../protocol/request-deadlines.ts";
import {
  sendRaw,
  setUpSharedWorld,
  startWorldForTest,
  until,
} from "./test-support/fake-world.test-support.ts";
import { shopFor } from "./test-support/shop.test-support.ts";

// A busy machine must not make the waiting readers time out.
overrideLimits(requestTimeouts, { readDeadlineMs: 30_000 });
overrideLimits(changeFeedLimits, { turnWaitMs: 15_000 });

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

test("long polls that miss their turn queue again, or get 503 once their time is over, because an empty page would hide changes", async (t) => {
  const { world, add, ok } = await shopFor(t);
  const replica = present(world.replicas[0], "a replica");
  await add("Set", { uses: [{ name: "FishCo", units: 1 }] });
  const data = await ok("GET /changes");
  Object.assign(replica, { holdsLists: true, listKind: "changes" });
  const arrivals = t.mock.method(ChangeReads.prototype, "list").mock;
  const read = async (query: string) => {
    const reply = await request(`${world.url}/changes?${query}`);
    return reply.statusCode === 200 ? await json(reply) : reply.resume().statusCode;
  };
  const patient = Array.from({ length: 196 }, () => read("wait=30"));
  await until("the first turns", () => replica.heldQueries === 4);
  const hurried = ["", "after=1&wait=1", "after=1&wait=1&name=Set", "wait=1&name=Nothing"].map(read);
  await until("all readers", () => arrivals.callCount() === 200);
  // This read learns the leader's position after the readers, so they are queued once it is answered.
  await world.get("/orders");
  const now = performance.now.bind(performance);
  t.mock.method(performance, "now", () => now() + changeFeedLimits.turnWaitMs + 1);
  replica.releaseLists();
  assert.equal(data.length, 1);
  for (const page of await Promise.all(patient)) assert.partialDeepStrictEqual(page, { data });
  assert.deepEqual(await Promise.all(hurried), [503, 503, 503, 503]);
});

describe("stalled downloads", { timeout: 60_000 }, () => {
  const world = setUpSharedWorld();
  const [largeExport, smallExport] = ["/orders?format=jsonl", "/stocks?format=csv"];
  const countOrders = (body: string): number | undefined => body.match(/^\{.*\}$/gm)?.length;

  before(async () => {
    // The export must be larger than the buffers of a connection. Each control character takes six bytes in JSON.
    const metadata = Object.fromEntries(Array.from({ length: 20 }, (_, i) => [`k${i}`, "\u0001".repeat(95)]));
    const orders = Array(100).fill({ name: "FishCo", quantity: 1, metadata });
    for (let i = 0; i < 8; i++) assert.equal((await world.post("/orders/batch", { orders })).status, 200);
  });

  /** Asks again after 503, because the last two exports may still be filling their buffers. */
  async function startDownload({ signal }: TestContext, path: string): Promise<IncomingMessage> {
    for (;;) {
      signal.throwIfAborted();
      const reply = await request(world.url + path);
      if (reply.statusCode === 200) return reply;
      assert.equal(reply.statusCode, 503, await text(reply));
    }
  }

  /** From now on, a refusal cannot come from the limit on exports that are being produced. */
  function liftProducingLimit(t: TestContext): void {
    const { producing } = exportLimits;
    Object.assign(exportLimits, { producing: Number.POSITIVE_INFINITY });
    t.after(() => Object.assign(exportLimits, { producing }));
  }

  test("leave room for other exports until 8 are open, and can all be read to their end", async (t) => {
    const stalled: IncomingMessage[] = [];
    t.after(() => stalled.map((reply) => reply.destroy()));
    while (stalled.length < 8) stalled.push(await startDownload(t, largeExport));
    liftProducingLimit(t);
    const status = async () => (await request(world.url + smallExport)).resume().statusCode;
    assert.equal(await status(), 503);
    for (const reply of stalled) {
      assert.equal(countOrders(await text(reply)), 800);
      assert.equal(await status(), 200);
    }
  });

  test("hold at most 2 temporary files, and then refuse only exports over HTTP/1.0", async (t) => {
    const overHttp10 = (path: string): string => `GET ${path} HTTP/1.0\r\n\r\n`;
    const stalled = [0, 1].map(() => connect(world.port, "127.0.0.1"));
    t.after(() => stalled.map((socket) => socket.destroy()));
    for (const socket of stalled) socket.write(overHttp10(largeExport));
    await until("both files", () => stalled.every((socket) => socket.bytesRead > 0));
    assert.match(await text(await startDownload(t, smallExport)), /FishCo/);
    liftProducingLimit(t);
    assert.match(await sendRaw(world.port, overHttp10(smallExport)), /^HTTP\/1\.1 503 /);
    for (const socket of stalled) {
      assert.equal(countOrders(await text(socket)), 800);
      assert.match(await sendRaw(world.port, overHttp10(smallExport)), /^HTTP\/1\.1 200 /);
    }
  });
});
