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
  readonly #ofKind: ReadonlyMap<Event["kind"], readonly TimelineEvent[]>;

  /** `events` must be in chronological order. */
  constructor(events: readonly TimelineEvent[]) {
    this.#ofKind = Map.groupBy(events, ({ event }) => event.kind);
  }

  /**
   * Returns all events of this kind after `atMs`. Returns none if `atMs` is `undefined`, which callers pass when the
   * preceding step has not happened.
   */
  after<Kind extends Event["kind"]>(atMs: number | undefined, kind: Kind): readonly EventOf<Kind>[] {
    if (atMs === undefined) return [];
    const all = (this.#ofKind.get(kind) ?? []) as readonly EventOf<Kind>[];
    return all.filter(({ at }) => at > atMs);
  }

  /** The first matching event after a time. */
  next<Kind extends Event["kind"]>(
    atMs: number | undefined,
    kind: Kind,
    fits: EventPredicate<Kind> = () => true,
  ): EventOf<Kind> | undefined {
    return this.after(atMs, kind).find(fits);
  }

  /** The last matching event before a time. */
  last<Kind extends Event["kind"]>(
    beforeMs: number,
    kind: Kind,
    fits: EventPredicate<Kind> = () => true,
  ): EventOf<Kind> | undefined {
    return this.after(Number.NEGATIVE_INFINITY, kind).findLast((each) => each.at < beforeMs && fits(each));
  }

  /** The last election before a time. */
  electionBefore(atMs: number): EventOf<"state-changed"> | undefined {
    return this.last(atMs, "state-changed", ({ event }) => event.state === "leader");
  }

  /** The first election after a time. */
  nextElection(atMs: number | undefined): EventOf<"state-changed"> | undefined {
    return this.next(atMs, "state-changed", ({ event }) => event.state === "leader");
  }

  /** Finds the first kill after `atMs` whose victim was the leader at that moment. */
  leaderKilled(atMs: number): EventOf<"process-killed"> | undefined {
    return this.next(
      atMs,
      "process-killed",
      ({ at, process }) => this.electionBefore(at)?.process === process,
    );
  }
}
