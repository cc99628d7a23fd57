/**
 * Keeps the most recent events of one simulated system, and attaches to each of the user's requests its trace, as
 * `watch --requests` prints it.
 */
import { eventParts } from "../../../src/cli/output/event-text.ts";
import { RequestTraceCollector } from "../../../src/cli/output/request-traces.ts";
import { stepLines } from "../../../src/cli/output/trace-text.ts";
import { isRequestEvent } from "../../../src/protocol/request-events.ts";
import type { TimelineEvent } from "../../../src/protocol/timeline.ts";
import type { FormattedEvent } from "../../../src/ui/model/frames.ts";
import type { Schedule } from "../../sim/machines/schedule.ts";
import type { BuyerRequest } from "./buyers.ts";
import { keepNewest } from "./newest.ts";

const eventsMax = 30;
/**
 * The delays after a reply at which finished traces are collected. A read's trace is complete at once; an order's waits
 * 100 ms for the slowest replica.
 */
const traceCollectionDelaysMs = [0, 101] as const;

function toShownEvent(timed: TimelineEvent): FormattedEvent {
  const { event } = timed;
  const parts = eventParts(timed);
  // Only the published course protocol has a leader in term 0. It has neither terms nor elections, so its events need
  // different wording.
  if (event.kind !== "state-changed" || event.term > 0 || event.leader === null) return parts;
  return {
    ...parts,
    text: event.state === "leader" ? "was made LEADER by the front-end" : `follows order-${event.leader}`,
  };
}

/**
 * `currentUserRequest` returns the request that the front-end is receiving at this moment, if the playground's user sent
 * it. Otherwise it returns `undefined`.
 */
export function createTimeline(schedule: Schedule, currentUserRequest: () => BuyerRequest | undefined) {
  const events: FormattedEvent[] = [];
  const traces = new RequestTraceCollector();
  /** The requests that wait for their traces, keyed by the id of the trace. */
  const requestsByTraceId = new Map<string, BuyerRequest>();

  function attachFinishedTraces(): void {
    for (const trace of traces.takeFinished(schedule.now)) {
      const request = requestsByTraceId.get(trace.request);
      if (request !== undefined) request.trace = stepLines(trace, false);
      requestsByTraceId.delete(trace.request);
    }
  }

  return {
    events,

    add(process: string, event: TimelineEvent["event"]): void {
      const timed = { at: schedule.now, process, event };
      traces.add(timed, timed.at);
      if (event.kind === "request-received") {
        const request = currentUserRequest();
        if (request !== undefined) requestsByTraceId.set(event.request, request);
      } else if (event.kind === "request-answered") {
        for (const ms of traceCollectionDelaysMs) schedule.after(ms, () => attachFinishedTraces());
      } else if (!isRequestEvent(event)) keepNewest(events, toShownEvent(timed), eventsMax);
    },

    /** Completes the open traces of a front-end that has exited, because the restarted front-end will reuse their ids. */
    recordExit(process: string): void {
      const at = schedule.now;
      const event = {
        kind: "process-exited",
        code: null,
        signal: "SIGKILL",
        wanted: true,
        restartInMs: null,
      } as const;
      traces.add({ at, process, event }, at);
      attachFinishedTraces();
    },
  };
}
export type Timeline = ReturnType<typeof createTimeline>;
