/**
 * Prepared statements for functions that are called repeatedly.
 *
 * The driver frees a statement only after a garbage collection, and then only when the event loop turns. Each takes
 * kilobytes outside the heap, where they trigger no collection. So a job that prepared one for each row or range would
 * need memory in proportion to the market's age. Either prepare a statement when a reader or writer is created, or get it
 * here. `database.pragma` prepares one too.
 */
import type Database from "better-sqlite3";

const statementsByConnection = new WeakMap<Database.Database, Map<string, Database.Statement>>();

/** Callers share a statement, so none may change its mode, or keep it busy with `iterate`. */
type SharedStatement = Pick<Database.Statement, "get" | "all" | "run">;

/** Prepares `sql` once for each connection. Bind all values that vary, because each text is kept until the connection ends. */
export function cachedStatement(database: Database.Database, sql: string): SharedStatement {
  const statements = statementsByConnection.get(database) ?? new Map<string, Database.Statement>();
  let statement = statements.get(sql);
  if (statement === undefined) {
    statement = database.prepare(sql);
    statementsByConnection.set(database, statements.set(sql, statement));
  }
  return statement;
}

/** Runs a cached query of one column. Returns the value of its first row, or `undefined` if it has no row. */
export const selectValue = (database: Database.Database, sql: string, ...values: unknown[]): unknown =>
  Object.values(cachedStatement(database, sql).get(...values) ?? {})[0];
