/**
 * Notices a related history that has no sales that the market lacks, but other changes, such as a revoked key or a new
 * price. It may be a test copy's, so it never refuses a start. Instead it is *undecided*: a warning stays until the
 * operator restores it or gives it up. Later comparisons skip what was compared, so that warning remembers it, and for
 * new hosts a record in the archive does (shipping/accepted.ts).
 */
import type { ArchiveWarning } from "../../../protocol/archive.ts";
import { recoverAdvice } from "../../../protocol/recovery-advice.ts";
import type { MarketObjects } from "../objects/objects.ts";
import { listSegments } from "../objects/segment.ts";
import { isRequest } from "../reading/irreversible.ts";
import { readEntriesAfter } from "../reading/later-entries.ts";
import type { MarketFolder } from "../reading/market-summary.ts";
import type { ArchivedMarket } from "../reading/replay.ts";
import { readUnacknowledgedWarnings } from "../shipping/local-notes.ts";
import { indexOfMark, markOf } from "../timelines/marks.ts";
import { lastIgnoredIndex } from "./ignored.ts";

/** What this file needs of a comparison's finding. */
interface ComparedHistory extends Partial<Omit<MarketFolder, "timeline">> {
  readonly timeline?: { readonly marks: ReadonlySet<string> };
  readonly of: string;
  readonly verdict: { readonly kind: string; readonly lastChange?: string | undefined };
}

/**
 * Returns the mark of the last segment with a request after `index`, from the time `fromMs` on. Entries that cannot be
 * read may be requests, so they count, and never cause an error that would refuse a start.
 */
export async function findLastChange(
  archive: ArchivedMarket,
  index: number,
  fromMs = 0,
): Promise<string | undefined> {
  const { copies, segments } = archive.inventory;
  const isEarlier = ({ atMs }: { readonly atMs: number }): boolean => atMs > 0 && atMs < fromMs;
  const skipped = [copies.findLast(isEarlier)?.index ?? 0, segments.findLast(isEarlier)?.last ?? 0];
  let found = 0;
  try {
    for await (const entry of readEntriesAfter(archive, Math.max(index, ...skipped))) {
      if ("missing" in entry) found = Number.POSITIVE_INFINITY;
      else if (entry.at >= fromMs && entry.commands.some(isRequest)) found = entry.index;
    }
  } catch {
    found = Number.POSITIVE_INFINITY;
  }
  const segment = segments.find(({ last }) => last >= found) ?? segments.at(-1);
  return found > 0 && segment ? markOf(segment) : undefined;
}

/** A warning's name is this prefix and the history's id. */
export const changeWarningPrefix = "changes-";

export function changeWarning({ location, verdict }: ComparedHistory): ArchiveWarning | undefined {
  if (verdict.lastChange === undefined) return undefined;
  return {
    title: "has changes that this market lacks",
    meaning: `${location} has changes other than sales. If this market's data was put back, its stock and prices may be outdated, revoked keys may work, and erased customers may be back.`,
    advice: `${recoverAdvice} You may skip that if the history was a test copy's, or has been removed.`,
    accepts: { id: verdict.lastChange, index: indexOfMark(verdict.lastChange) },
  };
}

/** Whether this comparison or an earlier one found changes in the history, beyond what is `givenUp` (ignored.ts). */
export async function isUndecided(
  notes: MarketObjects,
  history: ComparedHistory,
  givenUp: readonly string[],
): Promise<boolean> {
  if (history.verdict.kind !== "clear") return false;
  for (const mark of [history.verdict.lastChange, ...(await readWarnedMarks(notes, history)).values()])
    if (mark !== undefined && !(await isGivenUp(history, mark, givenUp))) return true;
  return false;
}

/** Ends this host's warnings about changes that are `givenUp`. */
export async function withdrawChangeWarnings(
  notes: MarketObjects,
  histories: readonly ComparedHistory[],
  givenUp: readonly string[],
): Promise<void> {
  for (const history of givenUp.length > 0 ? histories : [])
    for (const [key, mark] of await readWarnedMarks(notes, history))
      if (await isGivenUp(history, mark, givenUp)) await notes.delete(key);
}

/** The marks of this host's warnings about the history, by the key of each warning. */
export async function readWarnedMarks(
  notes: MarketObjects,
  history: Omit<ComparedHistory, "verdict">,
): Promise<Map<string, string>> {
  const marks = new Map<string, string>();
  for (const [key, { accepts }] of await readUnacknowledgedWarnings(notes)) {
    if (accepts === undefined || !key.includes(changeWarningPrefix)) continue;
    // A fork changes a history's id, and pruning removes its marks, so either may identify it.
    const hasId = history.of === "other" && key.includes(changeWarningPrefix + history.id);
    if (hasId || (await listMarks(history, accepts.index)).has(accepts.id)) marks.set(key, accepts.id);
  }
  return marks;
}

async function isGivenUp(
  history: ComparedHistory,
  mark: string,
  givenUp: readonly string[],
): Promise<boolean> {
  const index = indexOfMark(mark);
  const marks = await listMarks(history, index);
  return givenUp
    .map((each) => each.replace(/@.*/, ""))
    .filter((name) => marks.has(name) || (history.of === "other" && name === history.id))
    .some((name) => lastIgnoredIndex(givenUp, name) >= index);
}

/** The history's marks, at least from the index `from` on. There are none if the archive cannot be read. */
async function listMarks(
  { timeline, objects }: Partial<ComparedHistory>,
  from: number,
): Promise<ReadonlySet<string>> {
  return (
    timeline?.marks ?? new Set(objects && (await listSegments(objects, from).catch(() => [])).map(markOf))
  );
}
