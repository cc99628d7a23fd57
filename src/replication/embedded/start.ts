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
import { formatRecovering, setAside } from "../wal/set-aside.ts";
import { type RecoveredLog, WriteAheadLog } from "../wal/write-ahead-log.ts";
import { clearBehindMark, readBehindMark } from "./behind-mark.ts";
import type { EmbeddedLogOptions } from "./embedded-log-options.ts";
import { isMissingFrom, isOlder, readMembershipEntry, readVote, writeVote } from "./vote-record.ts";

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
   * Why the log was replaced by an empty one, and where the old files are. Set if that happened at this start, or at an
   * earlier start after which the replica did not recover.
   */
  readonly lost: { readonly reason: string; readonly setAside: string | undefined } | undefined;
}

/**
 * Opens the log. Throws `OperatingFailure("wrong-data")` if the directory belongs to another replica, and `LostLog` if
 * the log is lost and there are no peers.
 */
export async function startLog(options: StartOptions): Promise<StartedLog> {
  let reported = true;
  // Every attempt opens the log and detects a full disk anew. Report only changes.
  const onRoom = (room: boolean): void => {
    if (room === reported) return;
    reported = room;
    options.onRoom(room);
  };
  let started: StartedLog | undefined;
  const run = async (): Promise<void> => {
    started = await start({ ...options, onRoom });
  };
  await new DiskSpaceWaiter().retry(run, () => onRoom(false));
  assert(started !== undefined, "a start that is not cancelled completes");
  onRoom(started.wal.hasRoom);
  return started;
}

/** The process may have ended before it could report the loss. */
const earlierLoss = {
  reason: "The log was lost before an earlier start, and the replica has not recovered since.",
  setAside: undefined,
} as const;

/** One attempt to open the log. It is safe to repeat if the disk fills up half-way through. */
async function start(options: StartOptions): Promise<StartedLog> {
  const { directory, applied, segmentBytes, random } = options;
  try {
    if (!(await isFormatted(directory))) {
      throw new IncompleteLogError("The replica's log is gone: its directory was emptied.");
    }
    const opened = await openLog(options);
    return { ...opened, lost: opened.recovered.recovering ? earlierLoss : undefined };
  } catch (error) {
    if (!(error instanceof WalDamaged) && !(error instanceof IncompleteLogError)) throw error;
    if (options.hasNoPeers) {
      const alone = "There is no other replica from which it could be recovered.";
      throw new LostLog(`In ${directory.path}: ${error.message} ${alone}`, error);
    }
    const kept = await setAside(directory);
    await formatRecovering(directory, identityOf(options), applied, { segmentBytes, random });
    const { wal, recovered } = await openWal(options);
    const incarnation = await nextIncarnation(directory);
    return { wal, recovered, incarnation, lost: { reason: error.message, setAside: kept } };
  }
}

/** The log is missing, or a part of it is. */
class IncompleteLogError extends Error {
  override readonly name = "IncompleteLogError";
}

const identityOf = ({ cluster, id }: StartOptions) => ({ cluster, replica: id });

function openWal(options: StartOptions): ReturnType<typeof WriteAheadLog.open> {
  const { tailBytes } = logLimits;
  return WriteAheadLog.open(options.directory, identityOf(options), { ...options, tailBytes });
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
  // The log was changed, so open it again.
  await wal.close();
  return await openLog(options);
}

/**
 * Compares the log with the records beside it and with the store. Throws `IncompleteLogError` if a part is missing that only
 * the peers have. Returns whether it had to change the log.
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
  // If the entry is missing, the log must contain an entry of a later leader, or show that the entry was
  // there and was replaced.
  if (mark !== undefined && isOlder(endOf(recovered), mark) && isOlder(newestMembership, mark)) {
    throw new IncompleteLogError(
      "The end of the log is missing, including the newest list of the group's members.",
    );
  }
  if (voted !== undefined && isMissingFrom(hardState, voted)) {
    // The end of the log is missing without a trace. The vote is not lost, but entries that were acknowledged
    // after it may be, as with a torn tail.
    if (recovered.cut === undefined) await wal.recordCut();
    await new Promise<void>((resolve) => wal.write({ hardState: voted, entries: [] }, resolve));
    return true;
  }
  if (await hasAppliedCutEntries(options, recovered)) {
    // The peers may have lost these entries too. New entries must not take their indexes, so elections have to count them.
    await wal.reset(applied, hardState, recovered.memberships.at(-1)?.members);
    return true;
  }
  if (containsApplied(recovered, applied)) {
    // Remove an old mark: otherwise a later loss of the log's end would look like the result of copying a
    // snapshot.
    if (!copying) await clearBehindMark(directory);
    return false;
  }
  const through = await readBehindMark(directory);
  if (through === undefined || through > applied.index) {
    throw new IncompleteLogError(
      `The log ends at entry ${lastIndex}, but entry ${applied.index} of term ${applied.term} was applied from it.`,
    );
  }
  // The log was behind, so the store copied a snapshot. The process ended before it could reset the log to
  // continue after that snapshot. Do it now. Membership entries from before the reset no longer matter.
  await wal.reset(applied, hardState);
  await writeVote(directory, hardState, applied);
  await clearBehindMark(directory);
  return true;
}

/**
 * Whether the store has applied entries that were cut from this log's tail. If so, the log's newest membership is still
 * valid.
 */
async function hasAppliedCutEntries(
  { directory, applied, copying, hasNoPeers }: StartOptions,
  recovered: RecoveredLog,
): Promise<boolean> {
  if (recovered.cut === undefined || applied.index <= recovered.lastIndex) return false;
  if (hasNoPeers) return true;
  // A snapshot may include changes of members, and a log that ends in another term may show members that were replaced.
  const isFromSnapshot = copying || (await readBehindMark(directory)) !== undefined;
  return !isFromSnapshot && endOf(recovered).term === applied.term;
}

function endOf({ base, terms, lastIndex }: RecoveredLog): EntryId {
  return { index: lastIndex, term: terms.at(-1)?.term ?? base.term };
}

/** Whether the log contains the entry that was applied last, or may have had it in a tail that was cut. */
function containsApplied({ base, terms, lastIndex, cut }: RecoveredLog, { index, term }: LogBase): boolean {
  if (cut !== undefined || index < base.index) return true;
  if (index > lastIndex) return false;
  return (terms.findLast((run) => run.from <= index)?.term ?? base.term) === term;
}
