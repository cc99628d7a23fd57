/**
 * A histogram of durations with fixed buckets, as in Prometheus. Recording a duration takes about 20 ns, so even the
 * fastest operations can be measured. (The load generator `shopper` uses finer histograms, for exact percentiles.)
 */

/**
 * Upper bounds of the buckets, in seconds. They range from the time of a cached reply to the timeout of an order. One
 * extra bucket counts longer durations.
 */
export const durationBucketBounds: readonly number[] = [
  0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
];

const bucketBoundsMs = durationBucketBounds.map((seconds) => seconds * 1_000);

export interface DurationCounts {
  /** The number of durations in each bucket, not cumulative. There is one more bucket than there are bounds. */
  readonly counts: readonly number[];
  readonly sumSeconds: number;
}

export class DurationHistogram {
  readonly #counts = new Array<number>(bucketBoundsMs.length + 1).fill(0);
  #sumMs = 0;

  add(ms: number): void {
    let bucket = 0;
    while (bucket < bucketBoundsMs.length && ms > (bucketBoundsMs[bucket] as number)) bucket++;
    this.#counts[bucket] = (this.#counts[bucket] as number) + 1;
    this.#sumMs += ms;
  }

  counts(): DurationCounts {
    return { counts: [...this.#counts], sumSeconds: this.#sumMs / 1_000 };
  }
}
