/**
 * `restore --replaces`: retires a market on etcd or PostgreSQL in favor of a restored one. Its hosts look for the mark
 * only when they start, so the market must be stopped from before the restore until the mark is written.
 */
import { CommandFailure, exitCodes, usageFailure } from "../../lib/command-line/command-failure.ts";
import { externalLogReader } from "../../processes/inspection/stored-log.ts";
import {
  markReplaced,
  pollForLeaderActivity,
  readLogRecord,
  requireReplaceable,
} from "../../processes/supervisor/hosts/shared-market.ts";
import { countRequestsInLog } from "../../storage/archive/comparison/local-sales.ts";
import { hasSales } from "../../storage/archive/comparison/missing-sales.ts";
import { describeMissingSales } from "../../storage/archive/comparison/record-findings.ts";
import type { RestoreOutput, RestoreSource } from "./restore-source.ts";

/**
 * Throws `CommandFailure` unless the market at `url` is stopped and related to `source`. Returns the function to call
 * with the id of the restored market.
 */
export async function prepareReplacement(
  url: string,
  { origin, lastIndex }: RestoreSource,
  { say }: RestoreOutput,
): Promise<(successor: string) => Promise<void>> {
  await requireReplaceable(url, origin.secret);
  const record = await readLogRecord(url);
  if (await pollForLeaderActivity(url, record))
    throw usageFailure(
      "The market of --replaces is still running. Nothing was restored, because both markets would sell the same units.",
      "Run `bazaar down` on each of its hosts, and restore again.",
    );
  if (record?.cluster === origin.cluster) {
    const { sales, baseIndex } = await countRequestsInLog(externalLogReader(url), lastIndex);
    const count =
      baseIndex > lastIndex ? "an unknown number of orders" : `up to ${describeMissingSales(sales)}`;
    if (baseIndex > lastIndex || hasSales(sales))
      say(
        `Warning: The replaced log has ${count} that the backup or archive lacks. This restore loses them.`,
      );
  }
  return async (successor) => {
    await markReplaced(url, successor);
    if (!(await pollForLeaderActivity(url, record))) return;
    throw new CommandFailure(
      exitCodes.failure,
      "A host of the replaced market started during the restore, and may have sold units that the restored market still offers.",
      ["Run `bazaar down` on that host. Then restore again, to a new directory and a new name in --log."],
    );
  };
}
