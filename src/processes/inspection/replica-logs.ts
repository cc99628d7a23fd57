/** Finds the first and last entry of each replica's log on this host. */
import type { EntryId } from "../../replication/log/port.ts";
import type { ReadStoredLog } from "../../storage/archive/comparison/compare-log.ts";
import { allReplicaFiles, type ReplicaFiles } from "./replica-files.ts";
import { externalLogReader, fileLogReader } from "./stored-log.ts";

export interface ReplicaLog extends ReplicaFiles {
  readonly read: ReadStoredLog;
  /** The last entry that compaction has removed. The log begins after it. */
  readonly base: EntryId;
  readonly last: EntryId;
}

/**
 * Lists the logs of this host's replicas, the most up-to-date first. Unless logs were damaged, the first one contains
 * every committed entry (Raft, section 5.4.1).
 */
export async function listReplicaLogs(data: string, engineUrl?: string): Promise<readonly ReplicaLog[]> {
  const logs: ReplicaLog[] = [];
  for (const files of allReplicaFiles(data)) {
    const read = engineUrl === undefined ? fileLogReader(files) : externalLogReader(engineUrl);
    let last: EntryId | undefined;
    const base = await read(0, ({ index, term }) => {
      last = { index, term };
      return true;
    });
    logs.push({ ...files, read, base, last: last ?? base });
  }
  return logs.sort((a, b) => b.last.term - a.last.term || b.last.index - a.last.index);
}
