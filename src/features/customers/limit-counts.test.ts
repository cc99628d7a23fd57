import assert from "node:assert/strict";
import { test } from "node:test";
import {
  at,
  goods,
  idempotencyKeyId,
  named,
  openShop,
  order,
  Shop,
  tick,
} from "../../app/fixture.test-support.ts";
import { restoreMarket } from "../../app/schema.ts";
import { formatHash } from "../../lib/hash128.ts";
import { orderNumber } from "../../lib/units.ts";
import type { TermsChange } from "../../market/items/item-terms.ts";
import { counters, marketState, rowsOf } from "../../market/state/market.ts";
import { itemLimitCountsTable } from "./limit-counts.ts";

/** A market in which each customer may have two lamps and two ropes. */
function limitedShop(rules?: number) {
  const shop = openShop(goods, rules);
  let key = 0;
  const setTerms = (name: string, terms: TermsChange) =>
    shop.runOne({ kind: "edit-item", id: idempotencyKeyId(key++), item: { kind: "name", name }, terms });
  const buy = (name: string, customer: string, quantity = 1): string => {
    const reply = shop.runOne({ ...order(idempotencyKeyId(key++), "buy", named(name, quantity)), customer });
    assert.equal(formatHash(counters(shop.market).hash), shop.recomputedHash());
    return reply.kind === "refused" ? reply.refusal.reason : reply.kind;
  };
  const cancel = (number: number) =>
    shop.runOne({ kind: "cancel", id: idempotencyKeyId(key++), order: orderNumber(number) });
  for (const name of ["Lamp", "Rope"]) setTerms(name, { maxPerCustomer: 2 });
  return { shop, setTerms, buy, cancel };
}

const spellings = ["a@example.org", " a@example.org ", "A@example.org"];

test("all spellings of a customer's name share one purchase limit, and orders keep the original spelling", () => {
  const { shop, buy, cancel } = limitedShop();
  assert.deepEqual(
    spellings.map((customer) => buy("Lamp", customer)),
    ["placed", "placed", "customer-limit"],
  );
  assert.deepEqual(
    shop.orders.map(({ customer }) => customer),
    spellings.slice(0, 2),
  );
  cancel(1);
  assert.equal(buy("Lamp", "A@example.org"), "placed");
});

test("upgrading from rules version 4 to 5 merges the purchase counts of different spellings of a customer's name", () => {
  const { shop, buy, cancel } = limitedShop(4);
  for (const customer of spellings) assert.equal(buy("Lamp", customer, 2), "placed");
  shop.runOne({ kind: "adopt-rules", version: 5 });
  assert.deepEqual(rowsOf(shop.market, itemLimitCountsTable).all(), [
    { item: 1, customer: "a@example.org", units: 6 },
  ]);
  for (const number of [1, 2]) cancel(number);
  assert.equal(buy("Lamp", "A@EXAMPLE.ORG"), "customer-limit");
  cancel(0);
  assert.equal(buy("Lamp", "A@EXAMPLE.ORG"), "placed");
});

test("from rules version 5, erasing a customer covers every spelling of the name, even in orders from before the upgrade", () => {
  for (const [rules, left] of [
    [4, spellings.slice(0, 2)],
    [5, []],
  ] as const) {
    const { shop, buy } = limitedShop(4);
    for (const customer of spellings) buy("Lamp", customer);
    const orders = shop.orders.map(({ number }) => number);
    shop.runOne({ kind: "adopt-rules", version: rules });
    shop.runOne({ kind: "forget-customer", customer: "A@example.org", orders, changes: [] });
    assert.deepEqual(
      shop.orders.flatMap(({ customer }) => customer ?? []),
      left,
    );
    assert.equal(rowsOf(shop.market, itemLimitCountsTable).size, left.length);
  }
});

test("if the table that tracks purchase limits is full, new customers cannot buy a limited item until obsolete rows are removed", () => {
  const endings: TermsChange[] = [{ retired: true }, { maxPerCustomer: null }, { availableUntil: at }];
  for (const ending of endings) {
    const { shop, setTerms, buy } = limitedShop();
    shop.overrideRules({ purchaseCountsMax: 4, purchaseCountsKept: 3 });
    for (const customer of ["a", "b", "c"]) buy("Lamp", customer);
    buy("Rope", "a", 2);
    shop.runOne(tick);
    assert.equal(buy("Rope", "b"), "out-of-range");
    setTerms("Lamp", ending);
    assert.deepEqual(shop.run([tick]).rows.tables[0]?.removed, [[1]]);
    assert.deepEqual([buy("Rope", "b"), buy("Rope", "a")], ["placed", "customer-limit"]);
  }
});

test("when too many purchase-limit counters are stored, the oldest counter of a retired item is deleted, even after a restart", () => {
  const { shop, setTerms, buy } = limitedShop();
  for (const name of ["Rope", "Lamp"]) {
    for (const customer of ["a", "b"]) buy(name, customer);
    setTerms(name, { retired: true });
  }
  shop.runOne(tick);
  assert.equal(rowsOf(shop.market, itemLimitCountsTable).size, 4);
  const restarted = new Shop(restoreMarket(marketState(shop.market)));
  for (const each of [shop, restarted]) {
    each.overrideRules({ purchaseCountsKept: 3 });
    assert.deepEqual(each.run([tick]).rows.tables[0]?.removed, [[1]]);
  }
  assert.deepEqual(counters(restarted.market).hash, counters(shop.market).hash);
});
