/** `restore --replaces`: seals the log of a market on etcd or PostgreSQL, in favor of a restored market. */
import { CommandFailure, exitCodes, usageFailure } from "../../lib/command-line/command-failure.ts";
import { externalLogReader } from "../../processes/inspection/stored-log.ts";
import {
  pollForLeaderActivity,
  readReplaceableLog,
  sealLog,
} from "../../processes/supervisor/hosts/shared-market.ts";
import { countRequestsInLog } from "../../storage/archive/comparison/local-sales.ts";
import { hasSales } from "../../storage/archive/comparison/missing-sales.ts";
import { describeMissingSales } from "../../storage/archive/comparison/record-findings.ts";
import type { RestoreSource } from "./restore-source.ts";

/**
 * Throws `CommandFailure` unless the market at `url` is stopped, and `source` has all its sales. Returns the function that seals
 * its log, to be called with the id of the restored market.
 */
export async function prepareReplacement(
  url: string,
  { origin, lastIndexOf }: RestoreSource,
): Promise<(successor: string) => Promise<void>> {
  const { cluster, record } = await readReplaceableLog(url, origin);
  if (record.replacedBy !== undefined)
    throw usageFailure(
      "An earlier restore has replaced the market of --replaces. Nothing was restored, because that restore's market may still sell.",
      "Give --replaces the address of that market. If it was never started, delete its data directory, and leave --replaces out.",
    );
  if (await pollForLeaderActivity(url, record))
    throw usageFailure(
      "The market of --replaces is still running. Nothing was restored, because both markets would sell the same units.",
      "Run `bazaar down` on each of its hosts, and restore again.",
    );
  const lastIndex = await lastIndexOf(cluster);
  const { sales, baseIndex } = await countRequestsInLog(externalLogReader(url), lastIndex);
  const isTrimmed = record.baseBytes > 0 && baseIndex > lastIndex;
  if (isTrimmed || hasSales(sales))
    throw usageFailure(
      `The log of --replaces ${isTrimmed ? "may have sales" : `has up to ${describeMissingSales(sales)}`} that the backup or archive lacks. Nothing was restored, because nothing would remain of them, and order numbers could be used twice.`,
      "Start one of its hosts with --archive, on a --port that clients do not use, until `status` shows that the archive is not behind. Then stop it, and restore from that archive.",
      "To lose them instead, leave --replaces out.",
    );
  return async (successor) => {
    if (await sealLog(url, record, successor).catch(() => false)) return;
    throw new CommandFailure(
      exitCodes.failure,
      "The log of --replaces could not be sealed: its market ran during the restore, or its engine did not answer. Do not start the restored market: both would sell the same units.",
      [
        "Check the engine, and run `bazaar down` on each old host. Then restore again, to a new directory and a new name in --log.",
      ],
    );
  };
}
