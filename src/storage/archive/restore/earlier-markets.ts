/** Finds the markets in an archive whose units a new market of the same name would sell again. */

import { shellWord } from "../../../lib/shell-word.ts";
import type { Origin } from "../../backup/metadata.ts";
import { ArchiveFailure, type MarketObjects, type Objects } from "../objects/objects.ts";
import { raiseWarning, readNote, writeNote } from "../shipping/local-notes.ts";
import { readCurrent } from "./find-market.ts";
import {
  lastWrittenFirst,
  type MarketFolder,
  type MarketSummary,
  marketFolders,
  ordersText,
  summarize,
} from "./market-summary.ts";

const creationKey = "creation.json";

interface Creation {
  /** When this market was created, in Unix milliseconds. */
  readonly atMs: number;
  /** The ids of the archive's markets that need no further look. */
  readonly checked: readonly string[];
}

export const noteCreation = (notes: MarketObjects, creation: Creation): Promise<void> =>
  writeNote(notes, creationKey, creation);

/** Holds count, because their payments may be under way. */
export const mayHaveSold = ({ orders, isExact, hasHolds = false }: MarketSummary): boolean =>
  orders > 0 || hasHolds || !isExact;

/** `undefined`: the market certainly has another name, or the folder is empty. Throws `ArchiveFailure` if not even the name can be read. */
export async function summaryIfNamed(folder: MarketFolder, name: string): Promise<MarketSummary | undefined> {
  const named = (await readCurrent(folder.objects))?.market;
  if ((named ?? name) !== name) return undefined;
  try {
    const summary = await summarize(folder, named);
    const isMeant = summary.name === undefined ? summary.lastMs !== undefined : summary.name === name;
    return isMeant ? summary : undefined;
  } catch (error) {
    if (named === undefined || !(error instanceof ArchiveFailure)) throw error;
    return { ...folder, name, orders: 0, isExact: false };
  }
}

/**
 * The market that has taken over from all others: it was restored, and began after they had ended. `undefined` if a
 * person must choose, as between a market and a trial restore that ran beside it.
 */
export function successorOf(markets: readonly MarketSummary[]): MarketSummary | undefined {
  const candidates = markets.some(mayHaveSold)
    ? markets.filter((market) => mayHaveSold(market) || market.restorations?.length !== 0)
    : markets;
  const [last, ...others] = candidates.toSorted(lastWrittenFirst);
  if (last === undefined || others.length === 0) return last;
  const { firstMs = 0, restorations = [] } = last;
  return restorations.length > 0 && others.every(({ lastMs = firstMs }) => lastMs < firstMs)
    ? last
    : undefined;
}

/**
 * Raises a warning, once, for each earlier market that `up` could not see when it created this one: the archive could not
 * be read, or was an empty mount point. What cannot be read now is left to the next call.
 */
export async function reportEarlierMarkets(
  storage: Objects,
  location: string,
  notes: MarketObjects,
  own: Pick<Origin, "market" | "cluster">,
): Promise<void> {
  const creation = await readNote<Creation>(notes, creationKey);
  if (creation === undefined) return;
  const checked = [...creation.checked];
  const check = async (folder: MarketFolder): Promise<void> => {
    const market = await summaryIfNamed(folder, own.market);
    if (market !== undefined && mayHaveSold(market) && (market.firstMs ?? 0) < creation.atMs) {
      await raiseWarning(notes, `earlier-market-${market.id}`, {
        title: "has an earlier market of this name, whose units may be sold twice",
        meaning: `${market.location} has ${ordersText(market)}. This market was created with full stock while that one could not be seen.`,
        advice: `If its data was lost, export this market's orders, stop it, and run \`bazaar restore ${shellWord(market.location)} --data DIR\`.`,
      });
    }
    checked.push(folder.id);
    await noteCreation(notes, { ...creation, checked });
  };
  for (const folder of (await marketFolders(storage, location).catch(postpone)) ?? [])
    if (folder.id !== own.cluster && !checked.includes(folder.id)) await check(folder).catch(postpone);
}

function postpone(error: unknown): undefined {
  if (!(error instanceof ArchiveFailure)) throw error;
}
