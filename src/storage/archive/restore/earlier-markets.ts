/** Finds earlier markets in an archive that have sold units, which a new market with the same name would sell again. */

import { ArchiveFailure } from "../objects/objects.ts";
import { readCurrentMetadata } from "./find-market.ts";
import {
  byLastWriteDescending,
  type MarketFolder,
  type MarketSummary,
  summarizeMarket,
} from "./market-summary.ts";

/** Whether the market may have sold anything. Holds count as sales, because their payments may be in progress. */
export const mayHaveSold = ({ orders, isExact, hasHolds = false }: MarketSummary): boolean =>
  orders > 0 || hasHolds || !isExact;

/**
 * Summarises the folder's market. Returns `undefined` if the market certainly has another name, or the folder is empty.
 * Throws `ArchiveFailure` if not even the name can be read.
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
 * Returns the market that has replaced all the others: it came from a restore, and began after all others had ended.
 * Returns `undefined` if the operator must choose, for example between a market and a trial restore that ran at the
 * same time.
 */
export function findSuccessorMarket(markets: readonly MarketSummary[]): MarketSummary | undefined {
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
