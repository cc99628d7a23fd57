import assert from "node:assert/strict";
import { test } from "node:test";
import { makeClusterStatus } from "../../health/cluster.test-support.ts";
import { OrderLatencyMeter, OrderRateMeter, publishedOrderRate } from "./samples.ts";

test("the order rate is computed from the order totals that replicas report, and is null when no replica reports", () => {
  const flow = new OrderRateMeter();
  flow.recordTotal(100, 1_000);
  assert.equal(flow.take(1_000, true).ordersPerSecond, null, "one report gives no rate");
  flow.recordTotal(150, 1_900);
  assert.equal(flow.take(2_000, true).ordersPerSecond, 50);
  assert.equal(flow.take(3_000, true).ordersPerSecond, 0);
  assert.equal(flow.take(4_000, false).ordersPerSecond, null);
});

test("a pause between orders is reported as an interruption only if orders were arriving steadily before it", () => {
  const flow = new OrderRateMeter();
  flow.recordTotal(1, 0);
  flow.take(0, true);
  flow.recordTotal(2, 900);
  assert.equal(flow.take(1_000, true).gapMs, null, "a single order");
  for (let i = 0; i < 20; i++) flow.recordTotal(3 + i, 1_000 + i * 50);
  assert.equal(flow.take(2_000, true).gapMs, null, "they have just begun");
  assert.equal(flow.take(3_000, true).gapMs, null, "the pause has not ended");
  flow.recordTotal(40, 3_450);
  assert.equal(flow.take(4_000, true).gapMs, 1_500);
});

const metricsPage = (counts: readonly number[], route = "POST /orders"): string =>
  ["0.001", "0.01", "0.1", "+Inf"]
    .map((le, i) => {
      const labels = `process="frontend-1",role="frontend",route="${route}",le="${le}"`;
      return `bazaar_http_request_duration_seconds_bucket{${labels}} ${counts[i]}`;
    })
    .join("\n");

test("the console computes latencies from the difference between two metrics scrapes, even across a process restart", () => {
  const latency = new OrderLatencyMeter();
  const unknown = { p50Ms: null, p99Ms: null };
  assert.deepEqual(latency.take(metricsPage([5, 5, 5, 5])), unknown);
  assert.deepEqual(latency.take(metricsPage([5, 105, 105, 105])), { p50Ms: 5.5, p99Ms: 9.91 });
  assert.deepEqual(latency.take(metricsPage([5, 105, 105, 105])), unknown, "no orders");
  assert.deepEqual(
    latency.take(metricsPage([0, 0, 10, 10])),
    { p50Ms: 55, p99Ms: 99.1 },
    "counted from zero",
  );
  assert.deepEqual(latency.take(undefined), unknown);
  assert.deepEqual(latency.take(metricsPage([0, 0, 20, 20])), unknown, "the page before is missing");
});

test("the console's latencies include holds and confirmations, but not batches", () => {
  const latency = new OrderLatencyMeter();
  const page = (n: number): string =>
    [
      metricsPage([n, n, n, n], "POST /holds"),
      metricsPage([0, n, n, n], "POST /holds/:id/confirm"),
      metricsPage([0, 0, n, n], "POST /orders/batch"),
    ].join("\n");
  latency.take(page(0));
  assert.deepEqual(latency.take(page(50)), { p50Ms: 1, p99Ms: 9.82 });
});

test("a published protocol's order rate is its leader's, or without a leader the sum of all servers", () => {
  const before = makeClusterStatus({ "order-1": { orders: 50 }, "order-3": { orders: 10 } });
  const rows = { "order-1": { orders: 52 }, "order-2": { up: false }, "order-3": { orders: 18 } };
  assert.equal(publishedOrderRate(before, makeClusterStatus(rows), 2_000), 4);
  assert.equal(publishedOrderRate(before, makeClusterStatus(rows, { isLeaderless: true }), 2_000), 5);
  const restarted = makeClusterStatus({ "order-3": { pid: 99, orders: 52 } });
  assert.equal(publishedOrderRate(before, restarted, 2_000), null);
});
