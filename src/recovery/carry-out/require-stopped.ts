/** Before a restore, watches the archive for a growing history. An idle log may be only a copy of a running market's. */
import { usageFailure } from "../../lib/command-line/command-failure.ts";
import { poll } from "../../lib/waiting.ts";
import { archiveWriteIntervalSecondsMax } from "../../protocol/recovery-advice.ts";
import { lastArchivedIndex, lastArchivedTimeMs } from "../../storage/archive/maintenance/inventory.ts";
import { findArchivedMarket } from "../../storage/archive/reading/find-market.ts";
import type { RestoreOutput } from "../sources/restore-progress.ts";

/** Resolves once the history at `location` has been unchanged for `seconds`. Throws `CommandFailure` if it grows. */
export async function requireArchivedMarketStopped(
  location: string,
  output: RestoreOutput,
  seconds = archiveWriteIntervalSecondsMax,
): Promise<void> {
  if ((await findGrowingHistory([location], output, seconds)) !== undefined)
    throw usageFailure(
      `Nothing was restored, because a running market still writes to ${location}. A restored copy would sell the same units a second time.`,
      "Stop it first, or correct --data and the log's address. To add a host to it, use --join.",
    );
}

/** Returns the first of these archived histories that grows, or `undefined` once all have been unchanged for `seconds`. */
export async function findGrowingHistory(
  locations: readonly string[],
  { progress }: RestoreOutput,
  seconds: number,
): Promise<string | undefined> {
  // A timeline shows only the segments that it had when it was found, so it is found anew each time.
  const list = () => Promise.all(locations.map(async (each) => (await findArchivedMarket(each)).inventory));
  const before = await list();
  const unchangedForMs = Math.max(0, Date.now() - Math.max(...before.map(lastArchivedTimeMs)));
  const withinMs = seconds * 1_000 - unchangedForMs;
  if (withinMs <= 0) return undefined;
  progress.begin(
    `waiting until the archive has been unchanged for ${seconds} s, in case its market still runs`,
  );
  const endsBefore = before.map(lastArchivedIndex);
  const findGrown = async (): Promise<string | undefined> =>
    locations[(await list()).findIndex((each, i) => lastArchivedIndex(each) > (endsBefore[i] ?? 0))];
  return await poll({ withinMs, everyMs: 1_000 }, findGrown, Boolean);
}
