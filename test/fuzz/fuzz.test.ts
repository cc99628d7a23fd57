/**
 * A short fuzzing run with a fixed seed; `npm run fuzz` is the full one. `BAZAAR_TEST_DEPTH=full` runs ten times as
 * many cases.
 */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { formatReport, runFuzzPlan } from "./plan.ts";

const caseCountFactor = process.env.BAZAAR_TEST_DEPTH === "full" ? 1 : 0.1;

/**
 * The plan of a short fuzzing run: at most a sixteenth of a full run's cases, and no timing checks. `ms` is the time
 * limit for all targets together. It leaves each decoder about half a minute, so that even a busy machine finishes all
 * cases.
 */
const plan = {
  seed: 1,
  share: 0.0625 * caseCountFactor,
  ms: 2_400_000,
  skip: ["crowding", "store/sqlite-copies"],
};

const reports = await runFuzzPlan(plan, () => {});

describe("a short fuzzing run with a fixed seed", () => {
  for (const report of reports) {
    test(`fuzzed input never crashes the target ${report.target}`, () => {
      assert.ok(report.count > 0);
      assert.deepEqual(report.failures, [], formatReport(report));
    });
  }

  test("the short fuzzing run tries at least the planned number of inputs of each kind", () => {
    for (const [unit, least] of [
      ["requests", 2_000],
      ["frames", 50_000],
      ["texts", 5_000],
      ["disks", 50],
    ] as const) {
      const some = reports.filter((report) => report.unit === unit);
      const total = some.reduce((sum, { count }) => sum + count, 0);
      assert.ok(total >= least * caseCountFactor, `${total} ${unit}`);
    }
  });
});
