import assert from "node:assert/strict";
import { test } from "node:test";
import { positionAfterRestore } from "./restored-state.ts";

const nowMs = Date.UTC(2026, 11, 19);
const secondMs = 1_000;

test("two markets restored from one backup at different times do not use the same log positions", () => {
  const first = positionAfterRestore(12_345, nowMs);
  const again = positionAfterRestore(12_345, nowMs + 60 * secondMs);
  const fastest = 500_000;
  assert.ok(first > 12_345);
  assert.ok(again > first + 60 * fastest, "the market of the first restore has not come so far in a minute");
  const next = positionAfterRestore(first + 3_600 * fastest, nowMs + 3_600 * secondMs);
  assert.ok(next > first + 3_600 * fastest);
});

test("two markets restored at almost the same moment start with different positions", () => {
  const first = positionAfterRestore(12_345, nowMs + 0.25);
  assert.ok(positionAfterRestore(12_345, nowMs + 0.5) > first);
  assert.ok(positionAfterRestore(12_345, nowMs + 20.5) > first + 10_000);
});

test("log positions keep increasing after a restore, even if the system clock was set back", () => {
  const first = positionAfterRestore(1, nowMs);
  assert.ok(positionAfterRestore(first + 5, nowMs - 86_400 * secondMs) > first + 1_000_000_000);
});

test("the starting position of a restored market stays below 2^51 for the next sixty years", () => {
  assert.ok(positionAfterRestore(1, Date.UTC(2086, 0)) < 2 ** 51);
});
