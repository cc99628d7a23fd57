/**
 * Tracks, as ranges of positions, which changes of given-up histories a market's restores have already carried over or
 * dropped, so that no later restore carries them over again.
 */
import type { PositionRanges, Restoration } from "../../../protocol/restoration.ts";

/** Merges the records, keeping the highest value for each key. */
export function maxPerKey(all: readonly Readonly<Record<string, number>>[]): Record<string, number> {
  return Object.fromEntries(all.flatMap((each) => Object.entries(each)).sort(([, a], [, b]) => a - b));
}

/**
 * Returns the ranges of log positions whose changes this market has already dealt with. These are its own history up to
 * `position`, and any changes of other markets that were carried over or undone when this market was restored from a
 * backup.
 */
export function accountedForPositionRanges(
  restorations: readonly Restoration[],
  position: number,
): PositionRanges {
  const starts = [0, ...restorations.map(({ resumedAfter }) => resumedAfter)];
  return maxPerKey([
    ...starts.map((start, i) => ({ [start]: restorations[i]?.backupPosition ?? position })),
    ...restorations.map(({ carriedThrough = {} }) => carriedThrough),
  ]);
}

export const rangesContain = (branches: PositionRanges, position: number): boolean =>
  Object.entries(branches).some(([start, through]) => position > Number(start) && position <= through);
