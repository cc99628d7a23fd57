/** Opens the SQLite store: locks the replica's directory, quarantines a damaged file, and opens and checks the file. */

import { emptyMarket, restoreMarket, schema } from "../../app/schema.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import type { Market } from "../../market/state/market.ts";
import type { MarketState } from "../../market/state/state.ts";
import { type ItemRow, itemsTable } from "../../market/tables/rows.ts";
import type { LoadedState } from "../store/port.ts";
import { decodeRange } from "../store/row-ranges.ts";
import {
  damageFoundEarlier,
  markDamaged,
  type QuarantinedFile,
  quarantineFiles,
  readRefillNote,
  StoreDamage,
  storeFile,
} from "./file/damage.ts";
import type { ReplicaIdentity } from "./file/database.ts";
import { type DirectoryLock, lockDirectory } from "./file/directory-lock.ts";
import { unreadableRowsFailure } from "./file/unreadable-rows.ts";
import { SqliteStore, type SqliteStoreOptions as StoreOptions } from "./sqlite-store.ts";
import { type ReadThread, startReaderThread, startWriterThread } from "./store-thread.ts";
import { verifyLoadedRows } from "./verify-loaded-rows.ts";
import type { WriterOptions } from "./writer-worker.ts";

export { endRefilling, quarantineStore } from "./file/damage.ts";

export interface SqliteStoreOptions extends StoreOptions, Pick<WriterOptions, "pagesMax" | "rebuildLock"> {
  readonly identity: ReplicaIdentity;
  /** Whether the cluster is being created. If so, a database that is damaged or already has a state is refused. */
  readonly create: boolean;
  /**
   * Called if the database is damaged, to ask whether it can be rebuilt from the log or from a peer. If not, the
   * database is marked as damaged but stays in place, and `StoreDamage` is thrown.
   */
  readonly canRefill?: () => Promise<boolean>;
  /**
   * The number of 4 KiB pages at which SQLite checkpoints its write-ahead log into the database. The log file may grow
   * to twice that, and further while a reader holds an old state.
   *
   * The default is 4,096 (16 MiB). That is large enough to copy an often changed page only once, and small enough for a
   * quick recovery after a restart.
   */
  readonly checkpointPages?: number;
  /** The delay in milliseconds between retries of a write on a full disk. The default is 250. */
  readonly retryMs?: number;
  readonly warn?: (message: string) => void;
}

export interface LoadedStore {
  readonly store: SqliteStore;
  readonly stored: Omit<LoadedState, "state" | "loadedHash">;
  /** The market as loaded when the store was opened. Loading it also checks the file. */
  readonly market: Market;
  /** Whether the market was loaded without a seal to verify it, as after the rebuild of a file that had none. */
  readonly isUnverified: boolean;
}

export interface OpenedStore extends LoadedStore {
  /**
   * The damaged database file that was moved aside, by this process or an earlier one. It is set while the new store is
   * being rebuilt, even across restarts, until `endRefilling` is called.
   */
  readonly setAside: QuarantinedFile | undefined;
}

/**
 * Open the file `orders.sqlite` in `dir`, which is created if missing. If the file is missing, or damaged and therefore
 * quarantined, an empty one is created, which the log or a copy refills. A file of an older format is rebuilt.
 * Waits while the disk is full. Throws `OperatingFailure("wrong-data")` if the directory is in use, the file belongs to
 * another replica, or its rebuild fails.
 */
export async function openSqliteStore(options: SqliteStoreOptions): Promise<OpenedStore> {
  const { dir, create } = options;
  const lock = lockDirectory(dir);
  try {
    const left = damageFoundEarlier(dir);
    const opened =
      left === undefined ? await openAndLoadDatabase(options, lock).catch(keepDamage) : new StoreDamage(left);
    if (!(opened instanceof StoreDamage)) return { ...opened, setAside: readRefillNote(dir) };
    if (create) throw opened;
    if (options.canRefill !== undefined && !(await options.canRefill())) {
      if (left === undefined) markDamaged(dir, opened);
      throw opened;
    }
    const setAside = quarantineFiles(dir, opened);
    return { ...(await openAndLoadDatabase(options, lock)), setAside: setAside ?? readRefillNote(dir) };
  } catch (error) {
    lock.release();
    throw error;
  }
}

function keepDamage(error: unknown): StoreDamage {
  if (error instanceof StoreDamage) return error;
  throw error;
}

async function openAndLoadDatabase(options: SqliteStoreOptions, lock: DirectoryLock): Promise<LoadedStore> {
  const { dir, identity, create, onFull, warn, checkpointPages = 4_096, retryMs = 250, pagesMax } = options;
  const file = storeFile(dir);
  let store: SqliteStore | undefined;
  let reader: ReadThread | undefined;
  const failures: OperatingFailure[] = [];
  const failed: SqliteStore["fail"] = (failure) => {
    failures.push(failure);
    store?.fail(failure);
  };
  const writer = startWriterThread(
    { file, identity, create, checkpointPages, retryMs, pagesMax, rebuildLock: options.rebuildLock },
    { failed, warn, full: (full) => (store === undefined ? onFull?.(full) : store.setFull(full)) },
  );
  try {
    const extent = await writer.call("open");
    reader = startReaderThread({ file }, { failed }, extent.size);
    const { state, loadedHash, ranges, ...stored } = await reader.call("loadWithoutItems");
    const market =
      state === undefined ? emptyMarket() : await loadMarketWithItems(file, reader, state, ranges);
    verifyLoadedRows(file, market, loadedHash);
    // The writer's thread may have failed meanwhile.
    if (failures[0] !== undefined) throw failures[0];
    store = new SqliteStore(options, { lock, writer, reader, extent });
    return { store, stored, market, isUnverified: state !== undefined && loadedHash === undefined };
  } catch (error) {
    await reader?.close();
    await writer.close();
    throw error;
  }
}

/**
 * Reads all items from the database, and builds the in-memory market from them, `state` and `ranges`. Nothing
 * writes to the database meanwhile. If `restoreMarket` finds the state invalid, the file is reported as damaged.
 */
async function loadMarketWithItems(
  file: string,
  reader: ReadThread,
  state: MarketState,
  ranges: ReadonlyMap<string, Uint8Array>,
): Promise<Market> {
  const items: ItemRow[] = [];
  try {
    for (let before = -1; items.length > before;) {
      before = items.length;
      const range = await reader.call("itemsAfter", items.at(-1)?.id ?? Number.NEGATIVE_INFINITY);
      for (const row of decodeRange(range, itemsTable.row.read)) items.push(row);
    }
    const tables = Array.from(
      ranges,
      ([name, range]) => [name, [...decodeRange(range, schema.tableNamed(name).row.read)]] as const,
    );
    return restoreMarket({ ...state, ...Object.fromEntries(tables), items });
  } catch (error) {
    if (error instanceof OperatingFailure) throw error;
    throw unreadableRowsFailure(file, error);
  }
}
