/** Converts SQLite's errors to failures of the store. */
import { statfsSync } from "node:fs";
import { dirname } from "node:path";
import { OperatingFailure } from "../../../lib/failure.ts";
import { hasResultCode, isSqliteError, isUnsafeIntegerError } from "../tables/sqlite-error.ts";
import { StoreDamage } from "./damage.ts";
import type { ThreadReport } from "./thread-messages.ts";
import { unreadableRowsFailure } from "./unreadable-rows.ts";

/** An I/O error is attributed to a full disk if fewer than this many bytes are free. */
const freeBytesMin = 1024 * 1024;

/**
 * Converts an SQLite error into a failure of the store. Other errors are returned unchanged. While `opening` the file,
 * `SQLITE_ERROR` means that a table or column is missing, which counts as damage. Later, that code has other causes.
 */
export function toStoreFailure(file: string, error: unknown, opening: boolean): unknown {
  if (isUnsafeIntegerError(error)) return unreadableRowsFailure(file, error);
  if (!isSqliteError(error)) return error;
  if (hasResultCode(error, "NOTADB", "CORRUPT")) {
    return new StoreDamage(`${file} is damaged (${error.message})`, error);
  }
  if (hasResultCode(error, "ERROR") && opening) {
    return new StoreDamage(`${file} is damaged: a table or column is missing (${error.message})`, error);
  }
  return new OperatingFailure("storage", `${file}: SQLite error ${error.errcode}: ${error.message}`, {
    cause: error,
  });
}

/**
 * Converts an error from a read-only connection into a failure of the store. Any error other than an SQLite error or an
 * `OperatingFailure` is taken to mean that a row is damaged.
 */
export function toReadFailure(file: string, error: unknown, opening: boolean): OperatingFailure {
  const failure = toStoreFailure(file, error, opening);
  return failure instanceof OperatingFailure ? failure : unreadableRowsFailure(file, failure);
}

/** Runs a read of a file that is being opened, and converts its errors with `toReadFailure`. */
export function withReadFailures<Result>(file: string, read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    throw toReadFailure(file, error, true);
  }
}

/**
 * Whether this SQLite error was caused by a full disk, so that a retry may succeed later. A failed sync never counts,
 * because the file's content on disk is then unknown.
 */
export function isDiskFull(file: string, error: unknown): boolean {
  if (hasResultCode(error, "FULL")) return true;
  if (!hasResultCode(error, "IOERR") || hasResultCode(error, "IOERR_FSYNC", "IOERR_DIR_FSYNC")) return false;
  return lacksSpace(dirname(file));
}

/** Whether the file system of an existing directory is practically full. */
export function lacksSpace(directory: string): boolean {
  const { bavail, bsize } = statfsSync(directory);
  return bavail * bsize < freeBytesMin;
}

/** Builds the message with which a failed worker thread reports its failure to the store. */
export function threadFailureReport(failure: OperatingFailure): ThreadReport {
  const { code, message } = failure;
  return { kind: "failed", code, message, damage: failure instanceof StoreDamage };
}
