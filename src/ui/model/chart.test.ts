import assert from "node:assert/strict";
import { test } from "node:test";
import { niceMax, svgLinePath } from "./chart.ts";
import type { Sample } from "./frames.ts";

const sample = (at: number, ordersPerSecond: number | null): Sample => {
  return { at, ordersPerSecond, p50Ms: null, p99Ms: null, gapMs: null };
};

test("a missing measurement is drawn as a gap in the line, not as zero", () => {
  const samples = [
    sample(0, 5),
    sample(1_000, 10),
    sample(2_000, null),
    sample(3_000, 10),
    sample(8_000, 0),
    sample(9_000, 5),
  ];
  const path = svgLinePath(samples, (each) => each.ordersPerSecond, 10, { from: 0, to: 10_000 });
  assert.equal(path, "M0.0,50.0h0.1L100.0,0.0M300.0,0.0h0.1M800.0,100.0h0.1L900.0,50.0");
});

test("`niceMax` rounds the top of a chart's y axis up to 1, 2 or 5 times a power of ten", () => {
  assert.deepEqual([0.3, 1, 1.2, 7, 40, 101].map(niceMax), [0.5, 1, 2, 10, 50, 200]);
});
