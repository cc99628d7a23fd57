import assert from "node:assert/strict";
import { afterEach, beforeEach, test } from "node:test";
import { at, goods, idempotencyKeyId, named, order, Shop } from "../../../app/fixture.test-support.ts";
import type { Command } from "../../../app/schema.ts";
import { present } from "../../../lib/assert.ts";
import { quarterHourMs } from "../../../lib/iso-time.ts";
import { integerBetween, seededRandom } from "../../../lib/random.ts";
import { logIndex, orderNumber, position, term } from "../../../lib/units.ts";
import { integritySince } from "../../../market/versions.ts";
import { findAllOrders } from "../../store/all-pages.test-support.ts";
import { copyNextRange, copyWholeSnapshot } from "../../store/copying.test-support.ts";
import { MemoryStore } from "../../store/memory-store.ts";
import type { Store } from "../../store/port.ts";
import { memoryDatabase } from "../databases.test-support.ts";
import { prepareOrderQueries } from "../order-queries.ts";
import { Scratch } from "../scratch.test-support.ts";
import { allTablesSql } from "../tables/sql-schema.ts";
import { prepare } from "../tables/statements.ts";

const scratch = new Scratch();
beforeEach(() => scratch.begin());
afterEach(() => scratch.end());

const shop = new Shop();
const random = seededRandom(1);

function randomCommand(key: number): Command {
  const id = idempotencyKeyId(key);
  const target = { id, order: orderNumber(integerBetween(random, 0, shop.market.nextOrder)) };
  const lines = [{ line: 0, quantity: 1 }];
  const commands: readonly Command[] = [
    order(id, "buy", named("Lamp", 2)),
    { ...order(id, "buy", named("Lamp", 3)), adjustments: [{ kind: "discount", amountMinor: -100 }] },
    { kind: "fulfill", ...target },
    { kind: "fulfill", ...target, lines },
    { kind: "cancel-fulfillment", ...target, fulfillment: 1 },
    { kind: "return-units", ...target, lines, restock: true },
    { kind: "refund", ...target, refundMinor: 7 },
    { kind: "cancel", ...target },
  ];
  return present(commands[integerBetween(random, 0, commands.length - 1)], "a command");
}

const items = [{ name: "Lamp", priceMinor: 500, quantity: 1_000, terms: { requiresShipping: true } }];
const entries = [
  shop.run([{ kind: "found", rules: integritySince, definition: { ...goods, maxQuantity: 1_000, items } }])
    .rows,
  ...Array.from({ length: 599 }, (_, i) => shop.run([randomCommand(i + 1)]).rows),
];

function appendEntries(store: Store, from: number, to: number): Store {
  for (const [i, rows] of entries.slice(from, to).entries())
    store.append(logIndex(from + i + 1), term(1), rows);
  return store;
}

/** Compares the store's results with those of the memory store, which examines every order. */
async function assertMatchesMemoryStore(store: Store, entryCount: number): Promise<void> {
  const model = appendEntries(new MemoryStore(), 0, entryCount);
  for (const fulfillment of [["unfulfilled"], ["fulfilled"], ["unfulfilled", "partial"]] as const) {
    for (const more of [{}, { asOf: position(200) }, { item: 1, after: orderNumber(9) }]) {
      const filter = { fulfillment, limit: 1_000, ...more };
      const expected = await findAllOrders(model, filter);
      assert.notEqual(expected.length, 0);
      assert.deepEqual(await findAllOrders(store, filter), expected);
    }
  }
  const bounds = [0, Math.ceil(at / quarterHourMs) + 1];
  assert.deepEqual(await store.revenue(bounds), await model.revenue(bounds));
}

test("order lists filtered by fulfilment state, and revenue reports, include changes that are not yet written to SQLite", async () => {
  const store = await scratch.open();
  await assertMatchesMemoryStore(appendEntries(store, 0, 300), 300);
  await assertMatchesMemoryStore(appendEntries(store, 300, 600), 600);
});

test("order lists and revenue reports are correct after a half-finished copy of a store is completed from an older snapshot", async () => {
  const store = await scratch.open();
  const snapshotAt = (count: number) => appendEntries(new MemoryStore(), 0, count).openSnapshot();
  const [newer, copy] = [await snapshotAt(600), await store.beginCopy()];
  while (await copyNextRange(newer, copy));
  await copyWholeSnapshot(await snapshotAt(300), copy);
  await assertMatchesMemoryStore(store, 300);
  await assertMatchesMemoryStore(appendEntries(store, 300, 600), 600);
});

test("listing orders by fulfilment state uses covering indexes, and does not scan the orders table", (t) => {
  const statements: string[] = [];
  const database = memoryDatabase(allTablesSql, (sql) => statements.push(String(sql)));
  t.after(() => database.close());
  const { byFilter } = prepareOrderQueries(database);
  statements.length = 0;
  byFilter({ fulfillment: ["partial"], asOf: position(5), limit: 50 });
  const plans = statements
    .filter((sql) => sql.startsWith("SELECT"))
    .map((sql) =>
      prepare<[], { detail: string }>(database, `EXPLAIN QUERY PLAN ${sql}`)
        .all()
        .map(({ detail }) => detail),
    );
  assert.deepEqual(plans, [
    [
      "SEARCH order_fulfillment USING COVERING INDEX order_fulfillment_by_state (state=? AND rowid>? AND rowid<?)",
    ],
    [
      "SEARCH order_fulfillment USING COVERING INDEX order_fulfillment_by_change (changed>?)",
      "USE TEMP B-TREE FOR ORDER BY",
    ],
  ]);
});

test("the SQLite store finds an order by the reference of its hold", async () => {
  const first = entries.findIndex(({ orders }) => orders.length > 0);
  const store = appendEntries(await scratch.open(), 0, first);
  const rows = present(entries[first], "an entry");
  const orders = rows.orders.map((row) => ({ ...row, details: { holdReference: "cart-7" } }));
  store.append(logIndex(first + 1), term(1), { ...rows, orders });
  await store.flush();
  for (const filter of [{ reference: "cart-7" }, { search: { text: "art", items: new Set<number>() } }])
    assert.deepEqual((await store.orders({ ...filter, limit: 5 })).numbers, [0]);
});
