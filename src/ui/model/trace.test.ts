import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { testSeed } from "../../../scripts/test-seed.ts";
import type { TimelineEvent } from "../../protocol/timeline.ts";
import { explainOrderDelay, faultsBetween, leaseHolders } from "./trace.ts";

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

test("an order waited for an election only if that lay between its sending and its entry, and for no fault", async () => {
  const times = fc.integer({ min: -50, max: 50 });
  const property = fc.property(times, times, fc.nat(50), (killedAt, electedAt, appendedAt) => {
    const text = explainOrderDelay({
      timing: makeOrderTiming(200),
      appendedAt,
      faults: ["order-1 was paused"],
      events: [
        { ...killedEvent, at: killedAt },
        { ...electedEvent, at: electedAt },
      ],
    });
    const wait =
      0 <= electedAt && electedAt <= appendedAt
        ? "It waited for an election: order-2 was elected."
        : "It took 200 ms, and what it waited for was not seen.";
    assert.equal(text, `${wait} At that time, order-1 was paused.`);
  });
  await fc.assert(property, { seed: testSeed });
});

test("a quick order gets no explanation, and another client's order no time", () => {
  const trace = { appendedAt: 5, events: [], faults: [] };
  assert.equal(explainOrderDelay({ ...trace, timing: makeOrderTiming(20) }), "It took 20 ms.");
  assert.match(explainOrderDelay(trace), /does not know how long it waited\.$/);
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

test("a trace names exactly the faults that held while the order waited, however early they began", async () => {
  type Event = TimelineEvent["event"];
  const faults: readonly (readonly [process: string, begin: Event, end: Event, clause: string])[] = [
    ["order-1", { kind: "process-paused" }, { kind: "process-resumed" }, "order-1 was paused"],
    ["order-2", { kind: "process-killed" }, { kind: "process-ready", tookMs: 1 }, "order-2 was down"],
    ["order-3", { kind: "disk-full" }, { kind: "disk-freed" }, "the disk of order-3 was full"],
    [
      "order-1",
      { kind: "link-cut", peer: "order-2", oneWay: false },
      { kind: "links-healed" },
      "order-1 was cut off from order-2",
    ],
    [
      "order-3",
      { kind: "link-slowed", delayMs: 9, loss: 0 },
      { kind: "links-healed" },
      "the links of order-3 were delayed by 9 ms",
    ],
  ];
  const periods = fc.uniqueArray(fc.integer({ min: 1, max: 100_000 }), { minLength: 12, maxLength: 12 });
  const property = fc.property(periods, fc.constantFrom(20, 900, undefined), (times, tookMs) => {
    const period = (i: number): number[] => times.slice(2 * i, 2 * i + 2).sort((a, b) => a - b);
    const [from = 0, to = 0] = period(5);
    const events: TimelineEvent[] = [
      { at: 0, process: "order-3", event: { kind: "process-ready", tookMs: 1 } },
    ];
    const held = faults.flatMap(([process, begin, end, clause], i) => {
      const [began = 0, ended = 0] = period(i);
      events.push({ at: began, process, event: begin }, { at: ended, process, event: end });
      return began < to && ended > from ? clause : [];
    });
    const found = faultsBetween(
      events.sort((a, b) => a.at - b.at),
      from,
      to,
    );
    const text = explainOrderDelay({
      ...(tookMs && { timing: makeOrderTiming(tookMs) }),
      appendedAt: 0,
      events: [],
      faults: found,
    });
    assert.deepEqual(
      faults.map(([, , , clause]) => clause).filter((clause) => text.includes(clause)),
      held,
    );
  });
  await fc.assert(property, { seed: testSeed });
});
