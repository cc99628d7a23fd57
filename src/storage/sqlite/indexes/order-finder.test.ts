import assert from "node:assert/strict";
import { afterEach, beforeEach, describe, it } from "node:test";
import { longTest } from "../../../lib/depth.test-support.ts";
import type { RowChanges } from "../../../market/state/state.ts";
import type { OrderRow } from "../../../market/tables/rows.ts";
import { isSameCustomer } from "../../../market/values/customer-key.ts";
import { findAllOrders } from "../../store/all-pages.test-support.ts";
import { copyWholeSnapshot } from "../../store/copying.test-support.ts";
import { MemoryStore } from "../../store/memory-store.ts";
import type { Store } from "../../store/port.ts";
import { appendEntryRange, sampleRows } from "../../store/sample-entries.test-support.ts";
import { openForReading } from "../file/database.ts";
import { Scratch } from "../scratch.test-support.ts";
import { selectValue } from "../tables/statements.ts";
import { orderFinder } from "./order-finder.ts";

/** Yields the sample entries with rules version 1. */
function* withRulesVersion1(entries: Iterator<RowChanges, never>): Generator<RowChanges, never> {
  for (;;) {
    const { value } = entries.next();
    yield { ...value, counters: { ...value.counters, rules: 1 } };
  }
}

describe("the order finder", () => {
  const scratch = new Scratch();
  beforeEach(() => scratch.begin());
  afterEach(() => scratch.end());

  /**
   * Asserts that the SQLite indexes find the same orders as the in-memory `model`, for several ranges of order numbers.
   */
  async function assertIndexesMatchModel(model: Store): Promise<void> {
    const orders = (await findAllOrders(model, { limit: 100_000 })).map(({ order }) => order);
    const database = openForReading(scratch.file);
    try {
      const finder = orderFinder(database);
      const some = orders.findLast(({ customer, reference }) => customer && reference);
      const { customer = "", reference = "" } = some ?? {};
      const [newest = 0, middle = 0] = [orders[0]?.number, orders[Math.floor(orders.length / 2)]?.number];
      for (const [after, before] of [
        [-1, Number.MAX_SAFE_INTEGER],
        [-1, middle],
        [middle, newest],
        [newest, newest + 1],
      ] as const) {
        const expected = (has: (order: OrderRow) => boolean) =>
          orders
            .filter((order) => has(order) && order.number > after && order.number < before)
            .map(({ number }) => number);
        const isOf3 = ({ lines }: OrderRow) => lines.some(({ id }) => id === 3);
        assert.deepEqual([...finder.ofItem(3, after, before)], expected(isOf3));
        const ofCustomer = expected((order) => isSameCustomer(order.customer, customer));
        assert.deepEqual([...finder.ofCustomer(customer, after, before)], ofCustomer);
        const ofReference = expected((order) => order.reference === reference);
        assert.deepEqual([...finder.ofReference(reference, after, before)], ofReference);
      }
      assert.deepEqual([...finder.ofCustomer("nobody", -1, newest + 1)], []);
      assert.equal(selectValue(database, "PRAGMA integrity_check"), "ok");
    } finally {
      database.close();
    }
  }

  it("the order finder returns all orders of an item, customer or reference within a range of numbers, newest first", async () => {
    const [store, model] = [await scratch.open(), new MemoryStore()];
    appendEntryRange(sampleRows(), 0, 300, [store, model]);
    await store.flush();
    await assertIndexesMatchModel(model);
  });

  longTest(
    "orders are found under the first rules, and after the market has adopted newer ones",
    async () => {
      const [store, model] = [await scratch.open(), new MemoryStore()];
      const entries = sampleRows();
      appendEntryRange(withRulesVersion1(entries), 0, 100, [store, model]);
      await store.flush();
      await assertIndexesMatchModel(model);
      const ofCustomer = { customer: "customer 1", limit: 1_000 };
      assert.deepEqual(await findAllOrders(store, ofCustomer), await findAllOrders(model, ofCustomer));
      for (let from = 100; from < 300; from += 50) {
        appendEntryRange(entries, from, from + 50, [store, model]);
        await store.flush();
        await assertIndexesMatchModel(model);
        for (const filter of [{ customer: "customer 1" }, { reference: "reference 2" }, { item: 2 }]) {
          const limited = { ...filter, limit: 1_000 };
          assert.deepEqual(await findAllOrders(store, limited), await findAllOrders(model, limited));
        }
      }
    },
  );

  longTest(
    "orders copied from another replica are indexed, whether the database was empty or held orders of the first rules",
    async () => {
      for (const had of [0, 40]) {
        await scratch.end();
        scratch.begin();
        const [store, source] = [await scratch.open(), new MemoryStore()];
        const entries = sampleRows();
        if (had > 0) appendEntryRange(withRulesVersion1(entries), 0, had, [store, source]);
        await store.flush();
        appendEntryRange(entries, had, 200, [source]);
        await copyWholeSnapshot(await source.openSnapshot(), await store.beginCopy());
        await assertIndexesMatchModel(source);
        appendEntryRange(entries, 200, 300, [store, source]);
        await store.flush();
        await assertIndexesMatchModel(source);
      }
    },
  );
});
