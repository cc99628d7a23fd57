import assert from "node:assert/strict";
import { test } from "node:test";
import { batchLimits } from "../../../api/http/request/limits.ts";
import type { AdmittedBatch } from "../../../api/http/services/batch-scheduler.ts";
import { pacingLimits, WriteLatencyMonitor } from "../../../lib/pacing.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { orderWork } from "../../../market/values/work.ts";
import { requestTimeouts } from "../../../protocol/request-deadlines.ts";
import { BatchWindow, type BatchWindowOwner, estimateWork } from "./batch-window.ts";

const { windowWork, partWork } = batchLimits;
type Bodies = ReturnType<BatchWindowOwner["waitingBodies"]>;

const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Creates a `BatchWindow` with a clock that the test sets. */
function createWindow(waiting: Bodies = []) {
  const clock = { nowMs: 0 };
  const changes = new WriteLatencyMonitor();
  const window = new BatchWindow({
    now: () => clock.nowMs,
    changeMonitor: changes,
    waitingBodies: () => waiting,
  });
  return { clock, changes, window };
}

/**
 * Submits the parts of a batch one after another; each takes `partMs`. Returns the time at which each part was
 * submitted.
 */
async function submitParts(
  { clock, changes, window }: ReturnType<typeof createWindow>,
  batch: AdmittedBatch,
  partMs: number,
): Promise<readonly number[]> {
  const submittedMs: number[] = [];
  while (batch.unfinishedWork > 0) {
    const work = Math.min(partWork, batch.unfinishedWork);
    let entered = false;
    void window.reserve(work).then(() => {
      entered = true;
    });
    for (await nextTurn(); !entered; await nextTurn()) {
      clock.nowMs += 1;
      window.tick(clock.nowMs);
    }
    submittedMs.push(clock.nowMs);
    clock.nowMs += partMs;
    changes.submitted(clock.nowMs);
    window.release(batch, work);
  }
  return submittedMs;
}

test("a front-end submits the parts of a batch first come, first served, and pauses while too much work is pending", async () => {
  const { window } = createWindow();
  const batch = window.begin(3 * windowWork, 0);
  const entered: string[] = [];
  const enter = (name: string, work: number): void => {
    void window.reserve(work).then(() => entered.push(name));
  };
  enter("a", windowWork);
  enter("b", windowWork / 2);
  enter("c", windowWork / 2);
  enter("d", 1);
  await nextTurn();
  assert.deepEqual(entered, ["a"]);
  window.release(batch, 1);
  await nextTurn();
  assert.deepEqual(entered, ["a", "b"]);
  window.release(batch, windowWork - 1);
  await nextTurn();
  assert.deepEqual(entered, ["a", "b", "c"]);
  window.release(batch, windowWork / 2);
  await nextTurn();
  assert.deepEqual(entered, ["a", "b", "c", "d"]);
});

test("the batch scheduler reports that it is full while too much work is pending, and idle once every batch has finished", () => {
  const { window } = createWindow();
  const first = window.begin(batchLimits.admittedWork - 1, 0);
  assert.deepEqual([window.full, window.idle], [false, false]);
  const second = window.begin(100_000, 0);
  assert.equal(window.full, true);
  window.end(first);
  window.end(second);
  assert.deepEqual([window.full, window.idle], [false, true]);
});

test("a large batch pauses between its parts while other clients are writing", async () => {
  const world = createWindow();
  world.changes.submitted(0);
  const submittedMs = await submitParts(world, world.window.begin(4 * partWork, 0), 10);
  const step = 10 + 10 * pacingLimits.pauseFactor;
  assert.deepEqual(submittedMs, [0, step, 2 * step, 3 * step]);
  assert.ok(world.changes.isContended(world.clock.nowMs), "lists make way too");
});

test("a batch of orders is no longer throttled once individual writes stop arriving", async () => {
  const { clock, changes, window } = createWindow();
  const batch = window.begin(3 * partWork, 0);
  changes.submitted(0);
  changes.recordLatency(0, pacingLimits.alwaysSlowMs);
  let entered = 0;
  const enter = (): void => void window.reserve(partWork).then(() => entered++);
  enter();
  enter();
  await nextTurn();
  assert.equal(entered, 1);
  clock.nowMs = pacingLimits.activeMs;
  window.tick(clock.nowMs);
  await nextTurn();
  assert.equal(entered, 2);
  window.release(batch, partWork);
  enter();
  await nextTurn();
  assert.equal(entered, 3);
});

test("a large batch of orders is throttled, but leaves enough time for the batches queued behind it to meet their deadlines", async () => {
  const last = { bytes: 3_520_000, startedMs: 0 };
  const work = estimateWork(last.bytes);
  const parts = work / partWork;
  for (const partMs of [5, 15, 25]) {
    const alone = createWindow();
    alone.changes.submitted(0);
    const aloneMs = (await submitParts(alone, alone.window.begin(work, 0), partMs)).at(-1) ?? 0;
    assert.ok(aloneMs < requestTimeouts.deadlineMs, `${aloneMs} ms with parts of ${partMs} ms`);
    assert.ok(aloneMs > 2 * parts * partMs, "it paused");

    const first = createWindow([last, last]);
    first.changes.submitted(0);
    first.window.hurry();
    const firstMs = (await submitParts(first, first.window.begin(work, 0), partMs)).at(-1) ?? 0;
    assert.ok(
      firstMs + 2 * parts * partMs < requestTimeouts.deadlineMs,
      "the others need no pause to be in time",
    );
  }
});

test("a throttled batch of orders runs faster once a client has given up waiting, but not merely because other batches are queued", async () => {
  const waiting = { bytes: 4_000_000, startedMs: 0 };
  const endMs = async (others: Bodies, hurries: boolean) => {
    const world = createWindow(others);
    world.changes.submitted(0);
    if (hurries) world.window.hurry();
    return (await submitParts(world, world.window.begin(estimateWork(waiting.bytes), 0), 15)).at(-1) ?? 0;
  };
  assert.equal(Math.round((await endMs([waiting, waiting], false)) / 1_000), 8);
  assert.ok((await endMs([waiting, waiting], true)) < requestTimeouts.deadlineMs / 3);
});

test("time spent in the queue does not count towards a batch's timeout, unless the market stopped answering during that time", () => {
  const { clock, window } = createWindow();
  clock.nowMs = 5_000;
  window.markUnanswered();
  assert.equal(window.begin(1, 4_000, 9_000).deadlineMs, 14_000);
  assert.equal(window.begin(1, 6_000, 9_000).deadlineMs, 19_000);
});

test("waiting behind other large requests postpones a batch's deadline by at most 17 seconds", () => {
  const { window } = createWindow();
  assert.deepEqual(
    [1_000, 6_000, 50_000].map((turnMs) => window.begin(1, 1_000, turnMs).deadlineMs),
    [11_000, 16_000, 28_000],
  );
});

test("small batches are not throttled as long as individual writes stay fast", async () => {
  const world = createWindow();
  const submitOne = () => submitParts(world, world.window.begin(partWork, world.clock.nowMs), 10);
  assert.deepEqual([await submitOne(), await submitOne()], [[0], [10]]);
  world.changes.recordLatency(20, pacingLimits.alwaysSlowMs);
  assert.deepEqual([await submitOne(), await submitOne()], [[20], [30 + 10 * pacingLimits.pauseFactor]]);
});

test("estimating the work for a batch of orders from its size in bytes is never too low, and is less than 30 % too high", () => {
  const { ordersPerBatch } = requestLimits;
  const line = { id: 1, quantity: 1 };
  const bodies = [
    { orders: Array.from({ length: ordersPerBatch }, () => line) },
    { orders: Array.from({ length: 1_800 }, () => ({ lines: Array.from({ length: 100 }, () => line) })) },
  ];
  for (const body of bodies) {
    const actual = body.orders
      .map((order) => orderWork("lines" in order ? order : { lines: [order] }))
      .reduce((sum, work) => sum + work, 0);
    const work = estimateWork(JSON.stringify(body).length);
    assert.ok(work >= actual && work < 1.3 * actual, `${work} for ${actual}`);
  }
});
