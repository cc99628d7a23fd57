/** Tests how the time spent in each tier is parsed from the Server-Timing header, and averaged. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { averageTimes, parseTierTimes } from "./timed-client.ts";

test("`parseTierTimes` computes the front-end's total time by adding up the durations in a Server-Timing header", () => {
  const read = parseTierTimes("frontend;dur=0.5, order;dur=1, catalog;dur=2", 4);
  assert.deepEqual(read, { catalog: 2, order: 1, frontend: 3.5, client: 4 });
  assert.deepEqual(parseTierTimes("frontend;dur=0.003", 1), { frontend: 0.003, client: 1 });
});

test("`averageTimes` counts a cache hit as 0 ms in the catalog, and gives no average for a tier that no request reached", () => {
  const miss = { catalog: 2, frontend: 3, client: 5 };
  const hit = { frontend: 1, client: 3 };
  assert.deepEqual(averageTimes([miss, hit]), { catalog: 1, frontend: 2, client: 4 });
});

test("an inclusive front-end time is taken as it is", () => {
  const times = parseTierTimes("frontend;dur=1.2, order;dur=0.8, catalog;dur=0.3", 2, true);
  assert.deepEqual(times, { frontend: 1.2, order: 0.8, catalog: 0.3, client: 2 });
});
