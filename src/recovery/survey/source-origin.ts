/**
 * Reads from which market a *source* descends, and which histories the source has *given up*: the operator decided to go on
 * without them. A source is the disk, the log, or a *history*, which is one sequence of changes in the archive. Decisions
 * are written as for the flag `--ignore-archived`: `A` gives up the whole history A, and `A@120` A's log up to index 120.
 */
import { originOf } from "../../processes/inspection/market-origin.ts";
import { lastIgnoredIndex, lastIgnoredIndexOfHistory } from "../../storage/archive/comparison/ignored.ts";
import { listHistoriesAt, parseTimelineLocation } from "../../storage/archive/reading/find-market.ts";
import { readArchivedOrigin } from "../../storage/archive/reading/related-histories.ts";
import { formatAccepted, readAcceptedLosses } from "../../storage/archive/shipping/accepted.ts";
import { openArchiveNotes } from "../../storage/archive/shipping/local-notes.ts";
import { indexOfMark } from "../../storage/archive/timelines/marks.ts";
import type { MarketOrigin } from "../../storage/backup/metadata.ts";
import { isLocal } from "../plan/queries.ts";
import type { Survey } from "./survey.ts";

export interface SourceOrigin {
  readonly origin: MarketOrigin;
  readonly givenUp: readonly string[];
  /** Returns 120 if this source is A, and `other.givenUp` has `A@120`. Returns 0 if `other` has given up nothing of A. */
  lastIndexGivenUpBy(other: SourceOrigin): number;
}

/** Lists what a market has given up: by decisions since its creation (`decided`), and in the restores that led to it. */
const listGivenUp = ({ restorations }: MarketOrigin, decided: Readonly<Record<string, number>>) =>
  formatAccepted(decided, ...restorations.map(({ accepted }) => accepted));

/** `source` is "disk", "log" or an archived history's location. Returns `undefined` if its market is unknown. */
export async function readSourceOrigin(
  source: string,
  { start, cluster, ignored: givenUpAtThisStart }: Survey,
): Promise<SourceOrigin | undefined> {
  if (isLocal(source)) {
    if (cluster === undefined) return undefined;
    const [origin, decided] = [originOf(cluster), await readAcceptedLosses(openArchiveNotes(start.data))];
    const givenUp = [...givenUpAtThisStart, ...listGivenUp(origin, decided)];
    // Decisions name only archived histories, never the disk or the log.
    return { origin, givenUp, lastIndexGivenUpBy: () => 0 };
  }
  const histories = await listHistoriesAt(parseTimelineLocation(source).folder);
  const history = histories.find(({ location }) => location === source);
  const origin = history && (await readArchivedOrigin(history.objects));
  if (history === undefined || origin === undefined) return undefined;
  // Each market has one archive folder. If copies of the market have run, the folder has several histories, each with a
  // `timeline`.
  const { id, timeline } = history;
  return {
    origin,
    givenUp: listGivenUp(origin, await readAcceptedLosses(history.objects)),
    lastIndexGivenUpBy(other) {
      if (timeline === undefined) {
        // Here `id` is the id of the history's market. If `other` is that same market, this is its own past.
        const isSameMarket = other.origin.cluster === id;
        return isSameMarket ? 0 : lastIgnoredIndex(other.givenUp, id);
      }
      // A decision may name the history by any *mark*, the identifier of a log entry. `id` is the first mark after the
      // fork. The folder's other histories have the earlier marks too, so those count only together with this history's
      // exact end.
      const isBeforeFork = (mark: string): boolean => indexOfMark(mark) < indexOfMark(id);
      return lastIgnoredIndexOfHistory(other.givenUp, history, timeline.end, isBeforeFork, histories);
    },
  };
}
