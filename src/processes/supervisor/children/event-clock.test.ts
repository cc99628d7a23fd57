import assert from "node:assert/strict";
import { test } from "node:test";
import { EventClock, monotonicMs } from "./event-clock.ts";

test("monotonic times are converted to Unix time without changing their order or distance", () => {
  const clock = new EventClock();
  const reading = monotonicMs();
  const at = clock.unixMs(reading);
  assert.ok(Math.abs(at - Date.now()) < 1_000);
  assert.equal(Math.round((clock.unixMs(reading + 0.25) - at) * 1_000), 250);
});

test("the conversion follows a change of the wall clock", (t) => {
  const clock = new EventClock();
  const before = clock.unixMs(monotonicMs());
  t.mock.method(Date, "now", () => before - 3_600_000);
  assert.ok(clock.unixMs(monotonicMs()) < before - 3_000_000);
});
