/**
 * Ensures that only one process uses a data directory. The lock is SQLite's exclusive lock on a separate file, held
 * by an open transaction. The kernel releases it whenever the process ends, so there are no stale locks. The data
 * files remain readable for `sqlite3` and for backups while the system runs.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { OperatingFailure } from "../../../lib/failure.ts";
import { makeDirectoryDurably } from "../../../lib/files/sync-directory.ts";
import { hasResultCode } from "../tables/sqlite-error.ts";

export interface DirectoryLock extends Disposable {
  release(): void;
}

/**
 * Each directory lock is an open SQLite database. This set keeps it from being garbage collected, and so unlocked, if
 * the caller drops its reference.
 */
const heldLocks = new Set<DatabaseSync>();
const lockFileName = "lock.sqlite";

/**
 * Lock `dir`, which is created if missing. Throws `OperatingFailure("wrong-data")` at once if another owner, in
 * this process or another, has the lock.
 */
export function lockDirectory(dir: string): DirectoryLock {
  makeDirectoryDurably(dir);
  const file = join(dir, lockFileName);
  const database = new DatabaseSync(file, { timeout: 0 });
  try {
    database.exec("PRAGMA locking_mode = EXCLUSIVE");
    // Keep SQLite's journal in memory: nothing is ever written to the lock file, and on a full disk a journal file
    // could not be created.
    database.exec("PRAGMA journal_mode = MEMORY");
    database.exec("BEGIN EXCLUSIVE");
  } catch (cause) {
    database.close();
    if (hasResultCode(cause, "BUSY")) {
      throw new OperatingFailure(
        "wrong-data",
        `${dir} is in use by another process. Stop that one first, or use another data directory.`,
        { cause },
      );
    }
    throw new OperatingFailure(
      "wrong-data",
      `${file} cannot be locked: ${String(cause)}. It holds no data: if nothing else runs on ${dir}, delete only the file ${file}.`,
      { cause },
    );
  }
  heldLocks.add(database);
  const release = (): void => {
    if (heldLocks.delete(database)) database.close();
  };
  return { release, [Symbol.dispose]: release };
}

/** Like `lockDirectory`, but returns `undefined` if another owner has the lock. */
export function tryLockDirectory(dir: string): DirectoryLock | undefined {
  try {
    return lockDirectory(dir);
  } catch (error) {
    if (hasResultCode((error as Error).cause, "BUSY")) return undefined;
    throw error;
  }
}

/** Whether another owner has the lock of `dir`. It creates nothing, but holds a free lock for a moment. */
export function isDirectoryLocked(dir: string): boolean {
  try {
    if (existsSync(join(dir, lockFileName))) lockDirectory(dir).release();
    return false;
  } catch (error) {
    return hasResultCode((error as Error).cause, "BUSY");
  }
}
