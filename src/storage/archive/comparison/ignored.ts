/** The values of `up --ignore-archived`: `ID` exempts a market, and `ID@INDEX` only its log up to that index. */

/** The log index up to which the market with this cluster id is exempt. */
export function ignoredThrough(ignored: readonly string[], id: string): number {
  if (ignored.includes(id)) return Number.POSITIVE_INFINITY;
  const bounded = ignored.filter((each) => each.startsWith(`${id}@`));
  return Math.max(0, ...bounded.map((each) => Number(each.slice(id.length + 1)) || 0));
}
