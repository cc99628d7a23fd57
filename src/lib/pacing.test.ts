import assert from "node:assert/strict";
import { test } from "node:test";
import { Pacer, pacingLimits, pauseAfterStepMs, type UnfinishedWork, WriteLatencyMonitor } from "./pacing.ts";

const { activeMs, contendedMs, slowMs, alwaysSlowMs, pauseFactor, pauseMsMax, patienceMs } = pacingLimits;

/**
 * Reports to the monitor a write that took `tookMs` and ended at `nowMs`. Returns whether the monitor then sees
 * contention.
 */
function reportWrite(changes: WriteLatencyMonitor, nowMs: number, tookMs: number): boolean {
  changes.submitted(nowMs);
  changes.recordLatency(nowMs, tookMs);
  return changes.isContended(nowMs);
}

test("`WriteLatencyMonitor` reports contention from the first slow write until writes stop or have been fast for 10 seconds", () => {
  const changes = new WriteLatencyMonitor();
  assert.equal(changes.isContended(0), false);
  assert.deepEqual([reportWrite(changes, 0, 1), reportWrite(changes, 0, slowMs)], [false, true]);
  assert.deepEqual([changes.isContended(activeMs - 1), changes.isContended(activeMs)], [true, false]);
  assert.deepEqual(
    [reportWrite(changes, contendedMs - 1, 1), reportWrite(changes, contendedMs, 1)],
    [true, false],
  );
});

test("the write latency monitor stops reporting writes as slow once their latency has stayed the same for long enough", () => {
  const { fastestRememberedMs: periodMs, slowFactor } = pacingLimits;
  const changes = new WriteLatencyMonitor();
  const isSlow = (nowMs: number, tookMs: number): boolean => reportWrite(changes, nowMs, tookMs);
  assert.deepEqual(
    [isSlow(0, 1), isSlow(periodMs, 20), isSlow(2 * periodMs, 20), isSlow(2 * periodMs, 20 * slowFactor)],
    [false, true, false, true],
  );
});

test("`WriteLatencyMonitor` counts a 100 ms write as slow, even if it has measured no earlier writes", () => {
  assert.ok(reportWrite(new WriteLatencyMonitor(), 0, alwaysSlowMs));
});

test("heavy background work is throttled only while individual orders or other writes are arriving", () => {
  const changes = new WriteLatencyMonitor();
  changes.recordHeavyWork(0);
  assert.equal(reportWrite(changes, 1, 1), false);
  changes.recordHeavyWork(2);
  assert.equal(changes.isContended(2), true);
});

test("the pause after a step of background work is at most one second, however long the step took", () => {
  const changes = new WriteLatencyMonitor();
  const pacer = new Pacer(changes, { concurrent: 4 });
  const endMs = 5_000;
  pacer.recordStepStart(0);
  reportWrite(changes, endMs, alwaysSlowMs);
  pacer.recordStepEnd(endMs);
  reportWrite(changes, endMs + pauseMsMax - 1, 1);
  assert.deepEqual(
    [pacer.mayStart(endMs + pauseMsMax - 1), pacer.mayStart(endMs + pauseMsMax)],
    [false, true],
  );
});

const batchDeadlineMs = 8_000;
/** A batch request with `work` units left to do. In these tests, one unit takes a millisecond. */
const unfinishedBatch = (work: number, startedMs = 0): UnfinishedWork => ({
  work,
  startedMs,
  deadlineMs: startedMs + batchDeadlineMs + pacingLimits.reserveMs,
});

const pauseCases: readonly [string, number, readonly UnfinishedWork[], number][] = [
  ["nothing is left to do", 1_000, [], pauseFactor],
  ["a small batch", 0, [unfinishedBatch(100)], pauseFactor],
  [
    "a batch that can be answered before its client becomes impatient",
    0,
    [unfinishedBatch(patienceMs / 2)],
    1,
  ],
  ["a batch for which that is too late", 0, [unfinishedBatch(batchDeadlineMs / 4)], 3],
  ["a batch that has just enough time", batchDeadlineMs / 2, [unfinishedBatch(batchDeadlineMs / 2)], 0],
  ["a batch that will be late", batchDeadlineMs, [unfinishedBatch(batchDeadlineMs)], 0],
  [
    "a batch that others wait for",
    0,
    [unfinishedBatch(batchDeadlineMs / 4), unfinishedBatch(batchDeadlineMs / 4)],
    1,
  ],
  [
    "a batch that newer ones wait for",
    batchDeadlineMs - 4_000,
    [unfinishedBatch(2_000), unfinishedBatch(2_000, 5_000)],
    1,
  ],
];

for (const [name, nowMs, queue, factor] of pauseCases)
  test(`the pause between steps of background work has the expected length in this case: ${name}`, () =>
    assert.equal(pauseAfterStepMs(nowMs, 1, 1, queue), factor));

test("background work shortens its pause between steps if the full pause would make it finish late", () => {
  assert.equal(pauseAfterStepMs(700, 700, 700, [unfinishedBatch(50)]), patienceMs - 700 - 50);
});
