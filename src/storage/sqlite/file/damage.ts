/**
 * Handles damaged database files. If the log or another replica has all of the data, the file is *quarantined* (set
 * aside) under another name for inspection, and a new, empty file takes its place. The log, or a copy from another
 * replica, then refills the new file. Otherwise the damaged file stays until `restore --keep-log` replaces it. A
 * damaged file is never repaired and never deleted.
 *
 * If damage is found while the store is in use, the file cannot be quarantined at once, because threads have it open.
 * Instead the process writes a *damage mark* (`orders.sqlite.damaged`) and stops. The next process quarantines the file
 * before it opens anything. The mark also allows an interrupted quarantine to be completed.
 *
 * A *refill note* (`orders.sqlite.refilling`) says that a file was quarantined and its replacement is being refilled.
 * It is written before anything is renamed, and removed when the refill is complete. So every process started in
 * between knows about the quarantine, even after a crash. If the note cannot be read, only its existence is reported.
 *
 * A *copy mark* (`orders.sqlite.copied`) says that the database may have inherited another replica's damage
 * (copy-mark.ts).
 */
import { existsSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { OperatingFailure, systemErrorCode } from "../../../lib/failure.ts";
import { syncDirectory } from "../../../lib/files/sync-directory.ts";
import { lockDirectory } from "./directory-lock.ts";

/** The file is damaged: it is not a database, it has corrupt pages, or its tables contradict each other. */
export class StoreDamage extends OperatingFailure {
  constructor(message: string, cause?: unknown) {
    super("wrong-data", message, { cause });
  }
}

/** A damaged database file that was moved aside: why, and its new path if that is known. */
export interface QuarantinedFile {
  readonly reason: string;
  readonly file: string | undefined;
}

/** The database file of the store in `dir`. */
export const storeFile = (dir: string): string => join(dir, "orders.sqlite");

/** The file that replaces a database of an older format, while it is being built. */
export const newStoreFile = (dir: string): string => `${storeFile(dir)}.new`;

export const damageMarkPath = (dir: string): string => `${storeFile(dir)}.damaged`;
const refillNoteFile = (dir: string): string => `${storeFile(dir)}.refilling`;
const copyMarkFile = (dir: string): string => `${storeFile(dir)}.copied`;

/** The file name suffixes of the database itself, of its write-ahead log, and of SQLite's index of that log. */
const databaseFileSuffixes = ["", "-wal", "-shm"] as const;

/**
 * If an earlier process found the database damaged, returns the reason. The database must then be moved aside instead
 * of being opened. Otherwise returns `undefined`.
 */
export function damageFoundEarlier(dir: string): string | undefined {
  const marked = readDamageMark(dir);
  if (marked !== undefined) return marked || "an earlier process found the database damaged";
  const file = storeFile(dir);
  if (fileSizeOrZero(file) === 0 && fileSizeOrZero(`${file}-wal`) > 0) {
    return `${file} is missing or empty, but its write-ahead log is there`;
  }
  return undefined;
}

function readDamageMark(dir: string): string | undefined {
  const mark = damageMarkPath(dir);
  return existsSync(mark) ? readFileSync(mark, "utf8") : undefined;
}

const fileSizeOrZero = (file: string): number => statSync(file, { throwIfNoEntry: false })?.size ?? 0;

/**
 * Writes a durable marker file beside the database to record that it is damaged, so that the next start moves the
 * database aside.
 */
export function markDamaged(dir: string, { message }: StoreDamage): void {
  // It is harmless if this marker file cannot be written: the damage will be found again when the database is next
  // read.
  tryDurableChange(dir, () => writeFileSync(damageMarkPath(dir), message, { flush: true }));
}

/**
 * Runs `change`, which writes or removes one of the small files in `dir` that record damage to the database, and syncs
 * the directory. Errors, such as a full disk, are ignored, because only diagnostic information is lost.
 */
function tryDurableChange(dir: string, change: () => void): void {
  try {
    change();
    syncDirectory(dir);
  } catch {
    // Ignore the error: only diagnostic information is lost.
  }
}

/**
 * Describes the quarantined database file while its replacement is still being refilled. Otherwise returns `undefined`.
 * An earlier process may have quarantined the file.
 */
export function readRefillNote(dir: string): QuarantinedFile | undefined {
  const note = refillNoteFile(dir);
  if (!existsSync(note)) return undefined;
  return parseRefillNote(dir) ?? { reason: `${note} exists, but cannot be read`, file: undefined };
}

function parseRefillNote(dir: string): QuarantinedFile | undefined {
  try {
    const { reason, name } = JSON.parse(readFileSync(refillNoteFile(dir), "utf8")) as Record<string, unknown>;
    const isValid = typeof reason === "string" && typeof name === "string";
    if (!isValid || !/^orders\.sqlite\.set-aside-[1-9]\d{0,8}$/.test(name)) return undefined;
    return { reason, file: join(dir, name) };
  } catch {
    return undefined;
  }
}

/**
 * Removes the refill note. Call this once a damaged database's replacement durably holds all data again. If the removal
 * fails, the next start merely reports the refill again.
 */
export function endRefilling(dir: string): void {
  tryDurableChange(dir, () => rmSync(refillNoteFile(dir), { force: true }));
}

export const hasCopyMark = (dir: string): boolean => existsSync(copyMarkFile(dir));

/** Writes the copy mark durably. Returns false if the disk is full. */
export function writeCopyMark(dir: string): boolean {
  try {
    writeFileSync(copyMarkFile(dir), "", { flush: true });
    syncDirectory(dir);
    return true;
  } catch (error) {
    const code = systemErrorCode(error);
    if (code === "ENOSPC" || code === "EDQUOT") return false;
    throw new OperatingFailure(
      "storage",
      `${copyMarkFile(dir)} cannot be written (${code}). Check the disk.`,
      { cause: error },
    );
  }
}

/** If the removal fails, the next start merely has the copy confirmed again. */
export function removeCopyMark(dir: string): void {
  tryDurableChange(dir, () => rmSync(copyMarkFile(dir), { force: true }));
}

/**
 * Moves the database in `dir` aside, as if it were damaged. The next start creates an empty one. Returns `undefined` if
 * there is no database. Throws `OperatingFailure("wrong-data")` if the directory is in use.
 */
export function quarantineStore(dir: string): QuarantinedFile | undefined {
  using _lock = lockDirectory(dir);
  return quarantineFiles(dir, new StoreDamage("it was set aside by request"));
}

/**
 * Moves a damaged database aside by renaming its files. The caller must hold the directory's lock.
 *
 * The order of the steps makes it safe to kill the process between any two:
 * 1. Write the damage mark and the refill note, two small files from which the next process learns what happened.
 * 2. Rename the database, and then its write-ahead log. A log without a database is recognised as incomplete, but a
 *    database without its log would look valid.
 * 3. Remove the damage mark.
 */
export function quarantineFiles(dir: string, damage: StoreDamage): QuarantinedFile | undefined {
  const file = storeFile(dir);
  const existing = databaseFileSuffixes.filter((suffix) => existsSync(file + suffix));
  const begun = interruptedQuarantineName(dir, damage, existing);
  const aside = begun ?? unusedQuarantineName(file);
  const setAside = { reason: damage.message, file: aside };
  if (existing.length > 0) {
    // Do not rewrite the file that records the damage if it already has this text: on a full disk, the rewrite would
    // lose its content.
    if (readDamageMark(dir) !== damage.message) markDamaged(dir, damage);
    const note = JSON.stringify({ reason: damage.message, name: basename(aside) });
    tryDurableChange(dir, () => writeFileSync(refillNoteFile(dir), note, { flush: true }));
    for (const suffix of existing) renameSync(file + suffix, aside + suffix);
    syncDirectory(dir);
  }
  if (existsSync(damageMarkPath(dir))) {
    rmSync(damageMarkPath(dir));
    syncDirectory(dir);
  }
  return begun !== undefined || existing.length > 0 ? setAside : undefined;
}

/**
 * Checks whether an earlier process was interrupted while moving the database's files aside for the same damage. If so,
 * returns the new name that it was giving them, so that the remaining files get the same one.
 */
function interruptedQuarantineName(
  dir: string,
  { message }: StoreDamage,
  remaining: readonly string[],
): string | undefined {
  const { reason, file: aside } = readRefillNote(dir) ?? {};
  if (reason !== message || aside === undefined) return undefined;
  return remaining.some((suffix) => existsSync(aside + suffix)) ? undefined : aside;
}

function unusedQuarantineName(file: string): string {
  for (let n = 1; ; n++) {
    const name = `${file}.set-aside-${n}`;
    if (databaseFileSuffixes.every((suffix) => !existsSync(name + suffix))) return name;
  }
}
