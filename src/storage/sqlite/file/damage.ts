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
 */
import { existsSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { OperatingFailure } from "../../../lib/failure.ts";
import { syncDirectory } from "../../../lib/files/sync-directory.ts";
import { lockDirectory } from "./directory-lock.ts";

/** The file is damaged: it is not a database, it has corrupt pages, or its tables contradict each other. */
export class StoreDamage extends OperatingFailure {
  constructor(message: string, cause?: unknown) {
    super("wrong-data", message, { cause });
  }
}

/** A database that was quarantined: why, and its new path if that is known. */
export interface QuarantinedFile {
  readonly reason: string;
  readonly file: string | undefined;
}

/** The database file of the store in `dir`. */
export const storeFile = (dir: string): string => join(dir, "orders.sqlite");

export const markFile = (dir: string): string => `${storeFile(dir)}.damaged`;
const refillNoteFile = (dir: string): string => `${storeFile(dir)}.refilling`;

/** The file name suffixes of the database itself, of its write-ahead log, and of SQLite's index of that log. */
const databaseFileSuffixes = ["", "-wal", "-shm"] as const;

/** Why the store must be quarantined before it is opened, if an earlier process found damage; `undefined` otherwise. */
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
  const mark = markFile(dir);
  return existsSync(mark) ? readFileSync(mark, "utf8") : undefined;
}

const fileSizeOrZero = (file: string): number => statSync(file, { throwIfNoEntry: false })?.size ?? 0;

/** Writes a durable damage mark beside the database, so that the next start quarantines the database. */
export function markDamaged(dir: string, { message }: StoreDamage): void {
  // It is harmless if the mark cannot be written: the damage will be found again when the database is next read.
  tryDurableChange(dir, () => writeFileSync(markFile(dir), message, { flush: true }));
}

/**
 * Runs `change`, which writes or removes a mark or note in `dir`, and syncs the directory. Errors, such as a full disk,
 * are ignored, because only diagnostic information is lost.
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
 * Describes the database that this process or an earlier one quarantined, if its replacement is still being refilled.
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
 * Removes the refill note, once the replacement of a quarantined database is durably refilled. If that fails, the next
 * start reports the refill once more.
 */
export function endRefilling(dir: string): void {
  tryDurableChange(dir, () => rmSync(refillNoteFile(dir), { force: true }));
}

/**
 * Quarantine the store in `dir`, even if it is not damaged. The next start creates an empty one. Returns `undefined` if
 * there is no store. Throws `OperatingFailure("wrong-data")` if the directory is in use.
 */
export function setStoreAside(dir: string): QuarantinedFile | undefined {
  const lock = lockDirectory(dir);
  try {
    return quarantineFiles(dir, new StoreDamage("it was set aside by request"));
  } finally {
    lock.release();
  }
}

/**
 * Quarantines the store by renaming its files. The caller must hold the directory's lock.
 *
 * The steps are ordered so that the process may be killed between them. The damage mark and the refill note are written
 * first, because the next process needs them. The database is renamed before its write-ahead log: a log without a
 * database is recognised as incomplete, but a database without its log would look valid. The damage mark is removed
 * last.
 */
export function quarantineFiles(dir: string, damage: StoreDamage): QuarantinedFile | undefined {
  const file = storeFile(dir);
  const existing = databaseFileSuffixes.filter((suffix) => existsSync(file + suffix));
  const begun = interruptedQuarantineName(dir, damage, existing);
  const aside = begun ?? unusedQuarantineName(file);
  const setAside = { reason: damage.message, file: aside };
  if (existing.length > 0) {
    // Do not rewrite a damage mark that already has this text: on a full disk, the rewrite would lose its content.
    if (readDamageMark(dir) !== damage.message) markDamaged(dir, damage);
    const note = JSON.stringify({ reason: damage.message, name: basename(aside) });
    tryDurableChange(dir, () => writeFileSync(refillNoteFile(dir), note, { flush: true }));
    for (const suffix of existing) renameSync(file + suffix, aside + suffix);
    syncDirectory(dir);
  }
  if (existsSync(markFile(dir))) {
    rmSync(markFile(dir));
    syncDirectory(dir);
  }
  return begun !== undefined || existing.length > 0 ? setAside : undefined;
}

/**
 * If an earlier quarantine for the same reason was interrupted, returns the name to which it was moving the files, so
 * that the remaining files can join them.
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
