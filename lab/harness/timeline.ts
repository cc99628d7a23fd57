/**
 * Records the events of a market's processes, as `bazaar watch` shows them, and finds process exits that the test did
 * not cause.
 */

import { within } from "../../src/lib/waiting.ts";
import { watchSupervisor } from "../../src/processes/supervisor/control/control-client.ts";
import type { TimelineEvent } from "../../src/protocol/timeline.ts";

type Event = TimelineEvent["event"];
type EventOf<Kind extends Event["kind"]> = Extract<Event, { readonly kind: Kind }>;

const nextEventTimeoutMs = 60_000;
const describedEventCount = 60;
/** These kinds of events are not recorded, because they occur many times a second under load. */
const unrecordedKinds: readonly Event["kind"][] = ["entries-committed", "items-invalidated"];

export class Timeline {
  readonly events: TimelineEvent[] = [];
  /** Notes on why events may be missing from this timeline, such as a closed connection. */
  readonly #gapNotes: string[] = [];
  readonly #listeners = new Set<(event: TimelineEvent) => void>();

  /** Record the events of the market in this data directory until its supervisor ends. */
  static watch(data: string): Timeline {
    const timeline = new Timeline();
    const ended = (why: string): unknown => timeline.#gapNotes.push(`the connection was closed${why}`);
    watchSupervisor(data, (reply) => {
      if (reply.kind === "event") timeline.add(reply.event);
      else timeline.#gapNotes.push(`${reply.count} events were dropped`);
    }).then(
      () => ended(""),
      (error: unknown) => ended(`: ${String(error)}`),
    );
    return timeline;
  }

  add(event: TimelineEvent): void {
    if (unrecordedKinds.includes(event.event.kind)) return;
    this.events.push(event);
    for (const listen of [...this.#listeners]) listen(event);
  }

  /**
   * Waits for the next event for which `matches` is true. Resolves to `undefined` if none arrives within `withinMs`.
   */
  async find(
    matches: (event: TimelineEvent) => boolean,
    withinMs: number,
  ): Promise<TimelineEvent | undefined> {
    const { promise, resolve } = Promise.withResolvers<TimelineEvent>();
    const listen = (event: TimelineEvent): void => {
      if (matches(event)) resolve(event);
    };
    this.#listeners.add(listen);
    const found = await within(withinMs, promise);
    this.#listeners.delete(listen);
    return found === "late" ? undefined : found;
  }

  /** Waits for the next event of this kind from the process `name`. Throws if none arrives within a minute. */
  async next<Kind extends Event["kind"]>(name: string, kind: Kind): Promise<EventOf<Kind>> {
    const found = await this.find(
      (one) => one.process === name && one.event.kind === kind,
      nextEventTimeoutMs,
    );
    if (found === undefined)
      throw new Error(`timed out waiting for the process ${name} to emit the event "${kind}"`);
    return found.event as EventOf<Kind>;
  }

  /** All events of this kind from this process so far. */
  eventsOfKind<Kind extends Event["kind"]>(name: string, kind: Kind): readonly EventOf<Kind>[] {
    const found = this.events.filter(({ process, event }) => process === name && event.kind === kind);
    return found.map(({ event }) => event as EventOf<Kind>);
  }

  /** Formats the most recent events for a failure message, followed by notes on any events that were missed. */
  describe(): string {
    const lines = this.events.slice(-describedEventCount).map(({ at, process, event }) => {
      return `${new Date(at).toISOString()} ${process} ${JSON.stringify(event)}`;
    });
    return ["the timeline:", ...lines, ...this.#gapNotes].join("\n  ");
  }
}

/**
 * Describes processes that exited although nobody had stopped or killed them, and processes that the supervisor has
 * given up restarting. `ended` has the pids that the caller killed directly.
 */
export function unexpectedExits(events: readonly TimelineEvent[], ended: ReadonlySet<number>): string[] {
  const pids = new Map<string, number>();
  const excused = new Set(ended);
  const found: string[] = [];
  for (const { process: name, event } of events) {
    // The pid is unknown if the start event was missed, or the process never started.
    const pid = pids.get(name) ?? Number.NaN;
    if (event.kind === "process-started") pids.set(name, event.pid);
    // These exits are expected: the test killed the process, or a replica exited because its peers had seen a newer
    // incarnation of it. Such a replica restarts with a higher incarnation number.
    if (event.kind === "process-killed" || event.kind === "life-outlived") excused.add(pid);
    if (event.kind === "process-failed") found.push(`${name} is not restarted any more: ${event.message}`);
    if (event.kind !== "process-exited") continue;
    pids.delete(name);
    if (event.wanted || Number.isNaN(pid) || excused.has(pid)) continue;
    found.push(`${name} (process ${pid}) exited unexpectedly with ${event.signal ?? `code ${event.code}`}`);
  }
  return found;
}
