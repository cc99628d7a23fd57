import assert from "node:assert/strict";
import { test } from "node:test";
import { progressLine, takeShopSnapshot } from "./progress.ts";
import { ShopTally } from "./tally.ts";

test("the progress line of `shop` shows the rate and latencies since the previous line, not those of the whole run", () => {
  const tally = new ShopTally();
  for (let i = 0; i < 1_000; i++) tally.latencies.order.record(100e6);
  tally.counts.rounds = 1_000;
  tally.counts.ordersPlaced = 1_000;
  const before = takeShopSnapshot(tally, 10e9);
  for (const ms of [1, 3]) tally.latencies.order.record(ms * 1e6);
  tally.latencies.lookup.record(0.5e6);
  tally.counts.rounds += 50;
  tally.counts.ordersPlaced += 2;
  assert.equal(
    progressLine(before, takeShopSnapshot(tally, 12e9)),
    "1,002 orders placed, 25 rounds a second; lookup 0.5 ms, order 2.0 ms",
  );
});

test("the progress line of `shop` says when no answers are arriving, and when the final verification is running", () => {
  const tally = new ShopTally();
  const before = takeShopSnapshot(tally, 0);
  assert.match(progressLine(before, takeShopSnapshot(tally, 1e9)), /; no answer at present$/);
  tally.isShopping = false;
  tally.counts.ordersVerified = 7;
  assert.match(progressLine(before, takeShopSnapshot(tally, 1e9)), /^verifying orders: 7 so far;/);
});
