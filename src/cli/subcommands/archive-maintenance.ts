/**
 * Maintains the archive: takes full copies and deletes expired files. Order replicas run this as the internal
 * subcommand `archive-upkeep` (see storage/archive/shipping/maintenance-process.ts). Each report on the archive's
 * contents is printed as a line of JSON.
 */
import { randomBytes } from "node:crypto";
import { constants, setPriority } from "node:os";
import {
  CommandFailure,
  commandFailure,
  type ExitCode,
  exitCodes,
  usageFailure,
} from "../../lib/command-line/command-failure.ts";
import { seededRandom } from "../../lib/random.ts";
import { readMarketOrigin } from "../../processes/inspection/market-origin.ts";
import { askStatus } from "../../processes/supervisor/control/control-client.ts";
import { compareWhileRunning } from "../../storage/archive/comparison/record-findings.ts";
import { maintainArchive } from "../../storage/archive/maintenance/maintain-archive.ts";
import { openArchive } from "../../storage/archive/objects/location.ts";
import { ArchiveFailure, objectsInFolder } from "../../storage/archive/objects/objects.ts";
import { parseSegmentKey } from "../../storage/archive/objects/segment.ts";
import { openArchiveNotes } from "../../storage/archive/shipping/local-notes.ts";
import { sourceFaultExitCodes } from "../../storage/archive/shipping/maintenance-process.ts";
import { markOf } from "../../storage/archive/timelines/marks.ts";
import { BackupSourceFailure } from "../../storage/backup/source-failure.ts";
import { chooseBackupSources } from "../../storage/backup/sources.ts";
import { takeBackup } from "../../storage/backup/take-backup.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";

/** If the parent replica exits, this process has this long to delete an unfinished full copy. It then kills itself. */
const cleanupTimeoutMs = 1_000;

export async function run({
  archive,
  "archive-keep": keepDays,
  through,
  surveyor,
  data,
}: FlagsOf<"archive-upkeep">): Promise<ExitCode> {
  if (archive === undefined) throw usageFailure("`archive-upkeep` is internal: `up --archive` runs it.");
  try {
    // Do not use the lowest priority: on a busy machine the full copy would never finish.
    setPriority(constants.priority.PRIORITY_BELOW_NORMAL);
  } catch {
    // The process already has a lower priority.
  }
  const stopped = new AbortController();
  process.stdin.resume().once("end", () => {
    stopped.abort(
      commandFailure("Archive maintenance was stopped, because the replica that started it has exited."),
    );
    // Use SIGKILL, because `process.exit` would wait for a thread that hangs in a file system call.
    setTimeout(() => process.kill(process.pid, "SIGKILL"), cleanupTimeoutMs).unref();
  });
  const origin = readMarketOrigin(data);
  const lastSegment = parseSegmentKey(process.env.ARCHIVE_LAST_SEGMENT ?? "");
  try {
    await compareWhileRunning(
      openArchive(archive, process.env),
      archive,
      openArchiveNotes(data),
      origin,
      lastSegment && markOf(lastSegment),
    ).catch((error: unknown) => {
      // Continue even if the archive could not be compared with the local data. The archive or disk may be full, and
      // the maintenance below may free space. The next run repeats the comparison.
      if (!(error instanceof ArchiveFailure)) throw error;
    });
    await maintainArchive({
      objects: objectsInFolder(openArchive(archive, process.env), `${origin.cluster}/`),
      keepDays,
      through,
      lastSegment,
      surveyor,
      folder: `${archive.replace(/\/$/, "")}/${origin.cluster}`,
      notes: openArchiveNotes(data),
      origin,
      now: Date.now,
      takeBackup: (output) =>
        takeBackup({
          origin,
          output,
          sources: () => chooseBackupSources(() => askStatus(data)),
          onEvent: () => {},
          signal: stopped.signal,
          random: seededRandom(randomBytes(6).readUIntLE(0, 6)),
        }),
      report: (survey) => process.stdout.write(`${JSON.stringify(survey)}\n`),
    });
  } catch (error) {
    if (!(error instanceof BackupSourceFailure)) throw error;
    throw new CommandFailure(sourceFaultExitCodes[error.fault], error.message, error.advice);
  } finally {
    process.stdin.destroy();
  }
  return exitCodes.ok;
}
