/** Sorts and combines the events of several processes for display. Pure: the clock is an argument. */

import type { ClusterStatus } from "../../protocol/process.ts";
import type { TimelineEvent } from "../../protocol/timeline.ts";
import { WarningDeduplicator } from "./warning-deduplicator.ts";

/** Events take one or two milliseconds to arrive on an idle machine, and some tens on a busy one. */
const sortDelayMs = 100;

interface BufferedEvent {
  readonly event: TimelineEvent;
  readonly arrivedMs: number;
}

/**
 * Sorts events by time. They arrive over different channels and may overtake each other, so each is held back briefly
 * in case an earlier one is still on its way. A watcher then sees a vote before the leadership that it decided.
 */
export class EventSorter {
  #buffered: BufferedEvent[] = [];

  add(event: TimelineEvent, nowMs: number): void {
    this.#buffered.push({ event, arrivedMs: nowMs });
  }

  /** Removes and returns the events whose delay has passed, together with all earlier events, sorted by time. */
  take(nowMs: number): readonly TimelineEvent[] {
    let newest = Number.NEGATIVE_INFINITY;
    for (const { event, arrivedMs } of this.#buffered) {
      if (nowMs - arrivedMs >= sortDelayMs) newest = Math.max(newest, event.at);
    }
    const taken = this.#buffered.filter(({ event }) => event.at <= newest);
    if (taken.length === 0) return [];
    this.#buffered = this.#buffered.filter(({ event }) => event.at > newest);
    return taken.map(({ event }) => event).sort((a, b) => a.at - b.at);
  }

  /** Removes and returns all remaining events. Call it when no more will arrive. */
  takeAll(): readonly TimelineEvent[] {
    return this.take(Number.POSITIVE_INFINITY);
  }
}

/** Frequent events are combined into one line per interval of this length. */
const summaryIntervalMs = 1_000;

type Event = TimelineEvent["event"];
type EventOf<Kind extends Event["kind"]> = TimelineEvent & {
  readonly event: Extract<Event, { readonly kind: Kind }>;
};

/** The last committed entry, and the number of orders up to it. */
export interface CommitProgress {
  readonly entry: number;
  readonly orders: number;
}

/** Reads the commit progress from a cluster status. Without a status, the progress is zero. */
export function progressOf({ processes = [] }: Partial<ClusterStatus> = {}): CommitProgress {
  return {
    entry: Math.max(0, ...processes.map(({ commitIndex = 0 }) => commitIndex)),
    orders: Math.max(0, ...processes.map(({ orders = 0 }) => orders)),
  };
}

/** One event, or several of one kind combined. */
export interface Summary extends TimelineEvent {
  /** The number of orders in the committed entries. */
  readonly orders?: number;
  /** All processes that reported gaining or losing a connection to the same peer, including the process of this event. */
  readonly by?: readonly string[];
}

/**
 * Limits the rate of output: rare events are shown one by one, frequent ones as one line a second.
 * So an election is not lost among thousands of commits, and an idle system is silent.
 */
export class EventSummary {
  #committed: CommitProgress;
  /** The newest commit that was not shown yet. */
  #commit: EventOf<"entries-committed"> | undefined;
  #commitsShownMs = Number.NEGATIVE_INFINITY;
  /** All cache invalidations that were not shown yet. */
  #invalidations: EventOf<"items-invalidated"> | undefined;
  #invalidationsShownMs = Number.NEGATIVE_INFINITY;
  /** Replicas that were last shown without a leader. */
  readonly #leaderless = new Set<string>();
  readonly #warnings = new WarningDeduplicator();
  #shownAt = 0;

  /** `committed` is the progress before the first event. */
  constructor(committed: CommitProgress) {
    this.#committed = committed;
  }

  /** Call this often, even without events, because postponed summaries may be due. `events` are sorted by time. */
  show(events: readonly TimelineEvent[], nowMs: number): readonly Summary[] {
    const shown: Summary[] = [];
    for (const given of events) {
      const { at, process, event } = given;
      this.#shownAt = Math.max(this.#shownAt, at);
      switch (event.kind) {
        case "entries-committed":
          // All replicas commit the same entries: only the first report of an entry counts.
          if (event.to > (this.#commit?.event.to ?? this.#committed.entry))
            this.#commit = { at, process, event };
          break;
        case "items-invalidated": {
          const entries = event.entries + (this.#invalidations?.event.entries ?? 0);
          if (event.holders > 0) this.#invalidations = { at, process, event: { ...event, entries } };
          break;
        }
        case "peer-lost":
        case "peer-connected":
          mergePeerEvent(shown, given, event);
          break;
        case "process-killed":
          // The postponed summaries of the process are shown before the kill, not after it.
          if (this.#invalidations?.process === process) shown.push(...this.#flushInvalidations(nowMs, at));
          if (this.#commit?.process === process) shown.push(...this.#flushCommits(nowMs, at));
          shown.push(given);
          break;
        default:
          if (this.#shouldShow(given) && !this.#warnings.isRepeated(given)) shown.push(given);
      }
    }
    // A summary has the time of the newest event, so that the times of the lines never decrease.
    if (nowMs - this.#invalidationsShownMs >= summaryIntervalMs)
      shown.push(...this.#flushInvalidations(nowMs, this.#shownAt));
    if (nowMs - this.#commitsShownMs >= summaryIntervalMs)
      shown.push(...this.#flushCommits(nowMs, this.#shownAt));
    return shown;
  }

  /** Without a leader, a follower enters one new term after the other: only the first of these events is shown. */
  #shouldShow({ process, event }: TimelineEvent): boolean {
    if (event.kind !== "state-changed") return true;
    if (event.leader !== null) this.#leaderless.delete(process);
    else if (event.state === "follower") {
      if (this.#leaderless.has(process)) return false;
      this.#leaderless.add(process);
    }
    return true;
  }

  #flushCommits(nowMs: number, at: number): readonly Summary[] {
    const newest = this.#commit;
    if (newest === undefined) return [];
    this.#commit = undefined;
    const before = this.#committed;
    const { to, orders } = newest.event;
    this.#committed = { entry: to, orders: Math.max(orders, before.orders) };
    // An idle market commits only its ticks: there is nothing to show.
    if (orders <= before.orders) return [];
    this.#commitsShownMs = nowMs;
    const event = { ...newest.event, from: before.entry + 1 };
    return [{ at, process: newest.process, event, orders: orders - before.orders }];
  }

  #flushInvalidations(nowMs: number, at: number): readonly Summary[] {
    const due = this.#invalidations;
    if (due === undefined) return [];
    this.#invalidations = undefined;
    this.#invalidationsShownMs = nowMs;
    return [{ ...due, at }];
  }
}

/** Combine the reports of all processes that gained or lost a connection to the same peer. */
function mergePeerEvent(
  shown: Summary[],
  given: TimelineEvent,
  { kind, peer }: Extract<Event, { readonly kind: "peer-lost" | "peer-connected" }>,
): void {
  const index = shown.findIndex(({ event }) => event.kind === kind && event.peer === peer);
  const before = shown[index];
  if (before === undefined) shown.push({ ...given, by: [given.process] });
  else shown[index] = { ...before, by: [...(before.by ?? []), given.process] };
}
