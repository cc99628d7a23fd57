/** What order replicas are told about the market's archive, and what they report. Times are Unix milliseconds. */
import { dayMs } from "../lib/iso-time.ts";

export interface ArchiveConfig {
  /** An absolute path, or `s3://BUCKET/PATH`. */
  readonly location: string;
  /** Every moment of so many days can be restored. */
  readonly keepDays: number;
  /** The host's data directory. */
  readonly data: string;
}

/** The time from one full copy to the next. */
export const copyEveryMs = (keepDays: number): number => Math.min(1, keepDays / 2) * dayMs;

/** The time from one run of the upkeep to the next. */
export const upkeepEveryMs = (keepDays: number): number => Math.min(15 * 60_000, copyEveryMs(keepDays) / 2);

/** The archive is meant to lack no more than this. */
export const lagMaxMs = 5_000;

/** What listing and verifying the archive have shown. */
export interface ArchiveSurvey {
  /** It has a full copy, and neither a gap nor damage after it. */
  readonly isRestorable: boolean;
  readonly surveyedAtMs?: number;
  /** The newest object that is known to be damaged. */
  readonly damaged?: string;
  /** Of the newest full copy. */
  readonly fullCopyAtMs?: number;
  /** Times between two full copies that cannot be restored. */
  readonly gaps: readonly { readonly fromMs: number; readonly toMs: number }[];
}

/** Something that an operator must hear of, even if the archive works again. */
export interface ArchiveWarning {
  /** Continues "The archive ". */
  readonly title: string;
  readonly meaning: string;
  readonly advice: string;
}

/** The survey is absent until the first one is complete. */
export interface ArchiveStatus extends Partial<ArchiveSurvey> {
  readonly location: string;
  /** For how long the oldest command that this replica has not seen in the archive has waited. */
  readonly lagMs: number;
  /** Why the archive is not written. */
  readonly problem?: string;
  /** Those that nobody has acknowledged on this host. */
  readonly warnings?: readonly ArchiveWarning[];
}

/** Replicas look at the archive at different times, so the latest survey is right. Those of version 0.3 have no time. */
export function combinedStatus(
  reports: readonly ArchiveStatus[],
  ofLeader: ArchiveStatus | undefined,
): ArchiveStatus | undefined {
  const [best] = reports.toSorted(
    (a, b) =>
      (b.surveyedAtMs ?? 0) - (a.surveyedAtMs ?? 0) ||
      (b.fullCopyAtMs ?? 0) - (a.fullCopyAtMs ?? 0) ||
      Number(a.isRestorable) - Number(b.isRestorable),
  );
  const problem = reports.find((each) => each.problem !== undefined)?.problem;
  // A follower learns late what the leader has written, and one that applies nothing has no lag.
  const lagMs = ofLeader?.lagMs ?? Math.max(...reports.map((each) => each.lagMs));
  return best && { ...best, lagMs, ...(problem !== undefined && { problem }) };
}
