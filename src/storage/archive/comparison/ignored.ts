/**
 * Interprets the values of `up --ignore-archived`. `ID` excludes an archived market from the check for missing sales,
 * and `ID@INDEX` excludes only its log up to that index.
 */

/**
 * The log index up to which `--ignore-archived` excludes the market with this cluster id from the check for missing
 * sales.
 */
export function lastIgnoredIndex(ignored: readonly string[], id: string): number {
  if (ignored.includes(id)) return Number.POSITIVE_INFINITY;
  const bounded = ignored.filter((each) => each.startsWith(`${id}@`));
  return Math.max(0, ...bounded.map((each) => Number(each.slice(id.length + 1)) || 0));
}
