import assert from "node:assert/strict";
import { test } from "node:test";
import type { ProcessEvent } from "../../../../protocol/process.ts";
import { createFailedOrderReporter } from "./failed-order-events.ts";

test("an `orders-failed` event is emitted at once for the first failed order, and then at most once per second for new failures", () => {
  const orders = { unavailable: 0, unknown: 0 };
  const events: ProcessEvent[] = [];
  const tick = createFailedOrderReporter(orders, (event) => events.push(event));
  tick(0);
  assert.deepEqual(events, []);
  orders.unknown = 1;
  tick(10);
  orders.unavailable = 2;
  tick(20);
  orders.unavailable = 5;
  tick(1_009);
  assert.deepEqual(events, [{ kind: "orders-failed", unavailable: 0, unknown: 1 }]);
  tick(1_010);
  tick(3_000);
  assert.deepEqual(events.slice(1), [{ kind: "orders-failed", unavailable: 5, unknown: 0 }]);
});
