/**
 * Opens the write-ahead log of a directory, whatever state the directory is in.
 *
 * A replica must never restart as if it were new. If its log is missing or damaged, the remaining files are
 * quarantined, and the replica starts as *recovering*, with a log that continues after the state of its store. It is
 * not counted in any majority until its peers have helped it to recover (replication/raft/recovery.ts). A replica
 * without peers cannot recover: an operator must restore it.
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
import { formatRecovering, quarantineLog } from "../wal/quarantine-log.ts";
import { type RecoveredLog, WriteAheadLog } from "../wal/write-ahead-log.ts";
import { clearBehindMark, readBehindMark } from "./behind-mark.ts";
import type { EmbeddedLogOptions } from "./embedded-log-options.ts";
import {
  isOlderEntry,
  isVoteMissingFromLog,
  readMembershipEntry,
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
  /** Whether the store was copying a snapshot when the process ended. */
  readonly copying: boolean;
  readonly onRoom: (room: boolean) => void;
}

export interface StartedLog {
  readonly wal: WriteAheadLog;
  readonly recovered: RecoveredLog;
  readonly incarnation: number;
  /**
   * Set if a lost log was replaced by an empty one, at this start or at an earlier one from which the replica has not
   * yet recovered. Gives the reason, and the directory to which the old files were moved.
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
 * Reported when the log was lost at an earlier start, because that process may have exited before it could report the
 * loss.
 */
const lossAtEarlierStart = {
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
    return { ...opened, lost: opened.recovered.recovering ? lossAtEarlierStart : undefined };
  } catch (error) {
    if (!(error instanceof WalDamaged) && !(error instanceof IncompleteLogError)) throw error;
    if (options.hasNoPeers) {
      const alone = "There is no other replica from which it could be recovered.";
      throw new LostLog(`In ${directory.path}: ${error.message} ${alone}`, error);
    }
    const kept = await quarantineLog(directory);
    await formatRecovering(directory, replicaIdentity(options), applied, { segmentBytes, random });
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
 * Checks the log against the vote file, `behind.json` and the store's applied entry, and repairs it where possible.
 * Throws `IncompleteLogError` if a part is missing that only the peers have. Returns whether it changed the log.
 */
async function reconcileLog(
  options: StartOptions,
  wal: WriteAheadLog,
  recovered: RecoveredLog,
): Promise<boolean> {
  const { directory, applied, copying } = options;
  const { hardState, newestMembership, lastIndex } = recovered;
  const voted = await readVote(directory);
  const mark = await readMembershipEntry(directory);
  // `mark` identifies the newest membership entry that was written to this log. Its absence is legitimate only if the
  // log contains an entry of a later leader, or shows that the entry was there and was overwritten.
  if (
    mark !== undefined &&
    isOlderEntry(lastEntryId(recovered), mark) &&
    isOlderEntry(newestMembership, mark)
  ) {
    throw new IncompleteLogError(
      "The end of the log is missing, including the newest list of the group's members.",
    );
  }
  if (voted !== undefined && isVoteMissingFromLog(hardState, voted)) {
    // The vote file has a vote that the log lacks, so the end of the log vanished without a trace. Restore the vote,
    // and treat the log as torn: entries acknowledged after the vote may be lost.
    if (recovered.cut === undefined) await wal.recordCut();
    await new Promise<void>((resolve) => wal.write({ hardState: voted, entries: [] }, resolve));
    return true;
  }
  if (await hasAppliedCutEntries(options, recovered)) {
    // The store applied entries that the log lost, and the peers may have lost them too. Reset the log to continue
    // after them, so that elections take them into account and new entries cannot reuse their indexes.
    await wal.reset(applied, hardState, recovered.memberships.at(-1)?.members);
    return true;
  }
  if (containsAppliedEntry(recovered, applied)) {
    // Delete an outdated `behind.json`. Otherwise a later loss of the log's end would look like the result of copying a
    // snapshot.
    if (!copying) await clearBehindMark(directory);
    return false;
  }
  const through = await readBehindMark(directory);
  if (through === undefined || through > applied.index) {
    throw new IncompleteLogError(
      `The log ends at entry ${lastIndex}, and lacks entry ${applied.index} of term ${applied.term}, which this replica has already applied.`,
    );
  }
  // The store copied a snapshot, but the process exited before it reset the log to continue after that snapshot. Reset
  // it now. The vote file must then stop referring to a membership entry from before the reset.
  await wal.reset(applied, hardState);
  await writeVote(directory, hardState, applied);
  await clearBehindMark(directory);
  return true;
}

/**
 * Whether the store has applied entries that were lost with this log's torn tail. Returns true only if the newest
 * membership in the log is still valid.
 */
async function hasAppliedCutEntries(
  { directory, applied, copying, hasNoPeers }: StartOptions,
  recovered: RecoveredLog,
): Promise<boolean> {
  if (recovered.cut === undefined || applied.index <= recovered.lastIndex) return false;
  if (hasNoPeers) return true;
  // The log's membership may be outdated if the store came from a snapshot, which may include membership changes, or if
  // the log ends in another term than the applied entry.
  const isFromSnapshot = copying || (await readBehindMark(directory)) !== undefined;
  return !isFromSnapshot && lastEntryId(recovered).term === applied.term;
}

function lastEntryId({ base, terms, lastIndex }: RecoveredLog): EntryId {
  return { index: lastIndex, term: terms.at(-1)?.term ?? base.term };
}

/**
 * Whether the log contains the store's last applied entry. Also true if the entry was compacted, or may have been in a
 * torn tail.
 */
function containsAppliedEntry(
  { base, terms, lastIndex, cut }: RecoveredLog,
  { index, term }: LogBase,
): boolean {
  if (cut !== undefined || index < base.index) return true;
  if (index > lastIndex) return false;
  return (terms.findLast((run) => run.from <= index)?.term ?? base.term) === term;
}
