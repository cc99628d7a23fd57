import assert from "node:assert/strict";
import { test } from "node:test";
import type { TimelineEvent } from "../../protocol/timeline.ts";
import { RequestTraceCollector } from "./request-traces.ts";
import { stepLines, traceLines } from "./trace-text.ts";

type ReportedEvent = readonly [at: number, process: string, event: TimelineEvent["event"]];

function collectTraces(...reported: readonly ReportedEvent[]): RequestTraceCollector {
  const traces = new RequestTraceCollector();
  for (const [at, process, event] of reported) traces.add({ at, process, event }, 0);
  return traces;
}

const request = "frontend-1#1";
const singleItemList = (name: string) => ({ first: [{ name, quantity: 2 }], more: 0 });
const receivedStep: ReportedEvent = [0, "frontend-1", { kind: "request-received", request }];
const sentStep: ReportedEvent = [
  1,
  "frontend-1",
  { kind: "command-sent", request, to: "order-3", isRepeated: false },
];
const answeredEvent = { kind: "request-answered", request, route: "POST /orders", status: 200 } as const;

test("a request's trace shows its steps, the cache invalidations that it caused, and a fault that it does not blame", () => {
  const traces = collectTraces(
    [
      300,
      "order-3",
      {
        kind: "entry-appended",
        request,
        action: "buy",
        lines: singleItemList("fox"),
        entry: 7,
        position: 9,
        commands: 3,
      },
    ],
    receivedStep,
    sentStep,
    [2, "order-2", { kind: "process-paused" }],
    [299, "frontend-2", { kind: "cache-invalidated", position: 6, replies: singleItemList("lego") }],
    [301, "frontend-2", { kind: "cache-invalidated", position: 9, replies: singleItemList("fox") }],
    [302, "frontend-1", answeredEvent],
    [303, "order-3", { kind: "entry-stored", request, entry: 7, follower: "order-1" }],
  );
  assert.deepEqual(
    traces.takeFinished(1_000).flatMap((trace) => stepLines(trace, false)),
    [
      "      1.0 ms  frontend-1  sends the request to the leader, order-3",
      '    300.0 ms  order-3     appends entry 7 to the log: buy 2 of "fox", with 2 other commands',
      '    301.0 ms  frontend-2  invalidation: drops "fox" from its cache',
      "    302.0 ms  frontend-1  answers 200",
      "    303.0 ms  order-3     gets the acknowledgement of order-1: entry 7 is on its disk",
      "              At that time, order-2 was paused.",
    ],
  );
});

test("a slow request's trace names an election only if the request was appended after it", () => {
  const lines = singleItemList("fox");
  const appended = {
    kind: "entry-appended",
    request,
    action: "buy",
    lines,
    entry: 7,
    position: 9,
    commands: 1,
  } as const;
  const lastLine = (appendedAt: number): string | undefined =>
    collectTraces(
      receivedStep,
      sentStep,
      [100, "order-1", { kind: "state-changed", state: "leader", term: 2, leader: 1 }],
      [appendedAt, "order-1", appended],
      [200, "frontend-1", answeredEvent],
    )
      .takeFinished(1_000)
      .flatMap((trace) => stepLines(trace, false))
      .at(-1);
  assert.match(lastLine(150) ?? "", /It waited for an election: order-1 was elected LEADER in term 2\.$/);
  assert.match(lastLine(50) ?? "", /answers 200$/);
});

test("traces are printed in the order in which requests were answered, even if an earlier trace is still incomplete", () => {
  const read = "frontend-1#2";
  const traces = collectTraces(
    receivedStep,
    sentStep,
    [2, "frontend-1", answeredEvent],
    [3, "frontend-1", { kind: "request-received", request: read }],
    [4, "frontend-1", { ...answeredEvent, request: read }],
  );
  assert.deepEqual(traces.takeFinished(50), []);
  assert.deepEqual(
    traces.takeFinished(100).map((trace) => trace.request),
    [request, read],
  );
});

test("when a front-end exits, the traces of its unanswered requests are printed", () => {
  const traces = collectTraces(
    receivedStep,
    sentStep,
    [2, "frontend-2", { ...answeredEvent, request: "frontend-2#5" }],
    [3, "frontend-1", { kind: "process-exited", code: 1, signal: null, wanted: false, restartInMs: 0 }],
  );
  assert.deepEqual(
    traces.takeFinished(0).map((trace) => traceLines(trace, false)[0]?.slice(14)),
    ["a request whose answer was not seen  (frontend-1#1)"],
  );
});
