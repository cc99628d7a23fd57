import assert from "node:assert/strict";
import { test } from "node:test";
import { idempotencyKeyId, named, openShop, order } from "../../app/fixture.test-support.ts";
import { orderNumber } from "../../lib/units.ts";
import { fromOrdersMessage, toOrdersMessage } from "./order-message.ts";

test("an order that cannot be encoded or decoded reaches the main thread unchanged", () => {
  const shop = openShop();
  shop.runOne(order(idempotencyKeyId(1), "buy", named("Lamp", 1)));
  const state = shop.orderState(orderNumber(0));
  const undecodable = [-1, 0].map((quantity) => ({
    lines: state.order.lines.map((line) => ({ ...line, quantity })),
  }));
  for (const damage of [{ side: "bux" as never }, ...undecodable]) {
    const orders = [state, undefined, { ...state, order: { ...state.order, ...damage } }];
    assert.deepEqual(fromOrdersMessage(structuredClone(toOrdersMessage(orders))), orders);
  }
});
