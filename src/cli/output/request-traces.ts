/**
 * Builds one trace per request from the steps that the processes report. This module reads no clock: callers pass the
 * current time.
 */
import { isRequestEvent } from "../../protocol/request-events.ts";
import type { TimelineEvent } from "../../protocol/timeline.ts";

/** After a write is answered, its trace waits this long for steps from replicas that were not part of the majority. */
const lateStepsWaitMs = 100;
/**
 * How long to wait for a request's answer before printing its trace anyway. This must exceed the minute that a long
 * poll of the change feed may take.
 */
const unansweredTimeoutMs = 90_000;
const recentEventsMax = 1_000;

export interface RequestTrace {
  readonly request: string;
  /** The request's steps, sorted by time. The first is `request-received`. */
  readonly steps: readonly TimelineEvent[];
  /** Other events in the market while the request was in progress, such as an election. */
  readonly events: readonly TimelineEvent[];
}

type Event = TimelineEvent["event"];
type EventOfKind<Kind> = TimelineEvent & { readonly event: Extract<Event, { readonly kind: Kind }> };

export function eventsOfKind<Kind extends Event["kind"]>(
  events: readonly TimelineEvent[],
  ...kinds: readonly Kind[]
): readonly EventOfKind<Kind>[] {
  return events.filter((each): each is EventOfKind<Kind> => kinds.some((kind) => kind === each.event.kind));
}

/** Whether the event is printed only inside a request's trace, rather than on a line of its own. */
export const isTraceStep = ({ event }: TimelineEvent): boolean =>
  isRequestEvent(event) && ("request" in event || "position" in event);

export class RequestTraceCollector {
  readonly #openTraces = new Map<string, { readonly steps: TimelineEvent[]; dueMs: number }>();
  /** The most recent events that do not belong to a request. */
  #recentEvents: TimelineEvent[] = [];

  /** Records an event of any kind. Events from different processes may arrive in any order. */
  add(given: TimelineEvent, nowMs: number): void {
    const { process, event } = given;
    if (isRequestEvent(event) && "request" in event && event.request !== undefined) {
      const open = this.#openTraces.getOrInsert(event.request, {
        steps: [],
        dueMs: nowMs + unansweredTimeoutMs,
      });
      open.steps.push(given);
      if (event.kind === "request-answered")
        open.dueMs = nowMs + (eventsOfKind(open.steps, "command-sent").length > 0 ? lateStepsWaitMs : 0);
      return;
    }
    if (this.#recentEvents.push(given) > 2 * recentEventsMax)
      this.#recentEvents = this.#recentEvents.slice(-recentEventsMax);
    if (event.kind !== "process-exited") return;
    for (const [request, open] of this.#openTraces) if (request.startsWith(`${process}#`)) open.dueMs = nowMs;
  }

  /**
   * Removes and returns the finished traces, in the order in which their requests were answered. A trace without its
   * `request-received` step is dropped.
   */
  takeFinished(nowMs: number): readonly RequestTrace[] {
    const answeredAt = (steps: readonly TimelineEvent[]): number =>
      eventsOfKind(steps, "request-answered")[0]?.at ?? 0;
    const ended = [...this.#openTraces].filter(([, { dueMs }]) => dueMs <= nowMs + lateStepsWaitMs);
    const traces: RequestTrace[] = [];
    for (const [request, { steps, dueMs }] of ended.sort(
      ([, a], [, b]) => answeredAt(a.steps) - answeredAt(b.steps),
    )) {
      // Stop at the first trace that is not due yet. Traces must stay in the order of their answers, so that a read is
      // not shown before a purchase whose effect it saw.
      if (dueMs > nowMs) break;
      this.#openTraces.delete(request);
      const [received] = eventsOfKind(steps, "request-received");
      if (received !== undefined) traces.push({ request, ...this.#assembleTrace(received, steps) });
    }
    return traces;
  }

  #assembleTrace(received: TimelineEvent, steps: readonly TimelineEvent[]): Omit<RequestTrace, "request"> {
    const positions = eventsOfKind(steps, "entry-appended").map(({ event }) => event.position);
    const since = this.#recentEvents.filter(({ at }) => at >= received.at);
    const cacheEvents = eventsOfKind(since, "cache-invalidated", "cache-refilled").filter(({ event }) =>
      positions.includes(event.position),
    );
    const later = [...steps.filter((step) => step !== received), ...cacheEvents].sort((a, b) => a.at - b.at);
    const until = eventsOfKind(steps, "request-answered")[0]?.at ?? Number.POSITIVE_INFINITY;
    return {
      steps: [received, ...later],
      events: since.filter(({ at, event }) => at <= until && !isRequestEvent(event)),
    };
  }
}
