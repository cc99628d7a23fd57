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

export class Timeline {
  readonly events: FormattedEvent[] = [];
  readonly #schedule: Schedule;
  readonly #currentUserRequest: () => BuyerRequest | undefined;
  readonly #traces = new RequestTraceCollector();
  /** The requests that wait for their traces, keyed by the id of the trace. */
  readonly #requestsByTraceId = new Map<string, BuyerRequest>();

  /**
   * The callback `received` returns the request that the front-end is receiving at this moment, if the playground's
   * user sent it. Otherwise it returns `undefined`.
   */
  constructor(schedule: Schedule, received: () => BuyerRequest | undefined) {
    this.#schedule = schedule;
    this.#currentUserRequest = received;
  }

  add(process: string, event: TimelineEvent["event"]): void {
    const timed = { at: this.#schedule.now, process, event };
    this.#traces.add(timed, timed.at);
    if (event.kind === "request-received") {
      const request = this.#currentUserRequest();
      if (request !== undefined) this.#requestsByTraceId.set(event.request, request);
    } else if (event.kind === "request-answered") {
      for (const ms of traceCollectionDelaysMs) this.#schedule.after(ms, () => this.#attachFinishedTraces());
    } else if (!isRequestEvent(event)) keepNewest(this.events, toShownEvent(timed), eventsMax);
  }

  /** Completes the open traces of a front-end that has exited, because the restarted front-end will reuse their ids. */
  recordExit(process: string): void {
    const at = this.#schedule.now;
    const event = {
      kind: "process-exited",
      code: null,
      signal: "SIGKILL",
      wanted: true,
      restartInMs: null,
    } as const;
    this.#traces.add({ at, process, event }, at);
    this.#attachFinishedTraces();
  }

  #attachFinishedTraces(): void {
    for (const trace of this.#traces.takeFinished(this.#schedule.now)) {
      const request = this.#requestsByTraceId.get(trace.request);
      if (request !== undefined) request.trace = stepLines(trace, false);
      this.#requestsByTraceId.delete(trace.request);
    }
  }
}
