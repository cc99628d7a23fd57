/**
 * Interprets the values of `up --ignore-archived`. `ID` excludes an archived market from the check for missing sales,
 * and `ID@INDEX` excludes only its log up to that index.
 */

/**
 * Returns the log index up to which the operator has told `up --ignore-archived` to ignore an archived market's sales.
 * `id` is that market's cluster id. Returns 0 if `ignored` does not name it.
 */
export function lastIgnoredIndex(ignored: readonly string[], id: string): number {
  if (ignored.includes(id)) return Number.POSITIVE_INFINITY;
  const bounded = ignored.filter((each) => each.startsWith(`${id}@`));
  return Math.max(0, ...bounded.map((each) => Number(each.slice(id.length + 1)) || 0));
}
