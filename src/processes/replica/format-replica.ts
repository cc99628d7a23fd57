/**
 * Creates the log of a new replica. This is a separate module so that the supervisor can use it without loading the
 * rest of the replica's code.
 */
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { replicaId } from "../../lib/units.ts";
import type { NewReplica } from "../../protocol/process.ts";
import { EmbeddedLog } from "../../replication/embedded/embedded-log.ts";

export const logDirectory = (directory: string): string => join(directory, "log");

/** Creates the log of a new replica in an empty directory. Throws if the directory has a log already. */
export async function formatReplica(
  directory: string,
  identity: NewReplica,
  segmentBytes: number,
): Promise<void> {
  await mkdir(directory, { recursive: true });
  const { cluster, replica, bootstrapIds } = identity;
  await EmbeddedLog.format(
    logDirectory(directory),
    { cluster, replica: replicaId(replica) },
    { segmentBytes, ...(bootstrapIds !== undefined && { bootstrapIds: bootstrapIds.map(replicaId) }) },
  );
}
