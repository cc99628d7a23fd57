/** Opens SQLite databases directly, for tests that inspect or damage them. */
import { DatabaseSync, type DatabaseSyncOptions } from "node:sqlite";

/** Waits for locks, because a store may have the file open. */
export const openDatabase = (file: string, options: DatabaseSyncOptions = {}): DatabaseSync =>
  new DatabaseSync(file, { timeout: 5_000, ...options });

export function executeSql(file: string, sql: string): void {
  using database = openDatabase(file);
  database.exec(sql);
}

/** `onRun` gets the SQL, with its bound values, of each later execution of a prepared statement. */
export function memoryDatabase(sql: string, onRun?: (sql: string) => void): DatabaseSync {
  const database = new DatabaseSync(":memory:");
  database.exec(sql);
  if (onRun === undefined) return database;
  database.prepare = (...source) => {
    const statement = DatabaseSync.prototype.prepare.apply(database, source);
    for (const name of ["get", "all", "iterate", "run"] as const) {
      const execute = statement[name];
      statement[name] = (...values: unknown[]) => {
        const result = Reflect.apply(execute, statement, values);
        onRun(statement.expandedSQL);
        return result;
      };
    }
    return statement;
  };
  return database;
}
