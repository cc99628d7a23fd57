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

/** A write. Its entries replace all stored entries from the first one's index on. */
export interface WalWrite {
  readonly hardState?: HardState;
  readonly entries: readonly Entry[];
}

/** A torn tail that was overwritten: `bytes` bytes from `offset` on. */
export interface TailCut {
  readonly segment: string;
  readonly offset: number;
  readonly bytes: number;
}

export interface RecoveredLog {
  /** The stored term and vote. The term is at least that of the base, even if no vote was ever written. */
  readonly hardState: HardState;
  /** The entry before the first one. */
  readonly base: LogBase;
  /** The index of the first entry, which is `base.index` + 1. */
  readonly firstIndex: LogIndex;
  /** The index of the last entry, or `firstIndex` − 1 if there are no entries. */
  readonly lastIndex: LogIndex;
  /** The runs of terms in ascending order, covering all entries from `firstIndex` to `lastIndex`. */
  readonly terms: readonly TermRun[];
  /** The members as of the base, and all membership entries. */
  readonly memberships: readonly MembershipRun[];
  /**
   * The membership entry with the highest term that is still visible on disk, even if it was replaced since;
   * index 0 if there is none.
   */
  readonly newestMembership: EntryId;
  /** The newest entries, whose payloads and memory overhead are at most `tailBytes` together. */
  readonly tail: readonly Entry[];
  /**
   * Set if a torn tail was cut, which may have contained an acknowledged write: at this start, or at an
   * earlier one without a `clearCut` since.
   */
  readonly cut: TailCut | undefined;
  /**
   * The log was created for a replica that had lost its own, and `clearRecovering` has not been called
   * since. The replica must neither vote nor be counted.
   */
  readonly recovering: boolean;
}

export interface WalOptions {
  readonly tailBytes: number;
  readonly segmentBytes?: number;
  /** `compact` keeps at least this many bytes of groups before the index that it is given. Default: 0. */
  readonly keptBytes?: number;
  /**
   * Called once, when a write or sync has failed. Log the error and exit. No further write is reported as
   * done.
   */
  readonly onFatal: (error: OperatingFailure) => void;
  /** Called whenever `hasRoom` changes, but never within another call. */
  readonly onRoom?: (room: boolean) => void;
  /** When to try again on a full disk. Default: after a second. */
  readonly retryLater?: RetryTimer | undefined;
}

export interface WalStats {
  readonly firstIndex: LogIndex;
  /** The size of the remaining groups, including headers and replaced entries. */
  readonly bytes: number;
  /** The number of segments in use. */
  readonly segments: number;
  /** The number of groups written since the log was opened. */
  readonly syncs: number;
  /** How long the disk took to write each group. */
  readonly writes: DurationCounts;
}

export const walLimits = {
  /** A group of this size accepts no further write. A single write may be larger. */
  groupBytes: 4 * 1024 * 1024,
  /**
   * Limit for the bytes that wait to be written. Callers limit uncommitted entries, so exceeding it is a
   * programming error.
   */
  waitingBytes: 2 * logLimits.uncommittedBytes,
  /** The next segment is prepared once this fraction of the current one is used. */
  prepareNextAt: 1 / 8,
  /**
   * On a full disk, entries are refused when less than this fraction of the segment, or less than `reserveBytesMin`,
   * would remain after an entry of the largest size. The rest is reserved for terms and votes.
   */
  reservePart: 1 / 4,
  reserveBytesMin: 256 * 1024,
  /** The part of the reserve that only terms and votes may use: enough for many elections. */
  votesBytes: 16 * 1024,
  /** The payload of an entry and everything written with it. */
  largestWriteBytes: logLimits.entryBytes + 4 * 1024,
  /**
   * A segment is prepared only if this much more space is free, for the small records that starts and
   * compaction write.
   */
  reservedFreeBytes: 1024 * 1024,
  /** How many buffers are kept for reuse, and their maximum size. */
  spareGroups: 2,
  spareGroupBytes: 1024 * 1024,
} as const;
