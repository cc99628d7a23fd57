/**
 * A latency histogram with constant memory: buckets of constant relative width, as in HDR histograms (Gil Tene). With
 * 64 buckets per power of two, a percentile is at most 1.6 % too high. Mean and maximum are exact.
 */

const bucketsPerDoubling = 64;
const doublingCount = 32;

export interface LatencySummary {
  readonly count: number;
  readonly meanMs: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
}

export class Histogram {
  readonly #counts = new Uint32Array(bucketsPerDoubling * (doublingCount + 1));
  #count = 0;
  #sumNs = 0;
  #maxNs = 0;

  get count(): number {
    return this.#count;
  }

  get sumNs(): number {
    return this.#sumNs;
  }

  /** Records one latency, given in nanoseconds. The first 64 buckets are each one microsecond wide. */
  record(ns: number): void {
    const bucket = bucketIndex(Math.floor(ns / 1_000));
    this.#counts[bucket] = (this.#counts[bucket] as number) + 1;
    this.#count++;
    this.#sumNs += ns;
    if (ns > this.#maxNs) this.#maxNs = ns;
  }

  /**
   * Returns a percentile (`share` from 0 to 1) in milliseconds: the upper bound of its bucket, capped at the largest
   * recorded latency.
   */
  percentileMs(share: number): number {
    const rank = Math.ceil(this.#count * share);
    let passed = 0;
    for (let bucket = 0; bucket < this.#counts.length; bucket++) {
      passed += this.#counts[bucket] as number;
      if (passed >= rank && passed > 0)
        return Math.min(bucketUpperBoundUs(bucket) / 1_000, this.#maxNs / 1e6);
    }
    return 0;
  }

  summary(): LatencySummary {
    return {
      count: this.#count,
      meanMs: this.#count === 0 ? 0 : this.#sumNs / this.#count / 1e6,
      p50Ms: this.percentileMs(0.5),
      p99Ms: this.percentileMs(0.99),
      maxMs: this.#maxNs / 1e6,
    };
  }
}

function bucketIndex(us: number): number {
  if (us < bucketsPerDoubling) return Math.max(0, us);
  const doubling = Math.min(doublingCount, Math.floor(Math.log2(us)) - 5);
  const within = Math.floor(us / 2 ** (doubling - 1)) - bucketsPerDoubling;
  return doubling * bucketsPerDoubling + Math.min(bucketsPerDoubling - 1, Math.max(0, within));
}

function bucketUpperBoundUs(bucket: number): number {
  if (bucket < bucketsPerDoubling) return bucket + 1;
  const doubling = Math.floor(bucket / bucketsPerDoubling);
  return (bucketsPerDoubling + (bucket % bucketsPerDoubling) + 1) * 2 ** (doubling - 1);
}
