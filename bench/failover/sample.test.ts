import assert from "node:assert/strict";
import { test } from "node:test";
import type { TimelineEvent } from "../../src/protocol/timeline.ts";
import { buildSample, compareOrders, countHandBacks, longestGapMs, splitIntoPhases } from "./sample.ts";

test("a gap counts if it overlaps the window, and is infinite if no answer ends it", () => {
  const answeredAt = [0, 90, 130, 140, 200, 500];
  assert.equal(longestGapMs(answeredAt, { from: 100, to: 135 }), 40);
  assert.equal(longestGapMs(answeredAt, { from: 100, to: 150 }), 60);
  assert.equal(longestGapMs(answeredAt, { from: 100, to: 600 }), Number.POSITIVE_INFINITY);
});

test("the phases follow the replica that wins the election, and end with the first answer after it", () => {
  const state = (at: number, process: string, state: "pre-candidate" | "candidate" | "leader") =>
    ({ at, process, event: { kind: "state-changed", state, term: 2, leader: null } }) as const;
  const seen = (at: number, leader: number | null) =>
    ({ at, process: "frontend-1", event: { kind: "leader-seen", leader, term: 2 } }) as const;
  const events = [
    seen(101, null),
    state(102, "order-1", "pre-candidate"),
    state(104, "order-2", "pre-candidate"),
    state(110, "order-2", "candidate"),
    state(120, "order-2", "leader"),
    seen(123, 2),
  ];
  const answeredAt = [95, 101, 160, 170];
  assert.deepEqual(splitIntoPhases(answeredAt, { from: 100, to: 200, events }), [4, 6, 10, 3, 37]);
  assert.equal(splitIntoPhases(answeredAt, { from: 100, to: 200, events: events.slice(0, -1) }), undefined);
});

test("a stopping leader's own transfer is not a hand-back", () => {
  const transfer = (process: string, to: number): TimelineEvent => ({
    at: 1,
    process,
    event: { kind: "leadership-transferred", to },
  });
  const events = [transfer("order-3", 2), transfer("order-2", 3)];
  assert.equal(countHandBacks({ from: 0, to: 2, victim: "order-3", events }), 1);
});

test("a sample has the failures since its window began, and the load's rate within the window", () => {
  const report = {
    answers: [50, 200, 300, 700].map((at) => ({ at, id: `${at}` })),
    failures: [
      { at: 60, kind: "refused" },
      { at: 110, kind: "broken" },
      { at: 650, kind: "timed out" },
    ],
  } as const;
  const sample = buildSample({ from: 100, to: 600 }, { ...report, failures: [] }, report);
  assert.deepEqual(sample.clientFailures, []);
  assert.deepEqual(sample.loadFailures, ["broken", "timed out"]);
  assert.equal(sample.loadOrdersPerSecond, 4);
});

test("missing and repeated orders are counted, and an order that was stored without an answer is allowed", () => {
  assert.deepEqual(compareOrders(["a", "b", "c"], ["a", "c", "c", "d"]), { missing: 1, repeated: 1 });
});
