/**
 * Typed statements and transactions for `node:sqlite`. It returns blobs as plain `Uint8Array`s, binds a missing
 * parameter as NULL, and refuses an unknown named one.
 *
 * A statement is freed only by a garbage collection, or with its connection. Each takes kilobytes outside the heap,
 * where they trigger no collection. So a job that prepared one for each row or range would need memory in proportion to
 * the market's age. Either prepare a statement when a reader or writer is created, or use `cachedStatement`.
 */
import type { DatabaseSync, SQLInputValue, StatementSync } from "node:sqlite";

interface Query<Values extends unknown[], Row> {
  get(...values: Values): Row | undefined;
  all(...values: Values): Row[];
  /** Any other use of the statement invalidates the iterator. Until it ends, it holds a read transaction open. */
  iterate(...values: Values): IteratorObject<Row>;
}

interface Statement<Values extends unknown[], Row> extends Query<Values, Row> {
  run(...values: Values): { readonly changes: number; readonly lastInsertRowid: number };
}

/** Prepares a statement whose rows are arrays. Nothing verifies the stated types of parameters and rows. */
export const prepareArrays = <Values extends unknown[] = SQLInputValue[], Row = unknown>(
  database: DatabaseSync,
  sql: string,
) =>
  database.prepare(sql, { returnArrays: true }) as unknown as Statement<Values, Row> &
    Pick<StatementSync, "columns">;

/** Prepares a statement whose rows are ordinary objects. Building them from arrays is faster than Node's own rows. */
export function prepare<Values extends unknown[] = SQLInputValue[], Row = unknown>(
  database: DatabaseSync,
  sql: string,
): Statement<Values, Row> {
  const arrays = prepareArrays<Values, unknown[]>(database, sql);
  let names: readonly string[] = [];
  function toObject(values: readonly unknown[]): Row {
    if (names.length !== values.length) names = arrays.columns().map(({ name }) => name);
    const row: Record<string, unknown> = {};
    for (let i = 0; i < values.length; i++) row[names[i] as string] = values[i];
    return row as Row;
  }
  return {
    get(...values) {
      const row = arrays.get(...values);
      return row && toObject(row);
    },
    all: (...values) => arrays.all(...values).map(toObject),
    iterate: (...values) => arrays.iterate(...values).map(toObject),
    run: (...values) => arrays.run(...values),
  };
}

/** Prepares a query that returns the first column of each row. */
export function prepareColumn<Values extends unknown[] = SQLInputValue[], Value = unknown>(
  database: DatabaseSync,
  sql: string,
): Query<Values, Value> {
  const rows = prepareArrays<Values, [Value]>(database, sql);
  return {
    get: (...values) => rows.get(...values)?.[0],
    all: (...values) => rows.all(...values).map((row) => row[0]),
    iterate: (...values) => rows.iterate(...values).map((row) => row[0]),
  };
}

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
    cachedStatement(database, begin).run();
    try {
      const result = work(...args);
      cachedStatement(database, commit).run();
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
