/**
 * Gathers the facts for the plan of a restore. The restore keeps one *history* (one sequence of changes in the archive),
 * its *source*, up to the restore point. It *gives up* (goes on without) whatever happened later or in other histories. But
 * it repeats the shipments and refunds of those that it reads, and the erasures and revocations of those with real customers.
 *
 * For example, real customers used the histories A, B and C in turn, and the operator goes back to A. In `ArchiveRestore`,
 * `archive` then reads A, `source` has the name and id of A's market, `served` is C, and `servedEarlier` is [B].
 */

import { lastArchivedIndex } from "../../storage/archive/maintenance/inventory.ts";
import type { RelatedHistory } from "../../storage/archive/reading/related-histories.ts";
import type { IntactCopy, ReplayedMarket } from "../../storage/archive/reading/replay.ts";
import type { ForkComparisonOptions } from "../carry-over/forked-folders.ts";
import { readEarlierHistory, readRelatedMarket, readServedHistory } from "../carry-over/given-up-history.ts";
import type { AccessAndErasures, RelatedMarket, RestoreFacts } from "../plan/restore-facts.ts";
import { type ReplayOptions, restorePointOf, untilNewest } from "../sources/restore-point.ts";

export interface ArchiveRestore extends ReplayOptions, ForkComparisonOptions, Pick<RestoreFacts, "source"> {
  /** The source's full copy from which the replay starts. */
  readonly copy: IntactCopy;
  /** The histories of other markets that have a common beginning with the source. */
  readonly related?: readonly RelatedHistory[];
  /** What the source had already given up: `{ X: 120 }` is the history X up to log index 120. */
  readonly accepted?: Readonly<Record<string, number>>;
}

/** The facts that need no further replay. `restore --check` plans from these alone, and so reads no other history. */
export function surveyRestorePoint(restore: ArchiveRestore, atRestorePoint: ReplayedMarket): RestoreFacts {
  const { source, archive, untilMs, undo, served, accepted = {} } = restore;
  const { cluster, restorations } = restore.copy.backup.origin;
  const { items, rules } = atRestorePoint.market;
  // What `served` had given up stays given up, so that it does not keep the restored market from starting.
  const inherited = served?.restorations.map((each) => each.accepted ?? {}) ?? [];
  // A history has its market's id (`cluster`), unless that market has several histories. Each then has a `timeline` with an
  // id.
  const sourceId = archive.timeline?.id ?? cluster;
  const notYetRead = { servedEarlier: [], related: [] };
  return {
    ...{ restorations, untilMs, undo, ...notYetRead },
    source: { market: source.market, cluster: source.cluster },
    point: restorePointOf(atRestorePoint),
    items: { count: items.length, max: rules.itemsMax },
    acceptedBefore: [accepted, ...inherited],
    // The unkept parts of the source and of `served` are given up to these log indexes. `served.archived` is absent if
    // `served` was read from a disk or a log that has archived nothing.
    archivedEnds: {
      // A backup file does not say to which of its market's timelines it belongs.
      ...(!restore.copy.copy.file && { [sourceId]: lastArchivedIndex(archive.inventory) }),
      ...(served?.archived && { [served.archived.id]: served.archived.lastIndex }),
    },
  };
}

/**
 * Returns the facts of `surveyRestorePoint`, and what each given-up history did. While a history is replayed, its warnings
 * are reported and its dropped orders are written to files.
 */
export async function surveyRestore(
  restore: ArchiveRestore,
  atRestorePoint: ReplayedMarket,
): Promise<RestoreFacts> {
  const facts = surveyRestorePoint(restore, atRestorePoint);
  const { archive, untilMs, served } = restore;
  // The source's *tail*, its part after the restore point, had real customers too. So the source is read like `served`.
  const sourceAsServed = { ...archive, restorations: facts.restorations, continuesSource: true };
  const hasTail = untilMs !== untilNewest;
  // If `served` continues the source, `served` includes the tail.
  const readsTail = hasTail && !served?.continuesSource;
  // `dropped` writes the files of dropped orders, which describe only one history: `served`, or else the source.
  const tailOptions = served ? { ...restore, dropped: undefined } : restore;
  const sourceTail = readsTail
    ? await readServedHistory(tailOptions, atRestorePoint, sourceAsServed)
    : undefined;
  const servedLast = served && (await readServedHistory(restore, atRestorePoint, served));
  // `servedEarlier` gives only erasures and revocations. A history's shipments are read only if it is in `related` too.
  const servedEarlier: AccessAndErasures[] = [];
  for (const each of restore.servedEarlier ?? [])
    servedEarlier.push(await readEarlierHistory(restore, atRestorePoint, each));
  const related: (RelatedMarket | undefined)[] = []; // `undefined` stands for an unreadable market.
  for (const each of restore.related ?? [])
    related.push(await readRelatedMarket(restore, atRestorePoint, each));
  return { ...facts, sourceTail, servedLast, servedEarlier, related };
}
