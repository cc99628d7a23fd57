import assert from "node:assert/strict";
import { test } from "node:test";
import type { TimelineEvent } from "../../protocol/timeline.ts";
import { EventSorter, EventSummarizer } from "./event-summary.ts";
import { eventLine, eventTopic } from "./event-text.ts";

type Event = TimelineEvent["event"];

const eventAt = (ms: number, process: string, event: Event): TimelineEvent => ({ at: ms, process, event });
const commitEvent = (to: number, orders: number): Event => ({
  kind: "entries-committed",
  from: to,
  to,
  position: to,
  orders,
});

/** Returns the lines printed for these events if they arrive without delay, including summaries that are due by `untilMs`. */
function printedLines(events: readonly TimelineEvent[], untilMs = 0): readonly string[] {
  const summary = new EventSummarizer({ entry: 10, orders: 5 });
  const lines = events.flatMap((event) => summary.linesToShow([event], event.at));
  return [...lines, ...summary.linesToShow([], untilMs)].map((line) => eventLine(line, false).slice(14));
}

test("an idle market prints no events, although it commits a tick every second", () => {
  const ticks = [1, 2, 3, 4].map((second) => eventAt(second * 1_000, "order-1", commitEvent(10 + second, 5)));
  assert.deepEqual(printedLines(ticks, 9_000), []);
});

test("the same warning from two processes is printed once if it concerns the whole market, and twice otherwise", () => {
  const both = (event: Event) =>
    printedLines([eventAt(0, "frontend-1", event), eventAt(1, "frontend-11", event)]);
  assert.equal(both({ kind: "warning", message: "The market is open.", isShared: true }).length, 1);
  assert.equal(both({ kind: "warning", message: "refuses connections" }).length, 2);
});

test("the event summary prints one line for a committed order, although all three replicas report the commit", () => {
  const events = [
    eventAt(1_000, "order-2", commitEvent(11, 6)),
    eventAt(1_001, "order-1", commitEvent(11, 6)),
    eventAt(1_002, "order-3", commitEvent(11, 6)),
  ];
  assert.deepEqual(printedLines(events, 9_000), ["order-2     committed 1 order in entry 11"]);
});

test("under load, commits are combined into one line per second, and the lines' order counts add up to the total", () => {
  const busy = Array.from({ length: 31 }, (_, i) =>
    eventAt(1_000 + i * 100, "order-1", commitEvent(11 + i, 6 + i)),
  );
  assert.deepEqual(printedLines(busy), [
    "order-1     committed 1 order in entry 11",
    "order-1     committed 10 orders in entries 12 to 21",
    "order-1     committed 10 orders in entries 22 to 31",
    "order-1     committed 10 orders in entries 32 to 41",
  ]);
});

test("frequent cache invalidations are combined into one line, which appears after a second even if no other event follows", () => {
  const invalidated: Event = { kind: "items-invalidated", entries: 3, holders: 2 };
  const events = [1_000, 1_100, 1_200].map((ms) => eventAt(ms, "order-1", invalidated));
  assert.deepEqual(printedLines(events, 2_000), [
    "order-1     invalidated the caches of 2 front-ends for 3 entries",
    "order-1     invalidated the caches of 2 front-ends for 6 entries",
  ]);
});

test("the event summary omits cache invalidations that no front-end needed to receive", () => {
  const idle: Event = { kind: "items-invalidated", entries: 3, holders: 0 };
  assert.deepEqual(printedLines([eventAt(1_000, "order-1", idle)], 2_000), []);
});

test("when a process is killed, its buffered events are printed before the line that reports the kill", () => {
  const invalidated: Event = { kind: "items-invalidated", entries: 3, holders: 2 };
  const events = [
    eventAt(1_000, "order-1", invalidated),
    eventAt(1_000, "order-1", commitEvent(11, 6)),
    eventAt(1_100, "order-1", invalidated),
    eventAt(1_100, "order-1", commitEvent(12, 7)),
    eventAt(1_200, "order-2", { kind: "process-killed" }),
    eventAt(1_200, "order-1", { kind: "process-killed" }),
  ];
  assert.deepEqual(printedLines(events, 3_000), [
    "order-1     invalidated the caches of 2 front-ends for 3 entries",
    "order-1     committed 1 order in entry 11",
    "order-2     was killed (SIGKILL)",
    "order-1     invalidated the caches of 2 front-ends for 3 entries",
    "order-1     committed 1 order in entry 12",
    "order-1     was killed (SIGKILL)",
  ]);
});

test("simultaneous losses of connections to one process are combined in one line", () => {
  const summary = new EventSummarizer({ entry: 0, orders: 0 });
  const lost = (process: string): TimelineEvent =>
    eventAt(1, process, { kind: "peer-lost", peer: "order-3" });
  const lines = summary.linesToShow([lost("order-1"), lost("frontend-1")], 1);
  assert.deepEqual(
    lines.map((line) => eventLine(line, false).slice(14)),
    ["order-3     is unreachable: order-1, frontend-1 lost the connection to it"],
  );
});

test('"knows no leader" is shown once for a replica, and again only after it has had a leader in between', () => {
  const follower = (term: number, leader: number | null): Event => ({
    kind: "state-changed",
    state: "follower",
    term,
    leader,
  });
  const events = [follower(2, null), follower(3, null), follower(3, 1), follower(3, null)];
  assert.deepEqual(printedLines(events.map((event, i) => eventAt(i, "order-2", event))), [
    "order-2     knows no leader in term 2",
    "order-2     follows order-1 in term 3",
    "order-2     knows no leader in term 3",
  ]);
});

const diskFullEventAt = (ms: number): TimelineEvent => eventAt(ms, "order-1", { kind: "disk-full" });
const eventTimes = (events: readonly TimelineEvent[]): readonly number[] => events.map((event) => event.at);

test("the event sorter orders events by their timestamps, even if an earlier event arrives slightly later", () => {
  const order = new EventSorter();
  order.add(diskFullEventAt(5.2), 10);
  order.add(diskFullEventAt(5.1), 30);
  assert.deepEqual(eventTimes(order.takeReady(50)), [], "something earlier may still come");
  assert.deepEqual(eventTimes(order.takeReady(110)), [5.1, 5.2]);
});

test("`EventSorter.takeAll` returns all buffered events in time order, even those that have only just arrived", () => {
  const order = new EventSorter();
  order.add(diskFullEventAt(1), 0);
  order.add(diskFullEventAt(90), 90);
  assert.deepEqual(eventTimes(order.takeReady(100)), [1]);
  order.add(diskFullEventAt(80), 120);
  assert.deepEqual(eventTimes(order.takeAll()), [80, 90]);
  assert.deepEqual(eventTimes(order.takeAll()), []);
});

test("an unknown event kind from a newer Bazaar version has no topic, so `watch` skips it", () => {
  assert.equal(eventTopic({ kind: "entries-committed" }), "replication");
  assert.equal(eventTopic({ kind: "an-event-of-a-later-version" }), undefined);
});
