import assert from "node:assert/strict";
import { test } from "node:test";
import { isLostPosition, lastRestoreFromBeforeOrder } from "./restoration.ts";

const firstRestore = { backupPosition: 500, backupOrders: 100, resumedAfter: 1_000_000 };
const secondRestore = { backupPosition: 1_000_300, backupOrders: 250, resumedAfter: 2_000_000 };
const restorations = [firstRestore, secondRestore];

test("`isLostPosition` is true only for log positions between a restored backup and the point where the market resumed", () => {
  const lost = [501, 7_000, 1_000_000, 1_000_301, 2_000_000];
  const kept = [0, 500, 1_000_001, 1_000_300, 2_000_001, 9_000_000];
  assert.deepEqual(
    lost.filter((position) => isLostPosition(restorations, position)),
    lost,
  );
  assert.deepEqual(
    kept.filter((position) => isLostPosition(restorations, position)),
    [],
  );
});

test("`lastRestoreFromBeforeOrder` finds the latest restore from backup that caused an order number to be reused", () => {
  const since = [0, 99, 100, 249, 250, 9_999].map((order) => lastRestoreFromBeforeOrder(restorations, order));
  assert.deepEqual(since, [undefined, undefined, firstRestore, firstRestore, secondRestore, secondRestore]);
});
