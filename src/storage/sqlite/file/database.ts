/**
 * Opens a replica's database file, and refuses a file of another format or another replica. The tables are in
 * sql-schema.ts.
 *
 * The store's SQL writes parameters in `WHERE` and `LIMIT` clauses as `+?` instead of `?`. SQLite recompiles a statement
 * whenever a plain parameter that could change its plan is bound (see sqlite3_prepare_v2): a limit, a column in the
 * condition of a partial index, and in a build with STAT4 any indexed column. Recompiling takes ten to twenty times as
 * long as finding a row.
 */

import { closeSync, existsSync, fstatSync, openSync, readSync, statSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { latestRules, supportsRulesVersion } from "../../../app/schema.ts";
import { OperatingFailure } from "../../../lib/failure.ts";
import { hasOlderLayout, oldestFileFormat, presentOlderLayout } from "../older/older-layout.ts";
import { allTablesSql, applicationId, fileFormat } from "../tables/sql-schema.ts";
import { isSqliteError } from "../tables/sqlite-error.ts";
import { selectValue, transactional } from "../tables/statements.ts";
import { StoreDamage } from "./damage.ts";
import { writeZeroUnsigned } from "./unsigned-zero.ts";

/** The cluster and the replica that own the file. */
export interface ReplicaIdentity {
  readonly cluster: string;
  readonly replica: number;
}

export interface DatabaseOptions {
  readonly file: string;
  readonly identity: ReplicaIdentity;
  /** Whether the cluster is being created. If so, a file that already contains a market's state is refused. */
  readonly create: boolean;
  readonly checkpointPages: number;
  /**
   * For tests: the maximum number of pages in the file, or 0 for no limit. It is read before every transaction. A
   * transaction that needs more pages fails as on a full disk.
   */
  readonly pagesMax?: Int32Array<SharedArrayBuffer> | undefined;
}

/**
 * The sizes of SQLite's page caches, in KiB. They are small to limit the process's memory; the operating system caches
 * the file as well.
 */
const cacheKiB = { writer: 16_384, reader: 4_096 } as const;

const pageBytes = 4_096;

/**
 * Open the replica's file for its only writer, and create it if it is missing. Throws `StoreDamage` if the file is
 * damaged, `OperatingFailure("wrong-data")` if it has another format or belongs to another replica, and SQLite's
 * own errors.
 */
export function openForWriting(options: DatabaseOptions): DatabaseSync {
  const { file, checkpointPages } = options;
  refuseNonSqliteFile(file);
  return setUpOrClose(writeZeroUnsigned(new DatabaseSync(file, { timeout: 5_000 })), (database) => {
    // The header is checked before the first write, so that a file of another program is not changed.
    const empty = checkHeader(database, file);
    if (hasOlderLayout(database))
      throw new OperatingFailure("storage", `${file} has an older format, and has not been rebuilt.`);
    database.exec("PRAGMA journal_mode = WAL");
    // Sync every commit, so that it is durable. That is affordable because transactions are few: each contains
    // everything that has accumulated since the last one.
    database.exec("PRAGMA synchronous = FULL");
    // Needed on macOS, where a plain fsync reaches only the disk's cache. No effect elsewhere.
    database.exec("PRAGMA fullfsync = ON");
    // SQLite ignores a failed checkpoint, for example on a full disk. The next transaction tries again.
    database.exec(`PRAGMA wal_autocheckpoint = ${checkpointPages}`);
    // Truncate a write-ahead log that grew while it could not be checkpointed.
    database.exec(`PRAGMA journal_size_limit = ${2 * checkpointPages * pageBytes}`);
    // Overwrite deleted content, so that an erased customer's data does not stay in unused parts of the file
    // (erase.ts).
    database.exec("PRAGMA secure_delete = ON");
    limitMemory(database, cacheKiB.writer);
    if (empty) createTables(database, options.identity);
    else checkContents(database, options);
    return database;
  });
}

export function limitPages(database: DatabaseSync, { pagesMax }: DatabaseOptions): void {
  if (pagesMax) database.exec(`PRAGMA max_page_count = ${Atomics.load(pagesMax, 0) || 0xffff_fffe}`);
}

/** Open a second connection for reading. The writer must have opened the file before. */
export function openForReading(file: string): DatabaseSync {
  return setUpOrClose(new DatabaseSync(file, { readOnly: true, timeout: 5_000 }), (database) => {
    limitMemory(database, cacheKiB.reader);
    return database;
  });
}

/** Calls `use` with a connection that was just opened, and closes the connection if that throws. */
export function setUpOrClose<T>(database: DatabaseSync, use: (database: DatabaseSync) => T): T {
  try {
    return use(database);
  } catch (error) {
    database.close();
    throw error;
  }
}

/**
 * Opens the database read-only from a process other than its replica. A file of an older format appears to have today's
 * tables. If `identity` is given, the file's format and owner are checked, with the same errors as in `openForWriting`.
 */
export function openFromOtherProcess(file: string, identity?: ReplicaIdentity, create = false): DatabaseSync {
  const inode = statSync(file, { throwIfNoEntry: false })?.ino;
  const database = setUpOrClose(openForReading(file), (opened) => {
    if (hasOlderLayout(opened)) presentOlderLayout(opened);
    if (identity === undefined) return opened;
    if (checkHeader(opened, file)) throw wrongDataFailure(`${file} is empty.`);
    checkContents(opened, { file, identity, create });
    return opened;
  });
  if (statSync(file, { throwIfNoEntry: false })?.ino === inode) return database;
  // A rebuild has replaced the file. This connection would combine the old file with the new one's write-ahead log.
  database.close();
  return openFromOtherProcess(file, identity, create);
}

/** Whether the file has an older format. False if it is missing or unreadable, which opening it then reports. */
export function isOlderFile(file: string): boolean {
  try {
    refuseNonSqliteFile(file);
    using database = openForReading(file);
    return hasOlderLayout(database);
  } catch (error) {
    if (isSqliteError(error) || error instanceof StoreDamage) return false;
    throw error;
  }
}

function limitMemory(database: DatabaseSync, cache: number): void {
  database.exec(`PRAGMA cache_size = -${cache}`);
  database.exec("PRAGMA mmap_size = 0");
  database.exec("PRAGMA temp_store = MEMORY");
}

const wrongDataFailure = (message: string): OperatingFailure => new OperatingFailure("wrong-data", message);

/**
 * Throws `StoreDamage` unless the file is missing, empty, or looks like an SQLite database, which has at least 512
 * bytes. SQLite itself would treat a file of fewer than 100 bytes as empty, and overwrite it.
 */
function refuseNonSqliteFile(file: string): void {
  if (!existsSync(file)) return;
  const start = Buffer.alloc(20);
  const handle = openSync(file, "r");
  try {
    readSync(handle, start);
    const { size } = fstatSync(handle);
    const hasMagic = start.toString("latin1", 0, 16) === "SQLite format 3\0";
    // Bytes 18 and 19 are the versions for writing and reading. With a write version above 2, SQLite opens the file
    // without complaint, and then refuses every write.
    const hasKnownVersions = start.subarray(18).every((version) => version <= 2);
    if (size === 0 || (size >= 512 && hasMagic && hasKnownVersions)) return;
  } finally {
    closeSync(handle);
  }
  throw new StoreDamage(`${file} is damaged, or is not an SQLite database`);
}

/**
 * Returns true if the database is new and has no tables. Otherwise it must be a replica's database in a known format,
 * or this throws.
 */
function checkHeader(database: DatabaseSync, file: string): boolean {
  const id = Number(selectValue(database, "PRAGMA application_id"));
  const version = Number(selectValue(database, "PRAGMA user_version"));
  const tables = Number(selectValue(database, "SELECT count(*) FROM sqlite_schema"));
  if (tables === 0 && id === 0 && version === 0) return true;
  if (id !== applicationId) {
    throw wrongDataFailure(
      `${file} is an SQLite database, but not a replica's database. Use another data directory.`,
    );
  }
  if (version < oldestFileFormat || version > fileFormat) {
    throw wrongDataFailure(
      `${file} has format ${version}, but this program reads formats ${oldestFileFormat} to ${fileFormat}. ` +
        "Use the version of Bazaar that wrote it, or another data directory.",
    );
  }
  return false;
}

/** Throws if the market in this file uses a rules version that this program does not know. */
function checkRulesVersion(database: DatabaseSync, file: string): void {
  const rules = selectValue(database, "SELECT rules FROM state");
  if (rules === undefined || supportsRulesVersion(Number(rules))) return;
  throw wrongDataFailure(
    `${file} uses rules version ${String(rules)}, but this program knows only versions 1 to ${latestRules}. ` +
      "Use the version of Bazaar that wrote it, or a newer one.",
  );
}

function createTables(database: DatabaseSync, identity: ReplicaIdentity): void {
  transactional(database, () => {
    database.exec(allTablesSql);
    database.exec(`PRAGMA application_id = ${applicationId}`);
    database.exec(`PRAGMA user_version = ${fileFormat}`);
    database
      .prepare("INSERT INTO market (one, cluster, replica) VALUES (1, ?, ?)")
      .run(identity.cluster, identity.replica);
  })();
}

function checkContents(
  database: DatabaseSync,
  { file, identity, create }: Omit<DatabaseOptions, "checkpointPages">,
): void {
  checkRulesVersion(database, file);
  const row = database.prepare("SELECT cluster, replica FROM market").get() as ReplicaIdentity | undefined;
  if (row === undefined)
    throw new StoreDamage(`${file} is damaged: it does not name its cluster and replica`);
  if (row.cluster !== identity.cluster || row.replica !== identity.replica) {
    throw wrongDataFailure(
      `${file} belongs to replica ${row.replica} of cluster ${row.cluster}, not to replica ` +
        `${identity.replica} of cluster ${identity.cluster}. Use this replica's own data directory.`,
    );
  }
  const index = selectValue(database, "SELECT log_index FROM state");
  if (create && index !== undefined) {
    throw wrongDataFailure(
      `${file} already contains a market (log index ${String(index)}), so a new market cannot be created there. ` +
        "Use an empty data directory.",
    );
  }
}
