/**
 * Sorts and combines the events of several processes for display. This module reads no clock: callers pass the current
 * time.
 */

import type { ClusterStatus } from "../../protocol/process.ts";
import type { TimelineEvent } from "../../protocol/timeline.ts";
import { WarningDeduplicator } from "./warning-deduplicator.ts";

/**
 * How long each event is held back so that earlier ones can still arrive. Delivery takes 1 to 2 ms on an idle machine,
 * and tens of milliseconds on a busy one.
 */
const sortDelayMs = 100;

interface BufferedEvent {
  readonly event: TimelineEvent;
  readonly arrivedMs: number;
}

/**
 * Sorts events by time. Events arrive over different channels and may overtake each other, so each is held back briefly
 * in case an earlier one is still on its way. The user then sees, for example, a vote before the election's result.
 */
export class EventSorter {
  #bufferedEvents: BufferedEvent[] = [];

  add(event: TimelineEvent, nowMs: number): void {
    this.#bufferedEvents.push({ event, arrivedMs: nowMs });
  }

  /**
   * Removes and returns the events that have been buffered for `sortDelayMs`, and all events with earlier timestamps,
   * sorted by time.
   */
  takeReady(nowMs: number): readonly TimelineEvent[] {
    let newest = Number.NEGATIVE_INFINITY;
    for (const { event, arrivedMs } of this.#bufferedEvents) {
      if (nowMs - arrivedMs >= sortDelayMs) newest = Math.max(newest, event.at);
    }
    const taken = this.#bufferedEvents.filter(({ event }) => event.at <= newest);
    if (taken.length === 0) return [];
    this.#bufferedEvents = this.#bufferedEvents.filter(({ event }) => event.at > newest);
    return taken.map(({ event }) => event).sort((a, b) => a.at - b.at);
  }

  /** Removes and returns all remaining events. Call it when no more will arrive. */
  takeAll(): readonly TimelineEvent[] {
    return this.takeReady(Number.POSITIVE_INFINITY);
  }
}

/** Frequent events are combined into one line per interval of this length. */
const summaryIntervalMs = 1_000;

type Event = TimelineEvent["event"];
type EventOf<Kind extends Event["kind"]> = TimelineEvent & {
  readonly event: Extract<Event, { readonly kind: Kind }>;
};

/** The index of the last committed log entry, and the total number of orders up to that entry. */
export interface CommitProgress {
  readonly entry: number;
  readonly orders: number;
}

/**
 * Returns the highest commit index and the highest order count that any process reports. Both are 0 if no status is
 * given.
 */
export function commitProgressFromStatus({ processes = [] }: Partial<ClusterStatus> = {}): CommitProgress {
  return {
    entry: Math.max(0, ...processes.map(({ commitIndex = 0 }) => commitIndex)),
    orders: Math.max(0, ...processes.map(({ orders = 0 }) => orders)),
  };
}

/** One line of output: a single event, or several events of the same kind combined. */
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
export class EventSummarizer {
  #reportedProgress: CommitProgress;
  /** The newest "entries committed" event that has not been printed yet. */
  #pendingCommit: EventOf<"entries-committed"> | undefined;
  #commitsShownAtMs = Number.NEGATIVE_INFINITY;
  /** All cache invalidations that were not shown yet. */
  #pendingInvalidations: EventOf<"items-invalidated"> | undefined;
  #invalidationsShownAtMs = Number.NEGATIVE_INFINITY;
  /** The replicas whose most recently printed event said that they know no leader. */
  readonly #leaderlessReplicas = new Set<string>();
  readonly #warnings = new WarningDeduplicator();
  #newestEventAt = 0;

  /** `committed` is the commit index and the order count at the start of watching. */
  constructor(committed: CommitProgress) {
    this.#reportedProgress = committed;
  }

  /**
   * Takes new events, sorted by time, and returns the lines to print now. Call it often, even without events, because a
   * postponed summary may have become due.
   */
  linesToShow(events: readonly TimelineEvent[], nowMs: number): readonly Summary[] {
    const shown: Summary[] = [];
    for (const given of events) {
      const { at, process, event } = given;
      this.#newestEventAt = Math.max(this.#newestEventAt, at);
      switch (event.kind) {
        case "entries-committed":
          // All replicas commit the same entries: only the first report of an entry counts.
          if (event.to > (this.#pendingCommit?.event.to ?? this.#reportedProgress.entry))
            this.#pendingCommit = { at, process, event };
          break;
        case "items-invalidated": {
          const entries = event.entries + (this.#pendingInvalidations?.event.entries ?? 0);
          if (event.holders > 0) this.#pendingInvalidations = { at, process, event: { ...event, entries } };
          break;
        }
        case "peer-lost":
        case "peer-connected":
          mergePeerEvent(shown, given, event);
          break;
        case "process-killed":
          // Print any pending summaries of the killed process first, so that they do not appear after its death.
          if (this.#pendingInvalidations?.process === process)
            shown.push(...this.#flushInvalidations(nowMs, at));
          if (this.#pendingCommit?.process === process) shown.push(...this.#flushCommits(nowMs, at));
          shown.push(given);
          break;
        default:
          if (this.#shouldShow(given) && !this.#warnings.isRepeated(given)) shown.push(given);
      }
    }
    // Give each summary line the timestamp of the newest event, so that the printed timestamps never decrease.
    if (nowMs - this.#invalidationsShownAtMs >= summaryIntervalMs)
      shown.push(...this.#flushInvalidations(nowMs, this.#newestEventAt));
    if (nowMs - this.#commitsShownAtMs >= summaryIntervalMs)
      shown.push(...this.#flushCommits(nowMs, this.#newestEventAt));
    return shown;
  }

  /**
   * Filters out repeated "knows no leader" events. A follower without a leader enters one new term after another, and
   * only the first such event is shown.
   */
  #shouldShow({ process, event }: TimelineEvent): boolean {
    if (event.kind !== "state-changed") return true;
    if (event.leader !== null) this.#leaderlessReplicas.delete(process);
    else if (event.state === "follower") {
      if (this.#leaderlessReplicas.has(process)) return false;
      this.#leaderlessReplicas.add(process);
    }
    return true;
  }

  #flushCommits(nowMs: number, at: number): readonly Summary[] {
    const newest = this.#pendingCommit;
    if (newest === undefined) return [];
    this.#pendingCommit = undefined;
    const before = this.#reportedProgress;
    const { to, orders } = newest.event;
    this.#reportedProgress = { entry: to, orders: Math.max(orders, before.orders) };
    // These entries contain no new order, so nothing is shown. An idle market commits only its once-a-second clock
    // ticks.
    if (orders <= before.orders) return [];
    this.#commitsShownAtMs = nowMs;
    const event = { ...newest.event, from: before.entry + 1 };
    return [{ at, process: newest.process, event, orders: orders - before.orders }];
  }

  #flushInvalidations(nowMs: number, at: number): readonly Summary[] {
    const due = this.#pendingInvalidations;
    if (due === undefined) return [];
    this.#pendingInvalidations = undefined;
    this.#invalidationsShownAtMs = nowMs;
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
