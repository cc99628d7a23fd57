/**
 * Opens a replica's write-ahead log, even if its directory is damaged or empty.
 *
 * A replica that has lost its log must never restart as if it were new. Instead, the remaining files are quarantined,
 * and the replica starts as *recovering*, with an empty log that continues after the last entry in its store. It counts
 * in no majority until its peers have helped it to recover (replication/raft/recovery.ts). A replica without peers
 * cannot recover: an operator must restore it.
 */
import { assert } from "../../lib/assert.ts";
import { LostLog } from "../log/lost-log.ts";
import type { EntryId } from "../log/port.ts";
import { logLimits } from "../raft/log-limits.ts";
import type { LogBase } from "../raft/log-view.ts";
import { WalDamaged } from "../wal/damage.ts";
import { DiskSpaceWaiter } from "../wal/disk-full.ts";
import { isFormatted } from "../wal/format-record.ts";
import { nextIncarnation } from "../wal/incarnation.ts";
import type { LogDirectory } from "../wal/log-directory.ts";
import { createRecoveringLog, quarantineLog } from "../wal/quarantine-log.ts";
import { type RecoveredLog, WriteAheadLog } from "../wal/write-ahead-log.ts";
import { clearBehindMark, readBehindMark } from "./behind-mark.ts";
import type { EmbeddedLogOptions } from "./embedded-log-options.ts";
import {
  isOlderEntry,
  isVoteMissingFromLog,
  readMembershipEntryId,
  readVote,
  writeVote,
} from "./vote-record.ts";

type LogOptions = Pick<
  EmbeddedLogOptions,
  "cluster" | "id" | "applied" | "keptBytes" | "segmentBytes" | "random" | "onFatal"
>;

export interface StartOptions extends LogOptions {
  readonly directory: LogDirectory;
  /** Whether no other replica could help this one to recover. */
  readonly hasNoPeers: boolean;
  /** Whether the store was copying a snapshot when the previous process ended. */
  readonly copying: boolean;
  readonly onRoom: (room: boolean) => void;
}

export interface StartedLog {
  readonly wal: WriteAheadLog;
  readonly recovered: RecoveredLog;
  readonly incarnation: number;
  /**
   * Set if the log was lost and replaced by an empty one. It stays set across restarts until the replica has recovered.
   * `setAside` is the directory to which the old files were moved.
   */
  readonly lost: { readonly reason: string; readonly setAside: string | undefined } | undefined;
}

/**
 * Opens the log. Throws `OperatingFailure("wrong-data")` if the directory belongs to another replica, and `LostLog` if
 * the log is lost and there are no peers.
 */
export async function startLog(options: StartOptions): Promise<StartedLog> {
  let reported = true;
  // Each retry reopens the log and detects the full disk again. Call `options.onRoom` only when the state changes.
  const onRoom = (room: boolean): void => {
    if (room === reported) return;
    reported = room;
    options.onRoom(room);
  };
  let started: StartedLog | undefined;
  const run = async (): Promise<void> => {
    started = await attemptStart({ ...options, onRoom });
  };
  await new DiskSpaceWaiter().retry(run, () => onRoom(false));
  assert(started !== undefined, "a start that is not cancelled completes");
  onRoom(started.wal.hasRoom);
  return started;
}

/**
 * Reported if an earlier start found the log lost, and the replica has not recovered yet. The loss is reported at each
 * start, because the earlier process may have exited before reporting it.
 */
const logLostAtEarlierStart = {
  reason: "The log was lost before an earlier start, and the replica has not recovered since.",
  setAside: undefined,
} as const;

/** One attempt to open the log. It is safe to repeat if the disk fills up half-way through. */
async function attemptStart(options: StartOptions): Promise<StartedLog> {
  const { directory, applied, segmentBytes, random } = options;
  try {
    if (!(await isFormatted(directory))) {
      throw new IncompleteLogError("The replica's log is gone: its directory was emptied.");
    }
    const opened = await openLog(options);
    return { ...opened, lost: opened.recovered.recovering ? logLostAtEarlierStart : undefined };
  } catch (error) {
    if (!(error instanceof WalDamaged) && !(error instanceof IncompleteLogError)) throw error;
    if (options.hasNoPeers) {
      const alone = "There is no other replica from which it could be recovered.";
      throw new LostLog(`In ${directory.path}: ${error.message} ${alone}`, error);
    }
    const kept = await quarantineLog(directory);
    await createRecoveringLog(directory, replicaIdentity(options), applied, { segmentBytes, random });
    const { wal, recovered } = await openWal(options);
    const incarnation = await nextIncarnation(directory);
    return { wal, recovered, incarnation, lost: { reason: error.message, setAside: kept } };
  }
}

/** Thrown when the log, or a part of it, is missing. */
class IncompleteLogError extends Error {
  override readonly name = "IncompleteLogError";
}

const replicaIdentity = ({ cluster, id }: StartOptions) => ({ cluster, replica: id });

function openWal(options: StartOptions): ReturnType<typeof WriteAheadLog.open> {
  const { tailBytes } = logLimits;
  return WriteAheadLog.open(options.directory, replicaIdentity(options), { ...options, tailBytes });
}

async function openLog(options: StartOptions): Promise<Omit<StartedLog, "lost">> {
  const { directory } = options;
  const { wal, recovered } = await openWal(options);
  try {
    if (!(await reconcileLog(options, wal, recovered))) {
      return { wal, recovered, incarnation: await nextIncarnation(directory) };
    }
  } catch (error) {
    await wal.close();
    throw error;
  }
  // `reconcileLog` changed the log, so open it again.
  await wal.close();
  return await openLog(options);
}

/**
 * Checks that the log is consistent with the vote file, `behind.json` and the store's last applied entry, and repairs
 * it where possible. Returns whether it changed the log. Throws `IncompleteLogError` if the log lacks data that only
 * other replicas can supply.
 */
async function reconcileLog(
  options: StartOptions,
  wal: WriteAheadLog,
  recovered: RecoveredLog,
): Promise<boolean> {
  const { directory, applied, copying } = options;
  const { hardState, newestMembership, lastIndex } = recovered;
  const voted = await readVote(directory);
  const mark = await readMembershipEntryId(directory);
  // `mark` is the newest membership entry that was written to this log, as recorded in the vote file. If the log ends
  // before that entry and has no record of it, the log's end was lost.
  if (
    mark !== undefined &&
    isOlderEntry(lastEntryId(recovered), mark) &&
    isOlderEntry(newestMembership, mark)
  ) {
    throw new IncompleteLogError(
      "The end of the log is missing, including the latest change of the Raft membership.",
    );
  }
  if (voted !== undefined && isVoteMissingFromLog(hardState, voted)) {
    // The vote file has a vote that the log lacks, so the log's end was lost, although it shows no damage. Restore the
    // vote, and treat the log as torn, because entries acknowledged after the vote may be lost too.
    if (recovered.cut === undefined) await wal.recordCut();
    await new Promise<void>((resolve) => wal.write({ hardState: voted, entries: [] }, resolve));
    return true;
  }
  if (await hasAppliedTornTailEntries(options, recovered)) {
    // The log has lost entries that the store has already applied, and the peers may have lost them too. Reset the log
    // to continue after the last applied entry. Elections then take those entries into account, and new entries cannot
    // reuse their indexes.
    await wal.reset(applied, hardState, recovered.memberships.at(-1)?.members);
    return true;
  }
  if (containsAppliedEntry(recovered, applied)) {
    // `behind.json` says that the log may lag behind the store because a snapshot is being copied. Delete it when that
    // is no longer so, or it could hide a later loss of log entries.
    if (!copying) await clearBehindMark(directory);
    return false;
  }
  const through = await readBehindMark(directory);
  if (through === undefined || through > applied.index) {
    throw new IncompleteLogError(
      `The log ends at entry ${lastIndex}, and lacks entry ${applied.index} of term ${applied.term}, which this replica has already applied.`,
    );
  }
  // The store received a snapshot, but the process exited before the log was reset to continue after it. Reset the log
  // now. Also rewrite the vote file, because it refers to a membership entry that the reset removes.
  await wal.reset(applied, hardState);
  await writeVote(directory, hardState, applied);
  await clearBehindMark(directory);
  return true;
}

/**
 * Whether the store has already applied entries that a crash tore off the log's end. A replica with peers gets false if
 * those entries may include a membership change, because the log's membership could then be outdated.
 */
async function hasAppliedTornTailEntries(
  { directory, applied, copying, hasNoPeers }: StartOptions,
  recovered: RecoveredLog,
): Promise<boolean> {
  if (recovered.cut === undefined || applied.index <= recovered.lastIndex) return false;
  if (hasNoPeers) return true;
  // The lost entries may include a membership change in two cases: the store came from a snapshot, or its last applied
  // entry has another term than the log's last entry.
  const isFromSnapshot = copying || (await readBehindMark(directory)) !== undefined;
  return !isFromSnapshot && lastEntryId(recovered).term === applied.term;
}

function lastEntryId({ base, terms, lastIndex }: RecoveredLog): EntryId {
  return { index: lastIndex, term: terms.at(-1)?.term ?? base.term };
}

/**
 * Whether the log contains the store's last applied entry. Also returns true if its absence has a known cause: it was
 * compacted, or a torn tail was cut off the log.
 */
function containsAppliedEntry(
  { base, terms, lastIndex, cut }: RecoveredLog,
  { index, term }: LogBase,
): boolean {
  if (cut !== undefined || index < base.index) return true;
  if (index > lastIndex) return false;
  return (terms.findLast((run) => run.from <= index)?.term ?? base.term) === term;
}
