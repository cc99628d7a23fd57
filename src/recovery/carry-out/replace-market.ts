/** Carries out `restore --replaces`: seals the old market's log on etcd or PostgreSQL, so that no host sells there again. */

import { commandFailure, usageFailure } from "../../lib/command-line/command-failure.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
import { externalLogReader } from "../../processes/inspection/stored-log.ts";
import {
  pollForLeaderActivity,
  readReplaceableLog,
  sealLog,
} from "../../processes/supervisor/hosts/shared-market.ts";
import { countWithNoun } from "../../protocol/process-events.ts";
import type { LogRecord } from "../../replication/external/port/engine.ts";
import { isRequest } from "../../storage/archive/reading/irreversible.ts";
import { decodeLogEntry } from "../../storage/store/entry-input.ts";
import { planReplacement, type ReplacementFacts } from "../plan/replacement.ts";
import type { RestoreTarget } from "./restore-market.ts";
import type { RestoreSource } from "./restore-source.ts";

/** `record` is the log's metadata in etcd or PostgreSQL. Counts the client requests that the log has beyond the source. */
async function gatherReplacementFacts(
  url: string,
  record: LogRecord,
  readSourceEnd: () => Promise<number>,
): Promise<ReplacementFacts> {
  if (record.replacedBy !== undefined) return { log: "sealed", requests: "unknown" };
  if (await pollForLeaderActivity(url, record)) return { log: "running", requests: "unknown" };
  const sourceEndIndex = await readSourceEnd();
  let requests = 0;
  const keepsReading = true;
  const lastTrimmed = await externalLogReader(url)(sourceEndIndex + 1, ({ index, payload }) => {
    const commands = payload.length === 0 ? [] : decodeLogEntry(payload, index).commands;
    requests += commands.filter(isRequest).length;
    return keepsReading;
  });
  // A restored market's log begins above index 0 without any trimming. `baseBytes` counts what was really trimmed.
  const hasTrimmedBeyondSource = record.baseBytes > 0 && lastTrimmed.index > sourceEndIndex;
  return { log: "stopped", requests: hasTrimmedBeyondSource ? "unknown" : requests };
}

/**
 * Throws `CommandFailure` unless the market at `url` is stopped, and `source` has every client request in that market's log.
 * Returns the function that seals the log, to be called with the restored market.
 */
export async function prepareReplacement(
  url: string,
  { origin, lastIndexOf }: RestoreSource,
): Promise<RestoreTarget["beforeCompletion"]> {
  const { cluster, record } = await readReplaceableLog(url, origin);
  const facts = await gatherReplacementFacts(url, record, () => lastIndexOf(cluster));
  const plan = planReplacement(facts);
  const isAlreadyReplaced = plan === "sealed";
  if (isAlreadyReplaced)
    throw usageFailure(
      "An earlier restore has replaced the market of --replaces. Nothing was restored, because that restore's market may still sell.",
      "Give --replaces the address of that market. If it was never started, delete its data directory, and leave --replaces out.",
    );
  if (plan === "running")
    throw usageFailure(
      "The market of --replaces is still running. Nothing was restored, because both markets would sell the same units.",
      `Run ${quoteCommand("down")} on each of its hosts, and restore again.`,
    );
  const wouldLoseRequests = plan !== "seal";
  if (wouldLoseRequests)
    throw usageFailure(
      `The log of --replaces ${facts.requests === "unknown" ? "may have requests" : `has ${countWithNoun(facts.requests, "request")}`} that the backup or archive lacks. Nothing was restored, because they may be orders, refunds, erasures or revocations, and nothing would remain of them.`,
      "Start one of its hosts with --archive, on a --port that clients do not use, until `status` shows that the archive is not behind. Then stop it, and restore from that archive.",
      "To lose them instead, leave --replaces out.",
    );
  return async ({ file: { cluster: restoredId } }) => {
    if (await sealLog(url, record, restoredId).catch(() => false)) return;
    throw commandFailure(
      "The restore was not completed, because the log of --replaces could not be sealed. Its market has run meanwhile, another restore has replaced it, or its engine did not answer.",
      "If another restore has succeeded, join that market with an empty directory.",
      `Otherwise check the engine, run ${quoteCommand("down")} on each old host, and restore again, with a new name in --log.`,
    );
  };
}
