import assert from "node:assert/strict";
import { test } from "node:test";
import { createPacer } from "./pacer.ts";

test("the rate limiter hands out evenly spaced time slots, even when several are reserved at once", () => {
  const pacer = createPacer(100, () => 0);
  const reserved = [0, 0, 1e6, 1e6].map((now) => pacer.reserve(now));
  assert.deepEqual(reserved, [0, 1e7, 2e7, 3e7]);
});

test("after an idle period, the rate limiter lets at most one extra request through at once, not a burst", () => {
  const pacer = createPacer(100, () => 0);
  const now = 5e9;
  const reserved = Array.from({ length: 20 }, () => pacer.reserve(now));
  assert.equal(reserved.filter((at) => at <= now).length, 2);
});
