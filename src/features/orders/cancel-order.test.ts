import assert from "node:assert/strict";
import { test } from "node:test";
import {
  at,
  findItem,
  goods,
  idempotencyKeyId,
  named,
  openShop,
  order,
  requestIdInSession,
  type Shop,
} from "../../app/fixture.test-support.ts";
import type { CommandOf } from "../../app/schema.ts";
import { orderNumber } from "../../lib/units.ts";
import type { RequestId } from "../../market/values/request-id.ts";

function cancelCommand(id: RequestId, number = 0): CommandOf<"cancel"> {
  return { kind: "cancel", id, order: orderNumber(number) };
}

/** Returns the item's stock, volume and supply. */
function stockOf(shop: Shop, name: string): readonly (number | undefined)[] {
  const item = findItem(shop.market, { kind: "name", name });
  return [item?.quantity, item?.volume, item?.supplied];
}

test("cancelling a purchase returns the units of all its lines to stock, and does not lower the items' traded volume", () => {
  const shop = openShop();
  const placed = shop.runOne(
    order(requestIdInSession(0), "buy", named("Lamp", 3), named("Rope", 5), named("LAMP", 1)),
  );
  assert.deepEqual(
    [stockOf(shop, "Lamp"), stockOf(shop, "Rope")],
    [
      [6, 4, 10],
      [45, 5, 50],
    ],
  );
  const reply = shop.runOne(cancelCommand(requestIdInSession(1)));
  assert.ok(placed.kind === "placed");
  assert.deepEqual(reply, { kind: "cancelled", position: 4, order: placed.order, at });
  assert.deepEqual(
    [stockOf(shop, "Lamp"), stockOf(shop, "Rope")],
    [
      [10, 4, 10],
      [50, 5, 50],
    ],
  );
  assert.deepEqual(shop.lastRows?.cancellations, [{ order: 0, position: 4, at }]);
  assert.deepEqual(shop.lastRows?.orders, []);
});

test("a cancelled sell order removes its units from the stock again", () => {
  const shop = openShop();
  shop.runOne(order(requestIdInSession(0), "sell", named("Lamp", 4)));
  assert.equal(shop.runOne(cancelCommand(requestIdInSession(1))).kind, "cancelled");
  assert.deepEqual(stockOf(shop, "Lamp"), [10, 4, 10]);
});

test("cancelling a sell order is refused, without any change, if its units have since been bought", () => {
  const shop = openShop();
  shop.run([
    order(requestIdInSession(0), "sell", named("Rope", 1), named("Lamp", 4)),
    order(requestIdInSession(1), "buy", named("Lamp", 11)),
  ]);
  const refused = shop.runOne(cancelCommand(requestIdInSession(2)));
  assert.deepEqual(refused.kind === "refused" && refused.refusal, {
    reason: "insufficient-stock",
    line: 1,
    id: 1,
    name: "Lamp",
    requested: 4,
    available: 3,
  });
  assert.deepEqual(
    [stockOf(shop, "Lamp"), stockOf(shop, "Rope")],
    [
      [3, 15, 10],
      [51, 1, 50],
    ],
  );
  // Once the units are back in stock, the sell order can be cancelled.
  shop.runOne(order(requestIdInSession(3), "sell", named("Lamp", 1)));
  assert.equal(shop.runOne(cancelCommand(requestIdInSession(4))).kind, "cancelled");
});

test("a purchase can be cancelled even if the returned units lift the stock above the market's maximum", () => {
  const shop = openShop({ ...goods, maxQuantity: 50 });
  shop.run([
    order(requestIdInSession(0), "buy", named("Rope", 5)),
    order(requestIdInSession(1), "sell", named("Rope", 5)),
  ]);
  assert.equal(shop.runOne(cancelCommand(requestIdInSession(2))).kind, "cancelled");
  assert.equal(stockOf(shop, "Rope")[0], 55);
  // The market refuses sell orders until the excess units are sold.
  const refused = shop.runOne(order(requestIdInSession(3), "sell", named("Rope", 1)));
  assert.equal(refused.kind === "refused" && refused.refusal.reason, "max-quantity-exceeded");
  assert.equal(shop.runOne(order(requestIdInSession(4), "buy", named("Rope", 6))).kind, "placed");
  assert.equal(shop.runOne(order(requestIdInSession(5), "sell", named("Rope", 1))).kind, "placed");
});

for (const [where, entries] of [
  ["in one entry", false],
  ["in entries of their own", true],
] as const) {
  test(`an order that is placed, cancelled and cancelled again ${where} returns its units once`, () => {
    const shop = openShop();
    const commands = [
      order(requestIdInSession(0), "buy", named("Lamp", 3)),
      cancelCommand(requestIdInSession(1)),
      cancelCommand(requestIdInSession(2)),
      cancelCommand(idempotencyKeyId(1)),
      cancelCommand(requestIdInSession(1)),
    ];
    const replies = entries ? commands.map((command) => shop.runOne(command)) : shop.run(commands).replies;
    assert.deepEqual(
      replies.map((reply) => (reply.kind === "refused" ? reply.refusal.reason : reply.kind)),
      ["placed", "cancelled", "already-cancelled", "already-cancelled", "replayed"],
    );
    assert.deepEqual(stockOf(shop, "Lamp"), [10, 3, 10]);
    assert.equal(shop.cancellations.length, 1);
  });
}

test("cancelling an order number that does not exist yet is refused, and does not affect the order that later gets it", () => {
  const shop = openShop();
  const { replies } = shop.run([
    cancelCommand(requestIdInSession(0), 0),
    order(requestIdInSession(1), "buy", named("Lamp", 1)),
    cancelCommand(requestIdInSession(2), 1),
    cancelCommand(requestIdInSession(3), 0),
  ]);
  assert.deepEqual(
    replies.map((reply) => (reply.kind === "refused" ? reply.refusal : reply.kind)),
    [{ reason: "order-not-found", order: 0 }, "placed", { reason: "order-not-found", order: 1 }, "cancelled"],
  );
});

test("repeating a cancellation returns the stored reply, and reusing its idempotency key for another order is refused", () => {
  const shop = openShop();
  shop.run([
    order(requestIdInSession(0), "buy", named("Lamp", 1)),
    order(requestIdInSession(1), "buy", named("Lamp", 1)),
  ]);
  shop.runOne(cancelCommand(idempotencyKeyId(1)));
  const again = shop.runOne(cancelCommand(idempotencyKeyId(1)));
  assert.deepEqual(again.kind === "replayed" && again.answer.outcome, { kind: "cancellation", number: 0 });
  assert.equal(shop.runOne(cancelCommand(idempotencyKeyId(1), 1)).kind, "key-reused");
});
