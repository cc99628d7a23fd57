import assert from "node:assert/strict";
import { test } from "node:test";
import { OperatingFailure } from "../../lib/failure.ts";
import type { OrderRow } from "../../market/tables/rows.ts";
import { orderRow } from "../../market/tables/rows.ts";
import { MemoryStore } from "../store/memory-store.ts";
import type { Snapshot } from "../store/port.ts";
import { encodeRange } from "../store/row-ranges.ts";
import {
  assertSameStore,
  copyOptions,
  decodeOrders,
  openSource,
  sampleStoreWith,
  withAlteredSnapshots,
} from "./copy.test-support.ts";
import { copyState } from "./copy-state.ts";

/** Wraps a snapshot so that the orders read from it are altered by `change`. */
function withAlteredOrders(frozen: Snapshot, change: (orders: OrderRow[]) => OrderRow[]): Snapshot {
  return {
    ...frozen,
    rows: async (table, cursor, maxBytes) => {
      const range = await frozen.rows(table, cursor, maxBytes);
      if (table !== "orders") return range;
      return encodeRange(change(decodeOrders(range)), orderRow.write, Number.POSITIVE_INFINITY);
    },
  };
}

const orderDamages: Readonly<Record<string, (orders: OrderRow[]) => OrderRow[]>> = {
  "an order is missing": (orders) => orders.toSpliced(1, 1),
  "an order comes twice": (orders) => orders.toSpliced(1, 0, ...orders.slice(0, 1)),
  "a total is wrong": (orders) => orders.map((order) => ({ ...order, totalMinor: order.totalMinor + 1 })),
  "the orders end early": () => [],
};
for (const [what, change] of Object.entries(orderDamages)) {
  test(`a state copy warns and switches to another source replica if, in the first one, ${what}`, async (t) => {
    const model = sampleStoreWith(50);
    const damaged = await openSource(
      t,
      2,
      withAlteredSnapshots(model, (frozen) => withAlteredOrders(frozen, change)),
    );
    const good = await openSource(t, 3, model);
    const store = new MemoryStore();
    const options = copyOptions(store, [damaged, good]);
    await copyState(options);
    await assertSameStore(store, model);
    const warnings = options.events.filter((event) => event.kind === "warning");
    assert.equal(warnings.length, 1);
    assert.match(warnings[0]?.message ?? "", /^the state of order-2 cannot be copied: .*order/);
  });
}

const withShiftedTimes = (orders: OrderRow[]): OrderRow[] =>
  orders.map((order) => ({ ...order, at: order.at + 1 }));

test("copied rows that do not match the state's hash are not installed, and are copied again from another replica", async (t) => {
  const model = sampleStoreWith(50);
  const damaged = await openSource(
    t,
    2,
    withAlteredSnapshots(model, (frozen) => withAlteredOrders(frozen, withShiftedTimes)),
  );
  const good = await openSource(t, 3, model);
  const store = new MemoryStore();
  const options = copyOptions(store, [damaged, good]);
  await copyState(options);
  await assertSameStore(store, model);
  const [warning] = options.events.filter((event) => event.kind === "warning");
  assert.match(warning?.message ?? "", /order-2 cannot be copied: the copied market state was rejected/);
});

test("a state copy fails with a wrong-data error if every source replica sends rows that do not match its state hash", async (t) => {
  const model = sampleStoreWith(50);
  const damaged = withAlteredSnapshots(model, (frozen) => withAlteredOrders(frozen, withShiftedTimes));
  const sources = [await openSource(t, 2, damaged), await openSource(t, 3, damaged)];
  const store = new MemoryStore();
  await assert.rejects(
    copyState(copyOptions(store, sources)),
    (error) => error instanceof OperatingFailure && error.code === "wrong-data",
  );
  assert.equal((await store.load()).copying, true);
});
