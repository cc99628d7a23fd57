/**
 * Typed statements and transactions for `node:sqlite`. It returns blobs as plain `Uint8Array`s, binds a missing
 * parameter as NULL, and refuses an unknown named one.
 *
 * A statement is freed only by a garbage collection, or with its connection. Each takes kilobytes outside the heap,
 * where they trigger no collection. So a job that prepared one for each row or range would need memory in proportion to
 * the market's age. Either prepare a statement when a reader or writer is created, or use `cachedStatement`.
 */
import type { DatabaseSync, SQLInputValue, StatementSync } from "node:sqlite";

/** Nothing verifies the stated types of parameters and rows. */
interface Statement<Values extends unknown[], Row> {
  get(...values: Values): Row | undefined;
  all(...values: Values): Row[];
  /** Any other use of the statement invalidates the iterator. Until it ends, it holds a read transaction open. */
  iterate(...values: Values): Iterable<Row>;
  run(...values: Values): { readonly changes: number; readonly lastInsertRowid: number };
}

type Prepare = <Values extends unknown[] = SQLInputValue[], Row = unknown>(
  database: DatabaseSync,
  sql: string,
) => Statement<Values, Row>;

function withRows<Values extends unknown[], Row>(
  statement: StatementSync,
  toRow: (columns: readonly unknown[]) => unknown,
): Statement<Values, Row> {
  statement.setReturnArrays(true);
  const arrays = statement as unknown as Statement<Values, unknown[]>;
  return {
    get(...values) {
      const columns = arrays.get(...values);
      return columns && (toRow(columns) as Row);
    },
    all: (...values) => arrays.all(...values).map(toRow) as Row[],
    *iterate(...values) {
      const rows = arrays.iterate(...values) as IterableIterator<unknown[]>;
      try {
        for (const columns of rows) yield toRow(columns) as Row;
      } catch (error) {
        // Node does not reset the statement of a failed iterator. It would keep its lock, or fail its next use too.
        rows.return?.();
        throw error;
      }
    },
    run: (...values) => arrays.run(...values),
  };
}

/** Prepares a statement whose rows are ordinary objects. Building them from arrays is faster than Node's own rows. */
export const prepare: Prepare = (database, sql) => {
  const statement = database.prepare(sql);
  let names: readonly string[] = [];
  return withRows(statement, (columns) => {
    if (names.length !== columns.length) names = statement.columns().map(({ name }) => name);
    const row: Record<string, unknown> = {};
    for (let i = 0; i < columns.length; i++) row[names[i] as string] = columns[i];
    return row;
  });
};

export const prepareArrays: Prepare = (database, sql) => withRows(database.prepare(sql), (row) => row);

/** Prepares a query that returns the first column of each row. */
export const prepareColumn: Prepare = (database, sql) => withRows(database.prepare(sql), (row) => row[0]);

/** Callers share a statement, so none may iterate over it. */
type SharedStatement = Omit<Statement<SQLInputValue[], unknown>, "iterate">;

const statementsByConnection = new WeakMap<DatabaseSync, Map<string, SharedStatement>>();

/** Prepares `sql` once for each connection. Bind all values that vary, because each text is kept until the connection ends. */
export const cachedStatement = (database: DatabaseSync, sql: string): SharedStatement =>
  statementsByConnection
    .getOrInsertComputed(database, () => new Map())
    .getOrInsertComputed(sql, () => prepare(database, sql));

/** Runs a cached query. Returns the first value of its first row, or `undefined` if it has no row. */
export const selectValue = (database: DatabaseSync, sql: string, ...values: SQLInputValue[]): unknown =>
  Object.values(cachedStatement(database, sql).get(...values) ?? {})[0];

/**
 * Returns a function that runs the synchronous `work` in a transaction, and rolls it back if `work` throws. Inside
 * another transaction it uses a savepoint.
 */
export function transactional<Args extends unknown[], Result>(
  database: DatabaseSync,
  work: (...args: Args) => Result,
  mode: "DEFERRED" | "IMMEDIATE" = "DEFERRED",
): (...args: Args) => Result {
  const outermost = { begin: `BEGIN ${mode}`, commit: "COMMIT", rollback: "ROLLBACK" };
  const nested = { begin: "SAVEPOINT s", commit: "RELEASE s", rollback: "ROLLBACK TO s; RELEASE s" };
  return (...args) => {
    const { begin, commit, rollback } = database.isTransaction ? nested : outermost;
    database.exec(begin);
    try {
      const result = work(...args);
      database.exec(commit);
      return result;
    } catch (error) {
      // After some errors, such as a full disk, SQLite has already rolled back.
      if (database.isTransaction) database.exec(rollback);
      throw error;
    }
  };
}

/** The path of a connection's file, for messages. */
export const fileOf = (database: DatabaseSync): string => database.location() ?? ":memory:";
