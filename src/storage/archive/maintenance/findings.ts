/**
 * What maintenance has found out about an archive, so that the next run need not list and read all of it. The findings
 * are stored in the archive, so replicas that share an archive share them too. If they are lost, damaged or overwritten
 * by a concurrent run, the work is done again. A restore does not need them.
 */
import { gunzipSync, gzipSync } from "node:zlib";
import type { ArchiveSurvey } from "../../../protocol/archive.ts";
import type { MarketObjects } from "../objects/objects.ts";
import { readWithRetries } from "../objects/read-with-retries.ts";
import type { Segment } from "../objects/segment.ts";

/** The object key under which the findings are stored. The number in it is the version of the file format. */
const findingsKey = "findings-1.json.gz";

/** The state that one maintenance run passes to the next. Times are Unix milliseconds. */
export interface MaintenanceFindings {
  /**
   * The ids of the replicas that have examined the archive, the most recent last. A replica trusts the stored findings
   * only if it is listed here. See `MaintenanceRun`.
   */
  surveyors: readonly string[];
  survey?: ArchiveSurvey;
  /** The keys of damaged segments and the folders of damaged copies, each with the index of its last entry. */
  readonly damaged: Record<string, number>;
  /** When verification runs began to fail because of an unreadable object. Set only while those failures continue. */
  unreadableSinceMs: number | undefined;
  /** Segments that end after this index have not been verified yet. */
  verifiedThrough: number;
  /**
   * The progress of re-verifying the archive's older log segments. Segments that end before the log index `below` have
   * yet to be re-verified, so `below` is 0 when all are done.
   */
  sweep: { readonly below: number; readonly begunMs: number; readonly continuedMs: number };
  /** The full copy that last passed verification. */
  verifiedCopy?: { readonly folder: string; readonly atMs: number };
  /**
   * A cached list of the archive's log segments. `validFor` is a hash of the archive's full copies and known damage
   * when the list was made. If either changes, the segments are listed again.
   */
  listed?: { readonly segments: readonly Segment[]; readonly validFor: string };
}

/**
 * Returns findings that make the next maintenance run verify the archive from the start. Only `surveyors`, `damaged`
 * and `unreadableSinceMs` are kept from the given findings.
 */
export const resetFindings = ({
  surveyors = [],
  damaged = {},
  unreadableSinceMs,
}: Partial<MaintenanceFindings> = {}): MaintenanceFindings => ({
  surveyors,
  damaged,
  unreadableSinceMs,
  verifiedThrough: 0,
  sweep: { below: 0, begunMs: 0, continuedMs: 0 },
});

export async function readFindings(objects: MarketObjects): Promise<MaintenanceFindings> {
  const read = async (): Promise<MaintenanceFindings> =>
    JSON.parse(gunzipSync(await objects.get(findingsKey)).toString());
  return (await readWithRetries(objects, read)) ?? resetFindings();
}

export const writeFindings = (objects: MarketObjects, findings: MaintenanceFindings): Promise<void> =>
  objects.put(findingsKey, gzipSync(JSON.stringify(findings)));
