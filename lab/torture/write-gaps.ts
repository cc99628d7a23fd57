/**
 * Computes *write gaps*: periods in which no client got any answer to an order, not even a refusal. The input is the
 * answers' times in nanoseconds, in ascending sequence.
 */
import { present } from "../../src/lib/assert.ts";

/**
 * The longest gap, in milliseconds, between two consecutive answer times. Only gaps that end in (from, to] are
 * considered.
 */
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
