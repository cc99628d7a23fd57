import assert from "node:assert/strict";
import { test } from "node:test";
import type { TimelineEvent } from "../../src/protocol/timeline.ts";
import { Timeline, unexpectedExits } from "./timeline.ts";

type Event = TimelineEvent["event"];

const timelineEvents = (...events: readonly (readonly [string, Event])[]): TimelineEvent[] =>
  events.map(([process, event], at) => ({ at, process, event }));
const startedEvent = (pid: number): Event => ({ kind: "process-started", pid });
const exitedEvent = (code: number | null, signal: string | null, wanted = false): Event => {
  return { kind: "process-exited", code, signal, wanted, restartInMs: 0 };
};

const unexpectedExitCases: readonly (readonly [
  name: string,
  events: TimelineEvent[],
  found: readonly string[],
])[] = [
  [
    "unexpectedExits reports a process that exits by itself",
    timelineEvents(["order-1", startedEvent(10)], ["order-1", exitedEvent(1, null)]),
    ["order-1 (process 10) exited unexpectedly with code 1"],
  ],
  [
    "unexpectedExits ignores deliberate kills and stops, but reports a later crash of the restarted process",
    timelineEvents(
      ["order-1", startedEvent(99)],
      ["order-1", exitedEvent(null, "SIGKILL")],
      ["order-2", startedEvent(20)],
      ["order-2", exitedEvent(null, "SIGKILL", true)],
      ["order-3", startedEvent(30)],
      ["order-3", { kind: "process-killed" }],
      ["order-3", exitedEvent(null, "SIGKILL")],
      ["order-1", startedEvent(11)],
      ["order-1", exitedEvent(null, "SIGSEGV")],
    ),
    ["order-1 (process 11) exited unexpectedly with SIGSEGV"],
  ],
  [
    "unexpectedExits ignores a process that exits in order to restart with a higher incarnation number",
    timelineEvents(
      ["order-1", startedEvent(10)],
      ["order-1", { kind: "life-outlived" }],
      ["order-1", exitedEvent(1, null)],
    ),
    [],
  ],
  [
    "unexpectedExits reports a process that its supervisor has given up restarting",
    timelineEvents(["catalog-1", { kind: "process-failed", message: "it exited five times" }]),
    ["catalog-1 is not restarted any more: it exited five times"],
  ],
];

for (const [name, events, found] of unexpectedExitCases) {
  test(name, () => assert.deepEqual(unexpectedExits(events, new Set([99])), found));
}

test("`Timeline.find` resolves to the next matching event, or to undefined after its timeout", async () => {
  const timeline = new Timeline();
  const [first, other, second] = timelineEvents(
    ["order-1", startedEvent(1)],
    ["order-2", startedEvent(2)],
    ["order-1", startedEvent(3)],
  );
  assert(first && other && second);
  timeline.add(first);
  const next = timeline.find(({ process: name }) => name === "order-1", 60_000);
  timeline.add(other);
  timeline.add(second);
  assert.equal(await next, second);
  assert.equal(await timeline.find(() => true, 0), undefined);
  assert.deepEqual(timeline.eventsOfKind("order-1", "process-started"), [startedEvent(1), startedEvent(3)]);
});
