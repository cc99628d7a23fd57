import assert from "node:assert/strict";
import { test } from "node:test";
import type { TimelineEvent } from "../../src/protocol/timeline.ts";
import { countEvents, distinctWarnings } from "./event-summary.ts";

test("the torture report counts elections and resent orders from the events, and lists a repeated warning only once", () => {
  const warning = { kind: "warning", message: "no majority answers" } as const;
  const changed = { kind: "state-changed", term: 1, leader: 1 } as const;
  const events: readonly TimelineEvent[] = (
    [
      ["order-1", { ...changed, state: "leader" }],
      ["order-2", { ...changed, state: "follower" }],
      ["frontend-1", { kind: "orders-resent", count: 3 }],
      ["frontend-2", { kind: "orders-resent", count: 4 }],
      ["order-1", warning],
      ["order-1", warning],
    ] as const
  ).map(([process, event], at) => ({ at, process, event }));
  const counts = countEvents(events);
  assert.equal(counts["replicas elected leader"], 1);
  assert.equal(counts["orders that front-ends sent again"], 7);
  assert.equal(counts["torn tails cut"], 0);
  assert.deepEqual(distinctWarnings(events), ["order-1: no majority answers"]);
});
