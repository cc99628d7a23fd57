/**
 * Finds earlier markets in an archive that have already sold units. A new market with the same name would start with
 * full stock, and sell those units again.
 */

import { ArchiveFailure } from "../objects/objects.ts";
import { readCurrentMetadata } from "./find-market.ts";
import {
  byLastWriteDescending,
  type MarketFolder,
  type MarketSummary,
  summarizeMarket,
} from "./market-summary.ts";

/** Whether the market may have sold anything. Holds count too, because their payments may be in progress. */
export const mayHaveSold = ({ orders, isExact, hasHolds = false }: MarketSummary): boolean =>
  orders > 0 || hasHolds || !isExact;

/**
 * Summarises the market that is archived in `folder`. Returns `undefined` if the folder is empty, or its market is
 * certainly not called `name`. Throws `ArchiveFailure` if not even the market's name can be read.
 */
export async function summarizeIfNameMatches(
  folder: MarketFolder,
  name: string,
): Promise<MarketSummary | undefined> {
  const named = (await readCurrentMetadata(folder.objects))?.market;
  if ((named ?? name) !== name) return undefined;
  try {
    const summary = await summarizeMarket(folder, named);
    const isMeant = summary.name === undefined ? summary.lastMs !== undefined : summary.name === name;
    return isMeant ? summary : undefined;
  } catch (error) {
    if (named === undefined || !(error instanceof ArchiveFailure)) throw error;
    return { ...folder, name, orders: 0, isExact: false };
  }
}

/**
 * Among archived markets with the same name, returns the one that has replaced all others: it was created by a restore
 * after all others had stopped. Returns `undefined` if that is unclear and the operator must choose, for example if a
 * trial restore ran beside the real market.
 */
export function findCurrentHistory(markets: readonly MarketSummary[]): MarketSummary | undefined {
  const candidates = markets.some(mayHaveSold)
    ? markets.filter((market) => mayHaveSold(market) || market.restorations?.length !== 0)
    : markets;
  const [last, ...others] = candidates.toSorted(byLastWriteDescending);
  if (last === undefined || others.length === 0) return last;
  const { firstMs = 0, restorations = [] } = last;
  return restorations.length > 0 && others.every(({ lastMs = firstMs }) => lastMs < firstMs)
    ? last
    : undefined;
}
