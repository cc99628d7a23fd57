/**
 * Upgrades a file to the newest format, in which orders are found through runs (`order-runs.ts`) instead of SQL
 * indexes.
 *
 * Indexing millions of orders again, or dropping a large index, would block the writer for long. Neither is
 * necessary. An SQLite index and a `WITHOUT ROWID` table whose key has the same columns are stored as the same
 * tree. Only `sqlite_schema` tells them apart. So each index is turned into a table. It still finds the orders that
 * it has, and is never written again.
 */
import type Database from "better-sqlite3";
import { assert } from "../../../lib/assert.ts";
import { formats } from "./sql-schema.ts";

const columns = ["customer", "reference"] as const;

/** Each order names an item once, even if several of its lines do. */
const views = `
DROP VIEW order_items;
CREATE VIEW order_items AS
  SELECT DISTINCT line.value ->> 'id' AS item, orders.number FROM orders, json_each(orders.lines) AS line;
`;

export function isNewestFormat(database: Database.Database): boolean {
  return database.pragma("user_version", { simple: true }) === formats.newest;
}

/** Call it in a transaction. Has no effect on a file that already has the newest format. */
export function upgradeToNewestFormat(database: Database.Database): void {
  if (isNewestFormat(database)) return;
  database.exec(views);
  for (const column of columns) database.exec(`DROP VIEW ${column}_orders`);
  // SQLite rejects changes to `sqlite_schema` otherwise.
  database.unsafeMode(true);
  try {
    database.pragma("writable_schema = ON");
    for (const column of columns) convertIndexToTable(database, column);
    database.pragma("writable_schema = RESET");
    // Increasing the version makes all connections prepare their statements again.
    const version = Number(database.pragma("schema_version", { simple: true }));
    database.pragma(`schema_version = ${version + 1}`);
  } finally {
    database.pragma("writable_schema = RESET");
    database.unsafeMode(false);
  }
  database.pragma(`user_version = ${formats.newest}`);
}

function convertIndexToTable(database: Database.Database, column: (typeof columns)[number]): void {
  const table = `${column}_orders`;
  const sql =
    `CREATE TABLE ${table} (${column} TEXT NOT NULL, number INTEGER NOT NULL, ` +
    `PRIMARY KEY (${column}, number)) STRICT, WITHOUT ROWID`;
  const { changes } = database
    .prepare(
      "UPDATE sqlite_schema SET type = 'table', name = $table, tbl_name = $table, sql = $sql " +
        "WHERE type = 'index' AND name = $index",
    )
    .run({ table, sql, index: `orders_by_${column}` });
  assert(changes === 1, () => `the index of each order's ${column} is missing`);
}
