import assert from "node:assert/strict";
import type { IncomingMessage, ServerResponse } from "node:http";
import { test } from "node:test";
import { pacingLimits, WriteLatencyMonitor } from "../../../lib/pacing.ts";
import { NodeHttpContext, respondProblem } from "../request/http-context.ts";
import { listLimits } from "../request/limits.ts";
import { createMetrics } from "../request/metrics.ts";
import { tooManyListRequests } from "../request/problem.ts";
import { ConcurrencyLimiter } from "./concurrency-limiter.ts";

class FakeRequest extends NodeHttpContext {
  /** The status of each reply. The rest of the reply is discarded. */
  readonly statuses: number[] = [];

  constructor(startedMs: number, now = () => startedMs) {
    const response = {
      destroyed: false,
      writeHead: (status: number) => this.statuses.push(status),
      end: () => {},
    };
    super({} as IncomingMessage, response as unknown as ServerResponse, {
      metrics: createMetrics([], []),
      now,
    });
  }
}

/**
 * Calls `act` from `calls` nested stack frames. The test uses this to simulate a call stack at least as deep as that of
 * a real request.
 */
function callAtStackDepth(calls: number, act: () => void): void {
  if (calls === 0) act();
  else callAtStackDepth(calls - 1, act);
}

test("the concurrency limiter does not overflow the stack when a full queue of requests fails one after another", () => {
  const turns = new ConcurrencyLimiter(listLimits, new WriteLatencyMonitor());
  const requests = Array.from(
    { length: listLimits.concurrent + listLimits.waiting },
    () => new FakeRequest(0),
  );
  const [first, ...others] = requests;
  assert.ok(first !== undefined);
  turns.run(first, () => {});
  const running = others.slice(0, listLimits.concurrent - 1);
  for (const each of running) turns.run(each, () => {});
  const waiting = others.slice(running.length);
  for (const each of waiting)
    turns.run(each, () => callAtStackDepth(30, () => respondProblem(each, tooManyListRequests)));
  respondProblem(first, tooManyListRequests);
  for (const { statuses } of waiting) assert.deepEqual(statuses, [503]);
});

test("requests that have waited too long are refused, whatever their position in the queue", () => {
  const turns = new ConcurrencyLimiter({ concurrent: 1, waiting: 3 }, new WriteLatencyMonitor());
  const [running, late, early, last] = [
    new FakeRequest(0),
    new FakeRequest(2_000),
    new FakeRequest(1_000),
    new FakeRequest(3_000),
  ];
  const ran: NodeHttpContext[] = [];
  for (const each of [running, late, early, last]) turns.run(each, () => ran.push(each));
  turns.tick(4_500);
  assert.deepEqual(
    [late, early, last].map(({ statuses }) => statuses),
    [[], [503], []],
  );
  respondProblem(running, tooManyListRequests);
  assert.deepEqual(ran, [running, late]);
});

test("many expired requests are refused over several ticks instead of all at once, and none of them runs", () => {
  const count = 100;
  const turns = new ConcurrencyLimiter({ concurrent: 1, waiting: count }, new WriteLatencyMonitor());
  const clock = { nowMs: 0 };
  const running = new FakeRequest(0, () => clock.nowMs);
  turns.run(running, () => {});
  const late = Array.from({ length: count }, () => new FakeRequest(0, () => clock.nowMs));
  for (const each of late) turns.run(each, () => assert.fail("it is too late"));
  let ran = false;
  const refused = (): number => late.filter(({ statuses }) => statuses[0] === 503).length;
  clock.nowMs = 10_000;
  turns.tick(clock.nowMs);
  assert.ok(refused() > 0 && refused() < count / 2);
  turns.run(new FakeRequest(clock.nowMs), () => {
    ran = true;
  });
  respondProblem(running, tooManyListRequests);
  assert.ok(ran);
  for (let ticks = 0; ticks < 10; ticks++) turns.tick(clock.nowMs);
  assert.equal(refused(), count);
});

function monitorWithSlowWrites(): WriteLatencyMonitor {
  const changes = new WriteLatencyMonitor();
  changes.submitted(0);
  changes.recordLatency(0, 1);
  changes.recordLatency(0, pacingLimits.slowMs);
  return changes;
}

test("a queued request that is about to expire is refused, and the next one with more time left runs", () => {
  const turns = new ConcurrencyLimiter({ concurrent: 1, waiting: 2 }, new WriteLatencyMonitor());
  const requests = [0, 0, 1_000].map((startedMs) => new FakeRequest(startedMs));
  const ran: number[] = [];
  for (const [number, each] of requests.entries()) turns.run(each, () => ran.push(number));
  turns.tick(2_990);
  respondProblem(requests[0] as FakeRequest, tooManyListRequests);
  assert.deepEqual([ran, requests[1]?.statuses], [[0, 2], [503]]);
});

test("while writes are slow, searches are throttled and start in arrival order", () => {
  const clock = { nowMs: 0 };
  const turns = new ConcurrencyLimiter({ ...listLimits, assumedStepMs: 1 }, monitorWithSlowWrites());
  const ran: string[] = [];
  const search = (name: string) => turns.run(new FakeRequest(0, () => clock.nowMs), () => ran.push(name));
  search("a");
  search("b");
  assert.deepEqual(ran, ["a"]);
  clock.nowMs = pacingLimits.pauseFactor;
  search("c");
  turns.tick(clock.nowMs);
  assert.deepEqual(ran, ["a", "b"]);
});

test("while writes are slow, requests for order lists run one at a time, with a pause after each", () => {
  const clock = { nowMs: 0 };
  const turns = new ConcurrencyLimiter(listLimits, monitorWithSlowWrites());
  const requests = Array.from({ length: 5 }, () => new FakeRequest(0, () => clock.nowMs));
  const ran: number[] = [];
  for (const [number, each] of requests.entries()) turns.run(each, () => ran.push(number));
  assert.deepEqual(ran, [0]);
  clock.nowMs = 10;
  respondProblem(requests[0] as FakeRequest, tooManyListRequests);
  assert.deepEqual(ran, [0]);
  const resumedMs = 10 + pacingLimits.pauseFactor * 10;
  turns.tick(resumedMs - 1);
  assert.deepEqual(ran, [0]);
  clock.nowMs = resumedMs;
  turns.tick(resumedMs);
  assert.deepEqual(ran, [0, 1]);
  clock.nowMs = pacingLimits.activeMs;
  turns.tick(clock.nowMs);
  assert.deepEqual(ran, [0, 1, 2, 3, 4], "as many as usual when changes have ended");
});
