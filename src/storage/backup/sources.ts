/**
 * Chooses the order replicas that a backup can be copied from, and the log index that the copy must reach to include
 * every acknowledged order.
 */

import { setTimeout as sleep } from "node:timers/promises";
import { commandFailure, usageFailure } from "../../lib/command-line/command-failure.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
import type { ServiceAddress } from "../../lib/net/address.ts";
import { logIndex } from "../../lib/units.ts";
import type { ClusterStatus, ProcessRow } from "../../protocol/process.ts";
import { BackupSourceFailure } from "./source-failure.ts";
import type { BackupSources } from "./take-backup.ts";

/** How long a backup waits for a majority of the replicas to answer. They may be starting, or holding an election. */
const majorityTimeoutMs = 10_000;
const pollMs = 200;

function serviceAddress({ id, name, address, port }: ProcessRow): ServiceAddress {
  return { id, name, host: address, port };
}

const canBeBackupSource = (row: ProcessRow): boolean => row.up && row.state !== "recovering";

/**
 * Returns an upper bound on the index of any acknowledged entry. It takes the highest last index among the replicas
 * that answered, which must be a majority. That suffices even without a leader: every acknowledged entry is on a
 * majority, and any two majorities overlap. Returns `undefined` if fewer than a majority answered with a log that is
 * known to be complete.
 */
export function maxPossiblyAcknowledgedIndex(replicas: readonly ProcessRow[]): number | undefined {
  const voters = replicas.filter(({ membership = "voter" }) => membership === "voter");
  const ends = voters
    .filter((row) => canBeBackupSource(row) && row.silent !== true && row.inDoubt !== true)
    .map(({ lastIndex }) => lastIndex)
    .filter((index) => index !== undefined);
  return ends.length * 2 > voters.length ? Math.max(...ends) : undefined;
}

/** Throws if a log entry crashes every replica. No replica will get past that entry, so the backup would wait in vain. */
function throwIfEntryCrashesReplicas(replicas: readonly ProcessRow[]): void {
  const failed = replicas.find(({ failedEntry }) => failedEntry !== undefined);
  const entry = failed?.failedEntry ?? 0;
  if (failed === undefined || replicas.some(({ commitIndex = 0 }) => commitIndex >= entry)) return;
  const where = failed.host === undefined ? "" : `, on the host ${failed.host}`;
  throw commandFailure(
    `The newest state cannot be backed up: ${failed.name} cannot apply entry ${entry} of the log, and no running replica has applied it.`,
    `Back up the state before that entry with --from ${failed.name}${where}. ${quoteCommand("status")} shows how to recover.`,
  );
}

/**
 * Chooses the replicas to copy from. `status` fetches the cluster's current status. Waits up to `majorityTimeoutMs` for
 * a majority.
 */
export async function chooseBackupSources(status: () => Promise<ClusterStatus>): Promise<BackupSources> {
  const untilMs = performance.now() + majorityTimeoutMs;
  for (;;) {
    const { engine, leader, processes } = await status();
    const replicas = processes.filter(({ role }) => role === "order");
    throwIfEntryCrashesReplicas(replicas);
    const through =
      engine === "embedded"
        ? maxPossiblyAcknowledgedIndex(replicas)
        : // Only the leader knows at once what the external engine has.
          replicas.find(({ name, silent }) => name === leader && silent !== true)?.lastIndex;
    // Only local replicas can be sources: other hosts do not accept this host's internal connections.
    const sources = replicas.filter((row) => canBeBackupSource(row) && row.host === undefined);
    if (sources.length > 0 && sources.every(({ diskFull }) => diskFull)) {
      throw new BackupSourceFailure(
        "unavailable",
        "No order replica could be copied, because the disk is full.",
        ["Free some space, or back up a single replica with --from NAME."],
      );
    }
    if (through !== undefined && sources.length > 0) {
      const leading = sources.find(({ name }) => name === leader);
      return {
        atLeast: logIndex(through),
        followers: sources.filter((row) => row !== leading).map(serviceAddress),
        leader: leading && serviceAddress(leading),
      };
    }
    if (performance.now() >= untilMs) {
      throw new BackupSourceFailure(
        "unavailable",
        "No order replica could be copied. A backup needs a running replica on this host, and answers from a majority of the order replicas to know which orders were acknowledged.",
        [
          "Start the replicas that are down. If they are lost for good, back up a single replica with --from NAME.",
        ],
      );
    }
    await sleep(pollMs);
  }
}

/** Selects the replica with this name as the backup's only source, even if its log is behind. */
export function chooseNamedSource({ processes }: ClusterStatus, name: string): BackupSources {
  const replicas = processes.filter(({ role }) => role === "order");
  const row = replicas.find((replica) => replica.name === name);
  if (row?.host !== undefined)
    throw usageFailure(`${name} runs on the host ${row.host}. Use this command there.`);
  if (row === undefined) {
    throw usageFailure(
      `${name} is not an order replica in this data directory; it has ${replicas.map((each) => each.name).join(", ")}.`,
    );
  }
  return { atLeast: logIndex(0), followers: [serviceAddress(row)], leader: undefined };
}
