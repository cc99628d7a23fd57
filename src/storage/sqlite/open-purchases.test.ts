import assert from "node:assert/strict";
import type { DatabaseSync } from "node:sqlite";
import { test } from "node:test";
import { testSeed } from "../../../scripts/test-seed.ts";
import { goods, idempotencyKeyId, named, order, Shop } from "../../app/fixture.test-support.ts";
import { type Command, decodeCommand, encodeCommand, latestRules } from "../../app/schema.ts";
import { byDepth } from "../../lib/depth.test-support.ts";
import { logIndex, type OrderNumber, orderNumber, term } from "../../lib/units.ts";
import { balanceOf, needOf } from "../../market/money/book/balance.ts";
import { bookOf, paymentDigestsOf } from "../../market/money/book/book.ts";
import { namedDigestsOf } from "../../market/money/book/movements.ts";
import { currentReference } from "../../market/money/order-payment.ts";
import { hasMoneyChanges } from "../../market/money/purchase.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { findAllOrders } from "../store/all-pages.test-support.ts";
import { MemoryStore } from "../store/memory-store.ts";
import { memoryDatabase } from "./databases.test-support.ts";
import { drawnShop } from "./drawn-shop.test-support.ts";
import { reviewPurchasesAhead } from "./list-reader.ts";
import { prepareOrderQueries } from "./order-queries.ts";
import { prepareQueries, type ReaderQueries } from "./queries.ts";
import type { ReadThread } from "./store-thread.ts";
import { allTablesSql } from "./tables/sql-schema.ts";
import { createMemoryDatabase, entriesWriter } from "./write-entries.test-support.ts";

function openOrdersReader(database: DatabaseSync): () => Promise<readonly number[]> {
  const { byFilter } = prepareOrderQueries(database, () => 0);
  const filter = { unsettled: true, mayNeedStaff: true, limit: 100_000 } as const;
  return async () =>
    (await findAllOrders({ orders: async (page) => byFilter(page) }, filter)).map(
      ({ order }) => order.number,
    );
}

/**
 * Judges every purchase. `must` has the unsettled orders of those that need staff, or the first order of one that merely
 * shares a payment with an order that is not erased. `may` has all that may be found.
 */
function scan(orders: readonly OrderState[]) {
  const firstOf = new Map<number, number>();
  for (const { order } of orders)
    firstOf.set(order.number, firstOf.get(order.details?.exchange?.of ?? -1) ?? order.number);
  const [must, may] = [[] as number[], [] as number[]];
  const digests = orders.map(namedDigestsOf);
  for (const states of Map.groupBy(orders, ({ order }) => firstOf.get(order.number)).values()) {
    const named = paymentDigestsOf(bookOf({ states, missingOrders: [] }));
    const sharers = orders.filter(
      (other, i) => digests[i]?.some((digest) => named.includes(digest)) && !states.includes(other),
    );
    const needs = (isShared: boolean) => needOf(balanceOf(bookOf({ states, missingOrders: [], isShared })));
    // From an erased payment, only the background's scan leads to an order that still has the id.
    const isNeeded = needs(sharers.length > 0 && states.some((state) => currentReference(state)));
    const unsettled = states.filter(hasMoneyChanges);
    const isShared = sharers.some((other) => currentReference(other));
    const required = unsettled.length === 0 && isShared ? states.slice(0, 1) : unsettled;
    if (isNeeded) must.push(...required.map(({ order }) => order.number));
    if (needs(sharers.length > 0)) may.push(...states.map(({ order }) => order.number));
  }
  return { must, may };
}

test("after each few changes, the store finds the purchases that a scan finds to need staff, and no others", async (t) => {
  let [droppedCount, wokenCount, sharingCount] = [0, 0, 0];
  for (let seed = testSeed; seed < testSeed + byDepth(2, 10, 60); seed++) {
    const [shop, model, database] = [drawnShop(seed), new MemoryStore(), createMemoryDatabase()];
    t.after(() => database.close());
    const write = entriesWriter(database);
    let [read, dropped] = [openOrdersReader(database), [] as readonly number[]];
    for (let round = 0; round < 40; round++) {
      const entries = shop.draw(1 + shop.below(16));
      if (entries.length > 0) write(entries);
      for (const rows of entries) model.append(logIndex(rows.counters.position), term(1), rows);
      if (shop.below(20) === 0) read = openOrdersReader(database);
      const orders = (await findAllOrders(model, { limit: 100_000 })).reverse();
      const [found, { must, may }] = [await read(), scan(orders)];
      assert.deepEqual(
        {
          missed: must.filter((number) => !found.includes(number)),
          needless: found.filter((number) => !may.includes(number)),
        },
        { missed: [], needless: [] },
        `BAZAAR_TEST_SEED=${seed}, round ${round}`,
      );
      sharingCount += orders.filter(
        (each) => !hasMoneyChanges(each) && must.includes(each.order.number),
      ).length;
      wokenCount += dropped.filter((number) => found.includes(number)).length;
      dropped = orders
        .filter(hasMoneyChanges)
        .map(({ order }) => order.number)
        .filter((number) => !found.includes(number));
      droppedCount += dropped.length;
    }
  }
  assert.ok(droppedCount > 0 && wokenCount > 0 && sharingCount > 0);
});

test("the cancelled orders and those with a debt equal a scan", async (t) => {
  const [shop, model, database] = [drawnShop(testSeed), new MemoryStore(), createMemoryDatabase()];
  // Chance rarely reverses a return's refund, which leaves a debt.
  const entries = Array.from({ length: 4 }, () => {
    const { orders } = shop.send({ kind: "place", side: "buy", shape: "single", lines: [named("Cup", 2)] });
    const order = orders[0]?.number;
    shop.send({ kind: "return-units", order, lines: [{ line: 0, quantity: 1 }], restock: true });
    shop.send({ kind: "reverse-refund", order, refundId: 1 });
    return shop.draw(100);
  }).flat();
  t.after(() => database.close());
  entriesWriter(database)(entries);
  for (const rows of entries) model.append(logIndex(rows.counters.position), term(1), rows);
  const { byFilter } = prepareOrderQueries(database);
  const alsoCancelled = new Set(
    entries.flatMap(({ orders }) => orders.map(({ number }) => number)).filter((number) => number % 5 === 0),
  );
  for (const condition of [
    { status: "cancelled" },
    { status: "cancelled", alsoCancelled },
    { owed: true },
  ] as const) {
    assert.notDeepEqual(await findAllOrders(model, { limit: 1_000, ...condition }), []);
    for (const more of [{}, { item: 1 }, { after: orderNumber(20), limit: 3 }]) {
      const filter = { limit: 1_000, ...condition, ...more };
      assert.deepEqual(
        await findAllOrders({ orders: async (page) => byFilter(page) }, filter),
        await findAllOrders(model, filter),
      );
    }
  }
});

test("a dropped purchase is read again only when another order names its payment, even one that was erased meanwhile", async (t) => {
  let statements = 0;
  const database = memoryDatabase(allTablesSql, () => statements++);
  t.after(() => database.close());
  const [shop, write, read] = [new Shop(), entriesWriter(database), openOrdersReader(database)];
  const send = (...bodies: object[]): void =>
    write(
      bodies.map(
        (body) =>
          shop.run([
            decodeCommand(encodeCommand({ ...body, id: idempotencyKeyId(shop.market.position) } as Command)),
          ]).rows,
      ),
    );
  const buy = (reference: string) => ({
    ...order(idempotencyKeyId(0), "buy", named("Rope", 1)),
    reference,
    customer: "ann",
  });
  send({
    kind: "found",
    rules: latestRules,
    definition: { ...goods, maxQuantity: 999, items: [{ name: "Rope", priceMinor: 5, quantity: 999 }] },
  });
  const refunded = (_: unknown, order: number) => [
    buy(`pay ${order}`),
    { kind: "refund", order, refundMinor: 1, paidElsewhere: true },
  ];
  send(...Array.from({ length: 100 }, refunded).flat());
  assert.deepEqual(await read(), []);
  statements = 0;
  assert.deepEqual(await read(), []);
  assert.ok(statements < 15, `${statements} statements`);

  send(
    { ...buy("pay 7"), customer: "bob" },
    { kind: "forget-customer", customer: "bob", orders: [100], changes: [] },
  );
  assert.deepEqual(await read(), [100, 7]);

  // Order 101 has no refund. It is dropped once the order that shared its payment is corrected.
  send(buy("card"), buy("card"));
  assert.deepEqual(await read(), [102, 101, 100, 7]);
  send({
    kind: "state-payment",
    order: 102,
    context: { orders: [102], isShared: true },
    paid: "provider",
    reference: "other",
  });
  assert.deepEqual(await read(), [100, 7]);
  send(
    { ...buy("card"), customer: "cy" },
    { kind: "forget-customer", customer: "cy", orders: [103], changes: [] },
  );
  assert.deepEqual(await read(), [103, 101, 100, 7]);

  // A checkout refuses the second payment for a hold, and an order names that payment all the same.
  const hold = [1, 2, 3, 4];
  const settle = (reference: string) => ({ kind: "settle-hold", hold, reference, searched: 0, recorded: 0 });
  send(
    { kind: "hold", hold, shape: "single", lines: [named("Rope", 1)], ticks: 5, ticksMax: 5, unitsMax: 5 },
    settle("first"),
    settle("second"),
  );
  assert.deepEqual(await read(), [103, 101, 100, 7]);
  send(buy("second"));
  assert.deepEqual(await read(), [105, 103, 101, 100, 7]);

  database.exec("INSERT INTO copying VALUES (1, hex(zeroblob(16)))");
  await assert.rejects(read, { code: "unavailable" });
});

test("after the review in the background, the first list reads no settled purchase, and damage only ends the review", async (t) => {
  let statements = 0;
  const database = memoryDatabase(allTablesSql, () => statements++);
  t.after(() => database.close());
  const shop = new Shop();
  const items = [{ name: "Rope", priceMinor: 5, quantity: 999 }];
  const refunded = (_: unknown, number: number) => [
    { ...order(idempotencyKeyId(0), "buy", named("Rope", 1)), reference: `pay ${number}` },
    { kind: "refund", order: number, refundMinor: 1, paidElsewhere: number !== 7 },
  ];
  const commands = [
    { kind: "found", rules: latestRules, definition: { ...goods, maxQuantity: 999, items } },
    ...Array.from({ length: 300 }, refunded).flat(),
  ];
  entriesWriter(database)(
    commands.map(
      (body, i) =>
        shop.run([decodeCommand(encodeCommand({ ...body, id: idempotencyKeyId(i) } as Command))]).rows,
    ),
  );
  // Every look at the clock ends a page, so the review takes many steps.
  let nowMs = 0;
  t.mock.method(performance, "now", () => (nowMs += 1_000));
  const filter = { unsettled: true, mayNeedStaff: true, limit: 100 } as const;
  async function startThread(): Promise<ReaderQueries> {
    const queries = prepareQueries(database);
    const call = async (_: string, before?: OrderNumber) => queries.reviewPurchases(before);
    await reviewPurchasesAhead({ call } as unknown as ReadThread);
    return queries;
  }

  const queries = await startThread();
  statements = 0;
  const { numbers, next } = queries.orders(filter);
  assert.deepEqual([numbers, next], [[7], undefined]);
  assert.ok(statements < 40, `${statements} statements`);

  database.exec("DELETE FROM orders WHERE number = 100");
  const { orders } = await startThread();
  await assert.rejects(findAllOrders({ orders: async (page) => orders(page) }, filter), /order 100/);
});
