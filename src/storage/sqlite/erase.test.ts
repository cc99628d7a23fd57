import assert from "node:assert/strict";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, test } from "node:test";
import { setTimeout } from "node:timers/promises";
import {
  goods,
  idempotencyKeyId,
  named,
  openShop,
  order,
  requestIdInSession,
  Shop,
} from "../../app/fixture.test-support.ts";
import type { Command } from "../../app/schema.ts";
import { holdRules } from "../../features/holds/requests.ts";
import { longTest } from "../../lib/depth.test-support.ts";
import { logIndex, orderNumber, position, term } from "../../lib/units.ts";
import { correctionsSince, integritySince } from "../../market/versions.ts";
import { findAllOrders } from "../store/all-pages.test-support.ts";
import { openForReading } from "./file/database.ts";
import { Scratch } from "./scratch.test-support.ts";
import { prepareColumn } from "./tables/statements.ts";
import { readRowsFrom } from "./tables/tables.ts";

const scratch = new Scratch();
beforeEach(() => scratch.begin());
afterEach(() => scratch.end());

test("after a customer is erased, their name appears nowhere in the SQLite files, not even in unused space", async () => {
  const store = await scratch.open();
  const shop = openShop();
  let index = 0;
  const append = (...commands: readonly Command[]): void => {
    store.append(logIndex(++index), term(1), shop.run(commands).rows);
  };
  const orders = Array.from({ length: 300 }, (_, i): Command => {
    const customer = i % 3 === 0 ? "Ann Example" : "Bob Example";
    return {
      ...order(requestIdInSession(i), "sell", named("Lamp", 1)),
      customer,
      reference: `parcel of ${customer}`,
    };
  });
  append(...orders);
  await store.flush();
  const numbers = orders.map((_, number) => orderNumber(number));
  append({ kind: "forget-customer", customer: "Ann Example", orders: numbers, changes: [] });
  await store.flush();
  for (const isOpen of [true, false]) {
    if (!isOpen) await store.close();
    const files = readdirSync(scratch.dir).map((name) => readFileSync(join(scratch.dir, name)));
    assert.ok(files.some((bytes) => bytes.includes("Bob Example")));
    assert.ok(!files.some((bytes) => bytes.includes("Ann Example")));
  }
});

test("an erased customer's data does not survive in database pages that were freed when their holds were deleted", async () => {
  const store = await scratch.open();
  const shop = new Shop();
  let index = 0;
  const write = (commands: readonly Command[]): Promise<void> => {
    store.append(logIndex(++index), term(1), shop.run(commands).rows);
    return store.flush();
  };
  const items = [{ name: "Lamp", priceMinor: 5, quantity: 400 }];
  await write([{ kind: "found", rules: integritySince, definition: { ...goods, items } }]);
  const cart = { shape: "single", lines: [named("Lamp", 1)], ticks: 1, ticksMax: 1, unitsMax: 1 } as const;
  const customer = "Ann Example";
  const metadata = [{ key: "address", value: customer.padEnd(150, ".") }];
  await write(
    Array.from({ length: 400 }, (_, i) => ({
      kind: "hold",
      id: idempotencyKeyId(i + 1),
      hold: [i, 0, 0, 1],
      customer,
      metadata,
      ...cart,
    })),
  );
  await write(Array(3).fill({ kind: "tick" }));
  await write(Array(holdRules.of(shop.market).endedHoldTicks + 10).fill({ kind: "tick" }));
  await write([
    { kind: "forget-customer", customer, orders: [], changes: shop.journal.map((row) => row.position) },
  ]);
  await store.close();
  assert.ok(!readFileSync(scratch.file).includes(customer));
});

test("an erased customer's metadata and tracking numbers disappear from reads at once, and from the SQLite files at the next flush", async () => {
  const store = await scratch.open();
  const shop = new Shop();
  let [index, keys] = [0, 0];
  const append = (...commands: readonly Command[]): void => {
    store.append(logIndex(++index), term(1), shop.run(commands).rows);
  };
  const id = () => idempotencyKeyId(++keys);
  const items = [{ name: "Lamp", priceMinor: 5, quantity: 100, terms: { requiresShipping: true } }];
  append({ kind: "found", rules: integritySince, definition: { ...goods, items } });
  const orders = Array.from({ length: 60 }, (_, number) => orderNumber(number));
  for (const number of orders) {
    const customer = number % 3 === 0 ? "Ann" : "Bob";
    const value = `home of ${customer}`;
    const [hold, metadata] = [[number, 0, 0, 1] as const, [{ key: "address", value }]];
    const texts = { customer, metadata, reference: value };
    append(
      {
        kind: "hold",
        id: id(),
        shape: "single",
        lines: [named("Lamp", 1)],
        hold,
        ticks: 9,
        ticksMax: 9,
        unitsMax: 9,
        ...texts,
      },
      { kind: "confirm-hold", id: id(), hold, reference: "paid" },
      { kind: "fulfill", id: id(), order: number, tracking: value },
      { kind: "annotate-order", id: id(), order: number, metadata },
    );
  }
  await store.flush();
  const changes = Array.from({ length: shop.market.position }, (_, at) => position(at + 1));
  append(
    { kind: "forget-customer", customer: "Ann", orders, changes },
    { kind: "annotate-order", id: id(), order: orderNumber(0), metadata: [{ key: "note", value: "later" }] },
  );
  const buffered = await findAllOrders(store, { limit: 100 });
  assert.doesNotMatch(JSON.stringify([buffered, await store.order(orderNumber(3))]), /Ann/);
  await store.flush();
  assert.deepEqual(await findAllOrders(store, { limit: 100 }), buffered);
  assert.deepEqual((await store.digest()).problems, []);
  await store.close();
  const files = readdirSync(scratch.dir).map((name) => readFileSync(join(scratch.dir, name)));
  assert.ok(files.some((bytes) => bytes.includes("home of Bob")));
  assert.ok(!files.some((bytes) => bytes.includes("home of Ann")));
});

test("in a group of many journal rows, each erasure removes the texts before it and keeps those after it", async () => {
  const store = await scratch.open();
  const shop = new Shop();
  let index = 0;
  const append = (...commands: readonly Command[]): void => {
    store.append(logIndex(++index), term(1), shop.run(commands).rows);
  };
  const items = [{ name: "Lamp", priceMinor: 5, quantity: 1_000 }];
  append({ kind: "found", rules: correctionsSince, definition: { ...goods, items } });
  await store.flush();
  const cart = { shape: "single", lines: [named("Lamp", 1)], ticks: 9, ticksMax: 9, unitsMax: 1 } as const;
  const holdsPerVisit = 230;
  for (const [visit, customer] of ["Ann", "Bob", "Ann"].entries()) {
    for (let i = visit * holdsPerVisit; i < (visit + 1) * holdsPerVisit; i++)
      append({ kind: "hold", id: idempotencyKeyId(i + 1), hold: [i, 0, 0, 1], customer, ...cart });
    const changes = shop.journal.map((row) => row.position);
    if (visit < 2) append({ kind: "forget-customer", customer, orders: [], changes });
  }
  await store.flush();
  assert.deepEqual((await store.digest()).problems, []);
  await store.close();
  const database = openForReading(scratch.file);
  const stored = [...readRowsFrom(database, "journal", 0)];
  const indexed = prepareColumn(database, "SELECT position FROM journal_customers ORDER BY position").all();
  database.close();
  const lastVisit = shop.journal.slice(-holdsPerVisit).map((row) => row.position);
  const withName = stored.filter((row) => /Ann|Bob/.test(JSON.stringify(row)));
  assert.equal(stored.length, shop.journal.length);
  assert.deepEqual(
    withName.map((row) => row.position),
    lastVisit,
  );
  assert.deepEqual(indexed, lastVisit);
});

longTest(
  "a long read does not hold up an erasure, and the write-ahead log is emptied after that read",
  async () => {
    const store = await scratch.open();
    const shop = openShop();
    const sale = { ...order(requestIdInSession(0), "sell", named("Lamp", 1)), customer: "Ann" };
    store.append(logIndex(1), term(1), shop.run([sale]).rows);
    await store.flush();
    const reader = openForReading(scratch.file);
    reader.exec("BEGIN; SELECT * FROM orders");
    const erasure: Command = {
      kind: "forget-customer",
      customer: "Ann",
      orders: [orderNumber(0)],
      changes: [],
    };
    store.append(logIndex(2), term(1), shop.run([erasure]).rows);
    const beganMs = performance.now();
    await store.flush();
    assert.ok(performance.now() - beganMs < 5_000, "the writer waited for SQLite's whole busy timeout");
    const isLogEmpty = (): boolean => statSync(`${scratch.file}-wal`).size === 0;
    assert.ok(!isLogEmpty());
    reader.close();
    while (!isLogEmpty() && performance.now() - beganMs < 30_000) await setTimeout(50);
    assert.ok(isLogEmpty());
  },
);
