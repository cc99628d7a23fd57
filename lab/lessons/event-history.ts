/** Searches a market's past events by kind and time, for the checks of the lessons. */
import { electedLeader } from "../../src/protocol/leader.ts";
import type { TimelineEvent } from "../../src/protocol/timeline.ts";
import { applyEvent, emptyReplayState, type ReplayState } from "../../src/ui/model/recording.ts";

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
  readonly #states: readonly { readonly sinceMs: number; readonly state: ReplayState }[];

  /** `events` must be in chronological order. */
  constructor(events: readonly TimelineEvent[]) {
    this.#eventsByKind = Map.groupBy(events, ({ event }) => event.kind);
    let state = emptyReplayState;
    this.#states = events.map((event) => {
      state = applyEvent(state, event);
      return { sinceMs: event.at, state };
    });
  }

  /** The processes and links just before a time, as Replay shows them. */
  stateBefore(atMs: number): ReplayState {
    return this.#states.findLast(({ sinceMs }) => sinceMs < atMs)?.state ?? emptyReplayState;
  }

  leaderBefore(atMs: number): string | undefined {
    return electedLeader(Object.values(this.stateBefore(atMs).rows).filter((row) => row !== null))?.name;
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

  electionOf(term: number): EventOf<"state-changed"> | undefined {
    return this.firstAfter(
      0,
      "state-changed",
      ({ event }) => event.state === "leader" && event.term === term,
    );
  }

  /** The first election after a time. */
  nextElection(atMs: number | undefined): EventOf<"state-changed"> | undefined {
    return this.firstAfter(atMs, "state-changed", ({ event }) => event.state === "leader");
  }

  /** Finds the first kill after `atMs` whose victim was the leader at that moment. */
  nextLeaderKill(atMs: number): EventOf<"process-killed"> | undefined {
    return this.firstAfter(atMs, "process-killed", ({ at, process }) => this.leaderBefore(at) === process);
  }
}
