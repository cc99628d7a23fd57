import assert from "node:assert/strict";
import { test } from "node:test";
import { retryAfterMs, retryPauseMs } from "./retry-pause.ts";

/** The times of the attempts, as if each took no time. */
function attempts(untilMs: number, random: () => number): readonly number[] {
  const times: number[] = [];
  for (let ms = 0; ms <= untilMs; ms += retryPauseMs(ms, random)) times.push(ms);
  return times;
}

test("pauses double from half a second to an hour", () => {
  const seconds = attempts(64_000, () => 0.5).map((ms) => ms / 1_000);
  assert.deepEqual(seconds, [0, 0.5, 1, 2, 4, 8, 16, 32, 64]);
  const day = 24 * 60 * 60 * 1_000;
  assert.equal(
    retryPauseMs(day, () => 0.5),
    60 * 60 * 1_000,
  );
  assert.ok(attempts(3 * day, () => 0).length < 120, "three days take few attempts");
});

test("jitter moves a pause by a quarter at most", () => {
  assert.deepEqual([retryPauseMs(1_000, () => 0), retryPauseMs(1_000, () => 1)], [750, 1_250]);
});

test("Retry-After may be seconds or a date, and is limited", () => {
  const now = Date.parse("2026-01-01T00:00:00Z");
  const read = (header: string | undefined): number => retryAfterMs(header, now);
  assert.equal(read("120"), 120_000);
  assert.equal(read("Thu, 01 Jan 2026 00:00:07 GMT"), 7_000);
  assert.equal(read("99999999999"), 60 * 60 * 1_000);
  for (const header of [undefined, "", "soon", "-5", "Wed, 31 Dec 2025 00:00:00 GMT"])
    assert.equal(read(header), 0);
});
