import assert from "node:assert/strict";
import { test } from "node:test";
import { formatReport, type Result } from "./report.ts";

const cost = (processorMs: number) => ({ processorMs, firstMs: processorMs, characters: 10 });
const result = (name: string, youngMs: number, oldMs: number, baseMs: number): Result => ({
  name,
  young: cost(youngMs),
  old: cost(oldMs),
  base: cost(baseMs),
});
const report = (...results: Result[]) =>
  formatReport(results, { days: [6, 60], release: "1.0", isShort: false });

test("reads are ranked by growth, and fail if they more than double, or if a daily read gains too little", () => {
  const passed = report(result("GET /purchases", 1, 1, 20), result("GET /holds", 1, 2, 2));
  assert.ok(passed.isWithinBounds);
  assert.match(passed.text, /holds.*\n.*purchases/);
  assert.equal(report(result("GET /holds", 1, 2.1, 100)).isWithinBounds, false);
  assert.equal(report(result("GET /purchases", 1, 1, 19)).isWithinBounds, false);
  const slowAtFirst = { ...result("GET /purchases", 1, 1, 20), old: { ...cost(1), firstMs: 2 } };
  assert.equal(report(slowAtFirst).isWithinBounds, false);
});
