/**
 * Upgrades a database to the newest format, which finds orders through its own LSM-style index (`order-runs.ts`)
 * instead of SQL indexes.
 *
 * Reindexing millions of orders, or dropping a large index, would block writes for a long time. So each old SQL index
 * is kept, but redeclared as a `WITHOUT ROWID` table, which SQLite no longer updates. It is still used to find the
 * older orders. The redeclaration only edits `sqlite_schema`, because SQLite stores an index and such a table as the
 * same B-tree.
 */

import type Database from "better-sqlite3";
import { assert } from "../../../lib/assert.ts";
import { editSchema } from "./edit-schema.ts";
import { fileFormats } from "./sql-schema.ts";

const indexedColumns = ["customer", "reference"] as const;

/**
 * Redefines the view `order_items` to read from the orders themselves. It lists an item once per order, even if several
 * lines name it.
 */
const newestViewsSql = `
DROP VIEW order_items;
CREATE VIEW order_items AS
  SELECT DISTINCT line.value ->> 'id' AS item, orders.number FROM orders, json_each(orders.lines) AS line;
`;

export function isNewestFormat(database: Database.Database): boolean {
  return database.pragma("user_version", { simple: true }) === fileFormats.newest;
}

/** Upgrades the database to the newest format, unless it already has that format. Call it in a transaction. */
export function upgradeToNewestFormat(database: Database.Database): void {
  if (isNewestFormat(database)) return;
  database.exec(newestViewsSql);
  for (const column of indexedColumns) database.exec(`DROP VIEW ${column}_orders`);
  editSchema(database, () => {
    for (const column of indexedColumns) convertIndexToTable(database, column);
  });
  database.pragma(`user_version = ${fileFormats.newest}`);
}

function convertIndexToTable(database: Database.Database, column: (typeof indexedColumns)[number]): void {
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
