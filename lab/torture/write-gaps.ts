/**
 * Write gaps: how long no client got an answer to an order, refusals included. Times are in nanoseconds, ascending.
 */
import { present } from "../../src/lib/assert.ts";

/** The longest time in milliseconds between two successive answers, of those whose second answer came in (from, to]. */
export function longestGapMs(ends: readonly number[], from = -Infinity, to = Infinity): number {
  let longest = 0;
  for (let i = 1; i < ends.length; i++) {
    const end = present(ends[i], "end");
    if (end > from && end <= to) longest = Math.max(longest, end - present(ends[i - 1], "end"));
  }
  return longest / 1e6;
}

/** The value below which this share of the values lies; 0 if there are none. */
export function quantile(values: readonly number[], share: number): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? 0;
}
