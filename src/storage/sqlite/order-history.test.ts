import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, test } from "node:test";
import type { OrderState } from "../../market/tables/rows.ts";
import { findAllOrders } from "../store/all-pages.test-support.ts";
import { appendEntryRange, sampleRows } from "../store/sample-entries.test-support.ts";
import { openSqliteStore } from "./open-sqlite-store.ts";
import { countOrders } from "./order-history.ts";
import { Scratch } from "./scratch.test-support.ts";

const scratch = new Scratch();
beforeEach(() => scratch.begin());
afterEach(() => scratch.end());

test("`countOrders` counts the orders placed before each given time, in the database of the most advanced replica", async () => {
  const orders: OrderState[] = [];
  for (const [replica, entries] of [1, 90, 20].entries()) {
    const dir = join(scratch.dir, `order-${replica + 1}`);
    mkdirSync(dir);
    const identity = { cluster: "sample", replica: replica + 1 };
    const store = await openSqliteStore({ dir, identity, create: true, onFatal: assert.fail });
    appendEntryRange(sampleRows(), 0, entries, [store.store]);
    if (entries === 90) orders.push(...(await findAllOrders(store.store, { limit: 100_000 })));
    await store.store.close();
  }
  mkdirSync(join(scratch.dir, "order-4"));
  writeFileSync(join(scratch.dir, "order-4", "orders.sqlite"), "damaged");
  const times = orders.map(({ order }) => order.at).sort((a, b) => a - b);
  const [from, to] = [times[0] as number, times.at(-1) as number];
  assert.ok(orders.length > 100 && to > from);
  const asked = [from - 5_000, from, ...times.filter((_, i) => i % 7 === 0), to + 1, to + 9_999];
  const counted = countOrders(scratch.dir, [[], asked.toSorted((a, b) => a - b)]);
  assert.deepEqual(counted?.[0], []);
  const history = counted?.[1] ?? [];
  assert.equal(history.length, asked.length);
  for (const { at, orders: count, position } of history) {
    const placed = orders.filter(({ order }) => order.at < at).map(({ order }) => order.position as number);
    assert.deepEqual([count, position], [placed.length, Math.max(0, ...placed)]);
  }
  assert.equal(history.at(-1)?.orders, orders.length);
});

test("`countOrders` returns undefined if the data directory has no replica database", () => {
  assert.equal(countOrders(scratch.dir, [[0, 9_999]]), undefined);
});
