/** Tells whether the path given to a restore is an archive or a backup file, and opens a backup file. */
import { statSync } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { CommandFailure, exitCodes, usageFailure } from "../../lib/command-line/command-failure.ts";
import { withAccessTo } from "../../lib/command-line/root-access.ts";
import { systemErrorCode } from "../../lib/failure.ts";
import { isUrl } from "../../storage/archive/objects/location.ts";
import { parseTimelineLocation } from "../../storage/archive/reading/find-market.ts";
import { BackupDamaged } from "../../storage/backup/chunks.ts";
import { type CheckedBackup, checkBackup } from "../../storage/backup/restore.ts";
import type { RestoreProgressReporter } from "./restore-progress.ts";

/** An archive is a URL or a directory. Its path may end with a suffix that selects one history (a *timeline*) in it. */
export const isArchiveLocation = (path: string): boolean =>
  isUrl(path) || isDirectory(parseTimelineLocation(path).folder);

function isDirectory(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch {
    // Ignore the error here. It is reported later, when the path is opened as a file.
    return false;
  }
}

/** Opens and verifies a backup. The caller closes `file`. Throws `CommandFailure` if the backup is unreadable or damaged. */
export async function openBackupFile(
  path: string,
  progress: RestoreProgressReporter,
): Promise<{ readonly file: FileHandle; readonly backup: CheckedBackup }> {
  const file = await withAccessTo(path, () => open(path, "r")).catch((error: Error) => {
    if (systemErrorCode(error) === undefined) throw error;
    throw usageFailure(`${path} cannot be read: ${error.message}.`);
  });
  try {
    return { file, backup: await checkBackup(progress.trackFile(file, "checking")) };
  } catch (error) {
    await file.close();
    if (!(error instanceof BackupDamaged)) throw error;
    throw new CommandFailure(exitCodes.verification, `${path}: ${error.message}`, [
      "Nothing was changed. Restore an earlier backup, or another copy of this one.",
    ]);
  }
}
