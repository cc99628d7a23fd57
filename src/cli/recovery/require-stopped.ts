/** Guards a restore against a market that still sells. A silent log proves nothing, because it may be a copy. */
import { usageFailure } from "../../lib/command-line/command-failure.ts";
import { poll } from "../../lib/waiting.ts";
import { archiveWriteIntervalSecondsMax } from "../../protocol/recovery-advice.ts";
import { lastArchivedIndex, lastArchivedTimeMs } from "../../storage/archive/maintenance/inventory.ts";
import { findArchivedMarket } from "../../storage/archive/restore/find-market.ts";
import type { RestoreOutput } from "../restore/restore-source.ts";

/** Resolves once the history at `location` has been unchanged for `seconds`. Throws `CommandFailure` if it grows. */
export async function requireArchivedMarketStopped(
  location: string,
  { progress }: RestoreOutput,
  seconds = archiveWriteIntervalSecondsMax,
): Promise<void> {
  // A timeline shows only the segments that it had when it was found, so it is found anew each time.
  const list = async () => (await findArchivedMarket(location)).inventory;
  const before = await list();
  const withinMs = seconds * 1_000 - Math.max(0, Date.now() - lastArchivedTimeMs(before));
  if (withinMs <= 0) return;
  progress.begin(
    `waiting until the archive has been unchanged for ${seconds} s, in case its market still runs`,
  );
  const hasGrown = async (): Promise<boolean> => lastArchivedIndex(await list()) > lastArchivedIndex(before);
  if (await poll({ withinMs, everyMs: 1_000 }, hasGrown, Boolean))
    throw usageFailure(
      `Nothing was restored, because a running market still writes to ${location}. A restored copy would sell the same units a second time.`,
      "Stop it first, or correct --data and the log's address. To add a host to it, use --join.",
    );
}
