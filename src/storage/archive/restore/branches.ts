/**
 * Records which changes from related markets earlier restores have already handled, so that no later restore applies
 * them again.
 */
import type { HistoryBranches, Restoration } from "../../../protocol/restoration.ts";

/** Merges the records, keeping the highest value for each key. */
export function maxPerKey(all: readonly Readonly<Record<string, number>>[]): Record<string, number> {
  return Object.fromEntries(all.flatMap((each) => Object.entries(each)).sort(([, a], [, b]) => a - b));
}

/**
 * The ranges of positions whose changes a market already accounts for: its own history up to `position`, and the
 * changes of other markets that its restores have carried over or undone.
 */
export function handledBranches(restorations: readonly Restoration[], position: number): HistoryBranches {
  const starts = [0, ...restorations.map(({ resumedAfter }) => resumedAfter)];
  return maxPerKey([
    ...starts.map((start, i) => ({ [start]: restorations[i]?.backupPosition ?? position })),
    ...restorations.map(({ carriedThrough = {} }) => carriedThrough),
  ]);
}

export const branchesContain = (branches: HistoryBranches, position: number): boolean =>
  Object.entries(branches).some(([start, through]) => position > Number(start) && position <= through);
