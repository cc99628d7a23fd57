/** Replaces a replica's database by one that was rebuilt beside it from a backup or an archive. */
import { renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { syncDirectory } from "../../../lib/files/sync-directory.ts";
import { endRefilling, type QuarantinedFile, quarantineFiles, StoreDamage, storeFile } from "./damage.ts";
import { lockDirectory } from "./directory-lock.ts";

/**
 * Returns the temporary directory in which a replica's new database is built. It is inside the replica's directory,
 * which may be a separate volume.
 */
export const rebuildDirectoryOf = (directory: string): string => join(directory, "rebuild.tmp");

export const removeRebuiltStore = (directory: string): void =>
  rmSync(rebuildDirectoryOf(directory), { recursive: true, force: true, maxRetries: 3 });

/**
 * Moves the rebuilt database into place. The replica must be stopped. Its old database is quarantined and returned,
 * unless `discardsOld` is set.
 */
export function installRebuiltStore(directory: string, discardsOld: boolean): QuarantinedFile | undefined {
  using _lock = lockDirectory(directory);
  const old = quarantineFiles(directory, new StoreDamage("the old one was replaced by an earlier state"));
  renameSync(storeFile(rebuildDirectoryOf(directory)), storeFile(directory));
  syncDirectory(directory);
  if (!discardsOld || old === undefined) return old;
  for (const suffix of ["", "-wal", "-shm"]) rmSync(`${old.file}${suffix}`, { force: true });
  endRefilling(directory);
  return undefined;
}
