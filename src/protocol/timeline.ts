/** The events that `watch` shows: those that processes report, and those that the supervisor observes. */

import { featureEvents } from "../app/operation.ts";
import { bad, type EventKind, type EventOf, good, notable, quiet } from "../lib/event.ts";
import type { LogLevel } from "./log-record.ts";
import type { ProcessEvent } from "./process.ts";
import { processEvents } from "./process-events.ts";
import { requestEvents } from "./request-events.ts";

interface ProcessExit {
  readonly code: number | null;
  readonly signal: string | null;
  /** Whether the exit was requested: by `kill --stay-down`, `down` or Ctrl-C. */
  readonly wanted: boolean;
  /** The delay before the restart, or `null` if the process is not restarted. */
  readonly restartInMs: number | null;
}

const processExitedEvent: EventKind<ProcessExit> = {
  topic: "processes",
  tone: ({ wanted }) => (wanted ? "quiet" : "bad"),
  level: ({ wanted }) => (wanted ? "info" : "warn"),
  text({ signal, code, wanted, restartInMs }) {
    const how = signal === null ? `exited with code ${code}` : `was terminated by ${signal}`;
    if (wanted || restartInMs === null) return how;
    return `${how}; ${restartInMs === 0 ? "restarting now" : `restarting in ${restartInMs} ms`}`;
  },
};

const supervisorEvents = {
  /** `run` identifies this start of the market. The logs of 0.8 and earlier lack it. */
  "process-started": quiet<{ pid: number; run?: string | undefined }>(
    "processes",
    ({ pid }) => `started with process id ${pid}`,
  ),
  /** The subcommand `kill` has killed the process. */
  "process-killed": bad("processes", "was killed (SIGKILL)"),
  "process-ready": good<{ tookMs: number }>("processes", ({ tookMs }) => `ready after ${tookMs} ms`),
  "process-exited": processExitedEvent,
  "process-paused": notable("processes", "was paused (SIGSTOP)"),
  "process-resumed": notable("processes", "was resumed (SIGCONT)"),
  /** The process has failed, and is not restarted until the operator runs `bazaar start`. */
  "process-failed": bad<{ message: string }>("processes", ({ message }) => `FAILED: ${message}`, "error"),
  "link-cut": notable<{ peer: string; oneWay: boolean }>("links", ({ peer, oneWay }) => {
    return oneWay ? `can no longer send to ${peer}` : `is cut off from ${peer}`;
  }),
  "link-slowed": notable<{ delayMs: number; loss: number }>("links", ({ delayMs, loss }) => {
    if (delayMs === 0 && loss === 0) return "its links are no longer slowed";
    return `its links are delayed by ${delayMs} ms${loss === 0 ? "" : `, with a loss probability of ${loss}`}`;
  }),
  "links-healed": notable("links", "its links work again"),
};

export type SupervisorEvent = EventOf<typeof supervisorEvents>;

const eventKinds = new Map<string, EventKind<object>>([
  ...Object.entries({ ...processEvents, ...requestEvents, ...supervisorEvents }),
  ...featureEvents.map((kind) => [kind.name, kind] as const),
]);

/**
 * Looks up how an event is displayed. Returns `undefined` for an unknown kind of event, which a newer version may send.
 */
export const lookUpEventKind = ({ kind }: { readonly kind: string }): EventKind<object> | undefined =>
  eventKinds.get(kind);

export const eventLogLevel = (event: { readonly kind: string }): LogLevel =>
  lookUpEventKind(event)?.level?.(event) ?? "info";

/** The topics that `watch --only` accepts. */
export const watchTopics: readonly string[] = [
  ...new Set([
    ...["election", "replication", "leases", "recovery"],
    ...featureEvents.map(({ topic }) => topic),
    ...["processes", "links"],
  ]),
];

/** An event with its monotonic time, before the supervisor converts that to Unix time. */
export interface ObservedEvent {
  /** The time of the event, by the monotonic clock in event-clock.ts. */
  readonly monotonicMs: number;
  readonly process: string;
  readonly event: SupervisorEvent | ProcessEvent;
}

export interface TimelineEvent {
  /**
   * The time of the event in Unix milliseconds, with microseconds as the fraction. The events of all processes can be
   * sorted by it.
   */
  readonly at: number;
  /** The process's name, such as `order-3`. */
  readonly process: string;
  readonly event: SupervisorEvent | ProcessEvent;
}
