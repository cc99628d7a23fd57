/**
 * JavaScript's arithmetic can give -0, for example as the reversal of a refund of nothing. The driver binds every number
 * as a REAL. An ANY column keeps the sign, and in SQLite 3.55 an INTEGER column refuses the value.
 */
import type { DatabaseSync } from "node:sqlite";

/** The driver takes named parameters from a plain object. */
function withoutSign(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value === 0 ? 0 : value;
  if (ArrayBuffer.isView(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, withoutSign(each)]));
}

/** Makes the statements that `database` prepares from now on write -0 as 0. */
export function writeZeroUnsigned(database: DatabaseSync): DatabaseSync {
  const prepare = database.prepare.bind(database);
  database.prepare = (...source) => {
    const statement = prepare(...source);
    const { run } = statement;
    statement.run = (...values: unknown[]) => Reflect.apply(run, statement, values.map(withoutSign));
    return statement;
  };
  return database;
}
