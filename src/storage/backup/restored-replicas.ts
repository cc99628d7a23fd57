/**
 * Creates the order replicas of a market that is restored from a backup. The first replica's database is filled from
 * the backup, and then copied for the others. Each replica gets an empty log that starts after the database's last
 * entry, as if it had just been compacted.
 */
import { join } from "node:path";
import { present } from "../../lib/assert.ts";
import { replicaId } from "../../lib/units.ts";
import type { MarketState } from "../../market/state/state.ts";
import type { Restoration } from "../../protocol/restoration.ts";
import { EmbeddedLog } from "../../replication/embedded/embedded-log.ts";
import { bootstrapLog } from "../../replication/external/bootstrap-log.ts";
import { openEngine } from "../../replication/external/open-engine.ts";
import type { EntryId } from "../../replication/log/port.ts";
import { duplicateStoreForReplica } from "../sqlite/file/duplicate-store.ts";
import type { Store } from "../store/port.ts";
import { withNewStore } from "./new-store.ts";

/** Describes the state that a restore has written into a store. */
export interface FilledStoreState {
  readonly state: MarketState;
  /** The last log entry that the store includes. */
  readonly base: EntryId;
  readonly restoration: Restoration;
}

export interface RestoredReplica {
  readonly cluster: string;
  readonly replica: number;
  /** The ids of all replicas of the restored market. */
  readonly bootstrapIds: readonly number[];
  readonly directory: string;
}

/**
 * Creates the files of a restored market's replicas, and resolves when they are durable. `onFull` is told when the disk
 * is full, and when it has space again. `beginLog` is given if etcd or PostgreSQL will keep the log.
 */
export async function createRestoredReplicas(
  replicas: readonly RestoredReplica[],
  fill: (store: Store) => Promise<FilledStoreState>,
  onFull: (full: boolean) => void,
  beginLog?: (cluster: string, base: EntryId) => Promise<void>,
): Promise<FilledStoreState> {
  const [first, ...others] = replicas;
  const { directory, cluster, replica } = present(first, "a replica");
  const filled = await withNewStore(directory, { cluster, replica }, onFull, fill);
  for (const other of others) await duplicateStoreForReplica(directory, other.directory, other.replica);
  const { base } = filled;
  if (beginLog !== undefined) {
    await beginLog(cluster, base);
    return filled;
  }
  for (const each of replicas) {
    const identity = { cluster, replica: replicaId(each.replica) };
    const bootstrapIds = each.bootstrapIds.map(replicaId);
    await EmbeddedLog.format(join(each.directory, "log"), identity, { bootstrapIds, base });
  }
  return filled;
}

export async function beginLogOnEngine(url: string, cluster: string, base: EntryId): Promise<void> {
  const engine = openEngine(url);
  try {
    await bootstrapLog(engine, cluster, base);
  } finally {
    await engine.close();
  }
}
