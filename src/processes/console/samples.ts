/**
 * Measures a running market from its events and metrics. Pure: times and texts are arguments.
 *
 * The rate and the gaps come from the replicas' reports of commits, latencies from the histograms of the front-ends.
 * What could not be measured is `null`, never zero.
 */
import type { Sample } from "../../ui/model/frames.ts";

/** Below this rate (orders a second), a pause between two orders says nothing about the market. */
const steadyRate = 5;

export class OrderRateMeter {
  /** The number of all orders, as last reported. */
  #total: number | undefined;
  #totalBefore: number | undefined;
  #lastAt: number | undefined;
  #gapMs = 0;
  #sampledAt: number | undefined;
  #rateBefore = 0;

  /** Records the total number of orders that a replica reported at `at`, in Unix milliseconds. */
  recordTotal(orders: number, at: number): void {
    if (this.#total !== undefined && orders <= this.#total) return;
    if (this.#lastAt !== undefined) this.#gapMs = Math.max(this.#gapMs, at - this.#lastAt);
    this.#total = orders;
    this.#lastAt = at;
  }

  /** Ends a sampling period. `isKnown` is whether any replica reported during the period. */
  take(at: number, isKnown: boolean): Pick<Sample, "at" | "ordersPerSecond" | "gapMs"> {
    const [total, before, since] = [this.#total, this.#totalBefore, this.#sampledAt];
    const gapMs = this.#gapMs;
    this.#totalBefore = total;
    this.#sampledAt = at;
    this.#gapMs = 0;
    if (!isKnown || total === undefined || before === undefined || since === undefined) {
      return { at, ordersPerSecond: null, gapMs: null };
    }
    const rate = ((total - before) * 1_000) / Math.max(1, at - since);
    const isSteady = this.#rateBefore >= steadyRate;
    // The rate is remembered for some periods, so that the pause of a failover is still measured when it ends.
    this.#rateBefore = Math.max(rate, this.#rateBefore * 0.8);
    return { at, ordersPerSecond: rate, gapMs: isSteady && gapMs > 0 ? gapMs : null };
  }
}

/** The cumulative counts of one histogram by upper bound in milliseconds, ascending. */
type Buckets = ReadonlyMap<number, number>;

const durationBucketPattern = /^bazaar_http_request_duration_seconds_bucket\{(.*)\} (\d+)$/;

/** The histograms for orders in a page of `/metrics`, by process. */
function orderBuckets(metrics: string): ReadonlyMap<string, Buckets> {
  const found = new Map<string, Map<number, number>>();
  for (const line of metrics.split("\n")) {
    const [, labels = "", count = ""] = durationBucketPattern.exec(line) ?? [];
    if (!labels.includes('route="POST /orders"')) continue;
    const process = /process="([^"]+)"/.exec(labels)?.[1] ?? "";
    const le = /(?:^|,)le="([^"]+)"/.exec(labels)?.[1] ?? "";
    const buckets = found.get(process) ?? new Map<number, number>();
    buckets.set(le === "+Inf" ? Number.POSITIVE_INFINITY : Number(le) * 1_000, Number(count));
    found.set(process, buckets);
  }
  return found;
}

/** The duration that this share of all requests did not exceed, interpolated within its bucket. */
function percentile(counts: readonly (readonly [number, number])[], share: number): number | null {
  const total = counts.at(-1)?.[1] ?? 0;
  if (total === 0) return null;
  let [lower, below] = [0, 0];
  for (const [bound, count] of counts) {
    if (count >= share * total) {
      if (bound === Number.POSITIVE_INFINITY) return lower;
      return lower + ((bound - lower) * (share * total - below)) / Math.max(1, count - below);
    }
    [lower, below] = [bound, count];
  }
  return lower;
}

/** The latencies of orders between two pages of `/metrics`. */
export class OrderLatencyMeter {
  #before: ReadonlyMap<string, Buckets> | undefined;

  /** Returns the latencies since the previous call. `metrics` is `undefined` if the market did not answer; then there are none. */
  take(metrics: string | undefined): Pick<Sample, "p50Ms" | "p99Ms"> {
    const before = this.#before;
    const now = metrics === undefined ? undefined : orderBuckets(metrics);
    this.#before = now;
    const unknown = { p50Ms: null, p99Ms: null };
    if (now === undefined || before === undefined) return unknown;
    const sums = new Map<number, number>();
    for (const [process, buckets] of now) {
      const earlier = before.get(process);
      const infinity = Number.POSITIVE_INFINITY;
      // A restarted front-end counts from zero again.
      const restarted = (buckets.get(infinity) ?? 0) < (earlier?.get(infinity) ?? 0);
      for (const [bound, count] of buckets) {
        const added = count - (restarted ? 0 : (earlier?.get(bound) ?? 0));
        sums.set(bound, (sums.get(bound) ?? 0) + added);
      }
    }
    const counts = [...sums].sort(([a], [b]) => a - b);
    return { p50Ms: percentile(counts, 0.5), p99Ms: percentile(counts, 0.99) };
  }
}
