import assert from "node:assert/strict";
import { test } from "node:test";
import { itemId, orderNumber, position } from "../../lib/units.ts";
import type { OrderRow } from "../../market/tables/rows.ts";
import { applyBufferedChangesToPage, OrdersPageBuilder } from "./orders-page.ts";

const sampleOrder = (number: number): OrderRow => ({
  number: orderNumber(number),
  position: position(number + 3),
  side: "buy",
  shape: "single",
  lines: [{ id: itemId(1), name: "Lamp", quantity: 1, priceMinor: 5 }],
  totalMinor: 5,
  customer: "Ann",
  at: 0,
});

test("a full page of orders gets a `next` cursor if a recent change makes one of its orders stop matching the filter", () => {
  const filter = { limit: 3 };
  const builder = new OrdersPageBuilder(filter);
  for (const number of [8, 7, 6]) builder.add(sampleOrder(number), { cancellation: undefined });
  const page = builder.complete();
  const cancellation = { order: orderNumber(7), position: position(20), at: 1 };
  const changesOf = (isErased: boolean) => (number: number) =>
    number === 7 ? { cancellation, isErased, erasedChanges: new Set<never>() } : undefined;
  const filled = applyBufferedChangesToPage(page, changesOf(false), { ...filter, status: "filled" });
  assert.deepEqual([filled.numbers, filled.next], [[8, 6], 6]);
  const ofAnn = applyBufferedChangesToPage(page, changesOf(true), { ...filter, customer: "Ann" });
  assert.deepEqual([ofAnn.numbers, ofAnn.next], [[8, 6], 6]);
  const all = applyBufferedChangesToPage(page, changesOf(true), filter);
  assert.deepEqual([all.numbers, all.next], [[8, 7, 6], undefined]);
});
