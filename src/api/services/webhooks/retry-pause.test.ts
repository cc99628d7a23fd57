import assert from "node:assert/strict";
import { test } from "node:test";
import { parseRetryAfterMs, retryPauseMs } from "./retry-pause.ts";

/** Returns the times at which a failing delivery is attempted until `untilMs`, assuming that attempts take no time. */
function attemptTimesMs(untilMs: number, random: () => number): readonly number[] {
  const times: number[] = [];
  for (let ms = 0; ms <= untilMs; ms += retryPauseMs(ms, random)) times.push(ms);
  return times;
}

test("the pause between webhook retries doubles, from half a second up to an hour", () => {
  const seconds = attemptTimesMs(64_000, () => 0.5).map((ms) => ms / 1_000);
  assert.deepEqual(seconds, [0, 0.5, 1, 2, 4, 8, 16, 32, 64]);
  const day = 24 * 60 * 60 * 1_000;
  assert.equal(
    retryPauseMs(day, () => 0.5),
    60 * 60 * 1_000,
  );
  assert.ok(attemptTimesMs(3 * day, () => 0).length < 120, "three days take few attempts");
});

test("jitter changes the pause between webhook retries by at most 25 %", () => {
  assert.deepEqual([retryPauseMs(1_000, () => 0), retryPauseMs(1_000, () => 1)], [750, 1_250]);
});

test("a receiver's Retry-After header may be in seconds or a date, and is capped at one hour", () => {
  const now = Date.parse("2026-01-01T00:00:00Z");
  const read = (header: string | undefined): number => parseRetryAfterMs(header, now);
  assert.equal(read("120"), 120_000);
  assert.equal(read("Thu, 01 Jan 2026 00:00:07 GMT"), 7_000);
  assert.equal(read("99999999999"), 60 * 60 * 1_000);
  for (const header of [undefined, "", "soon", "-5", "Wed, 31 Dec 2025 00:00:00 GMT"])
    assert.equal(read(header), 0);
});
