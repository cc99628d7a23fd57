/**
 * An archive comparison looks for changes that are in the archive but missing from this host's data. This file records
 * what it finds: in small JSON files on this host (the "notes"), and as warnings that stay until the operator
 * acknowledges them.
 */

import { quoteCommand } from "../../../lib/command-to-type.ts";
import { isoTime } from "../../../lib/iso-time.ts";
import type { ArchiveWarning } from "../../../protocol/archive.ts";
import { countWithNoun } from "../../../protocol/process-events.ts";
import type { MarketObjects, ObjectStorage } from "../objects/objects.ts";
import { describeOrderCount } from "../reading/market-summary.ts";
import { readAcceptedLosses, writeAcceptedLoss } from "../shipping/accepted.ts";
import { updateForkNote } from "../shipping/fork-note.ts";
import { raiseWarning, withdrawWarning } from "../shipping/local-notes.ts";
import { listTimelines, timelineWithMark } from "../timelines/timelines.ts";
import {
  type ComparisonContext,
  type ComparisonFinding,
  compareArchive,
  ownArchiveFolder,
} from "./compare-archive.ts";
import type { FolderVerdict, LocalData } from "./compare-folder.ts";
import { readFolderNote, readStartNote, writeFolderNote } from "./comparison-notes.ts";
import { hasChanges, type MissingChanges } from "./missing-changes.ts";

export function describeMissingChanges({ orders, others, untilMs, problem }: MissingChanges): string {
  const counts = [
    orders > 0 && countWithNoun(orders, "order"),
    others > 0 && countWithNoun(others, orders > 0 ? "other change" : "change"),
  ]
    .filter(Boolean)
    .join(" and ");
  const until = `until ${isoTime(untilMs)}`;
  if (problem === undefined) return `${counts} ${until}`;
  return `${counts === "" ? "an unknown number of orders" : `at least ${counts}`} ${until} (${problem})`;
}

/** Whether the comparison found missing changes, as opposed to only suspecting some. */
export function hasDefiniteMissingChanges(verdict: FolderVerdict): boolean {
  if (verdict.kind === "missing") return hasChanges(verdict.changes);
  return verdict.kind === "unrelated" && (verdict.summary.orders > 0 || verdict.summary.hasHolds === true);
}

export function warningForFinding({
  id,
  location,
  of,
  verdict,
  end,
}: ComparisonFinding): ArchiveWarning | undefined {
  if (verdict.kind === "unchecked") {
    return {
      title: "was not checked for changes that this market lacks",
      meaning: `${location} could not be compared at the last attempt: ${verdict.reason}. If it has changes that this market lacks, units may be sold twice, and erased data may be back.`,
      advice:
        "This warning ends when the comparison succeeds. If it keeps failing, make sure that this data directory has the market's newest data.",
      isProvisional: true,
    };
  }
  if (verdict.kind === "clear") {
    if (!verdict.isNewerRestore) return undefined;
    return {
      title: "has a newer restore of this market",
      meaning: `The restored market in ${location} had changed nothing when it was last compared. Once it does, units may be sold twice, and \`up\` will refuse this data directory.`,
      advice:
        "Stop one of the two markets. If the restore is only a trial, start it without --archive, or make it with `restore --staging`.",
    };
  }
  const changes =
    verdict.kind === "missing"
      ? describeMissingChanges(verdict.changes)
      : describeOrderCount(verdict.summary);
  return {
    title: `${hasDefiniteMissingChanges(verdict) ? "has" : "may have"} changes that this market lacks`,
    meaning: `${location} has ${changes}. Here, units may be sold twice, revoked keys may work, and erased data may be back.${of === "own" ? "" : " Once all hosts are stopped, `up` refuses this data directory until you acknowledge that the market continues without those changes."}`,
    advice: `If those changes come from a copy or a trial, stop that one. ${quoteCommand("recover")} counts the orders of both sides, and shows the choices.`,
    ...(of === "other" && end !== undefined && { accepts: { id, index: end } }),
  };
}

/**
 * Records one finding of an archive comparison in this host's notes (JSON files in the data directory). Rejects with
 * `ArchiveFailure` if a file cannot be written.
 */
export async function recordFinding(
  { notes, location }: Pick<ComparisonContext, "notes" | "location">,
  finding: ComparisonFinding,
  isStart: boolean,
): Promise<void> {
  const { id, of, verdict, end, accepted, isForked } = finding;
  if (isForked !== undefined) await updateForkNote(notes, location, isForked ? end : undefined);
  if (accepted !== undefined) await writeAcceptedLoss(notes, id, accepted);
  const before = await readFolderNote(notes, finding);
  const warning = warningForFinding(finding);
  const isUnchecked = verdict.kind === "unchecked";
  // Warn only once that a folder could not be checked, because the operator may have acknowledged that warning. The
  // exception is the market's own folder at startup: warn every time, because the local data may have been replaced.
  const isRepeated = isUnchecked && before.isUnchecked && !(isStart && of !== "other");
  const topic = isUnchecked ? "unchecked" : verdict.kind === "clear" ? "successor" : "missing-sales";
  if (warning !== undefined && !isRepeated) await raiseWarning(notes, `${topic}-${id}`, warning);
  if (!isUnchecked && before.isUnchecked) await withdrawWarning(notes, `unchecked-${id}`);
  if (topic === "missing-sales") await withdrawWarning(notes, `successor-${id}`);
  if (verdict.kind === "clear" && (end ?? accepted) !== undefined)
    await withdrawWarning(notes, `missing-sales-${id}`);
  const clearThrough =
    verdict.kind === "clear" && !isForked ? (end ?? before.clearThrough) : before.clearThrough;
  if (clearThrough !== before.clearThrough || isUnchecked !== before.isUnchecked)
    await writeFolderNote(notes, finding, { clearThrough, isUnchecked });
}

/**
 * Repeats the check for missing changes while the market runs. `mark` is that of the market's newest segment.
 */
export async function compareWhileRunning(
  storage: ObjectStorage,
  location: string,
  notes: MarketObjects,
  origin: LocalData["origin"],
  mark?: string,
): Promise<void> {
  const { ignored = [] } = (await readStartNote(notes)) ?? {};
  const data = { origin, mark, replicas: [], recentIndex: 0, ifStopped: async () => undefined };
  const comparison = { storage, location, notes, ignored, name: origin.market, data };
  for (const finding of await compareArchive(comparison)) await recordFinding(comparison, finding, false);
  await shareAcceptedLosses(comparison, origin.cluster, mark);
}

/**
 * Records in the market's own archive folder which losses the operator has accepted on this host, for use by other hosts
 * and by restores. In a forked folder, nothing is recorded unless `mark` selects a timeline.
 */
async function shareAcceptedLosses(
  comparison: Pick<ComparisonContext, "storage" | "location" | "notes">,
  cluster: string,
  mark?: string,
): Promise<void> {
  const accepted = Object.entries(await readAcceptedLosses(comparison.notes));
  if (accepted.length === 0) return;
  const whole = ownArchiveFolder(comparison, cluster);
  const timelines = await listTimelines(whole.objects);
  const objects = (timelines.length === 0 ? whole : timelineWithMark(timelines, mark))?.objects;
  if (objects === undefined) return;
  const decided = await readAcceptedLosses(objects);
  for (const [id, index] of accepted)
    if (index > (decided[id] ?? 0)) await writeAcceptedLoss(objects, id, index);
}
