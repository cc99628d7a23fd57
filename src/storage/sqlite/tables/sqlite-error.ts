/** Recognizes the errors of `node:sqlite`, which have no class of their own. */

/** See https://sqlite.org/rescode.html. The lowest byte of an extended result code is its primary code. */
const resultCodes = {
  ERROR: 1,
  BUSY: 5,
  IOERR: 10,
  CORRUPT: 11,
  FULL: 13,
  CONSTRAINT: 19,
  NOTADB: 26,
  CORRUPT_INDEX: 779,
  IOERR_FSYNC: 1034,
  IOERR_DIR_FSYNC: 1290,
  IOERR_GETTEMPPATH: 6410,
} as const;

type ResultName = keyof typeof resultCodes;
type SqliteError = Error & { readonly errcode: number };

export const isSqliteError = (error: unknown): error is SqliteError =>
  error instanceof Error && "errcode" in error;

/** Whether SQLite failed with one of these codes. A primary code also matches its extended codes. */
export const hasResultCode = (error: unknown, ...names: readonly ResultName[]): boolean =>
  isSqliteError(error) &&
  names.some((name) => [error.errcode, error.errcode & 0xff].includes(resultCodes[name]));

export const sqliteError = (name: ResultName, message: string): SqliteError =>
  Object.assign(new Error(message), { code: "ERR_SQLITE_ERROR", errcode: resultCodes[name] });

/** Whether a query met an integer beyond 2^53. Node's other range errors have the same code, but another message. */
export const isUnsafeIntegerError = (error: unknown): error is RangeError =>
  error instanceof RangeError && error.message.startsWith("Value is too large to be represented");
