import assert from "node:assert/strict";
import { test } from "node:test";
import { CommitTimes } from "./commit-times.ts";

test("the console shows a command as committed on a replica from the time that the replica first reported having reached it", () => {
  const times = new CommitTimes();
  times.add("order-1", 10, 1);
  times.add("order-2", 12, 2);
  times.add("order-1", 14, 3);
  times.add("order-1", 15, 4);
  assert.deepEqual(times.timesOf(12), [{ process: "order-1", at: 3 }], "order-2 may have had it long before");
  assert.deepEqual(times.timesOf(20), []);
});
