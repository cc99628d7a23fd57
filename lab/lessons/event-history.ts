/** Searches a market's past events by kind and time, for the checks of the lessons. */
import type { TimelineEvent } from "../../src/protocol/timeline.ts";

type Event = TimelineEvent["event"];

export interface EventOf<Kind extends Event["kind"]> {
  /** The time of the event, in Unix milliseconds. */
  readonly at: number;
  readonly process: string;
  readonly event: Extract<Event, { readonly kind: Kind }>;
}

type EventPredicate<Kind extends Event["kind"]> = (happened: EventOf<Kind>) => boolean;

export class EventHistory {
  readonly #eventsByKind: ReadonlyMap<Event["kind"], readonly TimelineEvent[]>;

  /** `events` must be in chronological order. */
  constructor(events: readonly TimelineEvent[]) {
    this.#eventsByKind = Map.groupBy(events, ({ event }) => event.kind);
  }

  /** The events from `atMs` on. All changes of state are kept, because they tell who led then. */
  since(atMs: number): EventHistory {
    const all = [...this.#eventsByKind.values()].flat();
    return new EventHistory(all.filter(({ at, event }) => at >= atMs || event.kind === "state-changed"));
  }

  /**
   * Returns all events of this kind after `atMs`. If `atMs` is `undefined`, because the lesson's preceding step has not
   * happened, it returns none.
   */
  allAfter<Kind extends Event["kind"]>(atMs: number | undefined, kind: Kind): readonly EventOf<Kind>[] {
    if (atMs === undefined) return [];
    const all = (this.#eventsByKind.get(kind) ?? []) as readonly EventOf<Kind>[];
    return all.filter(({ at }) => at > atMs);
  }

  /** The first matching event after a time. */
  firstAfter<Kind extends Event["kind"]>(
    atMs: number | undefined,
    kind: Kind,
    fits: EventPredicate<Kind> = () => true,
  ): EventOf<Kind> | undefined {
    return this.allAfter(atMs, kind).find(fits);
  }

  /** The last matching event before a time. */
  lastBefore<Kind extends Event["kind"]>(
    beforeMs: number,
    kind: Kind,
    fits: EventPredicate<Kind> = () => true,
  ): EventOf<Kind> | undefined {
    return this.allAfter(Number.NEGATIVE_INFINITY, kind).findLast((each) => each.at < beforeMs && fits(each));
  }

  /** The last election before a time. */
  electionBefore(atMs: number): EventOf<"state-changed"> | undefined {
    return this.lastBefore(atMs, "state-changed", ({ event }) => event.state === "leader");
  }

  /** The first election after a time. */
  nextElection(atMs: number | undefined): EventOf<"state-changed"> | undefined {
    return this.firstAfter(atMs, "state-changed", ({ event }) => event.state === "leader");
  }

  /** Finds the first kill after `atMs` whose victim was the leader at that moment. */
  nextLeaderKill(atMs: number): EventOf<"process-killed"> | undefined {
    return this.firstAfter(
      atMs,
      "process-killed",
      ({ at, process }) => this.electionBefore(at)?.process === process,
    );
  }
}
