import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, position } from "../../lib/units.ts";
import { AppliedProgress } from "./applied-progress.ts";

test("applying many log entries at once wakes the callers waiting for those entries, but not callers waiting for later entries", async () => {
  const applied = new AppliedProgress(logIndex(3), position(10));
  const reached: string[] = [];
  for (const index of [3, 5, 90, 91]) {
    applied.whenIndex(logIndex(index)).then(
      () => reached.push(`index ${index}`),
      () => reached.push(`gave index ${index} up`),
    );
  }
  const waits = applied.whenPosition(position(500));
  applied.advance(logIndex(90), position(700));
  await waits;
  assert.deepEqual([applied.index, applied.position], [90, 700]);
  assert.deepEqual(reached, ["index 3", "index 5", "index 90"]);
  applied.close();
  await assert.rejects(applied.whenIndex(logIndex(91)), { code: "unavailable" });
  await assert.rejects(applied.whenPosition(position(701)), { code: "unavailable" });
  assert.deepEqual(reached.at(-1), "gave index 91 up");
});
