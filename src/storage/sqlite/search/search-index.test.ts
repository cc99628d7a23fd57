import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, type TestContext, test } from "node:test";
import { goods, idempotencyKeyId, named, order, Shop } from "../../../app/fixture.test-support.ts";
import type { Command } from "../../../app/schema.ts";
import { itemId, logIndex, orderNumber, position, term } from "../../../lib/units.ts";
import type { RowChanges } from "../../../market/state/state.ts";
import { normalizeForSearch } from "../../../market/values/search-text.ts";
import { correctionsSince, integritySince } from "../../../market/versions.ts";
import { findAllChanges, findAllOrders } from "../../store/all-pages.test-support.ts";
import { copyWholeSnapshot } from "../../store/copying.test-support.ts";
import { MemoryStore } from "../../store/memory-store.ts";
import type { OrderFilter, Store } from "../../store/port.ts";
import { prepareChangeQuery } from "../change-queries.ts";
import { memoryDatabase } from "../databases.test-support.ts";
import { indexWriter } from "../indexes/index-writer.ts";
import { prepareOrderQueries } from "../order-queries.ts";
import { revenueWriter } from "../revenue/revenue-writer.ts";
import { Scratch } from "../scratch.test-support.ts";
import { EntryGroup } from "../tables/entry-group.ts";
import { allTablesSql } from "../tables/sql-schema.ts";
import { groupWriter } from "../write-group.ts";
import { searchFinder } from "./search-finder.ts";
import { searchIndexCoverageReader } from "./search-tables.ts";
import { searchWriter } from "./search-writer.ts";

const scratch = new Scratch();
beforeEach(() => scratch.begin());
afterEach(() => scratch.end());

const shop = new Shop();
const entries: RowChanges[] = [];
let keyCount = 0;
const nextRequestId = () => idempotencyKeyId(++keyCount);
/** Applies the commands as one log entry, and returns the number of entries so far. */
const applyEntry = (...commands: readonly Command[]): number => entries.push(shop.run(commands).rows);

/**
 * Places `count` orders, and returns the number of log entries so far. Every 25th order is a detailed one: it comes
 * from a hold, is changed afterwards, and has the customer's name in every text field.
 */
function placeOrders(count: number): number {
  for (let i = 0; i < count / 25; i++) {
    const customer = i % 3 === 0 ? "Annika" : "Bob";
    const hold = [keyCount, 0, 0, 1] as const;
    const address = (street: string) => [{ key: "address", value: `${customer}\n${street} ${i}` }];
    const texts = { customer, reference: `cart ${customer}`, metadata: address("İlk Sokak") };
    const limits = { ticks: 9, ticksMax: 9, unitsMax: 9 };
    applyEntry(
      ...Array.from({ length: 24 }, () => order(nextRequestId(), "buy", named("Ticket", 1))),
      {
        kind: "hold",
        id: nextRequestId(),
        shape: "single",
        lines: [named("Set", 1)],
        hold,
        ...limits,
        ...texts,
      },
      { kind: "confirm-hold", id: nextRequestId(), hold, reference: `[paid*] ${customer}` },
    );
    const target = { order: orderNumber(shop.market.nextOrder - 1), by: { note: `ask ${customer}` } };
    applyEntry(
      {
        kind: "refund",
        id: nextRequestId(),
        ...target,
        refundMinor: 1,
        paidElsewhere: true,
        reference: `back to ${customer}`,
      },
      i % 2 === 0
        ? { kind: "annotate-order", id: nextRequestId(), ...target, metadata: address("ΟΔΟΣ") }
        : { kind: "fulfill", id: nextRequestId(), ...target, tracking: `DHL_${i} ${customer}` },
    );
  }
  return entries.length;
}

const items = [
  { name: "Lamp", priceMinor: 5, quantity: 9_000, terms: { requiresShipping: true } },
  { name: "Ticket", priceMinor: 5, quantity: 9_000 },
  { name: "Set", priceMinor: 5, quantity: 9_000 },
];
applyEntry({ kind: "found", rules: integritySince, definition: { ...goods, maxQuantity: 1_000_000, items } });
applyEntry({
  kind: "edit-item",
  id: nextRequestId(),
  item: { kind: "id", id: itemId(3) },
  uses: [{ item: { kind: "id", id: itemId(1) }, units: 1 }],
});
placeOrders(2_100);
const entriesThroughAdoption = applyEntry({ kind: "adopt-rules", version: correctionsSince });
applyEntry({ kind: "skip-orders", next: orderNumber(3_000) });
const entriesThroughSales = placeOrders(400);
const mentionsAnnika = (row: object): boolean => JSON.stringify(row).includes("Annika");
const entriesThroughErasure = applyEntry({
  kind: "forget-customer",
  customer: "Annika",
  orders: entries.flatMap(({ orders }) => orders.filter(mentionsAnnika).map(({ number }) => number)),
  changes: shop.journal.filter(mentionsAnnika).map((row) => row.position),
});
const totalEntries = applyEntry(
  ...Array.from({ length: 300 }, () => order(nextRequestId(), "buy", named("Ticket", 1))),
);

function appendEntries<S extends Pick<Store, "append">>(store: S, from: number, to: number): S {
  for (const [i, rows] of entries.slice(from, to).entries())
    store.append(logIndex(from + i + 1), term(1), rows);
  return store;
}

const searchFilter = (text: string, ...ids: number[]) => ({
  search: { text: normalizeForSearch(text), items: new Set(ids) },
});
const filters: readonly Omit<OrderFilter, "limit">[] = [
  ...["annika", "bob\nİlk", "ΟΔΟΣ 1", "l_1", "[paid*] b", "set", "300", "2500"].map((text) =>
    searchFilter(text),
  ),
  searchFilter("a sku", 3),
  { ...searchFilter("sokak"), asOf: position(700), after: orderNumber(24), before: orderNumber(599) },
  { ...searchFilter("bob"), fulfillment: ["fulfilled"] },
  { uses: 1 },
];

/** Compares the store's results with those of the memory store, which examines every row. */
async function assertMatchesMemoryStore(
  store: Pick<Store, "orders" | "changes">,
  count: number,
  chosen = filters,
): Promise<void> {
  const model = appendEntries(new MemoryStore(), 0, count);
  for (const conditions of chosen) {
    const filter = { ...conditions, limit: 1_000 };
    assert.deepEqual(
      await findAllOrders(store, filter),
      await findAllOrders(model, filter),
      JSON.stringify(filter),
    );
  }
  const filter = {
    customer: "Bob ",
    through: entries[count - 1]?.counters.position ?? assert.fail(),
    limit: 99,
  };
  assert.deepEqual(await findAllChanges(store, filter), await findAllChanges(model, filter));
}

/** Opens an in-memory database without worker threads. Its search index catches up only when the test calls `step`. */
function openDatabase(t: TestContext) {
  const database = memoryDatabase(allTablesSql);
  database.exec("INSERT INTO market VALUES (1, '', 1, NULL)");
  t.after(() => database.close());
  const { byFilter, byNumber } = prepareOrderQueries(database);
  const changes = prepareChangeQuery(database, byNumber);
  const store: Pick<Store, "orders" | "changes"> = {
    orders: async (filter) => byFilter(filter),
    changes: async (filter) => changes(filter),
  };
  /** Writes these log entries to the database. Each call creates new writers, as a restart would. */
  const write = (from: number, to: number) => {
    const [group, index] = [new EntryGroup(), searchWriter(database)];
    appendEntries({ append: (...entry: Parameters<Store["append"]>) => group.add(...entry) }, from, to);
    groupWriter(database, indexWriter(database), revenueWriter(database), index)(group.seal());
    return index;
  };
  return { database, store, write };
}

test("order searches return the same results before, during and after the search index catches up with earlier orders", async (t) => {
  const { database, store, write } = openDatabase(t);
  // The first transaction finds no state, and so leaves its rows to later steps.
  const index = write(0, entriesThroughAdoption);
  assert.deepEqual(searchIndexCoverageReader(database)(), { nextOrder: 0, position: 0 });
  await assertMatchesMemoryStore(store, entriesThroughAdoption, [searchFilter("l_1")]);
  index.step();
  assert.ok(index.isBehind);
  await assertMatchesMemoryStore(store, entriesThroughAdoption, [searchFilter("l_1"), { uses: 1 }]);
  write(entriesThroughAdoption, entriesThroughSales);
  await assertMatchesMemoryStore(store, entriesThroughSales);
  write(entriesThroughSales, totalEntries);
  await assertMatchesMemoryStore(store, totalEntries);
  const { ofSearch, ofUsedItem } = searchFinder(database);
  assert.ok(
    [...ofSearch(searchFilter("annika").search, -1, 3_400)].length <= 2,
    "the index proposes one order for each read",
  );
  assert.equal((await findAllOrders(store, { uses: 1, limit: 1_000 })).length, 100);
  assert.ok([...ofUsedItem(1, -1, 3_400)].length <= 102);
});

for (const source of ["the log", "a copy"]) {
  test(`when a store learns through ${source} that a customer was erased, it removes their data from all files, including the search index`, async (t) => {
    const store = await scratch.open();
    const bytes = () =>
      readdirSync(scratch.dir)
        .map((name) => readFileSync(join(scratch.dir, name), "latin1"))
        .join();
    await appendEntries(store, 0, entriesThroughAdoption).flush();
    await appendEntries(store, entriesThroughAdoption, entriesThroughAdoption + 1).flush();
    await appendEntries(store, entriesThroughAdoption + 1, entriesThroughSales - 1).flush();
    // Append the last entry without a flush, so that the search must find its tracking text in the write buffer.
    await assertMatchesMemoryStore(
      appendEntries(store, entriesThroughSales - 1, entriesThroughSales),
      entriesThroughSales,
      [searchFilter("dhl_15")],
    );
    assert.ok(bytes().includes("cart annika"));
    if (source === "the log") appendEntries(store, entriesThroughSales, entriesThroughErasure);
    else
      await copyWholeSnapshot(
        await appendEntries(new MemoryStore(), 0, entriesThroughErasure).openSnapshot(),
        await store.beginCopy(),
      );
    await assertMatchesMemoryStore(appendEntries(store, entriesThroughErasure, totalEntries), totalEntries);
    // The searches above can delay the truncation of the write-ahead log until its next try.
    await t.waitFor(() => assert.deepEqual(bytes().match(/.{0,30}annika/gi), null), { timeout: 15_000 });
  });
}

test("a search for a customer's changes skips over the unused log positions that a restore left, instead of paging through them", async () => {
  const restored = new Shop();
  const lines = [named("Ticket", 1)];
  const hold = { kind: "hold", shape: "single", lines, ticks: 9, ticksMax: 9, unitsMax: 9 } as const;
  const commands: Command[] = [
    { kind: "found", rules: correctionsSince, definition: { ...goods, maxQuantity: 1_000_000, items } },
    { ...order(nextRequestId(), "buy", ...lines), customer: "Bob" } as Command,
    { ...hold, id: nextRequestId(), hold: [1, 0, 0, 1], customer: "Bob" },
    { kind: "open-session" },
  ];
  const store = await scratch.open();
  for (const [i, command] of commands.entries()) {
    restored.market.position = position(i * 1e12);
    store.append(logIndex(i + 1), term(1), restored.run([command]).rows);
  }
  await store.flush();
  let pages = 0;
  const changes: Store["changes"] = (filter) => {
    assert.ok(++pages <= commands.length, "too many pages");
    return store.changes(filter);
  };
  const found = await findAllChanges(
    { changes },
    { customer: "Bob", through: restored.market.position, limit: 99 },
  );
  assert.deepEqual(
    found.map((row) => row.position),
    [1e12 + 1, 2e12 + 1],
  );
});
