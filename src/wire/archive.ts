/** What order replicas are told about the market's archive, and what they report. Times are Unix milliseconds. */
import { dayMs } from "../base/iso-time.ts";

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

/** What a list of the whole archive has shown. */
export interface ArchiveSurvey {
  /** It has a full copy, and no gap after it. */
  readonly isRestorable: boolean;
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
