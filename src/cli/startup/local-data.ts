/**
 * Opens the logs and databases of this host's replicas before they start, so that `up` can check whether the archive
 * has sales that they lack.
 */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { OperatingFailure } from "../../lib/failure.ts";
import { replicaId } from "../../lib/units.ts";
import { externalLogReader, fileLogReader } from "../../processes/inspection/stored-log.ts";
import { replicasOf } from "../../processes/supervisor/data-directory/cluster-file.ts";
import {
  type OpenedCluster,
  orderReplicaName,
} from "../../processes/supervisor/data-directory/data-directory.ts";
import { isOtherMarketsLog } from "../../replication/external/verify-log-history.ts";
import type { LocalData, StoppedMarketResources } from "../../storage/archive/comparison/compare-folder.ts";
import { readLocalHistory, type StoredReplica } from "../../storage/archive/comparison/local-history.ts";
import { openReadOnlyView, type ReadOnlyView } from "../../storage/sqlite/read-only-view.ts";

const loadEngineAccess = () => import("../../processes/supervisor/hosts/shared-market.ts");

/**
 * Calls `use` with the logs and databases of this host's replicas. Does nothing if the market's log is missing from
 * etcd or PostgreSQL: the market then cannot sell, and a later startup step reports why.
 */
export async function withLocalData(
  { data, engineUrl }: { readonly data: string; readonly engineUrl?: string | undefined },
  { file, secret }: OpenedCluster,
  say: (line: string) => void,
  use: (data: LocalData) => Promise<void>,
): Promise<void> {
  const { cluster, market, restorations = [] } = file;
  const record =
    engineUrl === undefined ? undefined : await (await loadEngineAccess()).readLogRecord(engineUrl);
  if (engineUrl !== undefined && (record === undefined || isOtherMarketsLog(record, cluster))) return;
  const sharedLog = engineUrl === undefined ? undefined : externalLogReader(engineUrl);
  const own = replicasOf(file).map(({ id }) => {
    const files = {
      directory: join(data, orderReplicaName(id)),
      identity: { cluster, replica: replicaId(id) },
    };
    return { readLog: sharedLog ?? fileLogReader(files), database: openDatabase(files.directory) };
  });
  // A host that is joining the market has no replica yet. Then only the shared log in etcd or PostgreSQL is compared
  // with the archive.
  const replicas: readonly StoredReplica[] =
    sharedLog && own.length === 0 ? [{ readLog: sharedLog, database: undefined }] : own;
  const scratch = join(data, "comparison.tmp");
  const openStopped = async (): Promise<StoppedMarketResources | undefined> => {
    if (
      engineUrl !== undefined &&
      (await (await loadEngineAccess()).pollForLeaderActivity(engineUrl, record))
    )
      return undefined;
    return {
      history: await readLocalHistory(replicas),
      scratchFor({ id, location }) {
        say(`replaying ${location} to see whether it has sales that this market lacks`);
        return join(scratch, id);
      },
    };
  };
  let stopped: Promise<StoppedMarketResources | undefined> | undefined;
  try {
    await use({
      origin: { cluster, market: market.name, secret, restorations },
      replicas,
      recentIndex: Math.max(record?.last ?? 0, ...own.map(({ database }) => database?.index ?? 0)),
      ifStopped: () => (stopped ??= openStopped()),
    });
  } finally {
    for (const { database } of own) database?.close();
    rmSync(scratch, { recursive: true, force: true });
  }
}

function openDatabase(directory: string): ReadOnlyView | undefined {
  try {
    const view = openReadOnlyView(directory);
    if (!view?.copying) return view;
    view.close();
  } catch (error) {
    // A damaged database is treated as missing here. The replica handles the damage when it starts.
    if (!(error instanceof OperatingFailure)) throw error;
  }
  return undefined;
}
