/**
 * Opens this host's databases (the *disk*) and logs for the survey. A log *continues* a database if it has the database's last
 * entry. An *index* counts log entries, and a *position* the commands in them. An *engine* is an etcd or PostgreSQL with the log.
 */
import { join } from "node:path";
import { OperatingFailure } from "../../lib/failure.ts";
import { replicaId } from "../../lib/units.ts";
import { type ReplicaFiles, replicaFilesOf } from "../../processes/inspection/replica-files.ts";
import {
  awaitsLog,
  externalLogReader,
  fileLogReader,
  hasLog,
} from "../../processes/inspection/stored-log.ts";
import { replicasOf } from "../../processes/supervisor/data-directory/cluster-file.ts";
import { orderReplicaName } from "../../processes/supervisor/data-directory/data-directory.ts";
import { readHighestPosition } from "../../processes/supervisor/data-directory/highest-position.ts";
import type { ReadStoredLog } from "../../storage/archive/comparison/compare-log.ts";
import type { StoredReplica } from "../../storage/archive/comparison/local-history.ts";
import { openReadOnlyView, type ReadOnlyView } from "../../storage/sqlite/read-only-view.ts";
import { decodeLogEntry } from "../../storage/store/entry-input.ts";
import type { Facts } from "../plan/facts.ts";
import type { Survey } from "./survey.ts";

interface OpenedReplica extends ReplicaFiles {
  readonly readLog: ReadStoredLog;
  readonly database: ReadOnlyView | undefined;
}

export interface LocalReplicas {
  readonly disk: Facts["disk"];
  /** The logs and databases to compare with the archive: usually those of this host's replicas. */
  readonly replicas: readonly StoredReplica[];
  /** The replica with the newest database, if any has one. */
  readonly newest: OpenedReplica | undefined;
}

/**
 * Keeps the databases open while `use` runs. The disk is `ahead-of-log` if no log continues the newest database. With
 * `checksHighestPosition`, a log must also reach the highest position that is noted in the data directory.
 */
export async function withLocalReplicas<Result>(
  { start: { data, engineUrl }, cluster, facts }: Survey,
  { checksHighestPosition }: { readonly checksHighestPosition: boolean },
  use: (local: LocalReplicas) => Promise<Result>,
): Promise<Result> {
  if (cluster === undefined) return await use({ disk: facts.disk, replicas: [], newest: undefined });
  const engineLog = engineUrl === undefined ? undefined : externalLogReader(engineUrl);
  using databases = new DisposableStack();
  const hostReplicas = replicasOf(cluster.file).map(({ id }): OpenedReplica => {
    const identity = { cluster: cluster.file.cluster, replica: replicaId(id) };
    const files = { directory: join(data, orderReplicaName(id)), identity };
    const database = databases.use(openDatabase(files.directory));
    return { ...files, readLog: engineLog ?? fileLogReader(files), database };
  });
  const [newest] = hostReplicas.toSorted((a, b) => (b.database?.index ?? 0) - (a.database?.index ?? 0));
  const database = facts.disk === "intact" ? newest?.database : undefined;
  if (database === undefined) {
    // An engine's log can be compared with the archive even if this host has no replica.
    const replicas = engineLog ? [{ readLog: engineLog, database: undefined }] : hostReplicas;
    // `facts.disk` reflects lost databases only for an embedded log, so with an engine their loss is detected here.
    const disk = engineLog && hostReplicas.length > 0 ? "no-database" : facts.disk;
    return await use({ disk, replicas, newest: undefined });
  }
  const requiredPosition = checksHighestPosition ? readHighestPosition(data) : 0;
  for (const readLog of new Set(hostReplicas.map((each) => each.readLog)))
    if (await continuesDatabase(readLog, database, requiredPosition))
      return await use({ disk: "intact", replicas: hostReplicas, newest });
  // No log continues the database, so any later entries belong to another history. Compare the archive with the
  // database alone, through an empty log that begins at the database's last entry.
  const readLog: ReadStoredLog = async () => ({ index: database.index, term: database.term });
  return await use({ disk: "ahead-of-log", replicas: [{ readLog, database }], newest });
}

/** Whether too few replicas still have the embedded log to elect a leader. False for a market that never ran. */
export async function lacksMajority({ start: { data }, cluster }: Survey): Promise<boolean> {
  if (cluster?.file.engine !== "embedded") return false;
  const members = replicasOf(cluster.file).filter(({ standing }) => standing === "member");
  const files = members.map(({ id }) => replicaFilesOf(data, orderReplicaName(id)));
  const hasLogByMember = await Promise.all(files.map(hasLog));
  // A replica that has found its log lost notes that it awaits a new one. That note also proves that the market has run.
  const hasRun = hasLogByMember.includes(true) || (await Promise.all(files.map(awaitsLog))).includes(true);
  return hasRun && hasLogByMember.filter(Boolean).length <= members.length / 2;
}

/**
 * Whether the log continues the database and reaches `requiredPosition`. A log that begins after the database's last entry
 * has nothing to compare, and passes: the database merely lags.
 */
async function continuesDatabase(
  readLog: ReadStoredLog,
  { index, term, position }: ReadOnlyView,
  requiredPosition: number,
): Promise<boolean> {
  let [hasEntry, missingCommands] = [false, requiredPosition - position];
  // The reading goes on while the callback returns true. `base` is the last entry that the log has trimmed.
  const base = await readLog(index, (entry) => {
    if (entry.index === index) hasEntry = entry.term === term;
    else if (entry.payload.length > 0)
      missingCommands -= decodeLogEntry(entry.payload, entry.index).commands.length;
    return missingCommands > 0;
  });
  const isTrimmedBeyondDatabase = base.index > index;
  const matchesLastEntry = base.index === index ? base.term === term : hasEntry;
  return isTrimmedBeyondDatabase || (matchesLastEntry && missingCommands <= 0);
}

/** Returns `undefined` if the database is missing, damaged, or an unfinished copy of a peer's state. */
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
