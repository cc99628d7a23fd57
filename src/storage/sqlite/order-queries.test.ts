import assert from "node:assert/strict";
import { afterEach, beforeEach, describe, it } from "node:test";
import { findAllOrders } from "../store/all-pages.test-support.ts";
import { MemoryStore } from "../store/memory-store.ts";
import { appendEntryRange, sampleRows } from "../store/sample-entries.test-support.ts";
import { openForReading } from "./file/database.ts";
import { prepareOrderQueries } from "./order-queries.ts";
import { Scratch } from "./scratch.test-support.ts";

describe("reading a page of orders that exceeds its time limit", () => {
  const scratch = new Scratch();
  beforeEach(() => scratch.begin());
  afterEach(() => scratch.end());

  it("a page of orders ends early at its time limit, and following the pages still finds each order exactly once", async () => {
    const [store, model] = [await scratch.open(), new MemoryStore()];
    appendEntryRange(sampleRows(), 0, 300, [store, model]);
    await store.flush();
    const database = openForReading(scratch.file);
    let nowMs = 0;
    let pages = 0;
    // A fake clock that advances by a second whenever it is read, so that every page runs out of time.
    const { byFilter } = prepareOrderQueries(database, () => {
      nowMs += 1_000;
      return nowMs;
    });
    const slow = {
      orders: async (filter: Parameters<typeof byFilter>[0]) => {
        pages++;
        return byFilter(filter);
      },
    };
    try {
      for (const conditions of [
        {},
        { item: 3 },
        { customer: "customer 1" },
        { item: 3, customer: "customer 2" },
        { item: 2, customer: "customer 1", reference: "reference 1" },
      ]) {
        const filter = { ...conditions, limit: 100_000 };
        const expected = await findAllOrders(model, filter);
        assert.deepEqual(await findAllOrders(slow, filter), expected, JSON.stringify(conditions));
      }
      assert.ok(pages > 20, `${pages} pages`);
    } finally {
      database.close();
    }
  });
});
