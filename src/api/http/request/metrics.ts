/** The counters and histograms of a front-end. */

import { present } from "../../../lib/assert.ts";
import { DurationHistogram } from "../../../lib/duration-histogram.ts";
import { LargeBodyQueue } from "./large-body-queue.ts";
import type { Problem } from "./problem.ts";

/** Counts the replies to one kind of write request, by outcome. */
export interface WriteOutcomeCounts {
  done: number;
  refused: number;
  replayed: number;
  /** Replies with status 503: the request was certainly not executed. */
  unavailable: number;
  /** Replies with status 504: the request may have been executed. */
  unknown: number;
}

/** Declares a metric that counts write requests by their outcome. */
export interface WriteCounterDefinition {
  readonly name: `bazaar_${string}_total`;
  readonly help: string;
  /** The outcome label for successful requests. The default is `done`. */
  readonly done?: string;
}

export interface Metrics {
  readonly changes: ReadonlyMap<WriteCounterDefinition, WriteOutcomeCounts>;
  /** Replies to reads. */
  readonly reads: { answered: number; unavailable: number };
  /** Counts reads by their `X-Cache` result. `lapses` counts the leases that expired. */
  readonly cache: { hits: number; misses: number; bypasses: number; lapses: number };
  /** Requests that were malformed, unauthorized, too large and the like. */
  rejected: number;
  /** Counts the errors that were sent to clients, by reason. */
  readonly errors: Record<string, number>;
  /**
   * `partialBytes` is the total size of the request bodies that are still arriving; json-body.ts limits it. `large` is
   * the queue in which large bodies wait.
   */
  readonly bodies: { partialBytes: number; readonly large: LargeBodyQueue };
  /** The total size of the large replies that clients have not read yet. unread-replies.ts limits it. */
  readonly replies: { unreadBytes: number };
  /** Durations of the requests that were answered from the cache by URL, before any routing. */
  readonly cachedReplies: DurationHistogram;
  /**
   * Durations of the replies that are not in `cachedReplies`, by route. Requests without a route share one histogram.
   */
  readonly durations: Map<MeteredRoute | undefined, DurationHistogram>;
}

/** Identifies a route in metrics. */
export type MeteredRoute = { readonly method: string; readonly path: string };

/**
 * Creates a front-end's metrics. Every series is created up front with the value 0, because Prometheus can compute a
 * rate only from an existing series.
 */
export function createMetrics(
  counters: readonly WriteCounterDefinition[],
  reasons: readonly string[],
): Metrics {
  const counts = (): WriteOutcomeCounts => ({ done: 0, refused: 0, replayed: 0, unavailable: 0, unknown: 0 });
  return {
    changes: new Map(counters.map((counter) => [counter, counts()])),
    reads: { answered: 0, unavailable: 0 },
    cache: { hits: 0, misses: 0, bypasses: 0, lapses: 0 },
    rejected: 0,
    errors: Object.fromEntries(reasons.map((reason) => [reason, 0])),
    bodies: { partialBytes: 0, large: new LargeBodyQueue() },
    replies: { unreadBytes: 0 },
    cachedReplies: new DurationHistogram(),
    durations: new Map(),
  };
}

export function recordReplyDuration(
  { durations }: Metrics,
  route: MeteredRoute | undefined,
  ms: number,
): void {
  let histogram = durations.get(route);
  if (histogram === undefined) {
    histogram = new DurationHistogram();
    durations.set(route, histogram);
  }
  histogram.add(ms);
}

export function getWriteOutcomeCounts(
  { changes }: Metrics,
  counter: WriteCounterDefinition,
): WriteOutcomeCounts {
  return present(changes.get(counter), "the counts of a route's metric");
}

export function countError({ errors }: Metrics, { reason }: Problem): void {
  errors[reason] = (errors[reason] ?? 0) + 1;
}
