import assert from "node:assert/strict";
import { test } from "node:test";
import { named, openShop, order, requestIdInSession } from "../../app/fixture.test-support.ts";
import type { Command } from "../../app/schema.ts";
import { formatHash } from "../../lib/hash128.ts";
import { orderNumber, position } from "../../lib/units.ts";
import { counters, rowsOf } from "../../market/state/market.ts";
import { holdsTable } from "../holds/tables.ts";
import { itemLimitCountsTable } from "./limit-counts.ts";

const lamp = { kind: "name", name: "Lamp" } as const;
const hold = { ticks: 9, ticksMax: 9, unitsMax: 9 } as const;
const numbers = [0, 1, 2, 99].map((number) => orderNumber(number));

test("erasing a customer removes their name from orders, holds and purchase counts, and leaves other customers alone", () => {
  const shop = openShop();
  shop.runOne({ kind: "edit-item", id: requestIdInSession(0), item: lamp, terms: { maxPerCustomer: 3 } });
  const bought = (sequence: number, customer: string): Command => ({
    ...order(requestIdInSession(sequence), "buy", named("Lamp", 2)),
    customer,
    reference: `of ${customer}`,
  });
  const held = (sequence: number, customer: string): Command => ({
    kind: "hold",
    id: requestIdInSession(sequence),
    shape: "single",
    lines: [named("Lamp", 1)],
    hold: [sequence, 2, 3, 4],
    customer,
    ...hold,
  });
  for (const [i, who] of ["Ann", "Bob"].entries()) {
    shop.runOne(bought(2 * i + 1, who));
    shop.runOne(held(2 * i + 2, who));
  }
  const through = shop.market.position;
  const changes = Array.from({ length: through }, (_, at) => position(at + 1));
  const forget: Command = { kind: "forget-customer", customer: "Ann", orders: numbers, changes };
  const { rows } = shop.run([forget, forget]);

  const texts = JSON.stringify([
    rowsOf(shop.market, holdsTable).all(),
    rowsOf(shop.market, itemLimitCountsTable).all(),
  ]);
  assert.doesNotMatch(texts, /Ann/);
  assert.match(texts, /Bob/);
  const told = rows.journal.flatMap(({ entries }) => entries);
  assert.deepEqual(told, [
    { kind: "payment-erased", order: 0, digest: 8_796_645_943_119_578 },
    { kind: "customer-erased", orders: [0], holds: [position(5)], changes: [position(5)] },
  ]);
  assert.doesNotMatch(JSON.stringify([shop.orders, shop.journal]), /Ann/);
  assert.match(JSON.stringify([shop.orders, shop.journal]), /Bob/);
  assert.equal(formatHash(counters(shop.market).hash), shop.recomputedHash());
  assert.equal(shop.runOne(bought(6, "Ann")).kind, "placed", "the customer's limit begins anew");
  assert.equal(
    shop.runOne({ kind: "cancel", id: requestIdInSession(7), order: orderNumber(0) }).kind,
    "order-state",
  );
  assert.equal(formatHash(counters(shop.market).hash), shop.recomputedHash());
});

test("after a customer is partly erased, cancelling their remaining order does not make their purchase count negative", () => {
  const shop = openShop();
  shop.runOne({ kind: "edit-item", id: requestIdInSession(0), item: lamp, terms: { maxPerCustomer: 3 } });
  const buy = (sequence: number, quantity: number): Command => ({
    ...order(requestIdInSession(sequence), "buy", named("Lamp", quantity)),
    customer: "Ann",
  });
  shop.run([buy(1, 1), buy(2, 2)]);
  const forget = (number: number): Command => {
    return { kind: "forget-customer", customer: "Ann", orders: [orderNumber(number)], changes: [] };
  };
  shop.runOne(forget(0));
  shop.runOne({ kind: "cancel", id: requestIdInSession(3), order: orderNumber(1) });
  assert.equal(rowsOf(shop.market, itemLimitCountsTable).size, 0);
  assert.equal(shop.runOne(buy(4, 4)).kind, "refused");
  shop.runOne(forget(1));
  assert.equal(formatHash(counters(shop.market).hash), shop.recomputedHash());
});
