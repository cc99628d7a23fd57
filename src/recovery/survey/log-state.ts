/** Builds the market's state at the end of its log, so that its irreversible changes can be counted or the state can be restored. */

import { mkdirSync } from "node:fs";
import { present } from "../../lib/assert.ts";
import { replicaId } from "../../lib/units.ts";
import { originOf } from "../../processes/inspection/market-origin.ts";
import type { ReplicaFiles } from "../../processes/inspection/replica-files.ts";
import { listReplicaLogs } from "../../processes/inspection/replica-logs.ts";
import { externalLogReader } from "../../processes/inspection/stored-log.ts";
import type { ReadStoredLog } from "../../storage/archive/comparison/compare-log.ts";
import { applyLogToDatabase } from "../../storage/backup/back-up-with-log.ts";
import { withNewStore } from "../../storage/backup/new-store.ts";
import { copyStore } from "../../storage/sqlite/file/duplicate-store.ts";
import { loadEarlierState } from "../sources/earlier-state.ts";
import { createFullDiskNotifier, withProgress } from "../sources/restore-progress.ts";
import type { LocalReplicas } from "./local-replicas.ts";
import type { Survey } from "./survey.ts";

/** Returns the log's reader, and a database that has applied the whole log: a replica's, or a new one in `directory`. */
export async function buildLogState(
  { start: { data, engineUrl, location: archive }, cluster }: Survey,
  { disk: diskStatus, newest: newestReplica }: LocalReplicas,
  directory: string,
  say: (line: string) => void,
): Promise<ReplicaFiles & { readonly read: ReadStoredLog }> {
  const origin = originOf(present(cluster, "the log's market"));
  const read =
    engineUrl === undefined
      ? present((await listReplicaLogs(data))[0], "a replica").read
      : externalLogReader(engineUrl);
  const database = diskStatus === "intact" ? newestReplica?.database : undefined;
  let hasUnappliedEntries = false;
  // Reads at most one entry after the database's last. `base` is the last entry that the log has trimmed.
  const base = await read((database?.index ?? 0) + 1, () => {
    hasUnappliedEntries = true;
    return false;
  });
  const logContinuesDatabase = database !== undefined && database.index >= base.index;
  if (logContinuesDatabase && newestReplica && !hasUnappliedEntries) return { ...newestReplica, read };
  const identity = newestReplica?.identity ?? { cluster: origin.cluster, replica: replicaId(1) };
  mkdirSync(directory, { recursive: true });
  if (logContinuesDatabase && newestReplica) await copyStore(newestReplica.directory, directory);
  else
    await withNewStore(directory, identity, createFullDiskNotifier(data), async (store) => {
      // An untrimmed log is replayed onto the empty database.
      if (base.index === 0) return;
      if (archive === undefined) throw new Error("the log's beginning is trimmed, and there is no archive.");
      // The archive supplies the state that the log's trimmed entries had built.
      const trimmedLog = { data, origin, readLog: read, neededThrough: base.index };
      await withProgress(say, (output) => loadEarlierState(archive, trimmedLog, store, output));
    });
  const diskFullError = new Error(`${data} has no room for a copy of the database.`);
  const built = { directory, identity, read };
  await applyLogToDatabase(built, built.directory, diskFullError);
  return built;
}
