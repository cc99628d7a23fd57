import assert from "node:assert/strict";
import { test } from "node:test";
import {
  at,
  findItem,
  named,
  openShop,
  order,
  requestIdInSession,
  type Shop,
} from "../../app/fixture.test-support.ts";
import type { Command, Reply } from "../../app/schema.ts";
import { formatHash } from "../../lib/hash128.ts";
import { orderNumber } from "../../lib/units.ts";
import { counters } from "../../market/state/market.ts";

const firstOrder = orderNumber(0);

const returnCommand = (
  sequence: number,
  lines: Readonly<Record<number, number>>,
  restock = true,
): Command => ({
  kind: "return-units",
  id: requestIdInSession(sequence),
  order: firstOrder,
  lines: Object.entries(lines).map(([line, quantity]) => ({ line: Number(line), quantity })),
  restock,
});

const reasonOf = (reply: Reply): string => (reply.kind === "refused" ? reply.refusal.reason : reply.kind);
const lampAndRopeStock = ({ market }: Shop): readonly (number | undefined)[] =>
  ["Lamp", "Rope"].map((name) => findItem(market, { kind: "name", name })?.quantity);

/** Creates a shop with 10 lamps and 50 ropes, whose first order buys 4 lamps (in two lines) and 6 ropes. */
function shopWithOneOrder(): Shop {
  const shop = openShop();
  const lines = [named("Lamp", 1), named("Rope", 6), named("Lamp", 3)];
  assert.equal(reasonOf(shop.runOne(order(requestIdInSession(0), "buy", ...lines))), "placed");
  return shop;
}

test("a return restocks all its lines or none, and a later cancellation restocks only the units not yet returned", () => {
  const shop = shopWithOneOrder();
  assert.equal(reasonOf(shop.runOne(returnCommand(1, { 1: 2, 2: 3 }))), "returned");
  assert.deepEqual(lampAndRopeStock(shop), [9, 46]);
  const refused = shop.runOne(returnCommand(2, { 1: 4, 2: 1 }));
  assert.deepEqual(refused.kind === "refused" && refused.refusal, {
    reason: "return-too-large",
    line: 2,
    requested: 1,
    available: 0,
  });
  assert.deepEqual(lampAndRopeStock(shop), [9, 46]);
  const cancelled = shop.runOne({ kind: "cancel", id: requestIdInSession(3), order: firstOrder });
  assert.ok(
    cancelled.kind === "order-state" && cancelled.cancelledAt === at && cancelled.returns?.length === 1,
  );
  assert.deepEqual(lampAndRopeStock(shop), [10, 50]);
  assert.equal(reasonOf(shop.runOne(returnCommand(4, { 1: 1 }))), "already-cancelled");
  assert.equal(shop.recomputedHash(), formatHash(counters(shop.market).hash));
});

test("repeating a return request does not restock its units a second time", () => {
  const shop = shopWithOneOrder();
  const command = returnCommand(1, { 1: 2 });
  const answer = shop.runOne(command);
  shop.runOne(returnCommand(2, { 1: 1 }));
  const repeated = shop.runOne(command);
  assert.equal(repeated.kind, "replayed");
  assert.ok(answer.kind === "returned" && answer.returns.length === 1);
  assert.deepEqual(lampAndRopeStock(shop), [6, 47]);
});

test("units returned without restocking do not go back on sale, and no longer count towards the customer's limit", () => {
  const shop = shopWithOneOrder();
  const lamp = { kind: "name", name: "Lamp" } as const;
  shop.runOne({ kind: "edit-item", id: requestIdInSession(1), item: lamp, terms: { maxPerCustomer: 2 } });
  const buy = (sequence: number): string =>
    reasonOf(
      shop.runOne({ ...order(requestIdInSession(sequence), "buy", named("Lamp", 2)), customer: "Ann" }),
    );
  assert.deepEqual([buy(2), buy(3)], ["placed", "customer-limit"]);
  const back = { ...returnCommand(4, { 0: 2 }, false), order: orderNumber(1) } as Command;
  assert.equal(reasonOf(shop.runOne(back)), "returned");
  assert.deepEqual(lampAndRopeStock(shop), [4, 44]);
  assert.equal(buy(5), "placed");
});

test("returning units of a sell order or of an unknown order is refused", () => {
  const shop = openShop();
  shop.runOne(order(requestIdInSession(0), "sell", named("Lamp", 1)));
  assert.equal(reasonOf(shop.runOne(returnCommand(1, { 0: 1 }))), "return-too-large");
  const unknown = { ...returnCommand(2, { 0: 1 }), order: orderNumber(7) } as Command;
  assert.equal(reasonOf(shop.runOne(unknown)), "order-not-found");
});
