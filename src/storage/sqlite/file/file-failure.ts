/** Converts SQLite's errors to failures of the store. */
import { statfsSync } from "node:fs";
import { dirname } from "node:path";
import Database from "better-sqlite3";
import { OperatingFailure } from "../../../lib/failure.ts";
import { StoreDamage } from "./damage.ts";
import type { ThreadReport } from "./thread-messages.ts";

/** A disk error counts as a lack of space if less than this is free. */
const freeBytesMin = 1024 * 1024;

/**
 * The failure for an SQLite error. Other errors are returned unchanged. A missing table is damage only while the
 * file is being opened; later it has another cause.
 */
export function fileFailure(file: string, error: unknown, opening: boolean): unknown {
  if (!(error instanceof Database.SqliteError)) return error;
  if (error.code === "SQLITE_NOTADB" || error.code.startsWith("SQLITE_CORRUPT")) {
    return new StoreDamage(`${file} is damaged (${error.message})`, error);
  }
  if (error.code === "SQLITE_ERROR" && opening) {
    return new StoreDamage(`${file} is damaged: a table or column is missing (${error.message})`, error);
  }
  return new OperatingFailure("storage", `${file}: ${error.code}: ${error.message}`, { cause: error });
}

/**
 * The failure of a connection that only reads. An error that is neither SQLite's nor an operating failure means that a row is
 * damaged.
 */
export function readFailure(file: string, error: unknown, opening: boolean): OperatingFailure {
  const failure = fileFailure(file, error, opening);
  if (failure instanceof OperatingFailure) return failure;
  return new StoreDamage(`${file} is damaged: its rows cannot be read (${String(failure)})`, failure);
}

/**
 * Whether the disk is full, so that a retry may succeed later. A failed sync never counts, because the state on the
 * disk is then unknown.
 */
export function isDiskFull(file: string, error: unknown): boolean {
  if (!(error instanceof Database.SqliteError)) return false;
  if (error.code === "SQLITE_FULL") return true;
  if (!error.code.startsWith("SQLITE_IOERR") || error.code.endsWith("FSYNC")) return false;
  return lacksSpace(dirname(file));
}

/** Whether the file system of an existing directory is practically full. */
export function lacksSpace(directory: string): boolean {
  const { bavail, bsize } = statfsSync(directory);
  return bavail * bsize < freeBytesMin;
}

/** The last message of a thread that has failed. */
export function failedReport(failure: OperatingFailure): ThreadReport {
  const { code, message } = failure;
  return { kind: "failed", code, message, damage: failure instanceof StoreDamage };
}
