import assert from "node:assert/strict";
import { test } from "node:test";
import { explainOrderDelay, leaseHolders } from "./trace.ts";

const makeOrderTiming = (tookMs: number) => ({
  number: 1,
  item: "A",
  quantity: 1,
  sentAt: 0,
  tookMs,
  by: "Ana",
});
const killedEvent = {
  at: 1,
  process: "order-3",
  kind: "process-killed",
  topic: "",
  tone: "bad",
  text: "was killed",
} as const;
const electedEvent = {
  ...killedEvent,
  process: "order-2",
  kind: "state-changed",
  tone: "good",
  text: "was elected",
} as const;

test("the explanation of a slow order names the fault and the newly elected leader that answered the order", () => {
  const events = [killedEvent, electedEvent];
  assert.match(
    explainOrderDelay({ timing: makeOrderTiming(900), events }),
    /because order-3 was killed\. Then order-2 was elected/,
  );
  assert.match(explainOrderDelay({ timing: makeOrderTiming(20), events }), /usual way/);
  assert.match(explainOrderDelay({ timing: makeOrderTiming(900), events: [] }), /cause is unknown/);
  assert.match(explainOrderDelay({ events }), /client is unknown/);
});

test("a failover explains a slow order only if the order waited during it", () => {
  const explain = (killedAt: number, electedAt: number): string =>
    explainOrderDelay({
      timing: makeOrderTiming(200),
      events: [
        { ...killedEvent, at: killedAt },
        { ...electedEvent, at: electedAt },
      ],
    });
  assert.match(explain(201, 300), /cause is unknown/);
  assert.match(explain(-300, -1), /cause is unknown/);
  assert.match(explain(-300, 150), /^It waited because order-3 was killed/);
});

test("the console counts a front-end as a lease holder from the grant until the lease ends or the leader restarts", () => {
  const granted = (at: number, holder: string, session: number, process = "order-3") =>
    ({ at, process, event: { kind: "lease-granted", holder, session } }) as const;
  const events = [
    granted(10, "frontend-1", 1),
    granted(20, "frontend-2", 2),
    granted(30, "frontend-3", 1, "order-1"),
    { at: 40, process: "order-3", event: { kind: "lease-ended", holder: "frontend-1", session: 1 } },
    granted(50, "frontend-1", 3),
    { at: 60, process: "order-3", event: { kind: "process-started", pid: 7 } },
  ] as const;
  const held = [20, 40, 50, 60].map((at) => leaseHolders(events, "order-3", at));
  assert.deepEqual(leaseHolders(events, "order-3", 38), ["frontend-2"], "it had expired before");
  assert.deepEqual(held, [["frontend-1", "frontend-2"], ["frontend-2"], ["frontend-1", "frontend-2"], []]);
});
