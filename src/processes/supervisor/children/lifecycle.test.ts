import assert from "node:assert/strict";
import { test } from "node:test";
import { becameReady, exited, type Lifecycle, neverStarted, restartTimes, spawned } from "./lifecycle.ts";

/**
 * Returns the restart delays of a process that exits `count` times, each time after being ready for `readyForMs`. With
 * `undefined`, it never becomes ready.
 */
function delays(count: number, readyForMs: number | undefined, lifecycle = neverStarted): (number | null)[] {
  return Array.from({ length: count }, () => {
    lifecycle = spawned(lifecycle);
    if (readyForMs !== undefined) lifecycle = becameReady(lifecycle, 0);
    const exit = exited(lifecycle, readyForMs ?? 0);
    lifecycle = exit.lifecycle;
    return exit.restartInMs;
  });
}

test("a process that keeps crashing after it was ready is always restarted, with growing delays", () => {
  assert.deepEqual(delays(9, 500), [0, 100, 200, 400, 800, 1_600, 3_200, 5_000, 5_000]);
});

test("a process that never becomes ready is not restarted after its fifth exit", () => {
  assert.deepEqual(delays(5, undefined), [0, 100, 200, 400, null]);
});

test("a process that exits after being ready for ten seconds is restarted without delay, and its backoff is reset", () => {
  const late: Lifecycle = { ...neverStarted, delayMs: 5_000 };
  assert.deepEqual(delays(2, restartTimes.stableAfterMs, late), [0, 0]);
  assert.deepEqual(delays(1, restartTimes.stableAfterMs - 1, late), [5_000]);
  const recovered = exited(becameReady(late, 0), restartTimes.stableAfterMs).lifecycle;
  assert.deepEqual(delays(1, 0, recovered), [restartTimes.backoffFirstMs]);
});

test("a process's count of exits during startup is reset when it becomes ready, however briefly", () => {
  assert.equal(
    exited(becameReady({ ...neverStarted, exitsBeforeReady: 4 }, 0), 1).lifecycle.exitsBeforeReady,
    0,
  );
});

test("a process is not restarted after it reported that it cannot start, or after it was told to stay down", () => {
  const starting = spawned(neverStarted);
  const refused = exited({ ...starting, failure: "wrong data" }, 0);
  assert.deepEqual([refused.lifecycle.state, refused.restartInMs], ["failed", null]);
  const stopped = exited({ ...starting, desired: "down" }, 0);
  assert.deepEqual(
    [stopped.lifecycle.state, stopped.restartInMs, stopped.lifecycle.restarts],
    ["down", null, 0],
  );
});
