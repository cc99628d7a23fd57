/** Copies a store's database file, which is much faster than filling a second store row by row. */
import { existsSync } from "node:fs";
import { constants, copyFile, open } from "node:fs/promises";
import { backup, DatabaseSync } from "node:sqlite";
import { makeDirectoryDurably, syncDirectory } from "../../../lib/files/sync-directory.ts";
import { isSqliteError } from "../tables/sqlite-error.ts";
import { storeFile } from "./damage.ts";

/**
 * The number of pages to copy per step of SQLite's online backup: all of them. SQLite would restart the backup if the
 * source were written between two steps.
 */
const pagesPerBackupStep = 2 ** 31 - 1;

/** Copies a store that may be in use, or on a full disk, into the empty directory `to`. The copy is not durable. */
export async function copyStore(from: string, to: string): Promise<void> {
  const [source, target] = [storeFile(from), storeFile(to)];
  try {
    using database = new DatabaseSync(source, { readOnly: true, timeout: 5_000 });
    await backup(database, target, { rate: pagesPerBackupStep });
  } catch (error) {
    if (!isSqliteError(error)) throw error;
    // On a full disk SQLite may be unable to create its shared memory. Then no process has the database open, so its
    // files can be copied directly.
    for (const suffix of ["", "-wal"])
      if (existsSync(source + suffix)) await copyFile(source + suffix, target + suffix);
  }
}

/**
 * Copies a closed store for another replica of the same cluster. `to` is created if missing, and must not contain a store.
 * Durable when the promise resolves.
 */
export async function duplicateStoreForReplica(from: string, to: string, replica: number): Promise<void> {
  makeDirectoryDurably(to);
  const file = storeFile(to);
  await copyFile(storeFile(from), file, constants.COPYFILE_EXCL | constants.COPYFILE_FICLONE);
  {
    using database = new DatabaseSync(file);
    database.prepare("UPDATE market SET replica = ?").run(replica);
  }
  await using handle = await open(file, "r+");
  await handle.sync();
  syncDirectory(to);
}
