import assert from "node:assert/strict";
import { test } from "node:test";
import {
  afterExit,
  afterReady,
  afterSpawn,
  type Lifecycle,
  neverStarted,
  restartTimes,
} from "./lifecycle.ts";

/**
 * Returns the restart delays of a process that exits `count` times, each time after being ready for `readyForMs`. With
 * `undefined`, it never becomes ready.
 */
function restartDelaysMs(
  count: number,
  readyForMs: number | undefined,
  lifecycle = neverStarted,
): (number | null)[] {
  return Array.from({ length: count }, () => {
    lifecycle = afterSpawn(lifecycle);
    if (readyForMs !== undefined) lifecycle = afterReady(lifecycle, 0);
    const exit = afterExit(lifecycle, readyForMs ?? 0);
    lifecycle = exit.lifecycle;
    return exit.restartInMs;
  });
}

test("a process that keeps crashing after it was ready is always restarted, with growing delays", () => {
  assert.deepEqual(restartDelaysMs(9, 500), [0, 100, 200, 400, 800, 1_600, 3_200, 5_000, 5_000]);
});

test("a process that never becomes ready is not restarted after its fifth exit", () => {
  assert.deepEqual(restartDelaysMs(5, undefined), [0, 100, 200, 400, null]);
});

test("a process that exits after being ready for ten seconds is restarted without delay, and its backoff is reset", () => {
  const late: Lifecycle = { ...neverStarted, delayMs: 5_000 };
  assert.deepEqual(restartDelaysMs(2, restartTimes.stableAfterMs, late), [0, 0]);
  assert.deepEqual(restartDelaysMs(1, restartTimes.stableAfterMs - 1, late), [5_000]);
  const recovered = afterExit(afterReady(late, 0), restartTimes.stableAfterMs).lifecycle;
  assert.deepEqual(restartDelaysMs(1, 0, recovered), [restartTimes.backoffFirstMs]);
});

test("a process's count of failed starts is reset as soon as the process becomes ready", () => {
  assert.equal(
    afterExit(afterReady({ ...neverStarted, exitsBeforeReady: 4 }, 0), 1).lifecycle.exitsBeforeReady,
    0,
  );
});

test("a process is not restarted after it reported that it cannot start, or after it was told to stay down", () => {
  const starting = afterSpawn(neverStarted);
  const refused = afterExit({ ...starting, failure: "wrong data" }, 0);
  assert.deepEqual([refused.lifecycle.state, refused.restartInMs], ["failed", null]);
  const stopped = afterExit({ ...starting, desired: "down" }, 0);
  assert.deepEqual(
    [stopped.lifecycle.state, stopped.restartInMs, stopped.lifecycle.restarts],
    ["down", null, 0],
  );
});
