/** The types and limits of the write-ahead log. */

import type { DurationCounts } from "../../lib/duration-histogram.ts";
import type { OperatingFailure } from "../../lib/failure.ts";
import type { LogIndex } from "../../lib/units.ts";
import type { EntryId } from "../log/port.ts";
import type { HardState } from "../raft/effect.ts";
import { logLimits } from "../raft/log-limits.ts";
import type { LogBase, TermRun } from "../raft/log-view.ts";
import type { MembershipRun } from "../raft/membership-history.ts";
import type { Entry } from "../raft/message.ts";
import type { RetryTimer } from "./disk-full.ts";

/** One write to the log. It replaces all stored entries from the index of its first entry onwards. */
export interface WalWrite {
  readonly hardState?: HardState;
  readonly entries: readonly Entry[];
}

/** Describes a torn last write that was zeroed at startup: `bytes` bytes at `offset` in the file `segment`. */
export interface TailCut {
  readonly segment: string;
  readonly offset: number;
  readonly bytes: number;
}

export interface RecoveredLog {
  /** The stored term and vote. The term is at least `base.term`, even if no vote was ever written. */
  readonly hardState: HardState;
  /** The last entry that was compacted away. The log continues after it. */
  readonly base: LogBase;
  /** The index of the first entry, which is `base.index` + 1. */
  readonly firstIndex: LogIndex;
  /** The index of the last entry, or `firstIndex` − 1 if there are no entries. */
  readonly lastIndex: LogIndex;
  /** The terms of all entries from `firstIndex` to `lastIndex`, run-length encoded in ascending order. */
  readonly terms: readonly TermRun[];
  /** The membership at the start of the log, followed by each later membership that a log entry sets. */
  readonly memberships: readonly MembershipRun[];
  /**
   * The membership entry with the highest term that was found in the files, even if a later write has overwritten it.
   * Its index is 0 if there is none.
   */
  readonly newestMembership: EntryId;
  /** The newest entries, as many as fit into `tailBytes` of memory. */
  readonly tail: readonly Entry[];
  /**
   * Set if a torn last write, which may have been acknowledged, was cut off. It stays set at later starts until
   * `clearCut` is called.
   */
  readonly cut: TailCut | undefined;
  /**
   * True if this log replaces a lost one, and `clearRecovering` has not been called since. The replica must then
   * neither vote nor count towards a majority.
   */
  readonly recovering: boolean;
}

export interface WalOptions {
  readonly tailBytes: number;
  readonly segmentBytes?: number;
  /**
   * When compacting up to an index, `compact` still keeps at least this many bytes of the log before that index. The
   * default is 0.
   */
  readonly keptBytes?: number;
  /**
   * Called once, when a write or sync has failed. The handler should log the error and exit. No further write is
   * acknowledged.
   */
  readonly onFatal: (error: OperatingFailure) => void;
  /** Called asynchronously whenever `hasRoom` changes, that is, when the disk becomes full or has space again. */
  readonly onRoom?: (room: boolean) => void;
  /** Schedules the next attempt after the disk was found full. The default waits one second. */
  readonly retryLater?: RetryTimer | undefined;
}

export interface WalStats {
  readonly firstIndex: LogIndex;
  /** The size of the log's data in bytes, including headers and overwritten entries. */
  readonly bytes: number;
  /** The number of segments in use. */
  readonly segments: number;
  /** The number of durable disk writes (group commits) since the log was opened. */
  readonly syncs: number;
  /** A histogram of the latencies of those disk writes. */
  readonly writes: DurationCounts;
}

export const walLimits = {
  /** Once a group commit has reached this size, further writes go into the next one. A single write may be larger. */
  groupBytes: 4 * 1024 * 1024,
  /**
   * The maximum number of bytes that may wait to be written. Exceeding it is a programming error, because callers
   * already limit the size of uncommitted entries.
   */
  waitingBytes: 2 * logLimits.uncommittedBytes,
  /** The next segment file is preallocated once this fraction of the current one is used. */
  prepareNextAt: 1 / 8,
  /**
   * On a full disk, this fraction of the current segment (but at least `reserveBytesMin`) is kept in reserve for terms
   * and votes. New entries are refused once an entry of the maximum size would cut into the reserve.
   */
  reservePart: 1 / 4,
  reserveBytesMin: 256 * 1024,
  /** The part of the reserve that only terms and votes may use: enough for many elections. */
  votesBytes: 16 * 1024,
  /** The most disk space that one entry can take: its maximum payload, plus headers. */
  largestWriteBytes: logLimits.entryBytes + 4 * 1024,
  /**
   * A segment is preallocated only if this much disk space stays free afterwards, for the small metadata files that
   * startup and compaction write.
   */
  reservedFreeBytes: 1024 * 1024,
  /**
   * `spareGroups` is the number of write buffers kept for reuse, and `spareGroupBytes` is the maximum size of a kept
   * buffer.
   */
  spareGroups: 2,
  spareGroupBytes: 1024 * 1024,
} as const;
