/**
 * JavaScript's arithmetic can give -0, for example as the reversal of a refund of nothing. The driver binds every number
 * as a REAL, and SQLite converts all whole ones for an INTEGER column, except -0. So a write of it would fail.
 */
import type Database from "better-sqlite3";

/** The driver also takes parameters from arrays and plain objects. */
function withoutSign(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value === 0 ? 0 : value;
  if (Array.isArray(value)) return value.map(withoutSign);
  if (ArrayBuffer.isView(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, withoutSign(each)]));
}

/** Makes the statements that `database` prepares from now on write -0 as 0. */
export function writeZeroUnsigned(database: Database.Database): Database.Database {
  const prepare = database.prepare.bind(database);
  return Object.assign(database, {
    prepare(source: string): Database.Statement {
      const statement = prepare(source);
      const run = statement.run.bind(statement);
      return Object.assign(statement, { run: (...values: unknown[]) => run(...values.map(withoutSign)) });
    },
  });
}
