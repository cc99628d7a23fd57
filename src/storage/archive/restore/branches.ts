/** Records which changes of related markets a market has dealt with, so that no later restore carries them over again. */
import type { Branches, Restoration } from "../../../protocol/restoration.ts";

/** For each key, the highest value. */
export function highestOfEach(all: readonly Readonly<Record<string, number>>[]): Record<string, number> {
  return Object.fromEntries(all.flatMap((each) => Object.entries(each)).sort(([, a], [, b]) => a - b));
}

/** The history of a market up to this position, and all that its restores have carried over or undone. */
export function branchesOf(restorations: readonly Restoration[], position: number): Branches {
  const starts = [0, ...restorations.map(({ resumedAfter }) => resumedAfter)];
  return highestOfEach([
    ...starts.map((start, i) => ({ [start]: restorations[i]?.backupPosition ?? position })),
    ...restorations.map(({ carriedThrough = {} }) => carriedThrough),
  ]);
}

export const covers = (branches: Branches, position: number): boolean =>
  Object.entries(branches).some(([start, through]) => position > Number(start) && position <= through);
