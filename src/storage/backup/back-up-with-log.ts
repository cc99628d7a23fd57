/**
 * Takes a backup of a replica whose disk is full. Its database lacks the newest log entries, and has no room for them.
 * So this copies the database to another disk, and applies those entries to the copy.
 */
import { mkdtempDisposable } from "node:fs/promises";
import { join } from "node:path";
import { apply } from "../../app/schema.ts";
import { commandFailure } from "../../lib/command-line/command-failure.ts";
import type { LogEntry } from "../../replication/log/port.ts";
import { StoreDamage, storeFile } from "../sqlite/file/damage.ts";
import type { ReplicaIdentity } from "../sqlite/file/database.ts";
import { copyStore } from "../sqlite/file/duplicate-store.ts";
import { type LoadedStore, openSqliteStore } from "../sqlite/open-sqlite-store.ts";
import { decodeLogEntry, loadRowsForEntries } from "../store/entry-input.ts";
import { backUpFiles } from "./back-up-files.ts";
import type { BackupOutput } from "./backup-writer.ts";
import type { BackupContents, MarketOrigin } from "./metadata.ts";

interface ReplicaWithLog {
  readonly directory: string;
  readonly identity: ReplicaIdentity;
  /**
   * Calls `each` with the log's entries, starting at index `from`. Resolves to the log's base: the index of the last
   * entry that compaction removed.
   */
  read(from: number, each: (entry: LogEntry) => boolean): Promise<{ readonly index: number }>;
}

/** A backup of the database alone would lack the orders that are only in the log, so this does not suggest one. */
const unusableDatabaseAdvice = "Name another replica with --from, or free some space and start the market.";

/**
 * Writes a backup of the replica, keeping a temporary copy of its database under the directory `parent`. Rejects with
 * the same errors as `backUpFiles`.
 */
export async function backUpWithLog(
  replica: ReplicaWithLog,
  parent: string,
  origin: MarketOrigin,
  output: BackupOutput,
  signal: AbortSignal,
): Promise<BackupContents> {
  const { identity } = replica;
  await using temporary = await mkdtempDisposable(join(parent, "bazaar-backup-"));
  const directory = temporary.path;
  await copyStore(replica.directory, directory);
  const noRoom = commandFailure(
    `${parent} has no room for a copy of the database.`,
    "Write the backup to a disk with more free space.",
  );
  await applyLogToDatabase(replica, directory, noRoom, signal).catch((error: unknown) => {
    if (!(error instanceof StoreDamage)) throw error;
    throw commandFailure(
      `${storeFile(replica.directory)} is damaged. Reading a copy of it failed: ${error.message}`,
      unusableDatabaseAdvice,
    );
  });
  return await backUpFiles({ directory, identity }, origin, output, signal);
}

/** Applies the rest of the replica's log to the copy of its database in `directory`. Rejects with `noRoom` if the disk fills up. */
export async function applyLogToDatabase(
  replica: ReplicaWithLog,
  directory: string,
  noRoom: Error,
  signal = new AbortController().signal,
): Promise<void> {
  const failed = Promise.withResolvers<never>();
  // Avoid an unhandled rejection if the disk fills up before `Promise.race` awaits this promise.
  failed.promise.catch(() => {});
  const loaded = await openSqliteStore({
    dir: directory,
    identity: replica.identity,
    create: false,
    onFatal: failed.reject,
    onFull: () => failed.reject(noRoom),
  });
  try {
    await Promise.race([applyRemainingLog(replica, loaded, signal), failed.promise]);
  } finally {
    await loaded.store.close();
  }
}

async function applyRemainingLog(
  replica: ReplicaWithLog,
  loaded: LoadedStore,
  signal: AbortSignal,
): Promise<void> {
  const { store, stored, market } = loaded;
  const entries: LogEntry[] = [];
  const base = await replica.read(stored.index + 1, (entry) => {
    if (entry.payload.length > 0) entries.push({ ...entry, payload: Uint8Array.from(entry.payload) });
    return true;
  });
  if (stored.copying || base.index > stored.index)
    throw commandFailure(
      `The database in ${replica.directory} is damaged, or too old for the replica's log to bring it up to date.`,
      unusableDatabaseAdvice,
    );
  for (const { index, term, payload } of entries) {
    signal.throwIfAborted();
    const batch = decodeLogEntry(payload, index);
    store.append(index, term, apply(market, batch, await loadRowsForEntries(loaded, [{ batch }])).rows);
    await store.waitForCapacity();
  }
  await store.flush();
}
