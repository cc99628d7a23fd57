/**
 * Finds out how far the operator has given up a history. `up --ignore-archived` and the stored choices have one
 * notation: `ID` gives up a whole history, and `ID@INDEX` its log up to that index. An id is a market's, or a mark
 * (timelines/marks.ts).
 */
import type { MarketFolder } from "../reading/market-summary.ts";

/**
 * Returns the log index up to which the operator has told `up --ignore-archived` to ignore an archived market's changes.
 * `id` is that market's cluster id. Returns 0 if `ignored` does not name it.
 */
export function lastIgnoredIndex(ignored: readonly string[], id: string): number {
  if (ignored.includes(id)) return Number.POSITIVE_INFINITY;
  const bounded = ignored.filter((each) => each.startsWith(`${id}@`));
  return Math.max(0, ...bounded.map((each) => Number(each.slice(id.length + 1)) || 0));
}

/**
 * Like `lastIgnoredIndex`, for one history of a folder that may have forked since the operator named it. Any of its
 * marks names it. The market's id and the marks that are `isShared` could mean another history, so they count only with
 * the history's exact `end`. Otherwise a flag that was forgotten in a start script could hide a later loss of data.
 * `candidates` are the folder's histories that the operator may have meant. If several reach `end`, the market's id
 * names none of them.
 */
export function lastIgnoredIndexOfHistory(
  ignored: readonly string[],
  { id, timeline }: MarketFolder,
  end: number,
  isShared: (mark: string) => boolean,
  candidates: readonly MarketFolder[],
): number {
  const marks = ignored.map((each) => each.replace(/@.*/, "")).filter((mark) => timeline?.marks.has(mark));
  const isAmbiguous = candidates.some((each) => each.id !== id && (each.timeline?.end ?? 0) >= end);
  const names = isAmbiguous ? marks : [timeline?.cluster ?? id, ...marks];
  const isExact = names.some((name) => ignored.includes(`${name}@${end}`));
  return Math.max(
    isExact ? end : 0,
    ...marks.map((mark) => (isShared(mark) ? 0 : lastIgnoredIndex(ignored, mark))),
  );
}
