/**
 * What maintenance has found out about an archive, so that the next run need not list and read all of it. It is kept in
 * the archive, so exactly those replicas share it that share the archive. If it is lost, damaged or overwritten by a
 * concurrent run, the work is done again. A restore does not need it.
 */
import { gunzipSync, gzipSync } from "node:zlib";
import type { ArchiveSurvey } from "../../../protocol/archive.ts";
import type { MarketObjects } from "../objects/objects.ts";
import type { Segment } from "../objects/segment.ts";
import { persistentRead } from "./persistent-read.ts";

/** The number is that of the format. */
const findingsKey = "findings-1.json.gz";

/** Times are Unix milliseconds. */
export interface Findings {
  /** The surveyors that have examined the archive, the latest last. See `MaintenanceRun`. */
  surveyors: readonly string[];
  survey?: ArchiveSurvey;
  /** The keys of segments and the folders of copies, each with the index of its last entry. */
  readonly damaged: Record<string, number>;
  /** Since when each verification has stopped at an object that the storage did not return. */
  unreadableSinceMs: number | undefined;
  /** Segments that end after this index are new to the verification. */
  verifiedThrough: number;
  /** The pass over older segments. It continues with those that end before `below`, and is complete at 0. */
  sweep: { readonly below: number; readonly begunMs: number; readonly continuedMs: number };
  /** The full copy that was last found sound. */
  verifiedCopy?: { readonly folder: string; readonly atMs: number };
  /** The merged segments in the last list of everything, and a hash of the copies and the damage at that time. */
  listed?: { readonly segments: readonly Segment[]; readonly validFor: string };
}

/** Findings that trust nothing but the known damage and failures. */
export const freshFindings = ({
  surveyors = [],
  damaged = {},
  unreadableSinceMs,
}: Partial<Findings> = {}): Findings => ({
  surveyors,
  damaged,
  unreadableSinceMs,
  verifiedThrough: 0,
  sweep: { below: 0, begunMs: 0, continuedMs: 0 },
});

export async function readFindings(objects: MarketObjects): Promise<Findings> {
  const read = async (): Promise<Findings> =>
    JSON.parse(gunzipSync(await objects.get(findingsKey)).toString());
  return (await persistentRead(objects, read)) ?? freshFindings();
}

export const writeFindings = (objects: MarketObjects, findings: Findings): Promise<void> =>
  objects.put(findingsKey, gzipSync(JSON.stringify(findings)));
