/**
 * Computes the console's chart samples from a running market's events and metrics. It reads no clock and does no I/O:
 * times and metrics are passed in.
 *
 * The order rate and the gaps between orders come from the replicas' commit reports. Latencies come from the
 * front-ends' histograms. A value that could not be measured is `null`, never zero.
 */
import type { ClusterStatus, ProcessRow } from "../../protocol/process.ts";
import type { Sample } from "../../ui/model/frames.ts";

/**
 * The minimum rate, in orders per second, at which a pause between two orders is reported as a gap. At lower rates,
 * pauses are normal.
 */
const steadyOrdersPerSecondMin = 5;

export class OrderRateMeter {
  /** The total number of orders in the market, as last reported by a replica. */
  #totalOrders: number | undefined;
  #totalAtLastSample: number | undefined;
  #lastIncreaseAt: number | undefined;
  #gapMs = 0;
  #sampledAt: number | undefined;
  #decayingPeakRate = 0;

  /** Records the total number of orders that a replica reported at `at`, in Unix milliseconds. */
  recordTotal(orders: number, at: number): void {
    if (this.#totalOrders !== undefined && orders <= this.#totalOrders) return;
    if (this.#lastIncreaseAt !== undefined) this.#gapMs = Math.max(this.#gapMs, at - this.#lastIncreaseAt);
    this.#totalOrders = orders;
    this.#lastIncreaseAt = at;
  }

  /**
   * Ends a sampling period, and returns its order rate and its longest gap between orders. `isKnown` is whether any
   * replica reported during the period.
   */
  take(at: number, isKnown: boolean): Pick<Sample, "at" | "ordersPerSecond" | "gapMs"> {
    const [total, before, since] = [this.#totalOrders, this.#totalAtLastSample, this.#sampledAt];
    const gapMs = this.#gapMs;
    this.#totalAtLastSample = total;
    this.#sampledAt = at;
    this.#gapMs = 0;
    if (!isKnown || total === undefined || before === undefined || since === undefined) {
      return { at, ordersPerSecond: null, gapMs: null };
    }
    const rate = ((total - before) * 1_000) / Math.max(1, at - since);
    const isSteady = this.#decayingPeakRate >= steadyOrdersPerSecondMin;
    // Let the peak rate decay slowly. A pause in orders is reported only under steady traffic, and traffic must still
    // count as steady at the end of a failover.
    this.#decayingPeakRate = Math.max(rate, this.#decayingPeakRate * 0.8);
    return { at, ordersPerSecond: rate, gapMs: isSteady && gapMs > 0 ? gapMs : null };
  }
}

/**
 * The order rate of a published protocol between two statuses. Its servers report no commits, and their logs may differ,
 * so each one's growth is measured separately.
 */
export function publishedOrderRate(
  before: ClusterStatus | undefined,
  now: ClusterStatus,
  elapsedMs: number,
): number | null {
  const count = (row: ProcessRow | undefined): number =>
    (row?.up && !row.silent ? row.orders : undefined) ?? Number.NaN;
  const growth = now.processes
    .filter(({ name, role, up }) => (now.isLeaderless ? role === "order" && up : name === now.leader))
    .map((row) => count(row) - count(before?.processes.find(({ pid }) => pid === row.pid)));
  const isUnseen =
    growth.length === 0 || (now.isLeaderless && now.externalTiers?.some(({ role }) => role === "order"));
  return isUnseen || growth.some(Number.isNaN) ? null : (growth.reduce((a, b) => a + b) * 1_000) / elapsedMs;
}

/**
 * One latency histogram: maps each bucket's upper bound in milliseconds to its cumulative count, in ascending order.
 */
type Buckets = ReadonlyMap<number, number>;

const durationBucketPattern = /^bazaar_http_request_duration_seconds_bucket\{(.*)\} (\d+)$/;

/** Parses the latency histograms of orders, holds and confirmations from `/metrics`, keyed by process and route. */
function parseOrderHistograms(metrics: string): ReadonlyMap<string, Buckets> {
  const found = new Map<string, Map<number, number>>();
  for (const line of metrics.split("\n")) {
    const [, labels = "", count = ""] = durationBucketPattern.exec(line) ?? [];
    if (!/route="POST \/(?:orders|holds|holds\/:id\/confirm)"/.test(labels)) continue;
    const series = labels.replace(/(?:^|,)le="[^"]+"/, "");
    const le = /(?:^|,)le="([^"]+)"/.exec(labels)?.[1] ?? "";
    const buckets = found.getOrInsert(series, new Map());
    buckets.set(le === "+Inf" ? Number.POSITIVE_INFINITY : Number(le) * 1_000, Number(count));
  }
  return found;
}

/**
 * Estimates a latency percentile from cumulative bucket counts, by linear interpolation within the bucket. `share` is a
 * fraction, such as 0.99.
 */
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

/** Computes the latency percentiles of the orders placed between two scrapes of `/metrics`. */
export class OrderLatencyMeter {
  #previousHistograms: ReadonlyMap<string, Buckets> | undefined;

  /**
   * Returns the p50 and p99 latencies since the previous call. Both are `null` if `metrics` is `undefined`, which means
   * that the market did not answer.
   */
  take(metrics: string | undefined): Pick<Sample, "p50Ms" | "p99Ms"> {
    const before = this.#previousHistograms;
    const now = metrics === undefined ? undefined : parseOrderHistograms(metrics);
    this.#previousHistograms = now;
    const unknown = { p50Ms: null, p99Ms: null };
    if (now === undefined || before === undefined) return unknown;
    const sums = new Map<number, number>();
    for (const [series, buckets] of now) {
      const earlier = before.get(series);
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
