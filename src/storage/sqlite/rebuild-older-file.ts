/**
 * Rebuilds a database of an older format: copies it into a new file beside it, and renames that over the old one. Until
 * the rename the old file keeps its content, so a kill or a failure at any point loses nothing. An interrupted rebuild
 * begins again. Every step blocks, so this runs in the writer thread.
 */
import { chmodSync, existsSync, renameSync, rmSync, statfsSync, statSync } from "node:fs";
import { basename, dirname } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { assert } from "../../lib/assert.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import { syncDirectory } from "../../lib/files/sync-directory.ts";
import { copyOlderFile, readOlderState } from "./copy-older-file.ts";
import { newStoreFile } from "./file/damage.ts";
import {
  type DatabaseOptions,
  isOlderFile,
  limitPages,
  openForWriting,
  openFromOtherProcess,
} from "./file/database.ts";
import { tryLockDirectory } from "./file/directory-lock.ts";
import { isDiskFull, lacksSpace, withReadFailures } from "./file/file-failure.ts";
import { hasResultCode } from "./tables/sqlite-error.ts";
import { selectValue } from "./tables/statements.ts";

export interface RebuildOptions extends DatabaseOptions {
  /** A directory whose lock the replicas on one disk take in turn, so that they do not fill the disk together. */
  readonly rebuildLock?: string | undefined;
}

type Report = (message: string) => void;

/**
 * The free space that a rebuild requires: a multiple of the old file's data, plus a reserve for the logs of running
 * replicas. The new file can be larger, because the oldest formats have no search index.
 */
const spaceNeeded = { perByte: 1.5, reserveBytes: 16 * 2 ** 20 } as const;

const progressEveryMs = 5_000;
const pollMs = 50;

/**
 * Does nothing to a file of today's format, except to delete what an interrupted rebuild has left. The caller must hold
 * the directory's lock. Throws `StoreDamage` only for damage that any start finds. Every other failure of the rebuild is
 * an `OperatingFailure("wrong-data")`, which quarantines nothing: the previous release can still use the file.
 */
export function rebuildOlderFile(options: RebuildOptions, report: Report): void {
  const { file, rebuildLock } = options;
  const newFile = newStoreFile(dirname(file));
  // It has customers' texts, which no erasure would reach.
  removeDatabase(newFile);
  if (!isOlderFile(file)) return;
  using cleanup = new DisposableStack();
  if (rebuildLock !== undefined) {
    const waiting = () => report("waits for another replica to rebuild its database");
    cleanup.use(orRefuse(file, () => waitFor(() => tryLockDirectory(rebuildLock), waiting)));
  }
  cleanup.defer(() => removeDatabase(newFile));
  const startedMs = performance.now();
  buildNewFile(options, newFile, report);
  orRefuse(file, () => replaceFile(file, newFile, report));
  report(`has rebuilt its database in ${((performance.now() - startedMs) / 1_000).toFixed(1)} s`);
}

/** Runs a step whose failure must not count as damage of the old file. */
function orRefuse<Result>(file: string, step: () => Result): Result {
  try {
    return step();
  } catch (error) {
    if (isDiskFull(file, error) || lacksSpace(dirname(file)))
      throw rebuildFailure(file, "the disk is full", freeSpaceAdvice, error);
    const repair = quoteCommand("repair", basename(dirname(file)));
    const advice = `If it is damaged, run ${repair} while the other replicas run, or else ${quoteCommand("recover")}. The previous version can still open it.`;
    throw rebuildFailure(file, error instanceof Error ? error.message : String(error), advice, error);
  }
}

const freeSpaceAdvice = "Free some space or enlarge the disk, and start the replica again.";

const rebuildFailure = (file: string, reason: string, advice: string, cause?: unknown): OperatingFailure =>
  new OperatingFailure(
    "wrong-data",
    `${file} cannot be rebuilt for this version: ${reason}. Its content is unchanged. ${advice}`,
    { cause },
  );

function removeDatabase(file: string): void {
  for (const suffix of ["-journal", "-wal", "-shm", ""]) rmSync(file + suffix, { force: true });
}

/** Repeats `attempt` until it has a result. Calls `onSlow` once if that takes long. */
function waitFor<Result>(attempt: () => Result | undefined, onSlow: () => void): Result {
  for (let polls = 1; ; polls++) {
    const result = attempt();
    if (result !== undefined) return result;
    if (polls * pollMs === progressEveryMs) onSlow();
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pollMs);
  }
}

const mebibytes = (bytes: number): number => Math.ceil(bytes / 2 ** 20);

function usedBytes(database: DatabaseSync): number {
  const pragma = (name: string): number => Number(selectValue(database, `PRAGMA ${name}`));
  return (pragma("page_count") - pragma("freelist_count")) * pragma("page_size");
}

/** When this returns, the new file is complete, synced and closed. */
function buildNewFile(options: RebuildOptions, newFile: string, report: Report): void {
  const { file, identity, create } = options;
  using old = withReadFailures(file, () => openFromOtherProcess(file, identity, create));
  const state = withReadFailures(file, () => readOlderState(old));
  const oldBytes = usedBytes(old);
  requireSpace(file, oldBytes);
  orRefuse(file, () => {
    using target = openForWriting({ ...options, file: newFile });
    // An unfinished file is deleted, so it needs no journal on disk. Each commit is still synced.
    target.exec("PRAGMA journal_mode = MEMORY");
    chmodSync(newFile, statSync(file).mode);
    let reportedMs = Number.NEGATIVE_INFINITY;
    copyOlderFile(old, state, target, () => {
      limitPages(target, options);
      if (performance.now() - reportedMs < progressEveryMs) return;
      reportedMs = performance.now();
      const written = `${mebibytes(usedBytes(target))} of about ${mebibytes(oldBytes)} MiB`;
      report(`rebuilds its database for this version: ${written}`);
    });
    target.exec("PRAGMA journal_mode = WAL");
  });
}

function requireSpace(file: string, oldBytes: number): void {
  // The old file grows when it takes in its write-ahead log.
  const growth = Math.max(0, oldBytes - statSync(file).size);
  const needed = oldBytes * spaceNeeded.perByte + growth + spaceNeeded.reserveBytes;
  const { bavail, bsize } = statfsSync(dirname(file));
  if (bavail * bsize >= needed) return;
  const reason = `that needs ${mebibytes(needed)} MiB of free space, but the disk has ${Math.floor((bavail * bsize) / 2 ** 20)} MiB`;
  throw rebuildFailure(file, reason, freeSpaceAdvice);
}

/**
 * SQLite finds a write-ahead log by the file's name, and would apply the old file's log to the new file. So that log
 * must be merged and durably gone before the rename, and no reader may create another.
 */
function replaceFile(file: string, newFile: string, report: Report): void {
  const waiting = () => report(`waits for other programs, such as a backup or sqlite3, to close ${file}`);
  using _lock = waitFor(() => tryLockWithoutLog(file), waiting);
  assert(![file, newFile].some((each) => existsSync(`${each}-wal`)), "a write-ahead log remains");
  rmSync(`${file}-shm`, { force: true });
  syncDirectory(dirname(file));
  renameSync(newFile, file);
  syncDirectory(dirname(file));
}

/**
 * Returns a connection that excludes all others until it is closed, after merging the write-ahead log into the file.
 * Returns `undefined` while another connection has the file open.
 */
function tryLockWithoutLog(file: string): DatabaseSync | undefined {
  const database = new DatabaseSync(file, { timeout: 0 });
  try {
    database.exec("PRAGMA locking_mode = EXCLUSIVE; PRAGMA synchronous = FULL; PRAGMA fullfsync = ON");
    // With a journal on disk, a kill could leave one that no read-only connection can roll back.
    database.exec("PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE");
    return database;
  } catch (error) {
    database.close();
    if (hasResultCode(error, "BUSY")) return undefined;
    throw error;
  }
}
