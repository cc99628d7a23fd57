/**
 * The configuration of the backup archive that order replicas receive, and the archive status that they report. Times
 * are Unix milliseconds.
 */
import { dayMs } from "../lib/iso-time.ts";

export interface ArchiveConfig {
  /** An absolute path, or `s3://BUCKET/PATH`. */
  readonly location: string;
  /** The retention period: any moment within this many days can be restored. */
  readonly keepDays: number;
  /** The host's data directory. */
  readonly data: string;
  /** The contents of market.json. The supervisor adds them for its replicas. */
  readonly metadata?: { readonly market: string; readonly tokenHash?: string };
}

/** The interval between two full copies of the market's state in the backup archive. */
export const fullCopyEveryMs = (keepDays: number): number => Math.min(1, keepDays / 2) * dayMs;

export const isFullCopyDue = (
  { isRestorable, fullCopyAtMs = 0 }: ArchiveSurvey,
  keepDays: number,
  nowMs: number,
): boolean => !isRestorable || Math.abs(nowMs - fullCopyAtMs) >= fullCopyEveryMs(keepDays);

/** The interval between maintenance runs of the backup archive. */
export const maintenanceEveryMs = (keepDays: number): number =>
  Math.min(15 * 60_000, fullCopyEveryMs(keepDays) / 2);

/** The target for how far the backup archive may lag behind the replicated log. */
export const archiveLagMaxMs = 5_000;

/**
 * The maximum number of log entries that are kept from compaction because they are not archived yet. A limit in bytes
 * is not enough, because the quota of etcd or PostgreSQL counts every entry, however small.
 */
export const unarchivedEntriesMax = 500_000;

/** The result of listing and verifying the archive. */
export interface ArchiveSurvey {
  /**
   * Whether the archive has a full copy of the market's state, and the log after that copy has neither a gap nor
   * damage.
   */
  readonly isRestorable: boolean;
  readonly surveyedAtMs?: number;
  /** The newest object in the archive that is known to be damaged. */
  readonly damaged?: string;
  /** The time of the newest full copy of the market's state in the archive. */
  readonly fullCopyAtMs?: number;
  /** The periods that cannot be restored. Each lies between two full copies. */
  readonly gaps: readonly { readonly fromMs: number; readonly toMs: number }[];
}

/**
 * The archive's gaps and damaged objects. They are still reported after a repair, until the retention period has
 * passed.
 */
export type ArchiveLosses = Pick<ArchiveSurvey, "gaps"> & { readonly damaged: readonly string[] };

/** A problem that is reported to the operator even after the archive works again. */
export interface ArchiveWarning {
  /** The rest of a sentence that begins with "The archive ". */
  readonly title: string;
  readonly meaning: string;
  readonly advice: string;
  /**
   * If true, archive maintenance withdraws the warning once its cause is gone. Maintenance runs more often until then.
   */
  readonly isProvisional?: boolean;
  /**
   * Set if the archive also has the log of another market, and this market lacks some of that market's changes. `id`
   * identifies that market. Acknowledging the warning accepts the loss of those changes, up to the log index `index`.
   */
  readonly accepts?: { readonly id: string; readonly index: number };
}

/** Why no order replica could be copied: a database's rows do not match its hash, or no replica is available. */
export type SourceFault = "damaged" | "unavailable";

/**
 * The backup archive's status as one replica sees it. The `ArchiveSurvey` fields are absent until the archive has been
 * listed and verified once.
 */
export interface ArchiveStatus extends Partial<ArchiveSurvey> {
  readonly location: string;
  /** The retention period, and the newest archived mark, which identifies this replica's timeline. */
  readonly keepDays?: number;
  readonly mark?: string;
  /** The age of the oldest command that this replica has not yet seen in the archive. */
  readonly lagMs: number;
  /** See `OperatedLog.unarchivedRatio`. */
  readonly unarchivedRatio?: number | undefined;
  /** The reason why writing to the archive currently fails, if it does. */
  readonly problem?: string;
  /** Set if `problem` is caused by the replicas, so that the archive is not at fault. */
  readonly sourceFault?: SourceFault | undefined;
  /**
   * Set if `problem` only keeps a full copy from being written: the log is still archived, and the `ArchiveSurvey` fields
   * are from the attempt that failed.
   */
  readonly isOnlyCopyFailing?: boolean | undefined;
  /** The warnings that no operator has acknowledged on this host. */
  readonly warnings?: readonly ArchiveWarning[];
  /** The gaps and damage in the archive that an operator has acknowledged on this host. */
  readonly acknowledged?: ArchiveLosses;
}

/** Whether the archive's problem may concern its log too, and not only a new full copy. */
export const isUnwritable = ({ problem, sourceFault, isOnlyCopyFailing }: ArchiveStatus): boolean =>
  problem !== undefined && !sourceFault && !isOnlyCopyFailing;

/** What the archive's problem means, as the predicate of a sentence about the archive. */
export const problemEffect = (status: ArchiveStatus): string =>
  isUnwritable(status) ? "is not written" : "gets no full copy";

/**
 * Merges the replicas' reports about the archive into one. It is based on the report of the replica that verified the
 * archive most recently.
 */
export function mergeArchiveStatuses(
  reports: readonly ArchiveStatus[],
  ofLeader: ArchiveStatus | undefined,
): ArchiveStatus | undefined {
  const [best] = reports.toSorted(
    (a, b) =>
      (b.surveyedAtMs ?? 0) - (a.surveyedAtMs ?? 0) ||
      (b.fullCopyAtMs ?? 0) - (a.fullCopyAtMs ?? 0) ||
      Number(a.isRestorable) - Number(b.isRestorable),
  );
  const failing = reports.filter((each) => each.problem !== undefined);
  const { problem, sourceFault, isOnlyCopyFailing } =
    failing.find((each) => !each.isOnlyCopyFailing) ?? failing[0] ?? {};
  // Prefer the leader's lag. A follower learns late what was archived, and a stalled follower reports no lag.
  const lagMs = ofLeader?.lagMs ?? Math.max(...reports.map((each) => each.lagMs));
  const { unarchivedRatio } = ofLeader ?? {};
  return (
    best && {
      ...best,
      lagMs,
      unarchivedRatio,
      ...(problem !== undefined && { problem, sourceFault, isOnlyCopyFailing }),
    }
  );
}
