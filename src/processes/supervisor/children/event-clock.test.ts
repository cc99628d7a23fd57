import assert from "node:assert/strict";
import { test } from "node:test";
import { EventClock, monotonicMs } from "./event-clock.ts";

test("converting monotonic timestamps to Unix time preserves their order and the intervals between them", () => {
  const clock = new EventClock();
  const reading = monotonicMs();
  const at = clock.unixMs(reading);
  assert.ok(Math.abs(at - Date.now()) < 1_000);
  assert.equal(Math.round((clock.unixMs(reading + 0.25) - at) * 1_000), 250);
});

test("after the system clock is set back, monotonic timestamps are converted to the new Unix time", (t) => {
  const clock = new EventClock();
  const before = clock.unixMs(monotonicMs());
  t.mock.method(Date, "now", () => before - 3_600_000);
  assert.ok(clock.unixMs(monotonicMs()) < before - 3_000_000);
});
