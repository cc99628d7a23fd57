/** A latency histogram with constant memory. A percentile is at most 1 % too high. Mean and maximum are exact. */
import { createHistogram } from "node:perf_hooks";

export interface LatencySummary {
  readonly count: number;
  readonly meanMs: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
}

export class Histogram {
  count = 0;
  sumNs = 0;
  #maxNs = 0;
  readonly #microseconds = createHistogram({ figures: 2 });

  record(ns: number): void {
    this.#microseconds.record(Math.max(1, Math.ceil(ns / 1_000)));
    this.count++;
    this.sumNs += ns;
    this.#maxNs = Math.max(this.#maxNs, ns);
  }

  /** Returns the nearest-rank percentile for a `share` above 0 and up to 1. */
  percentileMs(share: number): number {
    if (this.count === 0) return 0;
    // Node would round the rank to the nearest integer, and so could miss the slowest request.
    const percent = (100 * Math.ceil(this.count * share)) / this.count;
    return Math.min(this.#microseconds.percentile(percent) / 1_000, this.#maxNs / 1e6);
  }

  summary(): LatencySummary {
    return {
      count: this.count,
      meanMs: this.count === 0 ? 0 : this.sumNs / this.count / 1e6,
      p50Ms: this.percentileMs(0.5),
      p99Ms: this.percentileMs(0.99),
      maxMs: this.#maxNs / 1e6,
    };
  }
}
