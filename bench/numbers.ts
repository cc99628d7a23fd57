/** Statistics (median, percentiles) and number formatting for benchmark results. */

/** Returns the nearest-rank percentile of the numbers, for `p` between 0 and 1. Returns `NaN` for an empty list. */
export function percentile(numbers: readonly number[], p: number): number {
  const sorted = numbers.toSorted((a, b) => a - b);
  return sorted[Math.max(0, Math.ceil(p * sorted.length) - 1)] ?? Number.NaN;
}

/** Returns the middle number, or the mean of the two in the middle. Returns `NaN` for an empty list. */
export function median(numbers: readonly number[]): number {
  const sorted = numbers.toSorted((a, b) => a - b);
  const upper = sorted[sorted.length >> 1] ?? Number.NaN;
  const lower = sorted[(sorted.length - 1) >> 1] ?? Number.NaN;
  return (lower + upper) / 2;
}

/** Rounds to an integer, and formats it with thousands separators. */
export const formatInteger = (n: number): string => Math.round(n).toLocaleString("en-US");

/** Formats a number with three significant digits and without an exponent: 0.123, 1.23, 12.3, 123, 12,300. */
export function formatSignificant(n: number): string {
  if (n === 0 || !Number.isFinite(n)) return n === 0 ? "0" : "–";
  const digits = 2 - Math.floor(Math.log10(Math.abs(n)));
  if (digits <= 0) return formatInteger(Math.round(n * 10 ** digits) / 10 ** digits);
  return n.toFixed(Math.min(digits, 3));
}
