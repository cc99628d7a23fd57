import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { goods, idempotencyKeyId, named, order, Shop } from "../../app/fixture.test-support.ts";
import { type Command, latestRules } from "../../app/schema.ts";
import { itemId, logIndex, orderNumber, position, term } from "../../lib/units.ts";
import { findAllChanges, findAllOrders } from "../store/all-pages.test-support.ts";
import { MemoryStore } from "../store/memory-store.ts";
import type { Store } from "../store/port.ts";
import { snapshotState } from "../store/snapshot-state.ts";
import { openSqliteStore } from "./open-sqlite-store.ts";

test("a gap in the order numbers does not disturb look-ups, lists, reports or copying the store", async (t) => {
  const root = mkdtempSync(join(tmpdir(), "bazaar-skipped-"));
  const stores: Store[] = [];
  t.after(async () => {
    for (const store of stores) await store.close();
    rmSync(root, { recursive: true });
  });
  const open = async (name: string): Promise<Store> => {
    const identity = { cluster: "0".repeat(32), replica: 1 };
    const { store } = await openSqliteStore({
      dir: join(root, name),
      identity,
      create: true,
      onFatal: assert.fail,
      onFull() {},
    });
    stores.push(store);
    return store;
  };
  const skip = (next: number): Command => ({ kind: "skip-orders", next: orderNumber(next) });
  const buy = (key: number): Command => order(idempotencyKeyId(key), "buy", named("Rope", 1));
  const found: Command = { kind: "found", rules: latestRules, definition: goods };
  const { rows } = new Shop().run([found, skip(5), buy(1), buy(2), skip(9), skip(1e8), buy(3), skip(2e8)]);
  const at = rows.orders[0]?.at ?? assert.fail();
  const [source, model] = [await open("source"), new MemoryStore()];
  for (const store of [source, model]) store.append(logIndex(1), term(1), rows);

  const check = async (store: Store): Promise<void> => {
    const numbered = await store.ordersNumbered([0, 6, 7, 1e8, 1e8 + 1].map(orderNumber));
    assert.deepEqual(
      numbered.map((state) => state?.order.number),
      [undefined, 6, undefined, 1e8, undefined],
    );
    for (const [filter, expected] of [
      [{}, [1e8, 6, 5]],
      [{ item: itemId(2) }, [1e8, 6, 5]],
      [{ since: at, until: at + 1 }, [1e8, 6, 5]],
      [{ after: orderNumber(8) }, [1e8]],
      [{ before: orderNumber(8) }, [6, 5]],
    ] as const) {
      const listed = await findAllOrders(store, { ...filter, limit: 9 });
      assert.deepEqual(
        listed.map((state) => state.order.number),
        expected,
      );
    }
    const feed = await findAllChanges(store, { through: position(8), limit: 1 });
    assert.deepEqual(
      feed.map((row) => row.position),
      [3, 4, 7],
    );
    const bounds = [0, 86_400_000 * 30_000];
    assert.deepEqual(await store.revenue(bounds), await model.revenue(bounds));
    const { orders, problems } = await store.digest();
    assert.deepEqual([orders, problems], [3, []]);
  };
  await check(source);
  await check(model);

  const copied = await open("copy");
  const [snapshot, copy] = [await source.openSnapshot(), await copied.beginCopy()];
  for (const _ of rows.orders)
    await copy.add("orders", await snapshot.rows("orders", copy.progress.orders, 1));
  await copy.add("answers", await snapshot.rows("answers", 0, 1e6));
  await copy.install(snapshot.index, snapshot.term, snapshotState(snapshot));
  await snapshot.close();
  await check(copied);
});
