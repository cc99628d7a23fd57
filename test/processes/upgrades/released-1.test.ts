/**
 * Tests that a data directory written by the first release (format 1) still gives the replies that were recorded then.
 * It is tested after its upgrade, and on replicas that have lost their database or all their data.
 */
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { call } from "../../../lab/harness/http.ts";
import type { Market } from "../../../lab/harness/market.ts";
import { startMarket } from "../market.test-support.ts";
import { emptyDirectory, shortLogOptions } from "../recovery.test-support.ts";
import {
  assertExportMatchesRelease,
  assertRecordedReplies,
  assertReplicasAgree,
  deleteDatabase,
  unpackReleasedData,
  waitForNewestRules,
} from "../released.test-support.ts";

/** Forces log compaction by sending large orders. They are refused, so the stock and the orders do not change. */
async function forceLogCompaction(market: Market): Promise<void> {
  const lines = Array.from({ length: 100 }, (_, i) => ({ name: `${i}`.padEnd(128, "鰯"), quantity: 1 }));
  const others = ["order-1", "order-3"].map((name) => join(market.replicaDirectory(name), "log"));
  while (others.some((log) => readdirSync(log).includes("segment-00000001.wal"))) {
    const { status, body } = await call(`${market.url}/orders/batch`, {
      body: { orders: [{ lines }, { lines }] },
    });
    assert.equal(status, 200, body);
  }
}

/**
 * Uses features of later releases, such as holds and returns, on the orders and items that the first release stored.
 */
async function useLaterFeatures(market: Market): Promise<void> {
  const ask = async (method: string, path: string, body?: object): Promise<unknown> => {
    const answer = await call(`${market.url}${path}`, { method, ...(body && { body }) });
    assert.equal(answer.status, 200, `${method} ${path}: ${answer.body}`);
    return (JSON.parse(answer.body) as { readonly data: unknown }).data;
  };
  const held = (await ask("POST", "/holds", { name: "BoarCo", quantity: 1 })) as { readonly id: string };
  await ask("POST", `/holds/${held.id}/confirm`);
  await ask("PATCH", "/stocks/FishCo", { name: "Fish & Co", maxPerCustomer: 2, unit: "crate" });
  await ask("POST", "/orders/1/return", { lines: [{ line: 0, quantity: 1 }] });
  // The return's refund is unpaid, which would otherwise stop the erasure.
  assert.equal(
    (await market.run("forget-customer", "c-7", "--force")).stdout,
    "c-7 is erased from 1 order, and from their holds\n",
  );
  const first = await ask("GET", "/changes?limit=1");
  assert.partialDeepStrictEqual(first, [{ kind: "order-placed", order: { number: 0 } }]);
  const newest = await ask("GET", "/orders?limit=1&status=filled");
  assert.partialDeepStrictEqual(newest, [{ name: "BoarCo", quantity: 1 }]);
}

test("a data directory written by the first release can still be opened, and gives the replies recorded then", async (t) => {
  const market = await startMarket(t, {
    ...shortLogOptions,
    catalogs: 1,
    prepare: (data) => unpackReleasedData(1, data),
  });
  const timeline = await market.watch();

  await t.test(
    "after an upgrade to the newest rules version, a market with release 1's data still gives the replies recorded from that release",
    async () => {
      await waitForNewestRules(market);
      await assertRecordedReplies(market, 1);
      await assertExportMatchesRelease(market, 1, "order-1");
      await assertReplicasAgree(market);
    },
  );

  await t.test(
    "a replica that rebuilds its database from the first release's log exports the same orders as that release",
    async () => {
      await market.killAndKeepDown("order-2");
      deleteDatabase(market.data, "order-2");
      await market.start("order-2");
      await assertReplicasAgree(market);
      assert.deepEqual(timeline.eventsOfKind("order-2", "snapshot-installed"), []);
      await assertExportMatchesRelease(market, 1, "order-2");
    },
  );

  await t.test(
    "a replica rebuilt from a peer's snapshot exports the same orders as the first release did",
    async () => {
      await market.killAndKeepDown("order-2");
      await forceLogCompaction(market);
      emptyDirectory(market.replicaDirectory("order-2"));
      await market.start("order-2");
      await assertReplicasAgree(market);
      assert.notDeepEqual(timeline.eventsOfKind("order-2", "snapshot-installed"), []);
      await assertExportMatchesRelease(market, 1, "order-2");
    },
  );

  await t.test(
    "after an upgrade and a restart, a market with release 1's data still gives the replies recorded from that release",
    async () => {
      await market.stop();
      await market.up();
      await assertRecordedReplies(market, 1);
      await assertReplicasAgree(market);
    },
  );

  await t.test(
    "features of later releases, such as holds and returns, work on data upgraded from the first release",
    async () => {
      await useLaterFeatures(market);
      await assertReplicasAgree(market);
      const { stdout } = await market.run("export", "order-1");
      assert.doesNotMatch(stdout, /c-7|basket-17/);
    },
  );
});
