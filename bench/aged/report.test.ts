import assert from "node:assert/strict";
import { test } from "node:test";
import { compareAges } from "./report.ts";

const young = { job: "scrub", checkouts: 1_000, seconds: 1, processorSeconds: 1, beforeMiB: 0, peakMiB: 100 };

test("ten times the checkouts may take 15 times as long, and 1.3 times the memory", () => {
  for (const [seconds, peakMiB, isWithinBounds, row] of [
    [15, 130, true, "| scrub | 1.00 | 15.0 | 15.0 | 100 | 130 | 1.30 |"],
    [16, 130, false, "| scrub | 1.00 | 16.0 | **16.0** | 100 | 130 | 1.30 |"],
    [15, 131, false, "| scrub | 1.00 | 15.0 | 15.0 | 100 | 131 | **1.31** |"],
  ] as const) {
    const result = compareAges([young, { ...young, checkouts: 10_000, seconds, peakMiB }]);
    assert.deepEqual([result.isWithinBounds, result.table.split("\n").at(-1)], [isWithinBounds, row]);
  }
});
